"""Steps that fail, posts outside steps, and the jobs that workers have left without recording their errors."""

import pytest
from Conformance.board import do, flow, job, new_uuid

MARK = "$retry#unrecorded-errors"
ODD_NAME = "two\nlines"
#: More failures than any step has attempts.
ALWAYS = 1000


def program(*body):
    return job("program", at="root", body=list(body))


def instruction(what, name, **keys):
    """A driver counts the tries of each label, so that is new each time."""
    return do(what, name, at=f"{name} {new_uuid()}", **keys)


def step(name, **keys):
    return instruction("step", name, **keys)


def nap():
    """The job starts from the top after it."""
    return instruction("sleep", "nap", ms=1)


def post():
    return instruction("post", "mail", job={"at": "mail", "body": []})


def effects(worker, uuid):
    worker.catch_up()
    return [each["at"].split()[0] for each in worker.printed("effect", uuid)]


def left_with(board, new, *steps):
    """Posts a job with steps from a worker that didn't record its errors. A text stands for a result."""
    recorded = [{"name": each, "value": each} if isinstance(each, str) else each for each in steps]
    return board.post_after(new, {"action": "record", "steps": recorded})


@pytest.mark.parametrize(("failures", "paid"), [(1, "card"), (ALWAYS, "invoice")], ids=["passing", "lasting"])
def test_either_the_card_is_charged_or_the_invoice_is_sent(worker, failures, paid):
    uuid = worker.post(program(step("card", flaky=failures, catch=[step("invoice")]), nap()))
    assert worker.board.complete(uuid)["failures"] == 0 and effects(worker, uuid) == [paid]
    assert worker.board.steps(uuid)["card"]["state"] == ("done" if paid == "card" else "failed")


@pytest.mark.parametrize(("failures", "ending"), [(1, "ship"), (ALWAYS, "refund")], ids=["passing", "lasting"])
def test_an_order_is_either_shipped_or_refunded(worker, failures, ending):
    uuid = worker.post(program(step("charge"), step("ship", flaky=failures, catch=[step("refund"), nap()], rethrow=True)))
    (worker.board.complete if ending == "ship" else worker.board.trashed)(uuid)
    assert effects(worker, uuid) == ["charge", ending]


def test_a_plain_task_posts_without_a_step(worker):
    uuid = worker.post(program(post()))
    worker.board.complete(uuid)
    assert (effects(worker, uuid), worker.board.steps(uuid)) == (["mail"], {})
    assert worker.board.kinds(uuid) == ["POSTED", "CLAIMED", "CONSUMED"]


@pytest.mark.parametrize("then", [step("later"), nap()], ids=["step", "wait"])
def test_a_first_step_after_a_post_trashes_the_job(worker, then):
    trashed = worker.board.trashed(uuid := worker.post(program(post(), then)))
    assert trashed["claims"] == 1 and "post" in trashed["last_failure"]
    assert (effects(worker, uuid), worker.board.steps(uuid)) == (["mail"], {})


def test_a_post_after_a_step_is_refused_before_it_is_sent(worker):
    """The driver then posts in a step."""
    before = len(worker.board.posts())
    worker.board.complete(uuid := worker.post(program(step("first"), post(), nap())))
    assert list(worker.board.steps(uuid)) == ["first", "mail", "nap"] and len(worker.board.posts()) == before + 2


def test_an_invalid_name_holds_only_a_job_that_has_steps(worker):
    odd = do("step", ODD_NAME, value=1)
    bare, begun = worker.post(flow(odd)), worker.post(flow(do("step", "first", value=1), odd))
    assert worker.board.trashed(bare)["claims"] == 1
    worker.board.cancel_held(begun)
    assert (worker.steps_run(bare), worker.steps_run(begun)) == ([], ["first"])


def test_the_card_is_not_charged_after_an_unrecorded_error_until_the_job_is_restored(worker):
    board = worker.board
    uuid = left_with(board, program(step("card", catch=[step("invoice")])), "invoice")
    # The cluster forgets at the first hold how the job began.
    reason = board.cancel_held(uuid, count=2)
    assert all(word in reason.lower() for word in ("card", "version", "as well as", "--from-step", "--afresh"))
    assert (effects(worker, uuid), list(board.steps(uuid))) == ([], ["invoice", MARK])
    board.ask(f"jobs/{uuid}/restore-steps", {"from_step": "invoice"})
    board.complete(uuid)
    assert effects(worker, uuid) == ["card"]


def test_a_version_skips_the_step_whose_error_is_unrecorded(worker):
    choice = instruction("version", "card", sides=[[step("invoice")], [step("card")]])
    uuid = left_with(worker.board, program(choice, step("ship")), "invoice", {"name": MARK, "value": True})
    worker.board.complete(uuid)
    assert effects(worker, uuid) == ["ship"]


def test_a_job_with_unrecorded_errors_goes_on_if_another_branch_asks_for_its_steps(worker):
    branches = do("parallel", at="both", branches=[[step("card")], [step("mail"), step("label")]])
    uuid = left_with(worker.board, program(branches, nap(), step("ship")), "mail", "label")
    worker.board.complete(uuid)
    assert effects(worker, uuid) == ["card", "ship"]


def test_a_job_with_unrecorded_errors_is_held_by_a_step_s_error_unless_it_is_handled(worker):
    board = worker.board
    handlers = {}, {"catch": [step("invoice")]}, {"catch": [instruction("reject", "no")]}
    uncaught, caught, rejected = (
        left_with(board, program(step("first"), step("card", keep=True, **handler)), "first") for handler in handlers
    )
    board.cancel_held(uncaught, count=2)
    board.complete(caught)
    assert "as planned" in board.trashed(rejected)["last_failure"]
    assert [effects(worker, uuid) for uuid in (uncaught, caught, rejected)] == [["card"], ["card", "invoice"], ["card"]]


def test_a_job_with_unrecorded_errors_is_held_by_a_post_although_it_catches_the_refusal(worker):
    before = len(worker.board.posts())
    uuid = left_with(worker.board, program(step("first"), post()), "first")
    assert "post" in worker.board.cancel_held(uuid, count=2)
    assert effects(worker, uuid) == [] and len(worker.board.posts()) == before + 1


def test_a_job_with_unrecorded_errors_is_held_by_an_invalid_name(worker):
    uuid = left_with(worker.board, flow(do("step", "first", value=1), do("step", ODD_NAME, value=2)), "first")
    worker.board.cancel_held(uuid)
    assert worker.steps_run(uuid) == []


def test_a_result_in_the_checkpoint_is_read_under_an_invalid_name(worker):
    earlier = {"action": "extend", "checkpoint": {"$steps": {ODD_NAME: 7}}}
    assert worker.board.result(worker.board.post_after(flow(do("step", ODD_NAME, value=1)), earlier)) == [7]


def test_concurrent_waits_of_one_name_are_matched_by_their_signals(worker):
    board = worker.board
    waits = [instruction("wait", "answer", signal=signal) for signal in ("left", "right")]
    recorded = [{"name": name, "kind": "signal", "signal": side} for name, side in (("answer", "right"), ("answer#2", "left"))]
    uuid = left_with(board, program(do("parallel", at="both", branches=[[wait] for wait in waits])), *recorded)
    for wait in waits:
        board.signal(uuid, wait["signal"], wait["signal"])
    board.complete(uuid)
    worker.catch_up()
    assert {(each["at"], each["value"]) for each in worker.printed("saw", uuid)} == {(w["at"], w["signal"]) for w in waits}
