"""A pool outlives the step that has started its thread. In free-threaded Python, that thread inherits the step's context."""

import contextvars
import functools
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest


@pytest.fixture(autouse=True)
def threads_inherit(monkeypatch):
    """Older versions get what free-threaded Python does."""

    def start(thread, real=threading.Thread.start):
        thread._context = contextvars.copy_context()
        thread.run = functools.partial(thread._context.run, thread.run)
        real(thread)

    if sys.version_info < (3, 14):
        monkeypatch.setattr(threading.Thread, "start", start)
        monkeypatch.setattr("jobboard._core.running._THREADS_INHERIT", True)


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


def test_the_thread_has_no_job_unless_a_call_brings_one(app, job_board):
    @app.task
    def work():
        with pytest.raises(RuntimeError, match="only works inside a task"):
            pool.submit(jobboard.current).result()
        return pool.submit(contextvars.copy_context().run, jobboard.current).result().job.uuid

    with ThreadPoolExecutor(1) as pool:
        handles = [work.post() for _ in range(3)]
        job_board.run_until_idle(app, concurrency=3)
    assert [handle.result(0) for handle in handles] == [handle.uuid for handle in handles]


def test_the_thread_can_post_for_a_later_step(app, job_board, direct):
    @app.task
    def order():
        run = jobboard.current()
        run.step("start", lambda: pool.submit(int).result())
        return run.step("mail", lambda: pool.submit(direct.post, "mail", delay="1h").result().name)

    with ThreadPoolExecutor(1) as pool:
        handle = order.post()
        job_board.run_until_idle(app)
    assert handle.result(0) == "mail"
