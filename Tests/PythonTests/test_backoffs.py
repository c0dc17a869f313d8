"""Backoffs that are lists or functions."""

import asyncio
import dataclasses
import math
import sys
from datetime import timedelta

import jobboard
import pytest
from jobboard import Backoff, Retry
from jobboard.errors import InvalidArgument
from support import HOUR
from workflow_support import STYLES, task


def hours(start, end):
    return round((end - start).total_seconds() / HOUR)


def delays(board, app, handle, count):
    """In hours, after each of the job's next failures."""
    found = []
    for _ in range(count):
        board.run_until_idle(app)
        job = board.client.get(handle)
        found.append(hours(job.last_modified, job.not_before))
        board.client.change(job, not_before=job.created_on)
    return found


@STYLES
@pytest.mark.parametrize("backoff", [[HOUR, "5h", timedelta(hours=2)], lambda number, error: error.args[0][number - 1] * HOUR])
def test_each_failure_of_a_task_has_its_own_delay(app, job_board, style, backoff):
    @task(app, style, backoff=backoff)
    async def fail(_):
        raise OSError([1, 5, 2, 2])

    assert delays(job_board, app, handle := fail.post(), 4) == [1, 5, 2, 2]
    assert job_board.client.get(handle).max_failures == 20


@STYLES
@pytest.mark.parametrize("backoff", [["1h", "5h"], lambda number, error: error.args[0][number - 1]])
@pytest.mark.parametrize("where", ["step", "task"])
def test_each_attempt_of_a_step_has_its_own_delay(timed_job_board, style, backoff, where):
    app, starts = jobboard.App(), []

    def fail():
        starts.append(timed_job_board.now())
        raise Retry(None, failure=True) from OSError(["1h", "5h", "5h"])

    @task(app, style, backoff=backoff if where == "task" else 1)
    async def program(calls):
        await calls.step("fail", fail, attempts=4, backoff=backoff if where == "step" else None)

    program.post()
    timed_job_board.advance(app, "1d")
    assert list(map(hours, starts, starts[1:])) == [1, 5, 5]


def test_a_function_gets_a_timeout_as_an_error(job_board):
    app = jobboard.App()

    @app.task(timeout=0.05, backoff=lambda _, error: {TimeoutError: "3h"}[type(error)])
    async def hang():
        await asyncio.Event().wait()

    assert delays(job_board, app, hang.post(), 1) == [3]


def test_a_broken_function_leaves_the_delay_to_the_board(job_board, direct, caplog):
    direct.configure(first_backoff="1h", longest_backoff="1h")
    app, answers = jobboard.App(), [None, -1, "soon", math.inf, math.nan, 1e12, True]
    functions = [lambda *_: 1 / 0, lambda *_: sys.exit(), *(lambda *_, answer=answer: answer for answer in answers)]

    def fail():
        raise OSError("its own error")

    handles = [app.task(name=f"t{row}", backoff=each)(fail).post() for row, each in enumerate(functions)]
    job_board.run_until_idle(app)
    for job in map(direct.get, handles):
        assert (job.failures, hours(job.last_modified, job.not_before)) == (1, 1) and "its own error" in job.last_failure
    assert caplog.text.count("a backoff's function has failed") == len(functions)


async def coroutine(number, error):
    return 1


@pytest.mark.parametrize("backoff", [[], (), [1, None], ["soon"], [-1], [math.inf], {1, 2}, lambda number: 1, coroutine, Backoff])
def test_a_backoff_without_a_meaning_is_refused_at_the_definition(backoff):
    with pytest.raises(InvalidArgument, match="backoff"):
        jobboard.App().task(backoff=backoff)


def test_the_longest_delay_defaults_to_a_longer_first_one():
    assert 0.75 * HOUR <= Backoff(first="1h").delay(9) <= HOUR
    assert dataclasses.astuple(Backoff(5)) == (5, 300) and type(Backoff().longest) is int
    with pytest.raises(InvalidArgument):
        Backoff("1h", 300)
