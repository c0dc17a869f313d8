"""A wake does little for each recorded step."""

import asyncio
from collections import Counter

import pytest
from jobboard import current
from jobboard._core import values
from jobboard._replay import matching, room
from jobboard._replay.wait import Wait
from jobboard._workflows.step import StepCall
from jobboard.models import Step
from workflow_support import STYLES, task


@pytest.fixture
def counted(monkeypatch):
    """`counted(owner, name)` counts that function's calls under its owner."""
    counts = Counter()

    def count(owner, name):
        function = getattr(owner, name)
        monkeypatch.setattr(owner, name, lambda *args, **kwargs: counts.update([owner]) or function(*args, **kwargs))
        return counts

    return count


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
