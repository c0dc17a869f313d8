"""What `version` says of a job whose earlier run has left steps that this run doesn't ask for."""

from Conformance.board import do, job
from Conformance.together import together

OUTER, ADDED = (do("step", name, at=name) for name in ("outer", "added"))
WAIT = do("wait", "go", at="go", signal="go")
VERSION = do("version", "change", at="change", sides=[[], []])
BRANCHES = do("parallel", at="both", branches=[[OUTER], [WAIT, VERSION]])
RECORD = {"action": "record", "strict": True}
#: The steps that the job has, the program that it meets, and the right answer. "inner" was inside "outer".
CASES = {
    "a nested step": (["inner", "outer"], [OUTER, VERSION], True),
    "a step of the old path": (["inner", "outer", "old"], [OUTER, VERSION], False),
    "the new code adds a step before it": (["old"], [ADDED, VERSION], False),
    "another branch's nested step during a wait": (["go", "inner", "outer"], [BRANCHES], True),
}


@together
def test_a_version_is_false_only_if_the_job_has_steps_beyond_it(start, node):
    driver = start(node)
    board, uuids, answers = driver.board, {}, {}
    for case, (names, body, _) in CASES.items():
        steps = [{"name": name, "kind": "signal"} if name == "go" else {"name": name, "value": name} for name in names]
        uuids[case] = board.post_after(job("program", at="root", body=body), RECORD | {"steps": steps})
    for case, uuid in uuids.items():
        if "go" in CASES[case][0]:
            board.signal(uuid, "go", "go")
    driver.work()
    for case, uuid in uuids.items():
        board.complete(uuid)
        answers[case] = board.steps(uuid)["$version:change"]["value"]
    assert answers == {case: answer for case, (_, _, answer) in CASES.items()}


@together
def test_a_wait_that_has_taken_a_signal_of_another_name_holds_the_job(start, node):
    driver = start(node)
    board = driver.board
    flow = job("flow", program=[do("wait", "vote", signal="approved")])
    uuid = board.post_after(flow, RECORD | {"steps": [{"name": "vote", "kind": "signal", "signal": "ok"}]})
    board.signal(uuid, "ok", "ann")
    board.signal(uuid, "approved", "bob")
    driver.work()
    assert "vote" in board.cancel_held(uuid)
    assert {name: step["value"] for name, step in board.steps(uuid).items()} == {"vote": "ann"}
