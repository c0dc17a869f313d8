"""Stored state that format 6 added to claims and workflows: attempts, holds, last claims, and when a claim began."""

from scenarios import DETAILS, get
from scenarios_races import CHARGE, KNOWS_RACES, LABEL
from stored_exchanges import exchange, operation
from stored_races import NEEDS_NEWER
from stored_steps import CLAIMED, DAY, TRASHED, Board, Topic, child, job, names, wait
from stored_workflows import state

KNOWS_ATTEMPTS = {"headers": KNOWS_RACES["headers"] | {"Jobboard-Steps-Version": "3"}}
BEGUN, REQUIRED, REPLAYED = '"strict": "begun"', '"strict": "required"', '"idempotency-replayed": "true"'
UNKNOWN, LATE = "outcome unknown", '"late": true'
DECLINED = {"name": "card", "kind": "error", "value": {"type": "Declined"}, "duration_ms": 7}
# No hold or backoff ends during a test.
SLOW = {"first_backoff_ms": DAY, "longest_backoff_ms": DAY}


def record(board: Board, name: str, *steps: dict[str, object], **fields: object) -> dict[str, object]:
    return board.record(name, *steps, strict=True, **fields)


def attempt(number: int, **fields: object) -> dict[str, object]:
    return {"name": f"$retry:card#{number}", "kind": "attempt", "attempt_of": "card", "value": DETAILS, **fields}


def attempts(board: Board) -> Topic:
    old_worker = Board(board.name, KNOWS_RACES)

    def fail(name: str, number: int, **fields: object) -> dict[str, object]:
        return record(board, name, attempt(number, **fields), suspend={"all": [attempt(number)["name"]]})

    return Topic(
        filling=[
            board.post("set", SLOW),
            board.add("begun", "backs-off", "due", "restored", "by-log", "loop"),
            board.claim_all(shows=['"steps_version": 3']),
            record(board, "begun", CHARGE | {"duration_ms": 1234}),
            board.act("begun", "abandon", {"who": "w1"}),
            fail("backs-off", 1, duration_ms=5),
            *(record(board, name, attempt(1, delay_ms=0)) for name in ("due", "restored")),
            board.act("due", "abandon", {"who": "w1"}),
            # This sets the job aside.
            old_worker.post("claim", {"who": "old", "name": "due"}, shows=['"jobs": []'], **old_worker.worker),
            record(board, "restored", DECLINED),
            board.act("restored", "trash", {"who": "w1", "reason": "declined"}),
            board.act("restored", "restore"),
            board.act("loop", "abandon", {"who": "w1", "failure": "broke", "delay_ms": 0}),
            board.claim("loop"),
            board.act("loop", "continue", {"who": "w1", "details": 2, "strict": True}),
        ],
        changes=[fail("by-log", 1, delay_ms=DAY)],
        reads=[
            board.list(),
            board.read("begun", shows=[BEGUN, '"duration_ms": 1234']),
            *(board.read(name, shows=[REQUIRED, '"attempt_of": "card"']) for name in ("backs-off", "due", "by-log")),
            board.read("restored", "steps", shows=[state("withdrawn"), state("reopened")]),
        ],
        writes=[
            old_worker.claim("due", shows=[NEEDS_NEWER]),
            old_worker.claim("begun"),
            board.record("begun", LABEL),
            board.read("begun"),
            board.claim_all(shows=names("due", "restored", "loop")),
            *(record(board, name, {"name": "card", "value": 3}) for name in ("due", "restored")),
            board.read("restored", "steps", shows=['"value": 3']),
            board.consume("due"),
        ],
    )


def handled(board: Board) -> Topic:
    """A job that has made up for an error is only restored with a reset."""
    return Topic(
        filling=[
            board.add("refunded"),
            board.claim_all(),
            record(board, "refunded", DECLINED),
            record(board, "refunded", {"name": "refund", "value": 1}, handled=["card"]),
            board.act("refunded", "trash", {"who": "w1", "reason": "declined"}),
        ],
        reads=[board.list(), board.read("refunded", shows=[TRASHED, '"handled": true'])],
        writes=[
            board.act("refunded", "restore", shows=["invalid_argument"]),
            board.act("refunded", "restore-steps", {"from_step": "card"}),
            board.claim("refunded"),
        ],
    )


