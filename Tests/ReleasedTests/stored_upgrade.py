"""Stored state that only the cluster `upgraded` has."""

import json

from scenarios import get, uuid
from session_commands import cancel, consume, together
from stored_steps import FILLER, TRASHED, Board, Topic, id_of

# An entry cancels 1,000 children, and a request calls as many.
PER_ENTRY = 1000
CROWD = 5 * PER_ENTRY + 1
CROWDED = Board("crowd")


def crowd():
    """The snapshot is taken while a cancel is on its way through many children.

    Its `starts` make the log grow by enough for a snapshot. It is too large to be in the backup as well.
    """
    board = CROWDED
    calls = [{"name": str(number), "kind": "child", "job": {"name": "j", "uuid": uuid(number)}} for number in range(CROWD)]
    ends = [cancel(board.name, id_of("caller")), consume(board.name, id_of("filler"), "w1", json.dumps(FILLER))]
    return Topic(
        filling=[
            board.post("set", {"keep_complete": 0}),
            board.add("caller", "filler"),
            board.claim_all(),
            *(board.record("caller", *calls[start : start + PER_ENTRY]) for start in range(0, CROWD, PER_ENTRY)),
        ],
        starts=[together(id_of(board.name), *ends)],
        settled=[get(board.path, until='"ready": 0')],
        reads=[get(board.path), board.get(f"jobs/{uuid(CROWD - 1)}", shows=[TRASHED])],
        writes=[
            board.act("caller", "restore"),
            board.claim("caller", varies=["out"]),
            board.record("caller", calls[-1]),
            board.claim_all(shows=[uuid(CROWD - 1)]),
        ],
    )
