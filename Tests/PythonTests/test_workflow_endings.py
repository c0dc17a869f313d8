"""Steps that are still running when their claim ends."""

import contextvars
import threading

import pytest
from jobboard import NewJob, current
from jobboard._nodes import TIMEOUT, wait_for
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
