"""Steps, waits and children, in one language and from one language to another."""

import itertools
from contextlib import ExitStack

import pytest
from Conformance.board import HOUR_MS, TIMEOUT, Board, do, flow, job, ms_between
from Conformance.driver import LANGUAGES, Driver
from Conformance.samples import PLAIN, agrees
from Conformance.together import together

REJECTED = job("fail", how="reject", times=1)
#: Too large to be copied into the caller's step.
LARGE = "x" * 20_000


def test_a_retry_skips_recorded_steps_and_kept_errors(worker):
    program = do("step", "a", value={"id": 7}), do("step", "b", error="declined"), do("step", "c", value=None)
    uuid = worker.post(flow(*program, do("fail", times=2)))
    assert agrees({"failures": 2}, found := worker.board.complete(uuid))
    assert found["result"] == [{"id": 7}, {"kept": "declined"}, None, None]
    assert worker.steps_run(uuid) == ["a", "b", "c"]
    a, b, c = worker.board.steps(uuid).values()
    assert (a["state"], a["value"], b["state"], c["state"]) == ("done", {"id": 7}, "failed", "done")
    assert b["value"].keys() - {"stack"} == {"type", "message"} and b["value"]["message"] == "declined"


def test_a_sleep_suspends_the_job_and_is_no_attempt(worker):
    uuid = worker.post(flow(do("sleep", "nap", ms=150), do("sleep", "nap", ms=1)))
    assert agrees({"claims": 1, "failures": 0}, found := worker.board.complete(uuid)) and found["result"] == [None, None]
    steps = worker.board.steps(uuid)
    assert {name: ms_between(step["started_on"], step["until"]) for name, step in steps.items()} == {"nap": 150, "nap#2": 1}
    assert worker.board.kinds(uuid).count("SUSPENDED") == 2


def test_waits_take_early_and_late_signals_in_order(worker):
    board = worker.board
    uuid = worker.post(flow(do("wait", "vote"), do("wait", "vote"), do("wait", "last", signal="other", timeout_ms=HOUR_MS)))
    board.suspended(uuid, "vote")
    for name, value in (("other", "early"), ("vote", 1)):
        board.signal(uuid, name, value)
    board.suspended(uuid, "vote#2")
    board.signal(uuid, "vote", 2)
    assert board.result(uuid) == [1, 2, "early"]


def test_a_timeout_is_kept_and_trashes_the_job_unless_it_is_caught(worker):
    board = worker.board
    caught = worker.post(flow(do("wait", "answer", timeout_ms=50, catch=True), do("wait", "end")))
    uncaught = worker.post(flow(do("wait", "answer", timeout_ms=50)))
    board.suspended(caught, "end")
    for name in ("answer", "end"):
        board.signal(caught, name, name)
    assert board.result(caught) == [{"timed_out": True}, "end"]
    assert board.trashed(uncaught)["claims"] == 1


def test_children_give_their_results_in_order(worker):
    board, parts = worker.board, [job("pause", ms=100), job("echo", value=2), flow(do("call", "inner", job=job("echo", value=3)))]
    one = do("call", "one", job=job("echo", PLAIN, value=1))
    uuid = worker.post(flow(one, do("call_all", "all", jobs=parts), do("call_all", "none", jobs=[])))
    assert board.result(uuid) == [1, [100, 2, [3]], []]
    assert list(steps := board.steps(uuid)) == ["one", "all[0]", "all[1]", "all[2]"]
    assert agrees({"called_by": {"uuid": uuid}, **PLAIN}, board.get(steps["one"]["child"]["uuid"]))


def test_a_large_result_of_a_child_is_fetched(worker):
    uuid = worker.post(flow(do("call", "large", job=job("echo", value=LARGE)), do("wait", "end")))
    assert [step["name"] for step in worker.board.suspended(uuid, "end")["steps"] if step.get("referenced")] == ["large"]
    worker.board.signal(uuid, "end")
    assert worker.board.result(uuid) == [LARGE, None]


