"""Parents, cancel, time limits, checkpoints, and results that have left the memory."""

import asyncio
import threading

import jobboard
import pytest
from jobboard import NewJob, errors
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR, working


@pytest.fixture
def app(job_board):
    return jobboard.App()


def test_a_fan_in_sees_all_parts_also_beyond_a_page_and_keep_complete(app, job_board, direct):
    @app.task(after_group="parts")
    def total():
        return sum(part.result for part in jobboard.current().parents())

    @app.task(after_group="parts")
    async def atotal():
        return sum([part.result async for part in jobboard.current().parents()])

    direct.configure(keep_complete=2)
    direct.post_many(NewJob("part", number, group="parts") for number in range(1100))
    handles = [total.post(), atotal.post()]
    while parts := direct.claim_next(500, name="part", lease=HOUR):
        assert direct.finish(jobboard.Consume(part, part.details) for part in parts) == {}
    with working(app):
        assert [handle.result(TIMEOUT) for handle in handles] == [sum(range(1100))] * 2
    assert handles[0].job.parent_group == "parts"


def test_a_result_is_read_from_disk_until_it_is_forgotten(app, job_board, direct):
    echo = app.task(name="echo")(lambda value: value)
    direct.configure(keep_complete=1)
    first, second, _ = echo.post(1), echo.post(2), echo.post(3)
    job_board.run_until_idle(app)
    assert (first.result(0), first.job.details) == (1, {"value": 1})
    child = direct.post("child", after=second)
    assert child.parents == (second.uuid,)
    direct.purge(second)
    with pytest.raises(errors.NotFound):
        second.result(0)
    with pytest.raises(errors.Forgotten):
        list(direct.parents(child))
    direct.configure(keep_complete=0)
    with pytest.raises(errors.Forgotten, match="keep_complete"):
        direct.wait(first.uuid, 0)


def test_a_worker_notices_a_cancel_and_max_run_long_before_its_next_heartbeat(app, direct):
    started, noticed = threading.Event(), []

    @app.task
    async def coroutine():
        started.set()
        try:
            await asyncio.Event().wait()
        finally:
            noticed.append("coroutine")

    @app.task(max_run=1, max_failures=1)
    def thread():
        assert jobboard.current().job.run_until
        wait_for(lambda: jobboard.current().lost)
        noticed.append("thread")

    cancelled, limited = coroutine.post(), thread.post()
    with working(app):
        assert started.wait(TIMEOUT)
        cancelled.cancel()
        wait_for(lambda: len(noticed) == 2)
    with pytest.raises(jobboard.JobCancelled, match="was cancelled"):
        cancelled.result(0)
    with pytest.raises(jobboard.JobFailed, match="max_run exceeded"):
        limited.result(0)


def test_a_checkpoint_reaches_the_next_run(app, job_board):
    @app.task(max_failures=1)
    async def count():
        context = jobboard.current()
        with pytest.raises(errors.TooLarge):
            context.save_checkpoint("x" * 70_000)
        await context.asave_checkpoint((context.checkpoint or 0) + 1)
        if context.checkpoint < 3:
            raise jobboard.Retry(0)
        return context.job.checkpoint

    handle = count.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), handle.job.claims, handle.job.checkpoint) == (2, 3, None)


def test_an_unknown_after_group_is_logged(direct, caplog):
    direct.post("part", group="parts")
    direct.post("sum", after_group="parts")
    assert not caplog.records
    direct.post("sum", after_group="prats")
    assert "no job is known in group 'prats'" in caplog.text


def test_bulk_cancel_and_restore_with_dependants(direct):
    child = direct.post("child", after=direct.post("root"))
    direct.start_bulk("cancel", "name=root")
    assert direct.wait(child, TIMEOUT).state == "TRASHED"
    direct.start_bulk("restore", "name=root failure~cancelled", with_dependants=True)
    wait_for(lambda: direct.count() == 2)


def test_a_schedule_has_a_time_limit_and_shows_its_last_outcome(app, job_board, direct):
    app.task(name="t", max_run=HOUR)(lambda: jobboard.current().job.max_run).schedule(cron="0 0 29 2 *").set()
    handle = job_board.run_schedule(app, "t")
    assert handle.result(0) == HOUR
    schedule = direct.schedule("t")
    outcome = schedule.last_outcome
    assert (outcome.kind, outcome.job, outcome.time) == ("complete", handle.uuid, schedule.last_success)
