"""Each field of the API's jobs, steps, events and schedules is read by each library, or listed in differences.py."""

import pytest
from Conformance.board import HOUR_MS, Board, new_uuid, wait_for
from Conformance.differences import OMITTED, UNSEEN
from Conformance.driver import Driver
from Conformance.samples import HOOK, LATER, PLAIN, TRACE, agrees, is_unset

SCHEMAS = ("Job", "Step", "Event", "Schedule")
JUDGE = {"who": "judge"}


def add_ordinary_jobs(board):
    options = {"details": {"a": 1}, "traceparent": TRACE, "on_trash": HOOK, "expires_after_ms": 24 * HOUR_MS, **PLAIN}
    running = board.post({"name": "running", "key": "k", "key_until": LATER, **options})
    board.ask(f"jobs/{running}/claim", JUDGE | {"lease_ms": 100})
    board.until(running, lambda found: found["lost_claims"], "the end of the lease")
    board.act(running, "extend", progress=1, checkpoint={"row": 7}, lease_ms=HOUR_MS)
    board.ask(f"jobs/{running}/abandon", JUDGE | {"failure": "boom"})
    board.act(running, "extend", progress=2, lease_ms=HOUR_MS)
    session = board.ask("/v1/sessions", JUDGE | {"ttl_ms": HOUR_MS})["token"]
    board.ask(f"jobs/{board.post({'name': 'in a session'})}/claim", JUDGE | {"session": session})
    board.post({"name": "dependant", "after": [running], "after_failed": "wait", "not_before": LATER})
    board.post({"name": "after a group", "after_group": PLAIN["group"]})
    board.post({"name": "after nothing", "after_group": "unknown"})
    board.act(board.post({"name": "complete"}), "consume", result=[7], post=[{"name": "follow-up"}])
    board.act(board.post({"name": "trashed", "on_trash": HOOK}), "trash")
    for _ in range(2):
        board.post({"name": "version", "key": "versioned", "on_conflict": "supersede"})


def add_workflow(board):
    uuid, child = board.post({"name": "workflow", "group": "inherited"}), new_uuid()
    steps = [
        {"name": "value", "value": {"id": 7}},
        {"name": "error", "kind": "error", "value": {"type": "Declined", "message": "no"}},
        {"name": "child", "kind": "child", "job": {"name": "child", "uuid": child}, "digest": "0123456789abcdef"},
        {"name": "sleep", "kind": "sleep", "until": LATER},
        {"name": "wait", "kind": "signal", "signal": "approval"},
        {"name": "asked", "kind": "signal"},
    ]
    board.act(uuid, "record", steps=steps, suspend={"all": ["sleep", "wait"]})
    board.act(child, "consume", result="x" * 20_000)
    board.signal(uuid, "early", {"by": "Ann"})
    board.ask(f"jobs/{uuid}/signal", {"name": "asked", "request": "r-1"})


def add_interrupted_workflows(board):
    def claimed(new):
        uuid = board.post(new)
        board.ask(f"jobs/{uuid}/claim", JUDGE | {"lease_ms": HOUR_MS}, steps_version=2)
        return uuid

    bumpy = claimed({"name": "bumpy", "max_failures": 20, "max_failures_is_default": True})
    board.ask(f"jobs/{bumpy}/abandon", JUDGE | {"failure": "boom"})
    board.act(bumpy, "continue", details=2)
    board.ask(f"jobs/{bumpy}/claim", JUDGE | {"lease_ms": HOUR_MS}, steps_version=2)
    race = [{"name": "race[0]", "kind": "sleep", "until": LATER}, {"name": "race[1]", "kind": "signal", "timeout_ms": 0}]
    board.ask(f"jobs/{bumpy}/record", JUDGE | {"steps": race, "first": True})
    board.ask(f"jobs/{bumpy}/record", JUDGE | {"unhandled": ["race[1]"]})
    cancelled = claimed({"name": "cancelled"})
    board.ask(f"jobs/{cancelled}/cancel", {})
    board.ask(f"jobs/{cancelled}/wind-up", JUDGE | {"steps": [{"name": "late"}], "ended": True})
    board.signal(hasty := board.post({"name": "hasty"}), "unread")
    board.act(hasty, "consume")


