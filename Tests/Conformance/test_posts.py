"""Posts with every option, the client's other calls, and the shared vectors."""

import json
from pathlib import Path

import pytest
from Conformance.board import HOUR_MS, TIMEOUT, do, flow, job, ms_between, new_uuid
from Conformance.differences import OMITTED, differs
from Conformance.driver import Refused
from Conformance.samples import HOOK, LATER, PLAIN, TRACE, agrees

VECTORS = json.loads(Path(__file__).with_name("vectors.json").read_text())
DURATIONS = json.loads((Path(__file__).parents[1] / "durations.json").read_text())


def stored(client, **options):
    return client.board.get(client.post({"name": "idle", **options}))


def comes_back(field, *values, given=lambda board: {}):
    def check(client):
        for value in values:
            found = stored(client, **given(client.board), **{field: value})[field]
            assert found is not None and agrees(value, found), f"{value} was stored as {found}"

    return check


def sets_time(field, time, given=lambda board: {}):
    def check(client):
        found = stored(client, **given(client.board), **{field: HOUR_MS + 1})
        assert ms_between(found["created_on"], found[time]) == HOUR_MS + 1

    return check


def check_default_mark(client):
    """It isn't an option. A library sets it on its own default, and not on an equal limit that it is given."""
    assert "max_failures_is_default" not in stored(client, max_failures=20)


def a_key(_):
    return {"key": new_uuid()}


def a_parent(board):
    return {"after": [board.post({"name": "idle"})]}


def check_uuid(client):
    new = {"name": "idle", "uuid": new_uuid()}
    answers = [client.ask("post", jobs=[new])[0] for _ in range(2)]
    assert [(each["uuid"], each["duplicate"]) for each in answers] == [(new["uuid"], False), (new["uuid"], True)]
    assert client.board.kinds(new["uuid"]) == ["POSTED"]
    assert client.refusal("post", jobs=[new | {"name": "other"}]).code == "duplicate"


def check_key(client):
    first = stored(client, key=(key := new_uuid()))
    assert first["key"] == key
    assert client.ask("post", jobs=[{"name": "idle", "key": key}]) == [{"uuid": first["uuid"], "duplicate": True}]


def check_after(client):
    parents = [client.board.post({"name": "idle"}) for _ in range(2)]
    assert sorted(stored(client, after=parents)["after"]) == sorted(parents)


def check_after_group(client):
    client.board.post({"name": "idle", "group": (group := new_uuid())})
    assert stored(client, after_group=group)["after_group"] == group


def check_on_conflict(client):
    first = stored(client, key=(key := new_uuid()), details=1, delay_ms=HOUR_MS)
    assert stored(client, key=key, details=2, on_conflict="same") == first
    with pytest.raises(Refused, match="duplicate"):
        stored(client, key=key, on_conflict="refuse")
    extended = stored(client, key=key, details=1, delay_ms=2 * HOUR_MS, on_conflict="extend_delay")
    assert extended["uuid"] == first["uuid"] and ms_between(first["not_before"], extended["not_before"]) >= HOUR_MS
    assert stored(client, key=key, details=3, on_conflict="replace")["details"] == 3
    assert stored(client, key=key, on_conflict="supersede")["uuid"] != first["uuid"]
    assert client.board.get(first["uuid"])["superseded"]


def check_inherit(client):
    for options, tags in (({}, ["eu"]), ({"inherit": False}, [])):
        uuid = client.post({"name": "idle", "tags": ["eu"], "on_trash": {"name": "idle", **options}})
        client.board.act(uuid, "trash")
        assert agrees({"tags": tags}, client.board.get(client.board.get(uuid)["on_trash_job"]))


def check_max_delay(client):
    options = {"key": new_uuid(), "on_conflict": "extend_delay", "max_delay_ms": 2 * HOUR_MS}
    first = stored(client, delay_ms=HOUR_MS, **options)
    assert ms_between(first["created_on"], stored(client, delay_ms=9 * HOUR_MS, **options)["not_before"]) == 2 * HOUR_MS


