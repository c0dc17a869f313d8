"""Tasks whose board is not that of the client or job that posts them."""

from itertools import permutations
from uuid import uuid4

import jobboard
import pytest
from jobboard import errors
from jobboard._core import flow


@pytest.fixture
def tasks(job_board):
    app = jobboard.App("shop")
    assert app.client.board == job_board.name
    return app.task(name="here")(lambda n=0: n), app.task(name="there", board="gpu")(lambda n=0: n)


def test_one_call_posts_to_several_boards_and_can_be_repeated(tasks):
    here, there = tasks
    order, key = [there, here, there], str(uuid4())
    first, again = (here.client.post_many([task.job(n) for n, task in enumerate(order)], idempotency_key=key) for _ in "12")
    assert [(job.board, job.details["n"]) for job in first] == [(task.client.board, n) for n, task in enumerate(order)]
    assert [job.uuid for job in again] == [job.uuid for job in first]
    assert (here.client.count(), there.client.count()) == (1, 2)


def test_a_refusal_on_a_later_board_says_what_was_posted(tasks):
    here, there = tasks
    with pytest.raises(errors.NotFound, match=f"the jobs for {here.client.board} were posted") as raised:
        here.client.post_many([here.job(), there.job(), there.using(after=uuid4()).job()])
    assert (raised.value.outcome, here.client.count(), there.client.count()) == ("unknown", 1, 0)


def test_a_schedule_that_is_on_the_client_s_board_already_is_not_doubled(tasks, caplog):
    here, there = tasks

    def deploy(number):
        caplog.clear()
        here.client.set_schedule("nightly", there.job(number), cron="0 0 1 1 *")
        return [[each.job["details"]["n"] for each in task.client.schedules()] for task in tasks], "delete it on" in caplog.text

    # As it was set before the task got its board.
    here.client.set_schedule("nightly", jobboard.NewJob("there", {"n": 0}), cron="0 0 1 1 *")
    assert deploy(1) == ([[1], []], True)
    there.schedule("nightly", cron="0 0 1 1 *").set(0)
    assert deploy(2) == ([[1], [2]], True)
    here.client.delete_schedule("nightly")
    assert deploy(3) == ([[], [3]], False)
    here.schedule("nightly", cron="0 0 1 1 *").set(0)
    assert deploy(4) == ([[0], [4]], False)


def scheduled(tasks):
    return [[each.job["details"]["n"] for each in task.client.schedules()] for task in tasks]


@pytest.mark.parametrize("order", permutations(range(3)))
@pytest.mark.parametrize("how", ["one process", "one process, same arguments", "a process each"])
def test_one_name_on_three_boards_makes_three_schedules(tasks, order, how):
    here, _ = tasks
    variants, numbers = [here.using(board=board) for board in ("shop", "b", "c")], [0] * 3 if "same" in how else range(3)
    # The first board had it before the others were added.
    here.schedule("nightly", cron="0 0 1 1 *").set(0)
    for _ in "first deployment", "second":
        for position, index in enumerate(order):
            if position == 0 or how == "a process each":
                flow._set_for.clear()
            here.client.set_schedule("nightly", variants[index].job(numbers[index]), cron="0 0 1 1 *")
        assert scheduled(variants) == [[number] for number in numbers]


def test_a_leftover_stands_for_only_one_of_several_boards(tasks):
    here, _ = tasks
    variants = [here.using(board=board) for board in ("b", "c")]
    here.client.set_schedule("nightly", jobboard.NewJob("here", {"n": 0}), cron="0 0 1 1 *")
    for _ in "first deployment", "second":
        flow._set_for.clear()
        for task in variants:
            here.client.set_schedule("nightly", task.job(0), cron="0 0 1 1 *")
        assert scheduled([here, *variants]) == [[0], [], [0]]


def test_a_schedule_that_may_have_moved_with_new_arguments_is_warned_of_when_it_is_added(tasks, caplog):
    here, _ = tasks
    moved = here.using(board="b")
    here.client.set_schedule("nightly", jobboard.NewJob("here", {"n": 0}), cron="0 0 1 1 *")
    for _ in "first deployment", "second":
        here.client.set_schedule("nightly", moved.job(1), cron="0 0 1 1 *")
    assert scheduled([here, moved]) == [[0], [1]] and caplog.text.count("delete it there if it has moved") == 1


def test_a_follow_up_that_misses_the_app_s_board_is_warned_of(tasks, job_board, caplog):
    here, there = tasks
    parent = here.app.task(name="parent")(lambda: jobboard.current().post(here))
    for task, is_warned in (parent, False), (parent.using(board="gpu"), True):
        task.post()
        job_board.run_until_idle(here.app)
        assert (f"as a follow-up, here runs on the board {task.client.board}" in caplog.text) == is_warned
    assert there.client.count("complete") == 2


@pytest.mark.parametrize("how", ["app", "task"])
def test_an_on_trash_task_that_no_worker_of_the_board_may_know_is_refused(tasks, caplog, how):
    here, there = tasks
    other = jobboard.App("billing" if how == "app" else "shop")
    refund = other.task(name="refund", board="billing" if how == "task" else None)(lambda n=0: n)
    with pytest.raises(errors.InvalidArgument, match=r"as on_trash of here, refund .* lacks that task; .*using\(board="):
        here.using(on_trash=refund).post()
    assert here.client.count() == 0
    neighbour = jobboard.App("shop").task(name="note")(lambda n=0: n)
    for known in refund.using(board="shop"), neighbour, there:
        here.using(on_trash=known).post()
    assert caplog.text.count("as on_trash of here") == 1


def test_so_is_such_a_follow_up(tasks, job_board):
    app, refund = tasks[0].app, jobboard.App("billing").task(name="refund")(lambda: None)
    handle = app.task(name="parent")(lambda: jobboard.current().post(refund)).post()
    job_board.run_until_idle(app)
    with pytest.raises(errors.JobFailed, match=r"as a follow-up, refund .* lacks that task"):
        handle.result(0)
