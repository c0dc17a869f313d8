"""Which failures run again and when, and outcomes that can't be stored."""

import asyncio
import builtins
import datetime
import math
import threading
from uuid import uuid4

import jobboard
import pytest
from jobboard import Backoff, Reject, Retry, errors
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._worker.runners import Runners
from support import HOUR, working


def caused(retry):
    retry.__cause__ = OSError("the mail server is down")
    return retry


def test_what_an_exception_does_to_its_job(job_board, direct):
    rules = {"retry_on": OSError, "reject_on": [PermissionError], "backoff": HOUR}
    # The options and the exception; the failures and the longest delay in hours, or None for the trash; the recorded text.
    table = [
        ({"backoff": "2h"}, ValueError("odd"), (1, 2), "ValueError: odd"),
        ({"backoff": Backoff(3 * HOUR, 9 * HOUR)}, ValueError(), (1, 3), "ValueError"),
        (rules, ConnectionError(), (1, 1), "ConnectionError"),
        (rules, PermissionError(), None, "PermissionError"),
        (rules, KeyError(), None, "KeyError"),
        (rules, Retry(2 * HOUR), (0, 2), ""),
        (rules, caused(Retry(2 * HOUR, failure=True)), (1, 2), "the mail server is down"),
        (rules, Retry(None, failure=True), (1, 1), "Retry"),
        ({"max_failures": 1}, caused(Retry(failure=True)), None, "the mail server is down"),
    ]
    if group := getattr(builtins, "ExceptionGroup", None):
        table += [
            (rules, group("", [KeyError(), OSError()]), (1, 1), "KeyError"),
            (rules, group("", [OSError(), PermissionError()]), None, "PermissionError"),
            (rules, group("", [Retry(2 * HOUR)]), (0, 2), ""),
            (rules, group("", [OSError(), Reject("no such user")]), None, "no such user"),
        ]

    def fail(row):
        raise table[row][1]

    app = jobboard.App()
    handles = [app.task(name=f"t{row}", **options)(fail).post(row) for row, (options, *_) in enumerate(table)]
    job_board.run_until_idle(app)
    for handle, (_, error, retried, text) in zip(handles, table, strict=True):
        job = direct.get(handle)
        assert (job.claims, job.state) == (1, "UNCLAIMED" if retried else "TRASHED") and text in (job.last_failure or ""), error
        if retried:
            assert (job.failures, math.ceil((job.not_before - job.last_modified).total_seconds() / HOUR)) == retried, error


def test_a_backoff_doubles_up_to_its_longest():
    for failures, longest in (0, 5), (1, 10), (3, 40), (4, 60), (10_000, 60):
        assert 0.75 * longest <= Backoff(5, "1m").delay(failures) <= longest


def test_a_task_whose_outcome_cannot_be_stored_runs_once(job_board, direct):
    app, runs, nested = jobboard.App(), [], []
    for _ in range(200):
        nested = [nested]
    child = app.task(name="child")(lambda value=None: None)
    bodies = {
        "set convert=True": datetime.date.today,
        "can't be encoded as JSON": lambda: math.nan,
        "at most 1048576 bytes": lambda: "x" * 1_100_000,
        "the cluster refused the outcome": lambda: nested,
        "details can't be encoded": lambda: jobboard.current().post(child, object()),
        "unexpected keyword": lambda: jobboard.current().post(child, other=1),
        "there is no job": lambda: jobboard.current().post(child.using(after=uuid4())),
    }

    def work(text):
        runs.append(text)
        return bodies[text]()

    async def awork(text):
        return work(text)

    direct.configure(first_backoff=0)
    handles = [(text, task.post(text)) for task in (app.task(work), app.task(awork)) for text in bodies]
    job_board.run_until_idle(app)
    for text, handle in handles:
        with pytest.raises(jobboard.JobFailed, match=text):
            handle.result(0)
    assert sorted(runs) == sorted([*bodies] * 2)


def test_a_follow_up_that_is_not_a_task_is_named_and_retried(job_board, direct):
    app = jobboard.App()
    child = app.task(name="child")(lambda: None)
    given = {"NoneType": None, "NewJob": child.job(), "str": "child", "function": lambda: None}
    parent = app.task(name="parent", backoff=HOUR)(lambda kind: jobboard.current().post(given[kind]))
    handles = {kind: parent.post(kind) for kind in given}
    job_board.run_until_idle(app)
    for kind, handle in handles.items():
        job = direct.get(handle)
        assert (job.state, job.failures) == ("UNCLAIMED", 1)
        assert "AttributeError: post takes a task" in job.last_failure and f"got {kind}" in job.last_failure


def test_forgotten_parents_trash_a_job_at_once(job_board, direct):
    app = jobboard.App()
    parent = app.task(name="parent")(lambda: 1).post()
    job_board.run_until_idle(app)
    child = app.task(name="child", after=parent)(lambda: list(jobboard.current().parents())).post()
    direct.purge(parent)
    job_board.run_until_idle(app)
    with pytest.raises(jobboard.JobFailed, match="Forgotten"):
        child.result(0)
    assert child.job.claims == 1


def test_an_outage_does_not_trash_a_task_that_retries_only_other_errors(job_board, direct):
    app = jobboard.App()

    @app.task(retry_on=KeyError, backoff=HOUR)
    def cut_off():
        # As when no heartbeat was answered for the ttl, but a new leader has kept the session.
        jobboard.current()._state.session = type("Silent", (), {"holds": lambda *_: False})()
        raise errors.Unavailable("no leader")

    handle = cut_off.post()
    job_board.run_until_idle(app)
    assert direct.get(handle).state == "UNCLAIMED"


def test_a_timeout_in_a_worker_is_a_failure_with_the_stack(direct, monkeypatch):
    def activity(runners, work, real=Runners.activity):
        """No run times out before its function is on the stack."""
        found = real(runners, work)
        return found if work.job.name in entered else found._replace(began=math.inf)

    app, release, entered, ended = jobboard.App(), threading.Event(), set(), []
    monkeypatch.setattr(Runners, "activity", activity)

    @app.task(timeout=0.05, backoff=HOUR)
    def thread():
        entered.add("thread")
        wait_for(lambda: jobboard.current().lost)
        return "too late"

    @app.task(timeout=0.05, backoff=HOUR)
    async def coroutine():
        entered.add("coroutine")
        try:
            await asyncio.Event().wait()
        finally:
            ended.append(1)

    @app.task(timeout=0.05, backoff=HOUR)
    def deaf():
        entered.add("deaf")
        release.wait(TIMEOUT)

    handles = [thread.post(), coroutine.post(), deaf.post()]
    with working(app):
        wait_for(lambda: all(direct.get(handle).failures for handle in handles))
        release.set()
    for job in map(direct.get, handles):
        assert f"in {job.name}\n" in job.last_failure and job.last_failure.endswith("exceeded its timeout of 0.05 s")
        assert job.state == "UNCLAIMED" and job.not_before - job.last_modified == datetime.timedelta(hours=1)
    assert ended == [1]
