"""Finishes the workflows that record_languages.py has stored, for that recorder and for test_programs.py."""

from collections.abc import Callable
from typing import Any

from Conformance.board import Board
from Conformance.driver import Driver
from Harness.cluster import Cluster

BOARD = "shop"
SIGNAL, VALUE = "vote", "late"
#: The last step of every workflow.
SHIPPING = "ship"


def steps_run(worker: Driver, uuid: str) -> list[str]:
    """Of a flow, or of a generated program."""
    return worker.steps_run(uuid) + [each["at"] for each in worker.printed("effect", uuid)]


def outcomes_seen(worker: Driver, uuid: str) -> dict[str, str]:
    """Of a generated program. That of its last step has the new run's fence."""
    return {each["at"]: each["value"] for each in worker.printed("saw", uuid) if each["at"] != SHIPPING}


def finish(cluster: Cluster, start: Callable[[Board], Driver], waiting: dict[str, dict[str, Any]]) -> dict[str, Any]:
    """Returns how each of the jobs ends, and which steps the worker runs for it. Their sleeps must be over."""
    board = Board(cluster, BOARD)
    for each in waiting.values():
        if each["step"].startswith(SIGNAL):
            board.signal(each["uuid"], SIGNAL, VALUE)
    ends = {}
    with start(board) as worker:
        worker.work()
        for name, each in waiting.items():
            job = board.complete(each["uuid"])
            ends[name] = {key: job[key] for key in ("result", "claims", "failures")}
            ends[name] |= {"recorded": list(board.steps(each["uuid"])), "run": steps_run(worker, each["uuid"])}
            if seen := outcomes_seen(worker, each["uuid"]):
                ends[name]["seen"] = seen
    return {"ends": ends, "posts": len(board.posts())}
