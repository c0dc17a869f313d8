"""Stored state that format 6 added: large details, which the state only refers to."""

import base64
import hashlib

from scenarios import get
from scenarios_races import KNOWS_RACES
from stored_results import ONE_IN_MEMORY
from stored_steps import NOT_FOUND, Board, Topic, job

# The least length of large details, as JSON.
LARGE = 1024
# These have large details when the filling ends, and are still on their board in the end.
WAITING = ("waits", "least", "noise", "runs", "trashed", "replaced", "continued", "follow-up", "child")


def text(board: str, name: str, length: int = 3000) -> str:
    """Details or a result of this length as JSON. No two are alike, so a search of the files finds the right one."""
    if name == "noise":
        # LZ4 can't shorten these, so their record is not compressed.
        return base64.b64encode(hashlib.shake_128(board.encode()).digest(LARGE)).decode()
    length = {"least": LARGE, "small": LARGE - 1}.get(name, length)
    return (f"{name} of {board}; " * length)[: length - 2]


def details(board: Board, name: str) -> dict[str, object]:
    return {"details": text(board.name, name)}


def large_job(board: Board, name: str, **fields: object) -> dict[str, object]:
    return job(name, **details(board, name), **fields)


def whole(board: Board, *jobs: str) -> dict[str, object]:
    """The answer has every byte of these jobs' details."""
    return {"shows": [f'"{text(board.name, name)}"' for name in jobs]}


def backlog(board: Board) -> Topic:
    """Every command that sets details."""
    posted = ("waits", "least", "small", "noise", "runs", "trashed", "purged")
    unclaimed = [name for name in WAITING if name not in ("runs", "trashed")]
    return Topic(
        filling=[
            board.add(*(large_job(board, name) for name in posted), "poster", "caller"),
            board.add(*(job(name, key=name, details=text(board.name, f"former {name}")) for name in ("replaced", "continued"))),
            *map(board.claim, ("runs", "continued", "poster", "caller")),
            board.trash("trashed"),
            board.post("jobs", {"name": "replaced", "key": "replaced", "on_conflict": "replace"} | details(board, "replaced")),
            board.act("continued", "continue", {"who": "w1"} | details(board, "continued")),
            board.act("poster", "consume", {"who": "w1", "post": [large_job(board, "follow-up")]}),
            board.call("caller", {"name": "child", "kind": "child", "job": large_job(board, "child")}),
        ],
        changes=[board.act("purged", "cancel"), board.act("purged", "purge")],
        reads=[
            board.list(**whole(board, "small", *WAITING)),
            board.read("waits", **whole(board, "waits")),
            board.read("purged", shows=[NOT_FOUND]),
            get(board.path),
        ],
        writes=[
            # The hash of the post is kept.
            board.add(large_job(board, "waits"), shows=['"duplicate": true']),
            board.claim_all(**whole(board, "small", *unclaimed)),
            board.act("trashed", "restore"),
            board.claim("trashed", **whole(board, "trashed")),
            board.add(large_job(board, "new")),
            board.claim("new", **whole(board, "new")),
            *map(board.consume, ("runs", "noise", "new")),
            *(board.read(name, "stored", **whole(board, name)) for name in ("runs", "noise", "new")),
        ],
    )


def archived(board: Board) -> Topic:
    """Only the archive has the details of complete jobs. `by-log` is consumed after the snapshot that refers to its details."""
    jobs = ("early", "noise", "by-log")
    return Topic(
        filling=[
            board.post("set", ONE_IN_MEMORY),
            board.add(*(large_job(board, name) for name in jobs), "last"),
            *board.finish("early", "noise"),
        ],
        changes=board.finish("by-log", "last"),
        reads=[board.list(), *(board.read(name, **whole(board, name)) for name in jobs)],
        writes=[board.act("early", "purge"), board.read("early", shows=[NOT_FOUND])],
    )


def templates(board: Board) -> Topic:
    """The details of a hook or a schedule stay in the state until they are posted."""
    hooked = [job(name, on_trash={"name": f"undo-{name}"} | details(board, f"undo-{name}")) for name in ("fired", "armed")]
    return Topic(
        filling=[
            board.add(*hooked),
            board.trash("fired"),
            board.post("schedules/yearly/set", {"cron": "@yearly", "job": {"name": "report"} | details(board, "report")}),
        ],
        reads=[board.list(**whole(board, "undo-fired", "undo-armed")), board.get("schedules", **whole(board, "report"))],
        writes=[
            board.trash("armed") | {"varies": ["on_trash_job"]},
            board.claim_all(varies=["uuid"], **whole(board, "undo-fired", "undo-armed")),
        ],
    )


def topics(place: str) -> list[Topic]:
    return [topic(Board(f"{place}-{topic.__name__}", KNOWS_RACES)) for topic in (backlog, archived, templates)]