def test_a_failed_child_trashes_its_caller_unless_that_is_caught(worker):
    board = worker.board
    caught = worker.post(flow(do("call", "child", job=REJECTED, catch=True)))
    uncaught = worker.post(flow(do("call_all", "all", jobs=[REJECTED, job("pause", ms=100)])))
    assert board.result(caught) == [{"failed": True}]
    assert board.trashed(uncaught)["claims"] == 1
    assert [step["state"] for step in board.steps(uncaught).values()] == ["failed", "done"]


def test_a_child_inherits_what_it_does_not_choose(worker):
    choices = {}, {"priority": "NORMAL", "group": "own"}, {"inherit": False}
    calls = do("call_all", "child", jobs=[job("echo", options, value=1) for options in choices])
    board, uuid = worker.board, worker.post(flow(calls, priority="HIGH", group="tenant:7", tags=["eu"]))
    board.complete(uuid)
    children = [board.get(board.steps(uuid)[f"child[{index}]"]["child"]["uuid"]) for index in range(3)]
    assert agrees({"priority": "HIGH", "group": "tenant:7", "tags": ["eu"]}, children[0])
    assert agrees({"priority": "NORMAL", "group": "own", "tags": ["eu"]}, children[1])
    assert agrees({"priority": "NORMAL", "group": None, "tags": []}, children[2])


def test_a_restored_caller_calls_its_failed_child_again(worker):
    board, uuid = worker.board, worker.post(flow(do("step", "once", value=1), do("call", "child", job=REJECTED)))
    board.trashed(uuid)
    child = board.steps(uuid)["child"]["child"]
    board.ask(f"jobs/{uuid}/restore", {})
    assert board.result(uuid) == [1, "done"]
    assert board.steps(uuid)["child"]["child"] == child and worker.steps_run(uuid) == ["once"]


@pytest.mark.parametrize("detach", [False, True], ids=["attached", "detached"])
def test_a_cancel_reaches_a_child_unless_it_is_detached(worker, detach):
    board, uuid = worker.board, worker.post(flow(do("call", "child", job=flow(do("wait", "end")), detach=detach)))
    board.suspended(uuid, "child")
    child = board.steps(uuid)["child"]["child"]["uuid"]
    board.suspended(child, "end")
    worker.ask("cancel", uuid=uuid)
    if detach:
        board.signal(child, "end", 1)
        assert board.result(child) == [1]
    else:
        assert board.trashed(child)["last_failure"] == "cancelled"


def test_a_name_used_twice_trashes_the_job(worker):
    uuid = worker.post(flow(do("step", "twice", value=1), do("step", "twice", value=2)))
    trashed = worker.board.trashed(uuid)
    assert trashed["claims"] == 1 and "twice" in trashed["last_failure"] and worker.steps_run(uuid) == ["twice"]


def left_with_step(worker, **step):
    record = {"action": "record", "strict": True, "steps": [{"name": "pay", **step}]}
    return worker.board.post_after(flow(do("step", "pay", value=1)), record)


def test_a_step_whose_result_was_not_stored_trashes_the_job_and_is_not_repeated(worker):
    uuid = left_with_step(worker, kind="unstored")
    assert "pay" in worker.board.trashed(uuid)["last_failure"] and worker.steps_run(uuid) == []


def test_a_step_that_was_recorded_as_another_kind_holds_the_job(worker):
    uuid = left_with_step(worker, kind="sleep", delay_ms=0)
    assert "pay" in worker.board.cancel_held(uuid) and worker.steps_run(uuid) == []


def test_steps_in_the_checkpoint_of_an_older_worker_count(worker):
    earlier = {"action": "extend", "checkpoint": {"$steps": {"old": 7}, "$checkpoint": "own"}}
    uuid = worker.board.post_after(flow(do("step", "old", value=1), do("step", "new", value=2), do("fail", times=1)), earlier)
    assert worker.board.result(uuid) == [7, 2, None] and worker.steps_run(uuid) == ["new"]
    assert worker.board.result(worker.board.post_after(job("checkpoint", value="unused"), earlier)) == "own"