OPTIONS = {field: comes_back(field, value) for field, value in PLAIN.items()} | {
    "name": comes_back("name", "other"),
    "details": comes_back("details", {"a": [1, "b"]}, "text", 7),
    "priority": comes_back("priority", "VERY_HIGH", "HIGH", "NORMAL", "LOW", "VERY_LOW"),
    "max_lost_claims": comes_back("max_lost_claims", 0, 3),
    "not_before": comes_back("not_before", LATER),
    "traceparent": comes_back("traceparent", TRACE),
    "on_trash": comes_back("on_trash", HOOK),
    "key_until": comes_back("key_until", "claimed", "ended", LATER, given=a_key),
    "after_failed": comes_back("after_failed", "run", "wait", given=a_parent),
    "delay_ms": sets_time("delay_ms", "not_before"),
    "expires_after_ms": sets_time("expires_after_ms", "expires_on"),
    "key_for_ms": sets_time("key_for_ms", "key_until", given=a_key),
    "group_inherited": comes_back("group_inherited", True, given=lambda _: {"group": "copied"}),
    "inherit": check_inherit,
    "max_failures_is_default": check_default_mark,
    "uuid": check_uuid,
    "key": check_key,
    "after": check_after,
    "after_group": check_after_group,
    "on_conflict": check_on_conflict,
    "max_delay_ms": check_max_delay,
}


def test_every_option_of_the_api_has_a_check(api):
    assert OPTIONS.keys() == api["components"]["schemas"]["NewJob"]["properties"].keys()


@pytest.mark.parametrize("option", OPTIONS)
def test_option(client, option):
    if f"NewJob.{option}" in OMITTED[client.language]:
        with pytest.raises(Refused, match="unmapped"):
            OPTIONS[option](client)
    else:
        OPTIONS[option](client)


def test_several_jobs_are_posted_in_order_or_not_at_all(client):
    board, first = client.board, new_uuid()
    jobs = [{"name": "a", "uuid": first}, {"name": "b", "after": [first]}, {"name": "c"}]
    before = board.posts()
    assert client.refusal("post", jobs=[*jobs, {"name": "d", "after": [new_uuid()]}]).code == "not_found"
    assert board.posts() == before
    uuids = [each["uuid"] for each in client.ask("post", jobs=jobs)]
    assert board.posts() == before + uuids
    assert [board.get(uuid)["name"] for uuid in uuids] == ["a", "b", "c"]


def test_concurrent_posts_each_get_their_own_answer(client):
    jobs = [{"name": "idle", "details": n, **({"after": [new_uuid()]} if n % 5 == 0 else {})} for n in range(1, 41)]
    for new, answer in [(new, client.send("post", jobs=[new])) for new in jobs]:
        if "after" in new:
            assert answer.exception(TIMEOUT).code == "not_found"
        else:
            assert client.board.get(answer.result(TIMEOUT)[0]["uuid"])["details"] == new["details"]


def test_a_result_is_awaited(client):
    uuid = client.post({"name": "idle"})
    awaited = client.send("result", uuid=uuid, timeout_ms=TIMEOUT * 1000)
    assert client.refusal("result", uuid=uuid, timeout_ms=50).code == "timeout"
    client.board.act(uuid, "consume", result={"sum": 7})
    assert awaited.result(TIMEOUT) == client.ask("result", uuid=uuid, timeout_ms=TIMEOUT * 1000) == {"sum": 7}
    assert client.refusal("cancel", uuid=uuid).code == "unclaimable"
    assert client.refusal("signal", uuid=uuid, name="late", value=1).code == "unclaimable"


def test_the_result_of_a_trashed_job_is_its_failure(client):
    failed, cancelled = (client.post({"name": "idle", "max_failures": 1}) for _ in range(2))
    client.board.act(failed, "abandon", failure="out of paper")
    error = client.refusal("result", uuid=failed, timeout_ms=TIMEOUT * 1000)
    assert error.code == "job_failed" and "out of paper" in error.message
    client.ask("cancel", uuid=cancelled)
    assert client.board.trashed(cancelled)["last_failure"] == "cancelled"
    assert client.refusal("result", uuid=cancelled, timeout_ms=TIMEOUT * 1000).code == "job_failed"


def test_signals_by_id_and_by_key(client):
    uuid = client.post({"name": "idle", "key": (key := f"a/b ?{new_uuid()}")})
    client.ask("signal", uuid=uuid, name="first", value={"by": "Ann"})
    client.ask("signal", key=key, name="second", value=2)
    assert agrees([{"name": "first", "value": {"by": "Ann"}}, {"name": "second", "value": 2}], client.board.get(uuid)["signals"])


