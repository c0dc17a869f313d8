"""Workflows on a cluster of 0.4.0 that is upgraded, but not finalized."""

import pytest
from Conformance.board import do, flow, job
from Conformance.together import together


@pytest.mark.long
@together
def test_a_workflow_needs_no_format_5_unless_it_races_or_continues(start, format_4):
    worker = start(format_4).work()
    board = worker.board
    uuid = worker.post(flow(do("step", "a", value=1), do("call_all", "all", jobs=[job("echo", value=2)]), do("wait", "end")))
    board.signal(uuid, "end", 3)
    assert board.result(uuid) == [1, [2], 3]
    child = {"do": "call", "at": "child", "job": {"at": "child", "body": []}}
    calls = {"first": {"name": "race", "waits": [child], "sides": [[]]}, "continue": {"job": {"at": "next", "body": []}}}
    refused = [
        board.post(job("program", {"max_failures": 1}, at=call, body=[{"do": call, "at": call, **keys}]))
        for call, keys in calls.items()
    ]
    for uuid in refused:
        trashed = board.trashed(uuid)
        assert "needs format 5" in trashed["last_failure"] and "jobboard upgrade finalize" in trashed["last_failure"]
        assert "steps" not in trashed
