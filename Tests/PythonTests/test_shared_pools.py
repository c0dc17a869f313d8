"""A pool outlives the step that has started its thread. In free-threaded Python, that thread inherits the step's context."""

from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest


@pytest.mark.parametrize("is_same_job", [True, False])
def test_the_thread_is_not_inside_that_step_forever(app, job_board, is_same_job):
    @app.task
    def done():
        pass

    @app.task
    def work(starts, uses):
        run = jobboard.current()
        if starts:
            run.step("start", lambda: pool.submit(int).result())
        if uses:
            pool.submit(run.post, done).result()
            return pool.submit(run.wait_for, "go").result()

    with ThreadPoolExecutor(1) as pool:
        if not is_same_job:
            work.post(starts=True, uses=False)
            job_board.run_until_idle(app)
        handle = work.post(starts=is_same_job, uses=True)
        handle.signal("go", 7)
        job_board.run_until_idle(app)
    assert handle.result(0) == 7 and len(handle.job.follow_ups) == 1
