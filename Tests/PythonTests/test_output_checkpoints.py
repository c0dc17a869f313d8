"""Output outside steps that a replay could not recognise."""

from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from workflow_support import STYLES, task


def refusal_of(app, job_board, direct, job, is_step_first):
    """A job that has steps is held, and any other is trashed at its first."""
    job_board.run_until_idle(app)
    found = direct.get(job)
    assert found.state == ("UNCLAIMED" if is_step_first else "TRASHED")
    if is_step_first:
        assert [each.reason for each in jobboard.Worker(app).check()] == [found.held.reason]
    return found.held.reason if is_step_first else found.last_failure


@STYLES
@pytest.mark.parametrize("order", ["sec", "sce", "ecs", "ces"])
def test_a_job_with_steps_cannot_both_emit_and_save_a_checkpoint_outside_steps(app, job_board, direct, style, order):
    @task(app, style)
    async def flow(calls):
        for deed in order:
            if deed == "e":
                calls.run.emit("tokens", 1)
            else:
                await (calls.step("first", int) if deed == "s" else calls.save_checkpoint(1))

    assert "can't both emit and save a checkpoint" in refusal_of(app, job_board, direct, flow.post(), order[0] == "s")


def share_topic(run):
    run.emit("tokens", 1)
    with ThreadPoolExecutor(1) as pool:
        # Its error is never read.
        pool.submit(run.emit, "tokens", 2)


@pytest.mark.parametrize("is_step_first", [True, False])
def test_two_threads_of_a_job_with_steps_cannot_share_a_topic_outside_steps(app, job_board, direct, is_step_first):
    @app.task
    def flow():
        if is_step_first:
            jobboard.current().step("first", int)
        share_topic(jobboard.current())
        if not is_step_first:
            jobboard.current().step("first", int)

    assert "from two threads" in refusal_of(app, job_board, direct, flow.post(), is_step_first)


def test_the_threads_of_a_plain_task_can_share_a_topic(app, job_board):
    job = app.task(name="plain")(lambda: share_topic(jobboard.current())).post()
    job_board.run_until_idle(app)
    assert job_board.emitted(job, "tokens") == [1, 2]


def test_a_plain_task_keeps_what_it_has_emitted_before_its_checkpoint(app, job_board):
    @app.task
    def export():
        run = jobboard.current()
        run.emit("tokens", "saved" if run.checkpoint is None else "resumed")
        run.save_checkpoint(1)
        run.emit("tokens", "last")
        return 1 / run.job.failures

    job = export.post()
    job_board.run_until_idle(app)
    assert job_board.emitted(job, "tokens") == ["saved", "resumed", "last"]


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
