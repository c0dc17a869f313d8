"""Tasks that must not start twice, in a worker of the test's process."""

import asyncio
import contextlib
import json
import threading

import jobboard
import pytest
from jobboard import Retry, Sleep
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.errors import InvalidArgument, JobFailed, StepFailed
from support import HOUR, operations, working
from workflow_support import STYLES, task

MARK = b'"at_most_once":true'


@pytest.fixture
def proxied(proxy, direct, monkeypatch):
    """An app whose requests go through the proxy."""
    monkeypatch.setattr(jobboard.App, "_redirect", None)
    return jobboard.App(urls=proxy.url, timeout=0.5)


def trashed(client, handle):
    job = client.wait(handle, TIMEOUT)
    assert job.state == "TRASHED"
    return job.last_failure


@STYLES
def test_whatever_would_be_retried_is_trashed_and_a_restore_runs_it_again(app, job_board, direct, caplog, style):
    errors, starts = {"OSError: down": OSError("down"), "has raised Retry": Retry(0), "Retry": Retry(0, failure=True)}, []

    @task(app, style, at_most_once=True)
    async def pay(_, reason):
        starts.append(reason)
        if starts.count(reason) == 1:
            raise errors[reason]
        return "paid"

    # The option holds for a job of another program too.
    jobs = {reason: direct.post("pay", {"reason": reason}) for reason in errors}
    job_board.run_until_idle(app)
    assert starts == list(errors) and "will run again" not in caplog.text
    for reason, job in jobs.items():
        assert reason in (failure := trashed(direct, job)) and "outcome unknown" not in failure
        direct.restore(job)
    job_board.run_until_idle(app)
    assert [direct.get(job).result for job in jobs.values()] == ["paid"] * 3 and len(starts) == 6


def test_a_timeout_and_details_that_do_not_fit_trash_the_job_with_their_reason(app, job_board, direct):
    @app.task(at_most_once=True, timeout=0.05)
    async def hang():
        await asyncio.Event().wait()

    @app.task(at_most_once=True, convert=True)
    def pay(invoice: int) -> None:
        pass

    late, misfit = hang.post(), direct.post("pay", {"invoice": 7, "new": 1})
    job_board.run_until_idle(app)
    assert "exceeded its timeout" in trashed(direct, late)
    assert trashed(direct, misfit).startswith("the details don't fit")


@STYLES
def test_only_the_job_that_starts_is_marked_and_only_then(proxied, proxy, direct, style):
    started, may_end = threading.Event(), threading.Event()

    @task(proxied, style, at_most_once=True)
    async def pay(calls):
        await calls.blocking("pay", lambda: started.set() or may_end.wait(TIMEOUT))
        # A stop doesn't keep the next step from starting.
        return await calls.step("receipt", lambda: "sent")

    running, prefetched = pay.post(), pay.post()
    with working(proxied, concurrency=1, prefetch=1) as worker:
        assert started.wait(TIMEOUT) and direct.get(prefetched).state == "CLAIMED"
        assert [each["uuid"] for each in operations(proxy) if each.get("at_most_once")] == [running.uuid]
        worker.stop()
        may_end.set()
    assert (running.result(0), direct.get(prefetched).state) == ("sent", "UNCLAIMED")


@STYLES
def test_a_task_waits_for_the_answer_and_lost_answers_cost_nothing(proxied, proxy, style):
    starts, is_cut = [], True

    @task(proxied, style, at_most_once=True)
    async def pay(_):
        starts.append(is_cut)

    def drops(_, __, body, ___):
        return is_cut if MARK in body else b'"consume"' in body and len(consumes()) < 3

    def consumes():
        return [each for each in operations(proxy) if each["action"] == "consume"]

    handle, proxy.drops = pay.post(), drops
    with working(proxied):
        wait_for(lambda: proxy.dropped >= 8, "several tries")
        is_cut = False
        handle.result(TIMEOUT)
    assert starts == [False]


def test_a_job_whose_mark_is_refused_goes_back_unstarted(proxied, proxy, direct, caplog):
    error = {"code": "unsupported", "message": "no", "outcome": "not_applied"}
    proxy.refuses = lambda body: (501, json.dumps({"error": error}).encode()) if MARK in body else None
    starts = []
    pay = proxied.task(name="pay", at_most_once=True)(lambda: starts.append(1))
    handles = [pay.post(), pay.post()]
    jobboard.Worker(proxied, concurrency=1, until_idle=0).run()
    for job in map(direct.get, handles):
        assert (job.state, job.failures, starts) == ("UNCLAIMED", 0, []) and job.not_before > job.last_modified
    assert caplog.text.count("was not started, since the cluster refused at_most_once: no") == 2


