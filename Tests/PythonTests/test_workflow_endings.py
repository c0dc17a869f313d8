"""Steps that are still running when their claim ends."""

import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from jobboard import NewJob, current
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._worker import runners, watch
from support import HOUR, working


@pytest.fixture
def time_is_up(monkeypatch):
    """Once it is set, all runs seem to have begun two hours earlier."""
    event, activity = threading.Event(), runners.Runners.activity

    def aged(*arguments):
        return (found := activity(*arguments))._replace(began=found.began - 2 * HOUR * event.is_set())

    monkeypatch.setattr(runners.Runners, "activity", aged)
    return event


@pytest.mark.parametrize("reader", ["step", "new thread", "older pool"])
@pytest.mark.parametrize("end", ["cancel", "timeout"])
def test_a_step_that_returns_early_because_it_is_lost_runs_again(app, direct, time_is_up, end, reader):
    has_ended = threading.Event()

    @app.task(max_failures=1, timeout=HOUR)
    def mail():
        def send():
            if has_ended.is_set():
                return "all"
            direct.cancel(run.job) if end == "cancel" else time_is_up.set()
            if reader == "new thread":
                (thread := threading.Thread(target=wait_for, args=[lambda: run.lost])).start()
                thread.join()
            else:
                wait_for(lambda: run.lost if reader == "step" else pool.submit(lambda: run.lost).result())
            return "some"

        run = current()
        run.step("load", lambda: pool.submit(int).result())
        try:
            return run.step("send", send, attempts=2)
        finally:
            has_ended.set()

    handle = mail.post()
    with ThreadPoolExecutor(1) as pool, working(app):
        assert has_ended.wait(TIMEOUT)
        time_is_up.clear()
        if end == "cancel":
            direct.restore(handle)
        assert handle.result(TIMEOUT) == "all"


@pytest.fixture
def only_hooks_delay_timeouts(monkeypatch):
    for name in "_THREAD_CLEANUP", "_COROUTINE_CLEANUP":
        monkeypatch.setattr(watch, name, 0)
    monkeypatch.setattr(watch, "_WIND_UP", HOUR)


@pytest.mark.usefixtures("only_hooks_delay_timeouts")
@pytest.mark.parametrize("has_hook", [True, False])
def test_a_child_s_timeout_waits_for_its_thread_only_below_a_compensation(app, direct, time_is_up, has_hook):
    may_end, children = threading.Event(), []
    plain = app.task(name="plain", timeout=HOUR, max_failures=1)(lambda: may_end.wait(3 * TIMEOUT))

    @app.task(timeout=HOUR, max_failures=1)
    def charge():
        children.append(current().job)
        time_is_up.set()
        may_end.wait(3 * TIMEOUT)

    pay = app.task(name="pay")(lambda: current().call("charge", charge.job()))
    order = app.task(name="order")(lambda: current().call("pay", pay.job()))
    with working(app):
        handle = order.using(on_trash=NewJob("refund", delay=HOUR) if has_hook else None).post()
        assert time_is_up.wait(TIMEOUT)
        direct.wait(plain.post() if has_hook else handle, TIMEOUT)
        state = direct.get(children[0]).state
        may_end.set()
        assert (state, direct.wait(handle, TIMEOUT).state) == ("CLAIMED" if has_hook else "TRASHED", "TRASHED")


@pytest.mark.usefixtures("only_hooks_delay_timeouts")
def test_a_timeout_is_not_delayed_if_a_child_has_the_id_of_a_purged_caller(app, direct, time_is_up):
    may_end = threading.Event()

    @app.task(timeout=HOUR, max_failures=1)
    def charge():
        time_is_up.set()
        may_end.wait(3 * TIMEOUT)

    @app.task
    def pay():
        current().step("purge", lambda: bool(direct.purge(direct.cancel(order))))
        current().call("charge", charge.using(uuid=order.uuid).job())

    order = app.task(name="order")(lambda: current().call("pay", pay.job(), detach=True)).post()
    with working(app):
        assert time_is_up.wait(TIMEOUT)
        try:
            assert "timeout" in direct.wait(order, TIMEOUT).last_failure
        finally:
            may_end.set()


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