def add_held_workflow(board):
    uuid, judge = board.post({"name": "held"}), JUDGE | {"strict": True}
    board.ask(f"jobs/{uuid}/claim", JUDGE | {"lease_ms": HOUR_MS}, steps_version=3)
    error = {"value": {"type": "Declined", "message": "no"}, "duration_ms": 1234}
    attempt = {"name": "$attempt:ship:1", "kind": "attempt", "attempt_of": "ship", "delay_ms": 0}
    board.ask(f"jobs/{uuid}/record", judge | {"steps": [attempt | error, {"name": "ship", "kind": "error"} | error]})
    board.ask(f"jobs/{uuid}/record", judge | {"handled": ["ship"], "hold": "step 'refund' is now a call"})


def add_schedules(board):
    cron = {"cron": "0 2 29 2 *", "tz": "Europe/Berlin", "catch_up": "all", "jitter_ms": 1500}
    board.ask("schedules/leap/set", cron | {"job": HOOK})
    board.ask("pause", {"name": "refused", "in": True, "out": True})
    for name in ("busy", "refused", "done"):
        board.ask(f"schedules/{name}/set", {"every_ms": 1000, "overlap": "skip", "job": {"name": name}})
    for name, count in (("done", "runs"), ("refused", "missed"), ("busy", "skipped")):
        wait_for(lambda: board.ask(f"schedules/{name}")[count], count)  # noqa: B023
        board.ask(f"schedules/{name}/pause", {})
    board.act(board.ask("jobs?name=done")["jobs"][0]["uuid"], "consume")


@pytest.fixture(scope="module")
def exhibit(node):
    """A board that no longer changes, on which every field is set somewhere."""
    board = Board(node)
    for add in (add_ordinary_jobs, add_workflow, add_interrupted_workflows, add_held_workflow, add_schedules):
        add(board)
    board.post({"name": "bulk"})
    board.ask("bulk", {"action": "trash", "filter": "name=bulk"})
    wait_for(lambda: board.events()[-1]["event"] == "BULK_DONE", "the bulk operation")
    return board


def samples(driver):
    """Yields the name of a schema, one of the board's objects, and what the library has made of it."""
    board = driver.board
    events = board.events()
    for pair in zip(events, driver.ask("watch", count=len(events), **{"from": "0"}), strict=True):
        yield "Event", *pair
    for schedule in board.ask("schedules")["schedules"]:
        name = schedule["schedule"]
        yield "Schedule", board.ask(f"schedules/{name}"), driver.ask("get_schedule", name=name)
    for uuid in board.posts():
        true, read = board.get(uuid), driver.ask("get", uuid=uuid)
        for pair in zip(true.get("steps", ()), read.get("steps") or (), strict=False):
            yield "Step", *pair
        # The other fields of steps have entries of their own.
        if "steps" in true:
            true["steps"] = [{"name": step["name"]} for step in true["steps"]]
        if "suspended" in true:
            true["suspended"]["step"] = {"name": true["suspended"]["step"]["name"]}
        yield "Job", true, read


def test_every_field_is_mapped_or_listed(api, exhibit, language):
    schemas = api["components"]["schemas"]
    fields = {f"{schema}.{field}" for schema in SCHEMAS for field in schemas[schema]["properties"]}
    seen, wrong = set(), {}
    with Driver(language, exhibit) as driver:
        for schema, true, read in samples(driver):
            for key, value in true.items():
                if not is_unset(value) and (field := f"{schema}.{key}") != "Event.job":
                    seen |= {field} if value != 0 else set()
                    if not agrees(value, read.get(key)):
                        wrong[field] = f"{value!r:.300} was read as {read.get(key)!r:.300}"
    assert fields - seen == UNSEEN.keys()
    omitted = OMITTED[language].keys() - {f"NewJob.{option}" for option in schemas["NewJob"]["properties"]}
    assert {field: text for field, text in wrong.items() if field not in omitted} == {}
    assert omitted - wrong.keys() == set(), "these are listed as omitted, but are mapped or no longer exist"
