"""Stored state that format 4 added: the marks of purges in the archive, and bulk purges that go through it."""

from scenarios import run
from stored_control import BULK_JOBS
from stored_results import ONE_IN_MEMORY, on_disk
from stored_steps import NOT_FOUND, Board, Topic, job, names


def stored(board, *jobs):
    """The command follows the cursors, so the answer doesn't depend on where a node ends its pages."""
    return run(f"list --stored --board {board.name}", shows=names(*jobs))


def marks(board):
    """A mark hides the earlier runs of its id, and no later one."""
    return Topic(
        filling=[
            board.post("set", ONE_IN_MEMORY),
            board.add("purged", "by-log", "kept", job("again", details="first run")),
            *board.finish("purged", "by-log", "again", "kept"),
            *(board.act(name, "purge") for name in ("purged", "again")),
            board.add("again", "last"),
            *board.finish("again", "last"),
        ],
        changes=[board.act("by-log", "purge")],
        reads=[
            board.list(),
            stored(board, "kept", "again"),
            *(board.read(name, shows=[NOT_FOUND]) for name in ("purged", "by-log")),
            board.read("again", **on_disk("again")),
            board.read("kept", "history", shows=["POSTED", "CONSUMED"]),
        ],
        writes=[board.add(job("new", ["kept"])), board.act("again", "purge"), stored(board, "kept")],
    )


def bulk_purge(board):
    """It purges one job a second, so the snapshot has its position in the archive."""
    return Topic(
        filling=[board.post("set", ONE_IN_MEMORY), board.add("kept", *BULK_JOBS, "last"), board.claim_all()]
        + [board.consume(name) for name in ("kept", *BULK_JOBS, "last")],
        starts=[board.post("bulk", {"action": "purge", "filter": "state=complete name^=job", "rate": 1})],
        pending=[board.read(BULK_JOBS[-1])],
        settled=[board.bulk(until="DONE")],
        reads=[board.list(), board.bulk(), stored(board, "kept"), board.read(BULK_JOBS[-1], shows=[NOT_FOUND])],
    )


def topics(place):
    return [topic(Board(f"{place}-{topic.__name__}")) for topic in (marks, bulk_purge)]
