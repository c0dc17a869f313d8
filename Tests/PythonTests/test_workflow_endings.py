"""Steps that are still running when their claim ends."""

import contextvars
import threading

import pytest
from jobboard import NewJob, current
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._worker import runners, watch
from support import HOUR, working
from workflow_support import STYLES, task


@pytest.fixture
def time_is_up(monkeypatch):
    """Once it is set, all runs seem to have begun two hours earlier."""
    event, activity = threading.Event(), runners.Runners.activity

    def aged(*arguments):
        return (found := activity(*arguments))._replace(began=found.began - 2 * HOUR * event.is_set())

    monkeypatch.setattr(runners.Runners, "activity", aged)
    return event


@pytest.mark.parametrize("has_context", [True, False])
@pytest.mark.parametrize("end", ["cancel", "timeout"])
def test_a_step_that_returns_early_because_it_is_lost_runs_again(app, direct, time_is_up, end, has_context):
    has_ended = threading.Event()

    @app.task(max_failures=1, timeout=HOUR)
    def mail():
        def send():
            if has_ended.is_set():
                return "all"
            direct.cancel(run.job) if end == "cancel" else time_is_up.set()
            (contextvars.copy_context() if has_context else contextvars.Context()).run(wait_for, lambda: run.lost)
            return "some"

        run = current()
        run.step("load", int)
        try:
            return run.step("send", send)
        finally:
            has_ended.set()

    handle = mail.post()
    with working(app):
        assert has_ended.wait(TIMEOUT)
        direct.wait(handle, TIMEOUT)
        time_is_up.clear()
        direct.restore(handle)
        assert handle.result(TIMEOUT) == "all"


@STYLES
def test_compensation_waits_for_the_step_that_the_last_timeout_has_met(app, direct, style, time_is_up, monkeypatch):
    for name in "_THREAD_CLEANUP", "_COROUTINE_CLEANUP":
        monkeypatch.setattr(watch, name, 0)
    monkeypatch.setattr(watch, "_WIND_UP", HOUR)
    may_end = threading.Event()
    plain = app.task(name="plain", timeout=HOUR, max_failures=1)(lambda: may_end.wait(TIMEOUT))

    @task(app, style, timeout=HOUR, max_failures=1, on_trash=NewJob("refund", delay=HOUR))
    async def order(calls):
        await calls.blocking("charge", lambda: time_is_up.set() or may_end.wait(TIMEOUT))

    with working(app):
        handle = order.post()
        assert time_is_up.wait(TIMEOUT)
        # It times out later, and is reported while its thread runs.
        direct.wait(plain.post(), TIMEOUT)
        state = direct.get(handle).state
        may_end.set()
        job = direct.wait(handle, TIMEOUT)
    assert (state, job.state, "exceeded its timeout" in job.last_failure) == ("CLAIMED", "TRASHED", True)


def test_compensation_waits_for_a_child_that_is_cancelled_with_its_caller(app, direct):
    @app.task
    def charge():
        run = current()
        direct.cancel(run.job.called_by.uuid)
        wait_for(lambda: run.lost)
        hook = direct.get(run.job.called_by.uuid).on_trash_job
        reasons.extend(each.reason for each in direct.explain(hook).reasons)

    reasons, refund = [], app.task(name="refund")(lambda: list(reasons))
    handle = app.task(name="order", on_trash=refund)(lambda: current().call("charge", charge.job())).post()
    with working(app):
        hook = direct.wait(wait_for(lambda: direct.get(handle).on_trash_job), TIMEOUT)
    assert "cancelled_run" in hook.result and (hook.last_modified - hook.created_on).total_seconds() < 60
