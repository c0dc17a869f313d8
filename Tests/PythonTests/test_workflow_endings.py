"""Steps that are still running when their claim ends."""

import contextvars
import threading

import pytest
from jobboard import NewJob, current
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._worker import watch
from support import HOUR, working
from workflow_support import STYLES, states, task


@pytest.mark.parametrize("has_context", [True, False])
@pytest.mark.parametrize("end", ["cancel", "timeout"])
def test_a_step_that_returns_early_because_it_is_lost_runs_again(app, direct, end, has_context):
    tries = []

    @app.task(max_failures=1, timeout=0.2 if end == "timeout" else None)
    def mail():
        def send():
            tries.append(1)
            end == "cancel" and direct.cancel(run.job)
            (contextvars.copy_context() if has_context else contextvars.Context()).run(wait_for, lambda: run.lost)

        run = current()
        run.step("load", int)
        run.step("send", send)

    handle = mail.post()
    with working(app):
        direct.wait(handle, TIMEOUT)
    assert "send" not in states(direct, handle) and (tries or end == "timeout")


@STYLES
def test_compensation_waits_for_the_step_that_the_last_timeout_has_met(app, direct, style, monkeypatch):
    monkeypatch.setattr(watch, "_THREAD_CLEANUP", 0)
    monkeypatch.setattr(watch, "_COROUTINE_CLEANUP", 0)
    runs, may_end = [], threading.Event()
    marker = app.task(name="marker", timeout=0.3, max_failures=1)(lambda: may_end.wait(TIMEOUT))

    @task(app, style, timeout=1, max_failures=1, on_trash=NewJob("refund", delay=HOUR))
    async def order(calls):
        await calls.blocking("charge", lambda: runs.append(calls.run) or may_end.wait(TIMEOUT))

    with working(app):
        handle = order.using(max_run=HOUR).post()
        wait_for(lambda: runs and runs[0]._is_over)
        # It times out later, and is reported while its thread runs.
        direct.wait(marker.post(), TIMEOUT)
        state = direct.get(handle).state
        may_end.set()
        job = direct.wait(handle, TIMEOUT)
    assert (state, job.state, "exceeded its timeout" in job.last_failure) == ("CLAIMED", "TRASHED", True)