@STYLES
def test_what_would_start_it_again_is_an_error(app, job_board, direct, style):
    child = app.task(name="child")(lambda: None)
    mistakes = [
        lambda calls: calls.sleep("nap", 0),
        lambda calls: calls.wait_for("approval"),
        lambda calls: calls.call("child", child.job()),
        lambda calls: calls.first("race", Sleep(0)),
        lambda calls: calls.run.continue_with(row=0),
        lambda calls: calls.step("pay", int, attempts=2),
        lambda calls: calls.step("pay", int, backoff=1),
    ]

    @task(app, style, at_most_once=True)
    async def pay(calls, row):
        await mistakes[row](calls)

    handles = [pay.post(row=row) for row in range(len(mistakes))]
    job_board.run_until_idle(app)
    for handle in handles:
        assert "InvalidArgument: " in (failure := trashed(direct, handle)) and "with at_most_once" in failure
    for options in {"backoff": 0}, {"backoff": [1]}, {"retry_on": OSError}:
        with pytest.raises(InvalidArgument, match="at_most_once"):
            app.task(at_most_once=True, **options)


@STYLES
@pytest.mark.parametrize("error", [OSError("down"), Retry(0)])
def test_a_step_gets_one_attempt(app, job_board, style, error):
    attempts = []

    def fail():
        attempts.append(1)
        raise error

    @task(app, style, at_most_once=True)
    async def pay(calls):
        with contextlib.suppress(StepFailed):
            await calls.step("card", fail)
        return await calls.step("invoice", lambda: "sent")

    handle = pay.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), attempts) == ("sent", [1])


def test_code_that_does_not_fit_its_steps_trashes_the_job(app, job_board, direct):
    @app.task(at_most_once=True, convert=True)
    def pay() -> None:
        jobboard.current().step("card", lambda: "text", returns=kind)
        raise OSError

    kind, handle = str, pay.post()
    job_board.run_until_idle(app)
    direct.restore(handle)
    kind = int
    job_board.run_until_idle(app)
    assert "card" in (failure := trashed(direct, handle)) and "outcome unknown" not in failure


def test_a_workflow_calls_it_as_a_child(app, job_board):
    starts = []

    @app.task(at_most_once=True)
    def pay():
        starts.append(1)
        raise OSError

    @app.task
    def order():
        with contextlib.suppress(JobFailed):
            jobboard.current().call("pay", pay.job())
        jobboard.current().sleep("nap", HOUR)
        return "asked a human"

    handle = order.post()
    job_board.run_until_idle(app, skip_sleeps=True)
    assert (handle.result(0), starts) == ("asked a human", [1])


@pytest.mark.parametrize(("stops", "size"), [(False, 1), (True, 1), (True, 100_000)])
def test_an_outcome_that_is_refused_for_now_is_not_lost(app, job_board, direct, caplog, stops, size):
    starts, receipt = [], app.task(name="receipt", group="full")(lambda: None)

    @app.task(at_most_once=True, max_failures=1)
    def pay():
        starts.append(1)
        jobboard.current().post(receipt)
        return "x" * size

    direct.set_group("full", max_jobs=1)
    blocker, handle = receipt.using(delay=HOUR).post(), pay.post()
    with working(app):
        wait_for(lambda: "refused the outcome" in caplog.text, "the refusal")
        if not stops:
            blocker.cancel()
            handle.result(TIMEOUT)
    if stops:
        assert trashed(direct, handle).startswith("the task has run")
        blocker.cancel()
        direct.restore(handle)
        job_board.run_until_idle(app)
    assert (handle.result(0), starts) == ("x" * size, [1])


def test_a_result_that_a_proxy_refuses_is_no_unknown_outcome(proxied, proxy, direct):
    proxy.refuses = lambda body: (413, b"too large") if len(body) > 50_000 else None
    handle = proxied.task(name="pay", at_most_once=True)(lambda: "x" * 60_000).post()
    with working(proxied):
        assert trashed(direct, handle).startswith("the task has run")


def test_the_check_of_a_deployment_replays_it_without_a_claim(app, job_board, direct):
    @app.task(at_most_once=True)
    def pay():
        replays.append(jobboard.current().step("card", lambda: 1))
        raise OSError

    replays, handle = [], pay.post()
    job_board.run_until_idle(app)
    direct.restore(handle)
    assert (jobboard.Worker(app).check(), replays) == ([], [1, 1])
