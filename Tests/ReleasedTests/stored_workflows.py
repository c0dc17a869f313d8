"""Stored state that format 4 added: steps, sleeps, signals, children and `on_trash`."""

from scenarios import DETAILS, LATER, get
from stored_control import SECONDS
from stored_steps import DAY, TRASHED, Board, Topic, child, job, names, wait

SUSPENDED = '"reason": "suspended"'
# A caller refers to a result of this size instead of copying it.
LARGE_RESULT = "abc" * 6000


def state(name):
    return f'"state": "{name}"'


def steps(board):
    kinds = [{"name": "charge", "value": DETAILS}, {"name": "card", "kind": "error", "value": 1}]
    kinds.append({"name": "scan", "kind": "unstored"})
    as_old_worker = {"who": "old", "lease_ms": DAY, "count": 9}
    return Topic(
        filling=[
            board.add("aside", "runs", "plain", "done"),
            board.claim_all(),
            *(board.record(name, *kinds) for name in ("aside", "runs", "done")),
            # More than a page of steps.
            board.record("plain", *({"name": f"row-{number}", "value": number} for number in range(65))),
            board.consume("done"),
            board.act("aside", "abandon", {"who": "w1"}),
            board.post("claim", as_old_worker, shows=['"jobs": []']),
            board.act("plain", "abandon", {"who": "w1"}),
        ],
        changes=[board.record("runs", {"name": "label", "value": 2})],
        reads=[
            board.list(),
            *(board.read(name, "steps", shows=[state("unstored"), state("failed")]) for name in ("runs", "done")),
            board.read("aside", "explain", shows=["needs_newer_worker"]),
        ],
        writes=[
            board.post("claim", as_old_worker, shows=["$steps", "row-64"]),
            board.claim_all(shows=names("aside", "scan")),
            board.record("runs", {"name": "charge", "value": "twice"}, {"name": "mail", "value": 3}),
            board.consume("runs"),
            board.read("runs", "steps", shows=['"words"', *names("label", "mail")]),
        ],
    )


def sleeps(board):
    def sleep(name, **end):
        return board.record(name, {"name": "nap", "kind": "sleep", **end}, suspend={"all": ["nap"]})

    return Topic(
        filling=[
            board.add("long", "far", "wakes", "lapses"),
            board.claim_all(),
            sleep("long", delay_ms=DAY),
            sleep("far", until=LATER),
        ],
        starts=[
            sleep("wakes", delay_ms=SECONDS * 1000),
            board.record("lapses", wait("approval", timeout_ms=SECONDS * 1000), suspend={"all": ["approval"]}),
        ],
        pending=[get(board.path, shows=['"suspended": 4'])],
        settled=[get(board.path, until='"suspended": 2')],
        reads=[board.list(), get(board.path), board.read("long", "explain"), board.read("wakes", "history", shows=["WOKEN"])],
        writes=[
            board.claim("far", shows=[SUSPENDED]),
            board.signal("lapses", "approval"),
            board.claim_all(shows=[*names("wakes", "lapses"), state("timed_out")]),
        ],
    )


def signals(board):
    both = (wait("legal", until=LATER), wait("money", signal="budget"))
    return Topic(
        filling=[
            board.add(job("all", key="k"), "any", "inbox"),
            board.claim_all(),
            *(board.record(name, *both, suspend={name: ["legal", "money"]}) for name in ("all", "any")),
            *(board.signal("inbox", "item", value) for value in (DETAILS, 2)),
        ],
        changes=[board.post("signal", {"key": "k", "name": "legal", "value": 1}), board.signal("inbox", "item", 3)],
        reads=[
            board.list(),
            board.get("jobs?filter=waits_for%3Dbudget", shows=names("all", "any")),
            *map(board.read, ("all", "any", "inbox")),
            board.read("all", "history", shows=["SUSPENDED", "SIGNALLED"]),
        ],
        writes=[
            board.claim_all(shows=['"jobs": []']),
            *(board.signal(name, "budget") for name in ("all", "any")),
            board.claim_all(shows=names("all", "any")),
            board.record("inbox", wait("first", signal="item"), wait("second", signal="item")),
            board.read("inbox", shows=[state("done")]),
        ],
    )


