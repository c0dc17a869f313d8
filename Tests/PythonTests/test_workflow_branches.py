"""Coroutines whose branches wait side by side."""

import asyncio
import gc
import json
import sys

import jobboard
import pytest
from jobboard import current
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._workflows import parking
from support import HOUR, working


@pytest.fixture
def app(direct, monkeypatch):
    # No test may rely on it, except those of semaphores and background tasks.
    monkeypatch.setattr(parking, "_BRANCH_TIMEOUT", HOUR)
    direct.configure(first_backoff=0)
    return jobboard.App()


async def gather(*coroutines):
    return await asyncio.gather(*coroutines)


async def with_exceptions(*coroutines):
    return await asyncio.gather(*coroutines, return_exceptions=True)


async def group(*coroutines):
    async with asyncio.TaskGroup() as tasks:
        started = [tasks.create_task(each) for each in coroutines]
    return [task.result() for task in started]


async def one_by_one(*coroutines):
    return [await task for task in [asyncio.create_task(each) for each in coroutines]]


async def wait(*coroutines):
    await asyncio.wait(tasks := [asyncio.create_task(each) for each in coroutines])
    return [task.result() for task in tasks]


JOINS = [gather, with_exceptions, one_by_one, wait, *([group] if sys.version_info >= (3, 11) else [])]


@pytest.mark.parametrize("join", JOINS)
@pytest.mark.parametrize("has_own_loop", [False, True])
def test_each_branch_goes_as_far_as_it_can_before_the_job_is_suspended(app, job_board, direct, join, has_own_loop, caplog):
    calls = []
    double = app.task(name="double")(lambda number: 2 * number)

    async def work(name):
        calls.append(f"begin {name}")
        await asyncio.sleep(0.01)
        calls.append(f"end {name}")

    async def asking(run):
        await run.astep("first", lambda: work("first"))
        await asyncio.sleep(0.01)
        await run.astep("second", lambda: work("second"))
        return await run.await_for("answer")

    async def calling(run):
        await run.asleep("nap", HOUR)
        return await run.acall_all("all", [double.job(await run.acall("one", double.job(1))), double.job(3)])

    async def main():
        return await join(current().await_for("go"), asking(current()), calling(current()))

    handle = app.task(name="t")((lambda: asyncio.run(main())) if has_own_loop else main).post()
    job_board.run_until_idle(app, skip_sleeps=True)
    assert {step.name for step in direct.steps(handle) if step.state == "pending"} == {"go", "answer"}
    handle.signal("answer", 42)
    job_board.run_until_idle(app)
    assert direct.get(handle).suspended.step.name == "go"
    asyncio.run(handle.asignal("go", "now"))
    job_board.run_until_idle(app)
    assert (handle.result(0), handle.job.claims, handle.job.failures) == (["now", 42, [4, 6]], 1, 0)
    assert calls == ["begin first", "end first", "begin second", "end second"]
    gc.collect()
    assert "ERROR" not in {record.levelname for record in caplog.records}


def test_a_child_runs_while_a_step_beside_it_keeps_the_claim(app):
    ran = []
    child = app.task(name="child")(lambda: ran.append(1) or "child")

    @app.task
    async def parent():
        step = current().astep("long", lambda: asyncio.to_thread(wait_for, lambda: len(ran)))
        return await asyncio.gather(current().acall("child", child.job()), step)

    with working(app):
        assert (parent.post().result(TIMEOUT), ran) == (["child", 1], [1])


def test_a_branch_that_waits_for_another_job_s_lock_is_not_left_behind(app, job_board, direct):
    @app.task
    async def asking():
        async def ask():
            async with shared:
                await current().astep("ask", lambda: 1)

        shared = asyncio.Lock()
        await shared.acquire()
        asyncio.get_running_loop().call_later(0.05, shared.release)
        await asyncio.gather(ask(), current().await_for("answer"))

    handle = asking.post()
    job_board.run_until_idle(app)
    assert {step.name: step.state for step in direct.steps(handle.uuid)} == {"ask": "done", "answer": "pending"}


