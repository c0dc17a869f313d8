"""Runs that steps beside waits keep going, and steps that outlast their claims."""

import threading

import jobboard
import pytest
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._rules import warn_once
from jobboard._workflows import suspender
from support import HOUR, working
from workflow_support import STYLES, states, task, warnings


def relay(app, client, style, runs, steps):
    """Each branch's step wakes the next branch, and lasts until that has begun its own step or is postponed."""

    @task(app, style, max_run=HOUR, max_failures=1)
    async def mailing(calls):
        def mail(number):
            steps.append(number)
            if number < 3:
                wait_for(lambda: len(calls.run._steps.open()) == 1)
                client.signal(calls.run.job, f"go {number + 1}")
                wait_for(lambda: number + 1 in steps or is_postponed(f"go {number + 1}"))

        def is_postponed(name):
            step = calls.run._workflow.journal.history.steps.get(name)
            return step is not None and step.state == "done" and calls.run._workflow.suspender.postpones_waits()

        async def branch(number):
            await calls.wait_for(f"go {number}")
            await calls.blocking(f"mail {number}", lambda: mail(number))

        runs.append(1)
        await calls.together(*map(branch, range(4)))

    with working(app):
        handle = mailing.post()
        wait_for(lambda: client.get(handle).suspended)
        runs.clear()
        handle.signal("go 0")
        handle.result(TIMEOUT)


@STYLES
@pytest.mark.parametrize(("share", "run_count"), [(0.5, 1), (0, 2)])
def test_only_a_run_that_nears_its_time_limit_is_suspended_between_branches(app, direct, monkeypatch, style, share, run_count):
    monkeypatch.setattr(suspender, "_POSTPONE_FROM", share)
    runs = []
    steps = []
    relay(app, direct, style, runs, steps)
    assert (len(runs), steps) == (run_count, [0, 1, 2, 3])


@STYLES
def test_a_step_that_has_not_followed_such_a_wait_postpones_none(app, direct, monkeypatch, style):
    monkeypatch.setattr(suspender, "_POSTPONE_FROM", 0)
    heard = []

    @task(app, style, max_run=HOUR)
    async def serving(calls):
        async def listen():
            heard.extend([await calls.wait_for("note"), await calls.wait_for("note")])

        def serve():
            for name in "note", "note#2":
                wait_for(lambda name=name: name in states(direct, calls.run.job))
                direct.signal(calls.run.job, "note", name)
            wait_for(lambda: heard)

        await calls.together(calls.blocking("serve", serve), listen())

    with working(app):
        serving.post().result(TIMEOUT)
    assert heard == ["note", "note#2"]


@STYLES
def test_a_step_that_may_need_the_lock_of_a_waiting_branch_gets_a_warning(app, monkeypatch, caplog, style):
    monkeypatch.setattr(suspender, "_LONG_STEP", 0)
    warn_once.cache_clear()

    @task(app, style)
    async def locking(calls):
        step = calls.blocking("write", lambda: bool(wait_for(lambda: warnings(caplog, "lock"))))
        await calls.together(step, calls.wait_for("approval"))

    with working(app):
        handle = locking.post()
        wait_for(lambda: app.client.get(handle).suspended)
    (warning,) = warnings(caplog, "lock")
    assert "the step 'write'" in warning and "the wait 'approval'" in warning


def test_a_step_that_has_read_lost_gets_a_warning_that_it_will_run_again(app, direct, caplog, heartbeats):
    @app.task
    def charging():
        run = jobboard.current()
        run.step("charge", lambda: wait_for(lambda: begun.set() or run.lost))

    begun = threading.Event()
    with working(app):
        handle = charging.post()
        assert begun.wait(TIMEOUT)
        direct.cancel(handle)
        heartbeats.set()
        wait_for(lambda: warnings(caplog, "has read lost in the step 'charge'"))


@STYLES
def test_a_step_that_grows_old_ends_the_postponement(app, direct, monkeypatch, style):
    monkeypatch.setattr(suspender, "_POSTPONE_FROM", 0)
    steps = []

    @task(app, style, max_run=HOUR, max_failures=1)
    async def export(calls):
        def long_step():
            wait_for(lambda: len(calls.run._steps.open()) == 1)
            direct.signal(calls.run.job, "short")
            workflow = calls.run._workflow
            wait_for(lambda: getattr(workflow.journal.history.steps.get("short"), "state", None) == "done")
            steps.append(workflow.suspender.postpones_waits())
            calls.run._steps.calls["run long"].began -= HOUR / 5
            wait_for(lambda: "short" in steps)

        async def branch(name, work):
            await calls.wait_for(name)
            await calls.blocking(f"run {name}", work)

        def first_step():
            wait_for(lambda: {"long", "short"} <= set(states(direct, calls.run.job)))
            direct.signal(calls.run.job, "long")
            wait_for(lambda: "run long" in calls.run._steps.calls)

        short = branch("short", lambda: steps.append("short"))
        await calls.together(calls.blocking("first", first_step), branch("long", long_step), short)

    with working(app):
        export.post().result(TIMEOUT)
    assert steps == [True, "short"]
