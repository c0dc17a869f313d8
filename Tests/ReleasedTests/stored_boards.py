"""Stored state that format 5 added to boards: the limit in bytes, claims by several names, automatic keys, and the ledger."""

import base64
import hashlib

from scenarios import get
from stored_exchanges import exchange, operation
from stored_results import ONE_IN_MEMORY, on_disk
from stored_steps import DAY, NOT_FOUND, Board, Topic, job, names

OVER_QUOTA, REPLAYED = '"code": "quota_exceeded"', '"idempotency-replayed": "true"'
# Five of these use up the allowance for follow-ups.
BALLAST = "a" * 1_000_000


def max_bytes(board: Board) -> Topic:
    ballast = [f"ballast-{number}" for number in range(5)]
    operations = [
        {"action": "post", "job": job("refused")},
        operation("consume", "runs", post=[job("follow-up", details="a" * 2000)]),
        operation("abandon", "runs"),
    ]
    refusals = exchange(board, operations, shows=['max_bytes of 1000"', "allowance"])
    return Topic(
        filling=[
            *(board.add(job(name, details=BALLAST)) for name in ballast),
            board.add("runs", "waits"),
            board.post("set", {"max_bytes": 1000}),
            board.claim("runs"),
            refusals,
            *(board.act(name, action) for name in ballast for action in ("cancel", "purge")),
        ],
        reads=[board.list(), get(board.path, shows=['"max_bytes": 1000', '"bytes"'])],
        writes=[
            board.add("third", shows=[OVER_QUOTA]),
            *board.finish("waits"),
            board.add("third"),
            refusals | {"shows": [*refusals["shows"], REPLAYED]},
        ],
    )


def claims(board: Board) -> Topic:
    def claim(*wanted: str, **more: object) -> dict[str, object]:
        return board.post("claim", {"who": "w1", "lease_ms": DAY, "count": 9, "names": wanted}, **more)

    automatic = board.post("jobs", {"name": "once"}, headers={"Idempotency-Key": f"auto-{board.name}"})
    return Topic(
        filling=[board.add("a", "b", "c", "d", "e"), claim("d", "b", shows=names("b", "d")), automatic],
        reads=[board.list()],
        writes=[automatic | {"shows": [REPLAYED]}, claim("a", "e", "once", shows=names("a", "e", "once"))],
    )


def earlier_run(board: Board) -> str:
    """The details of the run that `ledger` purges. They don't compress, so a search of the files finds them."""
    return base64.b64encode(hashlib.sha256(board.name.encode()).digest()).decode()[:16]


def ledger(board: Board) -> Topic:
    """A bulk purge matches a run whose id has a newer one. It gets no mark, so only the ledger hides it from its dependant."""
    earlier = job("again", details=earlier_run(board)) | {"name": "earlier"}
    return Topic(
        filling=[
            board.post("set", ONE_IN_MEMORY),
            board.add(earlier, job("dependant", ["again"]), "between"),
            *board.finish("again", "dependant", "between"),
            board.add("again", "last"),
            *board.finish("again", "last"),
            board.read("dependant", "parents", shows=names("earlier")),
        ],
        starts=[board.post("bulk", {"action": "purge", "filter": "state=complete name=earlier"}), board.bulk(until="DONE")],
        reads=[
            board.list(),
            board.bulk(),
            board.read("dependant", "parents", shows=[NOT_FOUND]),
            board.read("again", **on_disk("again")),
        ],
    )


def topics(place: str) -> list[Topic]:
    return [topic(Board(f"{place}-{topic.__name__}")) for topic in (max_bytes, claims, ledger)]
