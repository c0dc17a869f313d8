"""Stored state that format 4 added: exchanges with their kept outcomes, unstarted claims, and large values."""

from scenarios import post
from stored_steps import DAY, LOST, Board, Topic, child, id_of, job, wait

# Too large for format 3. Four of these fill the answer to an exchange.
LARGE = "abc" * 100_000


def operation(action, target, **fields):
    return {"action": action, "uuid": id_of(target), **fields}


def exchange(board, operations, sequence=None, **more):
    """Without a `sequence`, it has an idempotency key."""
    body = {"who": "w1", "board": board.name, "operations": operations}
    if sequence:
        return post("/v1/exchange", body | {"sequence": sequence}, **more)
    return post("/v1/exchange", body, headers={"Idempotency-Key": board.name}, **more)


def numbered(board, session):
    """One exchange has every kind of operation, and its copy gets the same outcomes."""
    operations = [
        {"action": "post", "job": job("done")},
        {"action": "post", "jobs": [job("steps", key="k"), job("bad"), job("unstarted")]},
        {"action": "post", "job": {"colour": "red"}},
        operation("claim", "done", lease_ms=DAY),
        {"action": "claim_next", "boards": [{"board": board.name}, {"board": "empty"}], "count": 9, "lease_ms": DAY},
        {"action": "claim_next"},
        operation("extend", "done", lease_ms=DAY, progress=1),
        operation("consume", "done", result=7, post=[job("follow-up")]),
        operation("record", "steps", steps=[{"name": "charge", "value": 1}]),
        {"action": "signal", "key": "k", "name": "paid"},
        operation("trash", "bad"),
        operation("abandon", "unstarted", unstarted=True),
    ]
    first = {"session": session, "number": 1, "acknowledged": 0, "retry": False}
    return Topic(
        filling=[exchange(board, operations, first)],
        reads=[board.list(), board.read("unstarted", shows=['"claims": 0'])],
        writes=[
            exchange(board, operations, first | {"retry": True}, shows=['"follow_ups"'], **LOST),
            board.read("steps"),
            exchange(board, [operation("consume", "steps")], first | {"number": 2}, shows=["COMPLETE"], **LOST),
        ],
    )


def refusals(board):
    """An exchange with an effect is logged, so the refusals in it are kept."""
    operations = [
        {"action": "post", "job": job("effect")},
        operation("record", "runs", suspend={"all": ["unknown"]}),
        operation("record", "runs", steps=[child("runs")]),
        operation("record", "runs", steps=[wait(str(number)) for number in range(1000)]),
        *(operation("signal", name, name="paid") for name in ("done", "bad")),
        *(operation("claim", name) for name in ("woken", "waits")),
        {"action": "post", "job": job("newer", key="k", on_conflict="replace") | {"name": "waits"}},
        {"action": "signal", "key": "unknown", "name": "paid"},
    ]
    shows = ["no step", "itself", "too_large", '"complete"', '"trashed"', "needs_newer_worker", '"suspended"', "not_found"]
    return Topic(
        filling=[
            board.add("runs", "done", "bad", "woken", job("waits", key="k")),
            board.claim_all(),
            board.consume("done"),
            board.act("bad", "cancel"),
            board.record("runs", wait("paid")),
            *(board.call(name, wait("paid")) for name in ("woken", "waits")),
            board.signal("woken", "paid"),
            exchange(board, operations, shows=shows),
            *(board.act(name, "cancel") for name in ("runs", "woken", "waits")),
        ],
        reads=[board.list()],
        writes=[exchange(board, operations, shows=[*shows, '"idempotency-replayed": "true"'])],
    )


def large(board):
    claims = [operation("claim", "waits", lease_ms=DAY), operation("abandon", "waits")] * 5
    return Topic(
        filling=[
            board.add(job("waits", details=LARGE), "done"),
            board.claim("done"),
            board.act("done", "consume", {"who": "w1", "result": LARGE}),
            # How many of these claims are counted depends on where the answer was full.
            exchange(board, claims, shows=["exchange_full"]),
        ],
        reads=[board.list(shows=[LARGE]), board.read("done", "stored", shows=[LARGE])],
    )


def topics(place, session):
    return [numbered(Board(f"{place}-numbered"), session), refusals(Board(f"{place}-refusals")), large(Board(f"{place}-large"))]
