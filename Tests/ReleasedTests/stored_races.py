"""Stored state that format 5 added to workflows: races, continuing, ranks, unhandled errors and cancelled runs."""

from scenarios import DETAILS, LATER
from scenarios_races import CHARGE, KNOWS_RACES, LABEL
from session_commands import together, wind_up
from stored_exchanges import exchange, operation
from stored_steps import CLAIMED, DAY, LOST, NOT_FOUND, TRASHED, Board, Topic, child, id_of, job, names, wait
from stored_workflows import state

NEEDS_NEWER = '"reason": "needs_newer_worker"'


def races(board: Board) -> Topic:
    old_worker = Board(board.name)

    def race(name: str) -> dict[str, object]:
        nap = {"name": "nap", "kind": "sleep", "until": LATER}
        steps = [wait("approval", digest="fedcba9876543210"), nap, child(f"{name}-child")]
        return board.record(name, *steps, first=True, suspend={"any": [step["name"] for step in steps]})

    racers = ("waits", "won", "by-log", "at-once")
    return Topic(
        filling=[
            board.add(*racers),
            board.claim_all(),
            *(board.record(name, CHARGE) for name in racers),
            board.signal("at-once", "approval", 1),
            *map(race, racers),
            board.signal("won", "approval", 2),
            board.read("won-child", until=TRASHED),
            # This sets the job aside.
            old_worker.post("claim", {"who": "old", "name": "won"}, shows=['"jobs": []'], **old_worker.worker),
        ],
        changes=[board.signal("by-log", "approval", 3), board.read("by-log-child", until=TRASHED)],
        reads=[
            board.list(),
            board.read("waits", "steps", shows=['"race": 2', '"digest": "fedcba9876543210"']),
            *(board.read(name, "steps", shows=[state("withdrawn"), '"order": 2']) for name in racers[1:]),
            board.read("won", "history", shows=['"step": "charge"', '"step": "approval, nap, won-child"', '"step": "approval"']),
        ],
        writes=[
            *board.finish("waits-child"),
            # The wait is withdrawn, so this stays in the inbox.
            board.signal("waits", "approval", 4),
            board.read("waits", shows=[state("withdrawn"), '"signals": [{']),
            old_worker.claim_all(shows=['"jobs": []']),
            board.claim_all(shows=names(*racers)),
        ],
    )


def loops(board: Board) -> Topic:
    old_worker = Board(board.name)
    operations = [operation("continue", "exchanged", details=2), operation("claim", "exchanged")]
    refused = exchange(board, operations, shows=[NEEDS_NEWER])
    refused["headers"] |= old_worker.worker["headers"]
    return Topic(
        filling=[
            board.add("loop", "exchanged", "versioned", job("deaf", on_trash={"name": "undo"}, details=DETAILS)),
            board.claim_all(),
            board.record("loop", wait("first", signal="item"), child("dropped")),
            *(board.signal(name, "item", value) for name in ("loop", "deaf") for value in (1, 2)),
            board.act("loop", "continue", {"who": "w1", "details": {"round": 2}, "unread": ["first"]}),
            board.read("dropped", until=TRASHED),
            refused,
            board.record("versioned", {"name": "$version:tax", "value": True}),
            board.act("versioned", "abandon", {"who": "w1"}),
            board.record("deaf", CHARGE),
            board.consume("deaf"),
        ],
        reads=[
            board.list(shows=['"round": 2', '"lost_signals": 2']),
            board.read("loop", "history", shows=["CONTINUED"]),
            board.read("deaf", "history", shows=["SIGNALS_LOST", "not received"]),
            board.read("deaf", "stored", shows=[*names("undo"), '"lost_signals": 2']),
        ],
        writes=[
            *(old_worker.claim(name, shows=[NEEDS_NEWER]) for name in ("loop", "versioned")),
            board.claim_all(shows=names("loop", "exchanged", "versioned")),
            refused | {"shows": [NEEDS_NEWER, '"idempotency-replayed": "true"']},
            board.record("loop", wait("first", signal="item"), wait("second", signal="item")),
            board.read("loop", "steps", shows=['"value": 1', '"value": 2']),
        ],
    )


def setbacks(board: Board) -> Topic:
    """A library's default limit leaves out the failures before the last new step."""
    default = {"max_failures": 2, "max_failures_is_default": True}
    both = ("default", "chosen")

    def fail(name: str, **more: object) -> dict[str, object]:
        return board.act(name, "abandon", {"who": "w1", "failure": "broke", "delay_ms": 0}, varies=["not_before"], **more)

    return Topic(
        filling=[
            board.post("set", {"first_backoff_ms": 1}),
            board.add(job("default", **default), job("chosen", max_failures=2)),
            board.act("default", "claim", {"who": "w1", "lease_ms": 100}),
            board.claim("default", until=CLAIMED),
            board.claim("chosen"),
            *(step for name in both for step in (fail(name), board.claim(name), board.record(name, CHARGE))),
            board.post("schedules/yearly/set", {"cron": "@yearly", "job": {"name": "report", **default}}),
        ],
        reads=[
            board.list(shows=['"overcome_failures": 1', '"lost_claims": 1', '"steps_version": 2']),
            board.get("schedules", shows=['"max_failures_is_default": true']),
        ],
        writes=[
            fail("chosen", shows=[TRASHED]),
            fail("default", shows=["UNCLAIMED"]),
            board.claim("default", varies=["not_before"]),
            fail("default", shows=[TRASHED]),
        ],
    )