def test_schedules_are_set_replaced_and_deleted(client, api):
    new = {"name": "idle", "details": {"n": 1}, "on_trash": HOOK, **PLAIN}
    cron = {"cron": "0 2 29 2 *", "tz": "Europe/Berlin", "overlap": "queue_one", "catch_up": "all", "jitter_ms": 1500}
    every = {"every_ms": 366 * 24 * HOUR_MS, "overlap": "skip", "catch_up": "none"}
    body = api["paths"]["/v1/boards/{board}/schedules/{schedule}/set"]["post"]["requestBody"]["content"]["application/json"]
    assert body["schema"]["properties"].keys() == {*cron, *every, "job"}
    for options in (cron, every):
        client.ask("schedule", name="leap", job=new, **options)
        assert agrees(options | {"job": new}, client.board.ask("schedules/leap"))
    client.ask("unschedule", name="leap")
    assert client.board.ask("schedules")["schedules"] == []


def test_a_watch_has_past_and_new_events_and_resumes_from_a_cursor(client):
    board = client.board
    board.post({"name": "before"})
    past = board.events()
    watched = client.send("watch", count=len(past) + 3, **{"from": "0"})
    board.act(board.post({"name": "after"}), "consume")
    events, expected = watched.result(TIMEOUT), [(each["position"], each["event"], each["uuid"]) for each in board.events()]
    assert [(each["position"], each["event"], each.get("uuid")) for each in events] == expected
    assert client.ask("watch", count=2, **{"from": events[-3]["cursor"]}) == events[-2:]


def test_durations(client):
    if differs(client.language, "reads no durations"):
        assert client.refusal("duration", text="1s").code == "unmapped"
        return
    answers = {text: client.send("duration", text=text) for text in DURATIONS}
    read = {text: error.code if (error := each.exception(TIMEOUT)) else each.result() for text, each in answers.items()}
    assert read == {text: "invalid_argument" if ms is None else ms for text, ms in DURATIONS.items()}
    assert not any("\n" in each.exception().message for each in answers.values() if each.exception())


def test_errors_have_a_code_an_outcome_and_no_effect(client):
    too_large = {"code": "too_large", "op": "post", "jobs": [{"name": "a", "details": "x" * (1 << 20)}]}
    before = client.board.events()
    for vector in [*VECTORS["errors"], too_large]:
        error = client.refusal(**{key: value for key, value in vector.items() if key != "code"})
        assert (error.code, error.outcome) == (vector["code"], "not_applied"), str(vector)[:200]
        assert error.message and "\n" not in error.message
    assert client.board.events() == before


def test_a_refusal_by_the_board_keeps_its_code(client):
    board = client.board
    board.ask("pause", {"name": "halted", "in": True})
    assert client.refusal("post", jobs=[{"name": "halted"}]).code == "paused"
    board.ask("groups/set", {"pattern": "full", "max_jobs": 1})
    client.post({"name": "idle", "group": "full"})
    assert client.refusal("post", jobs=[{"name": "idle", "group": "full"}]).code == "quota_exceeded"


@pytest.mark.parametrize("kind", ["numbers", "values", "names"])
def test_values_pass_unchanged_through_details_steps_signals_children_and_results(worker, kind):
    board, values = worker.board, VECTORS[kind]
    program = [do("step", "s", value=values), do("wait", "w"), do("call", "c", job=job("echo", value=values))]
    uuid = worker.post(flow(*program))
    assert board.suspended(uuid, "w")["details"] == worker.ask("get", uuid=uuid)["details"] == {"program": program}
    worker.ask("signal", uuid=uuid, name="w", value=values)
    assert board.result(uuid) == worker.ask("result", uuid=uuid, timeout_ms=TIMEOUT * 1000) == [values] * 3


@pytest.mark.long
def test_values_pass_unchanged_as_whole_results(worker):
    values = VECTORS["numbers"] + VECTORS["values"]
    for value, posted in zip(values, worker.ask("post", jobs=[job("echo", value=value) for value in values]), strict=True):
        uuid = posted["uuid"]
        assert worker.ask("result", uuid=uuid, timeout_ms=TIMEOUT * 1000) == worker.board.result(uuid) == value


def test_awkward_names_of_jobs_keys_and_groups(client):
    for index, name in enumerate(VECTORS["names"]):
        # Equivalent spellings would be the same key.
        texts = {"name": name, "group": name, "key": f"{name}{index}"}
        assert agrees(texts, found := stored(client, **texts))
        client.ask("signal", key=texts["key"], name=name, value=1)
        assert agrees(texts | {"signals": [{"name": name}]}, client.ask("get", uuid=found["uuid"]))


def test_awkward_names_of_steps(worker):
    names = VECTORS["names"]
    uuid = worker.post(flow(*(do("step", name, value=index) for index, name in enumerate(names)), do("fail", times=1)))
    assert worker.board.result(uuid) == [*range(len(names)), None]
    assert list(worker.board.steps(uuid)) == worker.steps_run(uuid) == names
