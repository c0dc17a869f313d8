"""What a workflow emits outside steps if it also saves checkpoints."""

import jobboard
from workflow_support import STYLES, task


@STYLES
def test_a_workflow_that_resumes_from_checkpoints_emits_each_value_once(app, job_board, style):
    @task(app, style)
    async def flow(calls):
        for row in range(calls.run.checkpoint or 0, 3):
            calls.run.emit("tokens", row)
            await calls.sleep(f"pause {row}", 0)
            await calls.save_checkpoint(row + 1)

    job = flow.post()
    job_board.run_until_idle(app)
    assert job_board.emitted(job, "tokens") == [0, 1, 2]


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