def ranks(board: Board) -> Topic:
    """The jobs have four different ranks, which rise in the order of their posts. With a tight quota, a claim goes by them."""
    return Topic(
        filling=[
            board.post("set", {"max_jobs": 9}),
            board.add("fresh", "begun", "caller"),
            *map(board.claim, ("begun", "caller")),
            board.record("begun", CHARGE),
            board.act("begun", "abandon", {"who": "w1"}),
            board.record("caller", child("early")),
            board.record("caller", CHARGE),
            board.call("caller", child("late")),
        ],
        reads=[board.list()],
        writes=[board.claim_all(shows=names("late", "early", "begun", "fresh"))],
    )


def errors(board: Board) -> Topic:
    """A restore reopens only the errors that a job has not handled, and a child outlives its poster if another job waits."""
    both = ("handled", "unhandled")
    return Topic(
        filling=[
            board.add(*both, "poster", "joiner"),
            board.claim_all(),
            board.record("handled", child("broken")),
            board.trash("broken"),
            board.record("handled", CHARGE),
            board.record("unhandled", wait("approval", until="2000-01-01T00:00:00Z")),
            board.record("unhandled", unhandled=["approval"]),
            *(board.act(name, "trash", {"who": "w1", "reason": "gave up"}) for name in both),
            *(board.call(name, child("shared")) for name in ("poster", "joiner")),
        ],
        changes=[board.act("poster", "cancel")],
        reads=[board.list(), board.read("unhandled", shows=['"unhandled": true']), board.read("shared", shows=["UNCLAIMED"])],
        writes=[
            *(board.act(name, "restore") for name in both),
            board.read("handled", shows=[state("failed")]),
            board.read("unhandled", shows=[state("reopened")]),
            board.act("joiner", "cancel"),
            board.read("shared", until=TRASHED),
        ],
    )


def late_steps(board: Board) -> Topic:
    """A cancelled run has only a minute, so the log ends the one that the snapshot has."""
    end = wind_up(board.name, id_of("twice"), "w1")
    session = id_of(board.name)
    return Topic(
        filling=[
            board.add("late", "twice", "partial"),
            board.claim_all(),
            board.record("late", CHARGE),
            board.act("partial", "cancel"),
            board.act("partial", "wind-up", {"who": "w1", "steps": [LABEL], "ended": True}),
        ],
        starts=[
            *(board.act(name, "cancel") for name in ("late", "twice")),
            # Both are logged, so the session keeps the refusal of the second.
            together(session, end, end, shows=["not_claimed"]),
            board.act("late", "restore"),
        ],
        pending=[board.claim("late", shows=["unclaimable"])],
        settled=[board.act("late", "wind-up", {"who": "w1", "steps": [LABEL], "ended": True})],
        reads=[
            board.list(),
            board.read("late", "history", shows=["RECORDED_LATE", '"step": "label"']),
            board.read("partial", "steps", shows=['"late": true']),
        ],
        writes=[
            board.act("partial", "restore"),
            board.claim_all(shows=names("late", "charge", "partial")),
            board.read("partial", "steps", shows=['"steps": []']),
            together(session, end, sequence=2, repeated=True, shows=["not_claimed"], **LOST),
        ],
    )


def reset_under_hook(board: Board, name: str) -> Topic:
    """A job is restored afresh before its hook has run. The hook's job keeps the steps, and gets the cancelled run's too."""
    claim = {"who": "w1", "lease_ms": DAY, "name": f"undo-{name}"}
    return Topic(
        filling=[board.add(job(name, on_trash={"name": f"undo-{name}"})), board.claim(name), board.record(name, CHARGE)],
        starts=[board.act(name, "cancel"), board.act(name, "restore-steps", {"afresh": True})],
        pending=[board.post("claim", claim, shows=['"jobs": []'], **board.worker)],
        settled=[board.act(name, "wind-up", {"who": "w1", "steps": [LABEL], "ended": True})],
        reads=[board.list(), board.read(name, "steps", shows=['"steps": []'])],
        writes=[
            board.post("claim", claim, shows=names(f"undo-{name}"), **board.worker),
            board.get("jobs/{uuid}/parents", shows=names("charge", "label")),
            board.claim(name),
        ],
    )


def compensations(board: Board) -> Topic:
    """The run of `unended` never reports its end. `swept` stays in the trash until its hook's job is complete."""
    reset, unended = reset_under_hook(board, "reset"), reset_under_hook(board, "unended")
    sweeping = Board(f"{board.name}-sweeping")
    return Topic(
        filling=[
            *(reset.filling + reset.starts + reset.settled + unended.filling + unended.starts),
            sweeping.post("set", {"keep_trashed_ms": 1}),
            sweeping.add(job("swept", on_trash={"name": "undo"}), "control"),
            *map(sweeping.trash, ("swept", "control")),
            sweeping.read("control", until=NOT_FOUND, shows=[NOT_FOUND]),
        ],
        reads=[*reset.reads, sweeping.list(shows=names("swept", "undo"))],
        writes=[
            *reset.writes,
            sweeping.claim_all(shows=names("undo")),
            sweeping.post("jobs/{uuid}/consume", {"who": "w1"}),
            sweeping.read("swept", until=NOT_FOUND, shows=[NOT_FOUND]),
        ],
    )


def topics(place: str) -> list[Topic]:
    kinds = (late_steps, races, loops, setbacks, ranks, errors, compensations)
    return [topic(Board(f"{place}-{topic.__name__}", KNOWS_RACES)) for topic in kinds]
