"""Steps whose threads go on after the task has stopped waiting for them."""

import asyncio
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import jobboard
import pytest
from jobboard import current
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._workflows import open_steps
from support import working


@pytest.fixture
def app(direct, monkeypatch):
    monkeypatch.setattr(open_steps, "_STEP_GRACE", 0)
    monkeypatch.setattr(open_steps, "_QUIET_WAIT", 0)
    direct.configure(first_backoff=0)
    return jobboard.App()


class Work:
    def __init__(self):
        self.started, self.may_end = threading.Event(), threading.Event()

    def __call__(self):
        self.started.set()
        self.may_end.wait(2 * TIMEOUT)

    async def start(self, awaitable):
        task = asyncio.ensure_future(awaitable)
        await asyncio.to_thread(self.started.wait, TIMEOUT)
        return task

    async def give_up(self, awaitable):
        await asyncio.wait_for(await self.start(awaitable), 0.001)


@pytest.fixture
def hung():
    yield (work := Work())
    work.may_end.set()


FORMS = {
    "around astep": lambda run, work: work.give_up(run.astep("hung", lambda: asyncio.to_thread(work))),
    "around step": lambda run, work: work.give_up(asyncio.to_thread(run.step, "hung", work)),
}


@pytest.mark.parametrize("form", FORMS)
def test_a_step_that_the_task_has_given_up_does_not_keep_its_job_from_waiting(app, direct, hung, caplog, form):
    @app.task
    async def impatient():
        run = current()
        if not hung.started.is_set():
            with suppress(asyncio.TimeoutError):
                await FORMS[form](run, hung)
        await run.await_for("go")

    with working(app):
        handle = impatient.post()
        wait_for(lambda: direct.get(handle).suspended)
        handle.signal("go")
        handle.result(TIMEOUT)
        hung.may_end.set()
    assert caplog.text.count("has given up the step 'hung'") == 1


def test_a_failed_run_waits_for_the_thread_of_a_step_whose_future_has_timed_out(app, hung, caplog):
    @app.task
    def both():
        if (run := current()).job.failures:
            return hung.may_end.is_set()
        future = ThreadPoolExecutor(1).submit(run.step, "slow", hung)
        hung.started.wait(TIMEOUT)
        future.result(0.001)

    with working(app):
        handle = both.post()
        wait_for(lambda: "stays claimed" in caplog.text or "given up" in caplog.text)
        hung.may_end.set()
        assert handle.result(TIMEOUT) and "given up" not in caplog.text


@pytest.mark.parametrize("other", ["astep", "step", "in a TaskGroup"])
def test_a_failed_run_s_open_steps_are_awaited_and_named(app, caplog, other):
    if other == "in a TaskGroup" and sys.version_info < (3, 11):
        pytest.skip("TaskGroup needs Python 3.11")
    slow, looks = Work(), []

    @app.task
    async def both():
        if (run := current()).job.failures:
            return slow.may_end.is_set()
        is_awaited = run._steps._is_awaited
        run._steps._is_awaited = lambda step: looks.append(step.name) or is_awaited(step)
        if other == "step":
            step = asyncio.to_thread(run.step, "slow", slow)
        else:
            step = run.astep("slow", lambda: asyncio.to_thread(slow))
        if other == "in a TaskGroup":
            async with asyncio.TaskGroup() as group:
                group.create_task(step)
                await asyncio.to_thread(slow.started.wait, TIMEOUT)
                # As from a socket.
                raise TimeoutError
        await slow.start(step)
        raise TimeoutError

    with working(app):
        handle = both.post()
        try:
            wait_for(lambda: looks.count("slow") > 10)
        finally:
            slow.may_end.set()
        assert handle.result(TIMEOUT)
    assert "stays claimed for its open steps: 'slow'" in caplog.text and "given up the step 'slow'" not in caplog.text
