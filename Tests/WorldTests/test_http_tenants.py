"""Many customers on one board, over plain HTTP."""

import json
import re
from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Any

import pytest
from jobboard import Client
from jobboard._nodes import wait_for
from test_http import ask, own_client  # noqa: F401

Call = Callable[..., Any]
OWNER = {"who": "w"}
HOUR_MS = 3_600_000


def caller(client: Client) -> Call:
    def call(path: str, body: object = None, status: int | None = None) -> Any:
        reply = ask(client.urls[0], f"/v1/boards/{client.board}/{path}", None if body is None else json.dumps(body).encode())
        assert reply.status == status if status else reply.status < 300, reply.body
        return json.loads(reply.body)

    return call


@pytest.fixture
def call(client: Client) -> Call:
    return caller(client)


def claim(call: Call, count: int = 100) -> list[Any]:
    return call("claim", OWNER | {"count": count, "lease_ms": HOUR_MS})["jobs"]


def reasons(call: Call, uuid: str) -> dict[str, Any]:
    return {each["reason"]: each for each in call(f"jobs/{uuid}/explain")["reasons"]}


def test_all_shared_limits_that_match_apply(call: Call) -> None:
    for pattern, running in (("*", 4), ("t:*", 3), ("t:free:*", 1)):
        call("groups/set", {"pattern": pattern, "together": True, "running": running})
    taken = []
    for prefix in ("t:free:", "t:paid:", "other:"):
        jobs = call("jobs", [{"name": "a", "group": f"{prefix}{number}"} for number in range(4)])["jobs"]
        taken.append(len(claim(call)))
    assert taken == [1, 2, 1] and reasons(call, jobs[-1]["uuid"])["shared_limit"]["text"] == "*"
    left = call("groups/delete", {"pattern": "*", "together": True})["policies"]
    assert {policy["pattern"] for policy in left} == {"t:*", "t:free:*"}
    assert [job["group"][:6] for job in claim(call)] == ["other:"] * 3


def test_no_period_has_more_claims_than_a_shared_rate_even_with_a_burst(call: Call) -> None:
    call("groups/set", {"pattern": "t:*", "together": True, "rates": [{"count": 4, "per_ms": 200, "burst": 4}]})
    call("jobs", [{"name": "a", "group": f"t:{number % 6}"} for number in range(12)])
    jobs: list[Any] = []
    while len(jobs) < 12:
        jobs += call("claim", OWNER | {"count": 12, "lease_ms": HOUR_MS, "wait_ms": 10_000})["jobs"]
    times = [datetime.fromisoformat(job["claimed_on"].replace("Z", "+00:00")) for job in jobs]
    assert min(later - earlier for earlier, later in zip(times, times[4:], strict=False)) >= timedelta(milliseconds=200)
    assert len({job["group"] for job in jobs[:6]}) == 6


def test_a_small_customer_does_not_wait_behind_the_children_of_another(call: Call) -> None:
    call("jobs", {"name": "import", "group": "large"})
    steps = [{"name": f"row {number}", "kind": "child", "job": {"name": "row"}} for number in range(50)]
    suspension = {"all": [step["name"] for step in steps]}
    call(f"jobs/{claim(call)[0]['uuid']}/record", OWNER | {"steps": steps, "suspend": suspension})
    call("jobs", {"name": "mail", "group": "small"})
    assert {job["group"] for job in claim(call, 2)} == {"large", "small"}


def test_follow_ups_and_compensations_inherit_only_tags(call: Call) -> None:
    job = {"name": "a", "group": "g", "priority": "high", "tags": ["eu"], "on_trash": {"name": "undo"}}
    call("jobs", [job, job])
    done, trashed = (each["uuid"] for each in claim(call))
    call(f"jobs/{done}/consume", OWNER | {"post": [{"name": "next", "tags": ["own"]}, {"name": "apart", "inherit": False}]})
    call(f"jobs/{trashed}/trash", OWNER)
    jobs = call("jobs")["jobs"]
    assert {job["name"]: job.get("tags", []) for job in jobs} == {"next": ["eu", "own"], "apart": [], "undo": ["eu"]}
    assert {(job["priority"], job.get("group")) for job in jobs} == {("NORMAL", None)}


