"""Finishes the workflows that record_languages.py has stored, for that recorder and for test_programs.py."""

from collections.abc import Callable
from typing import Any

from Conformance.board import Board
from Conformance.driver import Driver
from Harness.cluster import Cluster

BOARD = "shop"
SIGNAL, VALUE = "vote", "late"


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
            ends[name] |= {"recorded": list(board.steps(each["uuid"])), "run": worker.steps_run(each["uuid"])}
    return {"ends": ends, "posts": len(board.posts())}
