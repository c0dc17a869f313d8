"""Steps that are still open when their task returns."""

import asyncio
import functools
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest
from jobboard import current
from jobboard._nodes import TIMEOUT
from jobboard.errors import JobFailed
from support import working

FORMS = pytest.mark.parametrize("form", ["pool", "create_task", "decorated"])


def leaving(app, form, work, **options):
    def in_pool():
        begun = threading.Event()
        ThreadPoolExecutor(1).submit(current().step, "mail", lambda: begun.set() or work(), **options)
        begun.wait(1)

    async def in_task():
        tasks.append(asyncio.create_task(current().astep("mail", lambda: asyncio.to_thread(work), **options)))

    tasks = []
    forms = {"pool": in_pool, "create_task": in_task, "decorated": functools.wraps(in_task)(lambda: in_task())}
    return app.task(name="leave")(forms[form])


def failing(times, calls):
    def work():
        time.sleep(0.2)
        calls.append(None)
        if len(calls) <= times:
            raise ValueError("no stamp")

    return work


@FORMS
@pytest.mark.parametrize(("times", "backoff"), [(0, 0), (1, 0), (2, 0.5)])
def test_the_job_is_complete_only_when_the_step_has_succeeded(app, direct, form, times, backoff):
    task = leaving(app, form, failing(times, calls := []), backoff=backoff)
    with working(app):
        (handle := task.post()).result(TIMEOUT)
        assert (len(calls), direct.get(handle).failures) == (times + 1, 0)


@FORMS
@pytest.mark.parametrize("attempts", [1, 2])
def test_its_last_error_trashes_the_job(app, form, attempts):
    task = leaving(app, form, failing(9, calls := []), attempts=attempts, backoff=0.1)
    with working(app), pytest.raises(JobFailed, match="'mail' has raised ValueError: no stamp"):
        task.post().result(TIMEOUT)
    assert len(calls) == attempts


def test_a_branch_goes_on_with_its_next_step_and_a_wait_is_left(app):
    done, tasks = [], []

    @app.task
    async def leave():
        async def branch():
            for name in "ab":
                await current().astep(name, lambda: asyncio.sleep(0.1))
                done.append(name)

        tasks.extend(map(asyncio.create_task, (branch(), current().await_for("never"))))

    with working(app):
        leave.post().result(TIMEOUT)
        assert done == ["a", "b"]


@pytest.mark.parametrize("how", ["cancel", "wait_for", "wait", "as_completed"])
@pytest.mark.parametrize("state", ["running", "backoff"])
def test_a_step_that_was_cancelled_or_has_lost_a_race_is_left(app, how, state):
    @app.task(max_failures=1)
    async def race():
        run = current()
        slow = run.astep("slow", lambda: asyncio.sleep(2 * TIMEOUT) if state == "running" else 1 / 0, attempts=2, backoff="1h")
        tasks = [asyncio.create_task(each) for each in (slow, run.astep("fast", lambda: asyncio.sleep(0.2)))]
        if how == "wait":
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        elif how == "as_completed":
            await next(iter(asyncio.as_completed(tasks)))
        else:
            await tasks[1]
        if how == "cancel":
            tasks[0].cancel()
        elif how == "wait_for":
            with suppress(asyncio.TimeoutError):
                await asyncio.wait_for(tasks[0], 0.001)

    with working(app):
        race.post().result(TIMEOUT)