def test_beyond_64_policies_answers_have_only_those_of_their_pattern(call: Call) -> None:
    counts = [len(call("groups/set", {"pattern": f"t:{number}", "running": 1})["policies"]) for number in range(66)]
    assert counts == [*range(1, 65), 1, 1] and len(call("groups/policies")["policies"]) == 66
    page = call("groups?pattern=t:7")
    assert (page["policy_count"], page["policies"]) == (66, [page["groups"][0]["policy"]])


def test_a_pause_is_explained_and_ends_with_a_resume(call: Call) -> None:
    group = call("groups/pause", {"group": "g", "reason": "answers 503", "for_ms": HOUR_MS})
    uuid = call("jobs", {"name": "a", "group": "g"})["uuid"]
    reason = reasons(call, uuid)["group_paused"]
    assert (reason["name"], reason["text"], reason["until"]) == ("g", "answers 503", group["limited_until"])
    assert not claim(call) and call("groups/resume", {"group": "g"})["limited_by"] is None and claim(call)


def test_a_superseding_job_starts_when_the_old_run_has_reported_its_end(call: Call) -> None:
    version = {"name": "deploy", "key": "k", "on_conflict": "supersede"}
    old = call("jobs", version)["uuid"]
    claim(call)
    new = call("jobs", version)["uuid"]
    assert not claim(call) and reasons(call, new)["older_version"]["waits_for"] == [old]
    call(f"jobs/{old}/wind-up", OWNER | {"ended": True})
    assert [job["uuid"] for job in claim(call)] == [new]
    assert call(f"jobs/{old}/restore", {}, 409)["error"]["code"] == "duplicate"


def test_events_and_successes_of_one_customer(call: Call) -> None:
    jobs = call("jobs", [{"name": "a"}, {"name": "a", "group": "g", "tags": ["eu"]}])["jobs"]
    for job in claim(call):
        call(f"jobs/{job['uuid']}/consume", OWNER)

    def events(condition: str) -> list[Any]:
        found = call(f"events?from={jobs[0]['position']}&filter={condition}")["events"]
        return found if len(found) >= 3 else []

    for condition in ("group%3Dg", "tag%3Deu"):
        found = wait_for(lambda condition=condition: events(condition), "the events")
        assert [(event["uuid"], event["group"], event["tags"]) for event in found] == [(jobs[1]["uuid"], "g", ["eu"])] * 3
    assert call("groups?pattern=g")["groups"][0]["complete"] == 1
    assert [job["uuid"] for job in call("jobs?filter=group%3Dg+finished%3C1h")["jobs"]] == [jobs[1]["uuid"]]


def test_metrics_have_no_series_for_groups_policies_or_pauses(own_client: Client) -> None:  # noqa: F811
    call = caller(own_client)

    def series(numbers: range) -> set[str]:
        call("jobs", [{"name": "a", "group": f"t:{number}", "tags": [f"tag-{number}"]} for number in numbers])
        for number in numbers:
            call("groups/set", {"pattern": f"t:{number}", "running": 1, "together": number % 10 == 0})
            call("groups/pause", {"group": f"t:{number}"})

        def current() -> str | None:
            text = ask(own_client.urls[0], "/metrics").body.decode()
            return text if re.search(rf"^jobboard_board_groups\S* {numbers.stop}$", text, re.MULTILINE) else None

        return {line.rpartition(" ")[0] for line in wait_for(current, "the metrics").splitlines() if not line.startswith("#")}

    few = series(range(3))
    assert series(range(3, 300)) - few == set()


@pytest.mark.parametrize(
    ("path", "body", "status", "cause"),
    [
        ("groups/set", {"pattern": "t:*", "together": True, "weight": 2}, 400, "only running and rates"),
        ("groups/set", {"pattern": "t:*", "together": "yes", "running": 1}, 400, "together"),
        ("groups/delete", {"pattern": "t:*", "together": True}, 404, "no shared limit for groups 't:*'"),
        ("groups/pause", {"reason": "why"}, 400, "group"),
        ("groups/pause", {"group": "t:*"}, 400, "group"),
        ("groups/pause", {"group": "g", "for_ms": 1, "until": "2037-01-01T00:00:00Z"}, 400, "not both"),
        ("jobs", {"name": "a", "group_inherited": True}, 400, "goes with a group"),
        ("jobs", {"name": "a", "inherit": "no"}, 400, "inherit"),
    ],
)
def test_bad_input(call: Call, path: str, body: object, status: int, cause: str) -> None:
    message = call(path, body, status)["error"]["message"]
    assert cause in message and "\n" not in message