def test_branches_behind_a_semaphore_take_turns(app, job_board, monkeypatch):
    monkeypatch.setattr(parking, "_BRANCH_TIMEOUT", 0.01)
    child = app.task(name="child")(lambda number: number)

    @app.task
    async def limited():
        async def call(number):
            async with turns:
                return await current().acall(f"call {number}", child.job(number))

        turns = asyncio.Semaphore(2)
        return await asyncio.gather(*map(call, range(5)))

    handle = limited.post()
    job_board.run_until_idle(app)
    assert handle.result(0) == list(range(5))


def test_a_background_task_does_not_keep_the_job_from_being_suspended(app, job_board, direct, monkeypatch):
    monkeypatch.setattr(parking, "_BRANCH_TIMEOUT", 0.01)

    @app.task
    async def noisy():
        background = asyncio.create_task(asyncio.sleep(HOUR))
        try:
            await current().await_for("go")
        finally:
            background.cancel()

    handle = noisy.post()
    job_board.run_until_idle(app)
    assert direct.get(handle).suspended.step.name == "go"


@pytest.mark.parametrize("join", [each for each in JOINS if each in (gather, group)])
def test_a_failure_beside_a_wait_is_a_failure(app, job_board, join):
    @app.task(max_failures=2)
    async def failing():
        await join(current().await_for("go"), asyncio.to_thread(lambda: 1 / 0))

    handle = failing.post()
    job_board.run_until_idle(app)
    with pytest.raises(jobboard.JobFailed):
        handle.result(0)
    assert handle.job.failures == 2 and "ZeroDivisionError" in handle.job.last_failure


def test_a_wait_that_the_task_has_left_behind_does_not_suspend_it(app, job_board):
    left = []

    @app.task
    async def hasty():
        left.append(asyncio.create_task(current().await_for("never")))
        return await current().astep("a", lambda: 1)

    with working(app):
        assert hasty.post().result(TIMEOUT) == 1
        wait_for(left[0].cancelled)


def test_steps_of_the_same_moment_share_an_exchange_also_across_jobs(app, proxy, direct):
    arrived, everyone = [], []

    async def together():
        everyone or everyone.append(asyncio.Event())
        arrived.append(1)
        await asyncio.sleep(0)
        if len(arrived) == 40:
            everyone[0].set()
        await everyone[0].wait()

    @app.task
    async def wide():
        await asyncio.gather(*(current().astep(f"step {number}", together) for number in range(10)))

    direct.post_many([wide.job()] * 4)
    jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)
    jobboard.Worker(app, until_idle=0).run()
    exchanges = [json.loads(body)["operations"] for _, path, _, body in proxy.requests if path == "/v1/exchange"]
    assert [len(each) for each in exchanges if each[0]["action"] == "record"] == [40]
    assert direct.count("complete") == 4


def test_a_coroutine_s_result_that_can_not_be_stored_does_not_hurt_those_beside_it(app, job_board, direct):
    @app.task
    async def mixed():
        results = {"small": 1, "large": "x" * 100_000, "huge": "x" * (1 << 20), "odd": {1}}
        await asyncio.gather(*(current().astep(name, lambda value=value: value) for name, value in results.items()))

    handle = mixed.post()
    job_board.run_until_idle(app)
    with pytest.raises(jobboard.JobFailed, match="has run, but its result can't be stored"):
        handle.result(0)
    found = {step.name: step.state for step in handle.job.steps}
    assert found == {"small": "done", "large": "done", "huge": "unstored", "odd": "unstored"}


def test_a_recorded_step_is_not_held_back_until_a_timeout_around_it_expires(app, job_board, monkeypatch):
    monkeypatch.setattr(parking, "_GAP_TIMEOUT", HOUR)

    @app.task(max_failures=1)
    async def quote():
        run, background = current(), asyncio.ensure_future(asyncio.sleep(HOUR))
        try:
            # No later run asks for the inner step, but the background task might.
            await asyncio.wait_for(run.astep("outer", lambda: run.astep("inner", int)), TIMEOUT / 2)
        finally:
            background.cancel()
        await run.asleep("resume", 0)

    handle = quote.post()
    job_board.run_until_idle(app)
    assert handle.result(0) is None