def children(board):
    other = Board(f"{board.name}-other")
    return Topic(
        filling=[
            board.post("set", {"keep_complete": 1}),
            board.add("caller", "cancelled", "restored", job("holder", key="k")),
            board.claim_all(),
            board.record("caller", child("away"), child_board=other.name),
            board.call("caller", *map(child, ("large", "small", "broken", "by-log")), child("shared", key="k")),
            board.call("cancelled", child("follows"), child("detached") | {"detach": True}),
            board.call("restored", child("returns")),
            board.claim("large"),
            board.act("large", "consume", {"who": "w1", "result": LARGE_RESULT}),
            *board.finish("small"),
            board.trash("broken"),
            board.act("restored", "cancel"),
            board.read("returns", until="TRASHED"),
            board.act("restored", "restore"),
        ],
        changes=board.finish("by-log"),
        reads=[
            board.list(shows=[*names("large"), '"called_by"']),
            other.list(shows=names("away")),
            board.read("caller", shows=['"referenced": true', state("failed")]),
            board.read("caller", "steps", shows=[LARGE_RESULT]),
            board.read("restored", shows=[state("reopened")]),
        ],
        writes=[
            *other.finish("away"),
            board.claim("caller", shows=[SUSPENDED]),
            board.consume("holder"),
            *board.finish("caller"),
            board.act("cancelled", "cancel"),
            board.read("follows", until="TRASHED"),
            board.claim("restored"),
            board.call("restored", child("returns")),
            board.claim_all(shows=names("detached", "returns")),
        ],
    )


def depths(board):
    """In a `fifo` group, a child goes before its caller."""
    return Topic(
        filling=[
            board.post("groups/set", {"pattern": "g", "running": 1, "order": "fifo"}),
            board.add(job("caller", group="g"), job("behind", group="g")),
            board.claim("caller"),
            board.call("caller", child("child", group="g")),
            board.claim("child"),
            board.call("child", child("grandchild", group="g")),
        ],
        reads=[board.list()],
        writes=[
            step
            for name in ("grandchild", "child", "caller", "behind")
            for step in (board.claim_all(shows=names(name)), board.consume(name))
        ],
    )


def hooks(board):
    resets = {"kept": {"keep_steps": True}, "partly": {"from_step": "label"}, "afresh": {"afresh": True, "with_dependants": True}}
    fired = ["fired", *resets]
    return Topic(
        filling=[
            board.add(*(job(name, on_trash={"name": f"undo-{name}", "details": DETAILS}) for name in ["armed", *fired])),
            board.claim_all(),
            *(board.record(name, {"name": "charge", "value": 1}, {"name": "label", "value": 2}) for name in fired),
            *(board.act(name, "cancel") for name in fired),
            board.post("schedules/yearly/set", {"cron": "@yearly", "job": {"name": "report", "on_trash": {"name": "alert"}}}),
        ],
        changes=[board.act(name, "restore-steps", reset) for name, reset in resets.items()],
        reads=[board.list(shows=names("undo-fired")), *map(board.read, fired), board.get("schedules", shows=names("alert"))],
        writes=[
            board.act("fired", "restore", shows=["invalid_argument"]),
            board.act("fired", "restore-steps", {"from_step": "label"}),
            board.act("armed", "cancel", shows=[TRASHED], varies=["on_trash_job"]),
            board.claim_all(shows=names("fired", "undo-armed"), varies=["uuid"]),
        ],
    )


def topics(place):
    return [topic(Board(f"{place}-{topic.__name__}")) for topic in (steps, sleeps, signals, children, depths, hooks)]
