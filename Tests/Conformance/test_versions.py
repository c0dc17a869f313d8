"""What `version` says of a job whose earlier run has left steps that this run doesn't ask for."""

import pytest
from Conformance.board import do, job, wait_for
from Conformance.together import together

OUTER, ADDED = (do("step", name, at=name) for name in ("outer", "added"))
WAIT = do("wait", "go", at="go", signal="go")
VERSION = do("version", "change", at="change", sides=[[], []])
BRANCHES = do("parallel", at="both", branches=[[OUTER], [WAIT, VERSION]])
#: The steps that the job has, the program that it meets, and the right answer. "inner" was inside "outer".
CASES = {
    "a nested step": (["inner", "outer"], [OUTER, VERSION], True),
    "a step of the old path": (["inner", "outer", "old"], [OUTER, VERSION], False),
    "the new code adds a step before it": (["old"], [ADDED, VERSION], False),
    "another branch's nested step during a wait": (["go", "inner", "outer"], [BRANCHES], True),
}


def check_versions(driver):
    board, uuids, answers = driver.board, {}, {}
    for case, (names, body, _) in CASES.items():
        steps = [{"name": name, "kind": "signal"} if name == "go" else {"name": name, "value": name} for name in names]
        uuids[case] = board.post_after(job("program", at="root", body=body), {"action": "record", "steps": steps})
    for case, uuid in uuids.items():
        if "go" in CASES[case][0]:
            end_wait(board, uuid)
    driver.work()
    for case, uuid in uuids.items():
        board.complete(uuid)
        answers[case] = board.steps(uuid)["$version:change"]["value"]
    assert answers == {case: answer for case, (_, _, answer) in CASES.items()}


def end_wait(board, uuid):
    """In a later millisecond than the other steps, since format 4 has no other order."""
    recorded = board.steps(uuid)["outer"]["ended_on"]
    wait_for(lambda: board.ask("jobs", job("echo"))["created_on"] > recorded, "the cluster's next millisecond")
    board.signal(uuid, "go", "go")


@together
def test_a_version_is_false_only_if_the_job_has_steps_beyond_it(start, node):
    check_versions(start(node))


@pytest.mark.long
@together
def test_a_version_needs_no_format_5(start, format_4):
    check_versions(start(format_4))


@together
def test_a_wait_keeps_the_signal_that_it_has_taken_under_an_older_name(start, node):
    """No step follows it, as when the next one has failed."""
    driver = start(node)
    board = driver.board
    flow = job("flow", program=[do("wait", "vote", signal="approved")])
    uuid = board.post_after(flow, {"action": "record", "steps": [{"name": "vote", "kind": "signal", "signal": "ok"}]})
    board.signal(uuid, "ok", "ann")
    board.signal(uuid, "approved", "bob")
    driver.work()
    assert board.result(uuid) == ["ann"]
