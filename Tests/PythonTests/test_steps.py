import asyncio
import datetime
import functools
import threading

import jobboard
import pytest
from jobboard import Retry, current
from jobboard._core import workflows
from jobboard._nodes import TIMEOUT, wait_for
from support import working


def test_a_later_run_gets_the_same_values_without_the_calls(app, job_board):
    calls, seen = [], []

    def call(name, value):
        calls.append(name)
        if calls == ["pair", "nothing", "flaky"]:
            raise OSError
        return value

    @app.task
    def ship():
        run = current()
        pair = run.step("pair", lambda: call("pair", {1: (2, 3)}))
        seen.append((repr(pair), run.checkpoint, run.step("nothing", lambda: call("nothing", None))))
        pair.clear()
        run.save_checkpoint({"$steps": len(seen)})
        return run.step("flaky", lambda: call("flaky", 7)), run.checkpoint

    handle = ship.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), handle.job.failures) == ([7, {"$steps": 2}], 0)
    assert calls == ["pair", "nothing", "flaky", "flaky"]
    assert seen == [("{'1': [2, 3]}", None, None), ("{'1': [2, 3]}", {"$steps": 1}, None)]


def test_concurrent_steps_are_all_stored(app, job_board):
    calls = []

    async def square(number):
        calls.append(number)
        return number * number

    @app.task(max_failures=1)
    async def gather():
        run = current()
        results = await asyncio.gather(*(run.astep(f"s{n}", functools.partial(square, n)) for n in range(8)))
        if run.job.claims > 1:
            return results, run.job.checkpoint
        raise Retry(0)

    handle = gather.post()
    job_board.run_until_idle(app)
    squares = {f"s{n}": n * n for n in range(8)}
    assert handle.result(0) == [[*squares.values()], {"$steps": squares}]
    assert sorted(calls) == list(range(8))


def test_a_mistake_with_a_step_trashes_the_job_at_once(app, job_board):
    child = app.task(name="child")(lambda: None)
    mistakes = {
        "'a' is used twice": lambda step: [step("a", int), step("a", int)],
        "takes a name and a function": lambda step: step("a", 5),
        "use astep": lambda step: step("a", lambda: asyncio.sleep(0)),
        "'a' has run, but .* convert=True": lambda step: step("a", datetime.date.today),
        "'b' has run, but .* at most 1048576 bytes": lambda step: step("b", lambda: "x" * (1 << 20)),
        "follow-up in the step 'a' would be lost": lambda step: step("a", lambda: current().post(child)),
        "the step 'a' can't be converted": lambda step: step("a", int, returns=threading.Thread),
        "the step 'a': Input should be a valid integer": lambda step: step("a", lambda: "x", returns=int),
    }
    runs = []
    task = app.task(name="t")(lambda text: runs.append(text) or mistakes[text](current().step))
    handles = {text: task.post(text) for text in mistakes}
    job_board.run_until_idle(app)
    for text, handle in handles.items():
        with pytest.raises(jobboard.JobFailed, match=text):
            handle.result(0)
    assert sorted(runs) == sorted(mistakes)


def test_a_step_is_stored_after_an_outage_that_outlasts_the_client_s_timeout(app, proxy, direct, monkeypatch):
    calls, attempts, senders = [], [], {name: getattr(workflows, name) for name in ("record_each", "record_without_answer")}

    def impatiently(send, cluster, *args):
        attempts.append(1)
        return send(cluster.using(timeout=0.05 if len(attempts) < 3 else TIMEOUT), *args)

    def charge():
        calls.append(1)
        proxy.drops = lambda _, __, body, ___: b'"record"' in body and len(attempts) < 3
        return "paid"

    for name, send in senders.items():
        monkeypatch.setattr(workflows, name, functools.partial(impatiently, send))
    handle = app.task(name="t")(lambda: current().step("charge", charge)).post()
    jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)
    with working(app):
        assert handle.result(TIMEOUT) == "paid"
    assert (calls, len(attempts), handle.job.claims) == ([1], 3, 1)


def test_no_step_starts_once_the_claim_has_ended(app, direct):
    calls = []

    @app.task
    def cancelled():
        direct.cancel(current().job)
        wait_for(lambda: current().lost)
        try:
            current().step("a", lambda: calls.append("step"))
        except jobboard.errors.ClaimLost:
            calls.append("refused")

    cancelled.post()
    with working(app):
        assert wait_for(lambda: calls) == ["refused"]
