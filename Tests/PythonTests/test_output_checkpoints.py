"""Output outside steps that a replay could not recognise."""

from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from workflow_support import STYLES, task


@STYLES
@pytest.mark.parametrize("is_step_first", [True, False])
def test_a_job_with_steps_refuses_a_checkpoint_after_values_outside_steps(app, job_board, style, is_step_first):
    @task(app, style)
    async def flow(calls):
        if is_step_first:
            await calls.step("first", int)
        calls.run.emit("tokens", 1)
        await calls.save_checkpoint(1)
        await calls.sleep("pause", 0)

    job = flow.post()
    job_board.run_until_idle(app)
    found = job.get()
    reason = found.held.reason if is_step_first else found.last_failure
    assert "can't save a checkpoint after it has emitted outside steps" in reason
    assert found.state == ("UNCLAIMED" if is_step_first else "TRASHED")


@pytest.mark.parametrize("has_steps", [True, False])
def test_two_threads_share_a_topic_outside_steps_only_in_a_job_without_steps(app, job_board, has_steps):
    @app.task
    def flow():
        run = jobboard.current()
        if has_steps:
            run.step("first", int)
        run.emit("tokens", 1)
        with ThreadPoolExecutor(1) as pool:
            pool.submit(run.emit, "own", 2).result()
            return str(pool.submit(run.emit, "tokens", 3).exception())

    job = flow.post()
    job_board.run_until_idle(app)
    assert ("from two threads" in job.result()) == has_steps
    assert job_board.emitted(job, "tokens") == ([1] if has_steps else [1, 3])
    assert job_board.emitted(job, "own") == [2]


def test_a_checkpoint_inside_a_step_leaves_the_values_before_that_step_counted(app, job_board):
    @app.task
    def flow():
        run = jobboard.current()
        run.emit("tokens", "begun")
        run.step("copy", lambda: run.save_checkpoint(1))
        run.sleep("pause", 0)
        run.emit("tokens", "ended")

    job = flow.post()
    job_board.run_until_idle(app)
    assert job_board.emitted(job, "tokens") == ["begun", "ended"]
