"""What a workflow can rely on beside its children, its threads and a cancel."""

import asyncio
import contextvars
from concurrent.futures import ThreadPoolExecutor

import pytest
from jobboard import JobFailed, Reject, current
from jobboard._nodes import wait_for
from support import HOUR
from workflow_support import states


def test_a_childs_compensation_comes_before_its_next_try(app, job_board, direct):
    events = []
    direct.configure(first_backoff=HOUR, longest_backoff=HOUR)

    @app.task(priority="very_low")
    def undo(number):
        events.append("undo")

    @app.task(on_trash=undo)
    def book(number):
        events.append("book")
        if not number:
            raise Reject("full")

    @app.task
    def trip():
        try:
            current().call("book", book.job(0))
        except JobFailed:
            current().call("again", book.job(1))

    handle = trip.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), events) == (None, ["book", "undo", "book"])
    assert next(direct.steps(handle)).handled


@pytest.mark.parametrize("in_step", [False, True])
def test_compensation_sees_the_result_of_a_child_that_has_finished_despite_the_cancel(app, job_board, direct, in_step):
    seen = []

    def pay():
        direct.cancel(handle)
        wait_for(lambda: direct.get(current().job).state == "TRASHED")
        return "payment"

    @app.task
    def charge():
        return current().step("pay", pay) if in_step else pay()

    @app.task
    def refund():
        seen.extend((step.state, step.value) for parent in current().parents() for step in parent.steps)

    handle = app.task(name="order", on_trash=refund)(lambda: current().call("charge", charge.job())).post()
    job_board.run_until_idle(app)
    assert seen == [("done", "payment")]


def test_children_that_a_quota_splits_are_no_mismatch(app, job_board, direct):
    direct.set_group("few", max_jobs=2)
    part = app.task(name="part", group="few")(lambda number: number)
    handle = app.task(name="all")(lambda: current().call_all("parts", map(part.job, range(4)))).post()
    job_board.run_until_idle(app)
    assert handle.result(0) == [0, 1, 2, 3]


@pytest.mark.parametrize("is_nested", [False, True])
def test_a_siblings_later_step_doesnt_hold_a_partly_recorded_list(app, job_board, direct, is_nested):
    # The record is the same as if a quota had refused the other two children.
    counts = [2]
    part = app.task(name="part")(lambda number: number)

    async def send():
        return await current().astep("inner", int) if is_nested else 0

    async def sibling():
        await current().await_for("go")
        await current().astep("mail", send)
        await current().await_for("end")

    @app.task
    async def both():
        return (await asyncio.gather(current().acall_all("parts", map(part.job, range(counts[-1]))), sibling()))[0]

    handle = both.post()
    job_board.run_until_idle(app)
    direct.signal(handle, "go")
    job_board.run_until_idle(app)
    counts.append(4)
    direct.signal(handle, "end")
    job_board.run_until_idle(app)
    assert handle.result(0) == [0, 1, 2, 3]


def test_continuing_starts_the_count_of_failures_again(app, job_board):
    failed = set()

    @app.task(max_failures=2)
    def account(month):
        if month not in failed:
            failed.add(month)
            raise ConnectionError
        return month if month == 3 else current().continue_with(month + 1)

    handle = account.post(0)
    job_board.run_until_idle(app)
    assert handle.result(0) == 3


def test_a_pools_call_gets_to_its_step_beside_a_wait_of_the_task(app, job_board, direct):
    @app.task
    def order():
        run = current()
        with ThreadPoolExecutor(1) as pool:
            pool.submit(contextvars.copy_context().run, lambda: (run.sleep("nap", 0), run.step("mail", lambda: 1)))
            run.wait_for("approval")

    handle = order.post()
    job_board.run_until_idle(app)
    assert states(direct, handle) == {"approval": "pending", "nap": "done", "mail": "done"}


def test_a_cancelled_job_can_be_restored_at_once_when_its_run_has_ended(app, job_board, direct):
    plain = app.task(name="plain")(lambda: current().job.claims > 1 or direct.cancel(current().job).state)
    handle = plain.post()
    job_board.run_until_idle(app)
    assert direct.restore(handle).not_before is None
