"""Stored state that only the cluster `upgraded` has."""

import json

from scenarios import get, uuid
from scenarios_races import KNOWS_RACES
from session_commands import consume, continue_with, together
from stored_attempts import KNOWS_ATTEMPTS, late_result
from stored_exchanges import LARGE
from stored_races import reset_under_hook
from stored_steps import FILLER, TRASHED, Board, Topic, id_of

# An entry cancels 1,000 children, and a request calls as many.
PER_ENTRY = 1000
CROWD = 5 * PER_ENTRY + 1
CROWDED = Board("crowd", KNOWS_RACES)


def crowd():
    """The snapshot is taken while the many children of a job that has continued are being cancelled.

    Its `starts` make the log grow by enough for a snapshot. It is too large to be in the backup as well.
    """
    board = CROWDED
    calls = [{"name": str(number), "kind": "child", "job": {"name": "j", "uuid": uuid(number)}} for number in range(CROWD)]
    ends = [
        continue_with(board.name, id_of("caller"), "w1", "2"),
        consume(board.name, id_of("filler"), "w1", json.dumps(FILLER)),
    ]
    return Topic(
        filling=[
            board.post("set", {"keep_complete": 0}),
            board.add("caller", "filler"),
            board.claim_all(),
            *(board.record("caller", *calls[start : start + PER_ENTRY]) for start in range(0, CROWD, PER_ENTRY)),
        ],
        starts=[together(id_of(board.name), *ends)],
        settled=[get(board.path, until=f'"trashed": {CROWD}')],
        reads=[get(board.path), board.get(f"jobs/{uuid(CROWD - 1)}", shows=[TRASHED])],
        writes=[board.claim_all(shows=['"details": 2'])],
    )


def old_details(board):
    """Large details from before format 6 go from the state to the archive. Their job's old claim has no known start."""
    whole = {"shows": [f'"{LARGE}"']}
    return Topic(
        reads=[board.get("jobs?filter=running%3E%3D1ms", shows=['"jobs": []'])],
        writes=[board.consume("waits"), board.read("waits", "stored", **whole)],
    )


def topics():
    """The snapshot has hooks' jobs that wait for cancelled runs. `compacted` can't, since its log must not have those posts."""
    hooks = [reset_under_hook(Board("waiting-hook", KNOWS_RACES), "reset")]
    hooks.append(late_result(Board("earlier-hook", KNOWS_ATTEMPTS), "restored", True))
    return [*hooks, old_details(Board("snapshot-large")), old_details(Board("log-large")), crowd()]