@pytest.mark.long
@together
def test_children_beyond_a_quota_are_called_in_parts(start, node):
    worker = start(node).work()
    worker.board.ask("groups/set", {"pattern": "small", "max_jobs": 3})
    uuid = worker.post(flow(do("call_all", "parts", jobs=[job("echo", {"group": "small"}, value=n) for n in range(7)])))
    assert agrees({"result": [list(range(7))], "failures": 0}, worker.board.complete(uuid)) and len(worker.board.posts()) == 8


@pytest.mark.long
def test_more_children_than_one_record_takes(worker):
    uuid = worker.post(flow(do("call_all", "parts", jobs=[job("echo", value=n) for n in range(1001)])))
    assert worker.board.result(uuid) == [list(range(1001))]


#: One worker runs it up to the second vote, and another from there.
HANDED_OVER = [
    (do("step", "charge", value={"id": 2**53 + 1, "by": "Zo\u00eb"}), {"id": 2**53 + 1, "by": "Zo\u00eb"}),
    (do("step", "nothing", value=None), None),
    (do("step", "card", error="declined"), {"kept": "declined"}),
    (do("sleep", "nap", ms=1), None),
    (do("wait", "never", timeout_ms=1, catch=True), {"timed_out": True}),
    (do("call", "failed", job=REJECTED, catch=True), {"failed": True}),
    (do("call_all", "parts", jobs=[job("echo", value=1), job("echo", value=LARGE)]), [1, LARGE]),
    (do("wait", "vote"), "first"),
    (do("wait", "vote"), "second"),
    (do("sleep", "nap", ms=1), None),
    (do("step", "ship", value="shipped"), "shipped"),
]
STEPS = ["charge", "nothing", "card", "nap", "never", "failed", "parts[0]", "parts[1]", "vote", "vote#2", "nap#2", "ship"]


def move_workflow(node, poster, first, second):
    board = Board(node)
    with ExitStack() as stack:
        starter, finisher = (stack.enter_context(Driver(language, board)) for language in (first, second))
        client = finisher if poster == second else stack.enter_context(Driver(poster, board))
        uuid = client.post(flow(*(instruction for instruction, _ in HANDED_OVER)))
        client.ask("signal", uuid=uuid, name="vote", value="first")
        starter.work()
        board.suspended(uuid, "vote#2")
        starter.stop()
        finisher.work().ask("signal", uuid=uuid, name="vote", value="second")
        found = board.complete(uuid)
        assert found["result"] == [result for _, result in HANDED_OVER] and (found["claims"], found["failures"]) == (1, 0)
        assert client.ask("result", uuid=uuid, timeout_ms=TIMEOUT * 1000) == found["result"]
        assert (starter.steps_run(uuid), finisher.steps_run(uuid)) == (["charge", "nothing", "card"], ["ship"])
        assert list(board.steps(uuid)) == STEPS and len(board.posts()) == 4


#: In the short tier, each language begins one workflow and resumes another.
RING = set(itertools.pairwise((*LANGUAGES, LANGUAGES[0])))
PAIRS = [pytest.param(*pair, marks=() if pair in RING else pytest.mark.long) for pair in itertools.permutations(LANGUAGES, 2)]


@pytest.mark.parametrize(("first", "second"), PAIRS)
def test_mixed_pair(node, first, second):
    move_workflow(node, second, first, second)


@pytest.mark.long
@pytest.mark.parametrize(("poster", "first", "second"), [(LANGUAGES * 2)[n : n + 3] for n in range(len(LANGUAGES))])
def test_mixed_trio(node, poster, first, second):
    move_workflow(node, poster, first, second)