def holds(board: Board) -> Topic:
    """`caller` is held until its first child's `on_trash` job is consumed."""
    operations = [
        {"action": "post", "job": job("effect")},
        operation("record", "caller", strict=True, steps=[child("second")]),
        operation("claim", "erred"),
    ]
    refusals = exchange(board, operations, shows=[NEEDS_NEWER, "on_trash"])
    refusals["headers"] |= KNOWS_RACES["headers"]
    return Topic(
        filling=[
            board.post("set", {"first_backoff_ms": 1}),
            board.add("due", "twice", "by-log", "erred", "caller"),
            board.claim_all(),
            *(record(board, name, hold="the code has changed") for name in ("due", "twice")),
            get(board.path, until='"ready": 2'),
            board.claim("twice"),
            board.post("set", SLOW),
            record(board, "twice", hold="it still differs"),
            record(board, "erred", DECLINED),
            board.act("erred", "abandon", {"who": "w1"}),
            record(board, "caller", child("first", on_trash={"name": "undo"})),
            board.trash("first"),
            refusals,
            record(board, "caller", hold="a compensation is unfinished"),
        ],
        changes=[record(board, "by-log", hold="a value doesn't fit")],
        reads=[board.list(), get(board.path, shows=['"held": 4']), board.read("twice", shows=["still differs", '"count": 2'])],
        writes=[
            board.claim("twice", shows=['"reason": "delayed"']),
            board.claim("due", shows=["the code has changed"]),
            record(board, "due", CHARGE),
            board.post("claim", {"who": "w1", "name": "undo"}, shows=names("undo"), **board.worker),
            board.post("jobs/{uuid}/consume", {"who": "w1"}),
            board.claim_all(shows=names("caller", "erred")),
            record(board, "caller", child("second")),
            get(board.path, shows=['"held": 2'], varies=["ready_since"]),
            refusals | {"shows": [*refusals["shows"], REPLAYED]},
        ],
    )


def late_result(board: Board, name: str, is_restored: bool) -> Topic:
    """A cancelled child finishes after all. If its caller is restored by then, the result goes to the earlier hook's job."""
    part, undo = f"{name}-child", f"undo-{name}"
    claim = {"who": "w1", "lease_ms": DAY, "name": undo}
    return Topic(
        filling=[
            board.add(job(name, on_trash={"name": undo})),
            board.claim(name),
            record(board, name, child(part), suspend={"all": [part]}),
            board.claim(part),
        ],
        starts=[
            board.act(name, "cancel"),
            board.read(part, until=TRASHED),
            *([board.act(name, "restore-steps", {"afresh": True})] if is_restored else []),
        ],
        pending=[board.post("claim", claim, shows=['"jobs": []'], **board.worker)],
        settled=[board.act(part, "wind-up", {"who": "w1", "ended": True, "result": {"booked": name}})],
        reads=[board.list(), board.read(name, "steps", shows=['"steps": []' if is_restored else LATE])],
        writes=[
            board.post("claim", claim, shows=names(undo), **board.worker),
            board.get("jobs/{uuid}/parents", shows=[LATE, f'"booked": "{name}"']),
        ],
    )


def late_results(board: Board) -> Topic:
    both = [late_result(board, "trashed", False), late_result(board, "restored", True)]
    return Topic(
        filling=[step for each in both for step in each.filling + each.starts + each.settled],
        reads=[step for each in both for step in each.reads],
        writes=[step for each in both for step in each.writes],
    )


def last_claims(board: Board) -> Topic:
    def make_last(name: str, lease: int = DAY) -> dict[str, object]:
        return board.act(name, "extend", {"who": "w1", "lease_ms": lease, "at_most_once": True})

    operations = [
        operation("extend", "fails", lease_ms=DAY, at_most_once=True),
        operation("record", "fails", steps=[wait("paid")], suspend={"all": ["paid"]}),
    ]
    refused = exchange(board, operations, shows=["invalid_argument"])
    return Topic(
        filling=[
            board.add("succeeds", "fails", "lost", "by-log"),
            board.claim_all(),
            make_last("succeeds"),
            refused,
            make_last("lost", 100),
            board.read("lost", until=UNKNOWN),
        ],
        changes=[make_last("by-log")],
        reads=[board.list(shows=[UNKNOWN])],
        writes=[
            board.act("succeeds", "continue", {"who": "w1", "details": 2}, shows=["invalid_argument"]),
            board.consume("succeeds"),
            board.act("fails", "abandon", {"who": "w1", "failure": "broke"}, shows=[TRASHED]),
            board.act("by-log", "abandon", {"who": "w1"}, shows=[TRASHED, UNKNOWN]),
            refused | {"shows": [*refused["shows"], REPLAYED]},
            board.act("lost", "restore"),
            board.claim("lost"),
            board.act("lost", "abandon", {"who": "w1"}, shows=["UNCLAIMED"]),
        ],
    )


def running(board: Board) -> Topic:
    """A claim's start is stored on its own only once the job has changed since."""
    long_enough = "jobs?filter=running%3E%3D100ms"
    return Topic(
        filling=[
            board.add("untouched", "extended", "by-log", "hangs"),
            board.claim_all(),
            board.get(long_enough, until=names("hangs")[0]),
            board.act("extended", "extend", {"who": "w1", "lease_ms": DAY, "progress": 1}),
            board.post("bulk", {"action": "cancel", "filter": "state=claimed name=hangs running>=100ms"}),
            board.bulk(until="DONE"),
        ],
        changes=[board.act("by-log", "extend", {"who": "w1", "lease_ms": DAY, "progress": 2})],
        reads=[
            board.list(shows=['"claimed_on"', TRASHED]),
            board.get(long_enough, shows=names("untouched", "extended", "by-log")),
            board.bulk(shows=["running>="]),
        ],
        writes=[board.act("untouched", "extend", {"who": "w1", "lease_ms": DAY}, shows=[CLAIMED, '"claimed_on"'])],
    )


def topics(place: str) -> list[Topic]:
    kinds = (attempts, handled, holds, late_results, last_claims, running)
    return [topic(Board(f"{place}-{topic.__name__}", KNOWS_ATTEMPTS)) for topic in kinds]
