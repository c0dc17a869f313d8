"""A wake does little for each recorded step, and waits for nothing that can't happen."""

import asyncio
import contextvars
from collections import Counter

import pytest
from jobboard import current
from jobboard._core import values
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._replay import matching, room
from jobboard._replay.wait import Wait
from jobboard._workflows import parking, polling, suspender
from jobboard._workflows.step import StepCall
from jobboard.models import Step
from support import HOUR, working
from test_workflow_branches import JOINS
from workflow_support import STYLES, states, task


@pytest.fixture
def without_timeouts(monkeypatch):
    monkeypatch.setattr(suspender, "_QUIET", HOUR)
    monkeypatch.setattr(suspender, "_LONG_QUIET", HOUR)
    monkeypatch.setattr(parking, "_BRANCH_TIMEOUT", HOUR)
    monkeypatch.setattr(parking, "_GAP_TIMEOUT", HOUR)


@pytest.fixture
def counted(monkeypatch):
    """`counted(owner, name)` counts that function's calls under its owner."""
    counts = Counter()

    def count(owner, name):
        function = getattr(owner, name)
        monkeypatch.setattr(owner, name, lambda *args, **kwargs: counts.update([owner]) or function(*args, **kwargs))
        return counts

    return count


@pytest.mark.parametrize("join", JOINS)
@pytest.mark.parametrize("has_own_loop", [False, True])
@pytest.mark.usefixtures("without_timeouts")
def test_a_run_does_not_wait_for_a_task_that_only_joins_its_branches(app, job_board, direct, join, has_own_loop):
    async def branch(name):
        # No later run asks for the inner step, which leaves a gap in the order.
        await current().astep(f"outer {name}", lambda: current().astep(f"inner {name}", int))
        return await current().await_for(name)

    async def main():
        return await join(branch("a"), join(branch("b"), branch("c")))

    handle = app.task(name="t")((lambda: asyncio.run(main())) if has_own_loop else main).post()
    for name in "cab":
        job_board.run_until_idle(app)
        handle.signal(name, name)
    job_board.run_until_idle(app)
    assert handle.result(0) == ["a", ["b", "c"]]


@pytest.mark.parametrize("way", ["timeout", "member", "thread"])
@pytest.mark.usefixtures("without_timeouts")
def test_a_run_waits_for_a_join_that_something_else_may_end(app, job_board, direct, way):
    @app.task
    async def joining():
        run, loop = current(), asyncio.get_running_loop()
        waits = [asyncio.create_task(run.await_for("never"))]

        def is_waiting():
            return "never" in states(direct, run.job)

        def later(call):
            loop.run_in_executor(None, lambda: wait_for(is_waiting) and loop.call_soon_threadsafe(call))

        if way == "timeout":
            await asyncio.wait(waits, timeout=0.05)
        elif way == "member":
            other = loop.create_future()
            loop.call_later(0.05, other.set_result, None, context=contextvars.Context())
            await asyncio.wait([*waits, other], return_when=asyncio.FIRST_COMPLETED)
        else:
            later(waits[0].cancel)
            await asyncio.gather(*waits, return_exceptions=True)
        return "went on"

    handle = joining.post()
    job_board.run_until_idle(app)
    assert handle.result(0) == "went on"


@pytest.mark.usefixtures("without_timeouts")
def test_a_long_run_stays_if_a_wait_has_ended_during_its_replay(app, job_board, direct, monkeypatch):
    runs, woken = [], []

    @app.task
    async def wide():
        async def branch(name):
            await current().await_for(name)
            woken.append(name)

        runs.append(1)
        if len(runs) == 2:
            await asyncio.to_thread(contextvars.Context().run, direct.signal, current().job, "b")
        await asyncio.gather(*map(branch, "abc"))

    monkeypatch.setattr(polling, "_MANY_STEPS", 3)
    handle = wide.post()
    job_board.run_until_idle(app)
    handle.signal("a")
    with working(app):
        wait_for(lambda: "b" in woken)
        handle.signal("c")
        handle.result(TIMEOUT)
    assert len(runs) == 2


@STYLES
def test_a_sequence_is_replayed_without_attempts_waits_or_an_index(app, job_board, counted, style):
    child = app.task(name="child")(lambda number: number)

    @task(app, style)
    async def long(calls):
        for turn in range(5):
            await calls.sleep("nap", 0)
            (await calls.step(f"step {turn}", lambda: {"words": []}, attempts=2))["words"].append(turn)
            assert await calls.call(f"call {turn}", child.job(turn)) == turn == await calls.wait_for("say")
        await calls.wait_for("end")
        return [step.value for step in calls.run.job.steps if step.name == "step 4"]

    handle = long.post()
    for turn in range(5):
        handle.signal("say", turn)
    job_board.run_until_idle(app)
    for owner in StepCall, Wait, matching._Recorded:
        counts = counted(owner, "__init__")
    handle.signal("end")
    job_board.run_until_idle(app)
    # The run's first request goes the whole way, and so do the first of those options.
    assert (handle.result(0), counts) == ([{"words": []}], {Wait: 1, StepCall: 1})


def test_the_size_of_a_step_is_worked_out_once(counted):
    step = Step.from_json({"name": "a", "kind": "value", "state": "done", "value": ["ä"]})
    counts = counted(values, "encode")
    assert ([room.size_of(step), room.size_of(step)], counts[values]) == ([103, 103], 1)


def test_branches_in_a_task_s_own_loop_do_not_each_list_all_others(app, job_board, counted):
    async def main():
        await asyncio.gather(*(current().await_for(f"wait {number}") for number in range(100)))

    app.task(name="t")(lambda: asyncio.run(main())).post()
    counts = counted(asyncio, "all_tasks")
    job_board.run_until_idle(app)
    assert 0 < counts[asyncio] < 100
