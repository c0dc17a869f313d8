"""Workflows that are cancelled, restored, refused, or fail again and again."""

import asyncio
import json
import sys
import threading

import jobboard
import pytest
from jobboard import NewJob, current, errors
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR, working
from workflow_support import STYLES, task, warnings


def wind_ups(proxy):
    return [json.loads(body) for _, path, _, body in proxy.requests if path.endswith("/wind-up")]


@pytest.fixture
def proxied(app, proxy, direct):
    jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)


@STYLES
@pytest.mark.usefixtures("proxied")
def test_compensation_waits_for_the_step_that_a_cancel_has_met_and_sees_it(app, proxy, direct, style):
    after = []

    @app.task
    def refund():
        return {step.name: step.value for parent in current().parents() for step in parent.steps}

    @task(app, style, on_trash=refund)
    async def order(calls):
        def charge():
            hook = direct.cancel(calls.run.job).on_trash_job or direct.get(calls.run.job).on_trash_job
            return [each.reason for each in direct.explain(hook).reasons]

        await calls.step("charge", charge)
        after.append(1)

    with working(app):
        handle = order.post()
        hook = direct.wait(wait_for(lambda: direct.get(handle).on_trash_job), TIMEOUT)
    assert ("cancelled_run" in hook.result["charge"], after) == (True, [])
    assert [(len(each.get("steps", ())), each.get("ended")) for each in wind_ups(proxy)] == [(1, None), (0, True)]


@pytest.mark.usefixtures("proxied")
@pytest.mark.parametrize("has_step", [False, True])
def test_a_worker_reports_the_end_of_a_cancelled_run(app, proxy, direct, has_step):
    @app.task
    def cancelled():
        has_step and current().step("a", int)
        direct.cancel(current().job)

    cancelled.post()
    jobboard.Worker(app, until_idle=0).run()
    assert [each["ended"] for each in wind_ups(proxy)] == [True]


@pytest.mark.usefixtures("proxied")
def test_a_worker_that_stops_reports_the_end_of_a_cancelled_coroutine(app, proxy, direct):
    began = threading.Event()

    @app.task(on_trash=NewJob("undo", delay=HOUR))
    async def stubborn():
        try:
            began.set()
            await asyncio.sleep(HOUR)
        finally:
            direct.cancel(current().job)

    with working(app, grace=0):
        stubborn.post()
        assert began.wait(TIMEOUT)
    assert [each["ended"] for each in wind_ups(proxy)] == [True]


@STYLES
@pytest.mark.parametrize("goes_on", [False, True])
def test_a_restore_calls_a_failed_child_again_only_if_the_task_has_not_gone_on(app, job_board, direct, style, goes_on):
    calls_made, is_broken = [], [True]

    @app.task(max_failures=1)
    def by_card():
        calls_made.append("card")
        return 1 / (not is_broken)

    @task(app, style)
    async def pay(calls):
        try:
            await calls.call("card", by_card.job())
        except jobboard.JobFailed:
            goes_on and await calls.step("invoice", lambda: calls_made.append("invoice"))
        if is_broken:
            raise jobboard.Reject("out of stock")

    handle = pay.post()
    job_board.run_until_idle(app)
    is_broken.clear()
    if goes_on:
        with pytest.raises(errors.InvalidArgument):
            direct.restore(handle)
    direct.restore(handle, keep_steps=goes_on)
    job_board.run_until_idle(app)
    assert (handle.result(0), calls_made) == (None, ["card", "invoice" if goes_on else "card"])


def passed_on(error):
    raise error


def as_cause(error):
    raise jobboard.Reject("no answer") from error


def grouped(error):
    raise ExceptionGroup("several", [ValueError(), error])  # noqa: F821


@STYLES
@pytest.mark.parametrize("end", [passed_on, as_cause, *[grouped] * (sys.version_info >= (3, 11))])
def test_a_restore_waits_again_for_the_signal_whose_timeout_has_trashed_the_job(app, job_board, direct, style, end):
    @task(app, style)
    async def approve(calls):
        try:
            return await calls.wait_for("approval", "3d")
        except TimeoutError as error:
            end(error)

    handle = approve.post()
    job_board.run_until_idle(app, skip_timeouts=True)
    assert [step.unhandled for step in direct.steps(handle)] == [True]
    direct.restore(handle)
    job_board.run_until_idle(app)
    handle.signal("approval", "ann")
    job_board.run_until_idle(app)
    assert handle.result(0) == "ann"


def test_all_failed_children_of_call_all_are_named_as_unhandled(app, job_board, direct):
    invert = app.task(name="invert", max_failures=1)(lambda number: 1 / number)
    handle = app.task(name="t")(lambda: current().call_all("all", map(invert.job, [0, 1, 0]))).post()
    job_board.run_until_idle(app)
    assert [step.unhandled for step in direct.steps(handle) if step.child] == [True, False, True]


def test_a_restore_and_a_purge_log_their_warnings(app, job_board, direct, caplog):
    child = app.task(name="child", max_failures=1)(lambda divisor: 1 / divisor)

    @app.task(on_trash=NewJob("undo", delay=HOUR))
    def parent():
        current().call_all("children", [child.job(1), child.job(0)])

    handle = parent.post()
    job_board.run_until_idle(app)
    done, failed = (step.child.uuid for step in direct.get(handle).steps if step.child)
    expected = direct.explain(failed).restore_warnings
    assert expected and direct.restore(failed).warnings == expected
    purged = direct.purge(done)
    assert purged.warnings and all(warnings(caplog, text) for text in (*expected, *purged.warnings))


@STYLES
@pytest.mark.parametrize("limit", [{}, {"max_failures": 20}])
def test_only_the_default_limit_counts_from_the_last_new_step(app, job_board, direct, style, limit, caplog):
    @task(app, style, **limit)
    async def flaky(calls):
        for number in range(21):
            await calls.step(f"${number} fee", int)
            if calls.run.job.failures <= number:
                raise ConnectionError

    handle = flaky.post()
    job_board.run_until_idle(app)
    job = direct.get(handle)
    assert (job.state, job.failures, job.max_failures) == (("TRASHED", 20, 20) if limit else ("COMPLETE", 21, 20))
    assert ("goes to the trash" in caplog.text, "failure 2 of" in caplog.text) == (bool(limit),) * 2


def test_every_way_of_posting_marks_the_default_limit(app, job_board, direct):
    plain = app.task(name="plain", delay=HOUR)(lambda: None)
    hooked = app.task(name="hooked", on_trash=plain)(lambda: 1 / 0)

    @app.task
    def posting(is_child):
        current().call("child", plain.job()) if is_child else current().post(plain)

    posting.post(True), posting.post(False), plain.post(), hooked.using(max_failures=1).post()
    direct.run_schedule(plain.using(delay=None).schedule(every=HOUR).set().schedule)
    assert not direct.get(plain.using(max_failures=20).post()).max_failures_is_default
    job_board.run_until_idle(app)
    marks = [job.max_failures_is_default for job in direct.jobs(name="plain", state=["unclaimed", "complete"])]
    assert sorted(marks) == [False] + [True] * 5


def test_three_levels_of_children_finish_under_a_quota_that_the_roots_fill(app, direct):
    @app.task
    def tree(depth):
        return sum(current().call_all("below", [tree.job(depth - 1)] * 3)) if depth else 1

    direct.configure(max_jobs=4)
    roots = [tree.post(2) for _ in range(4)]
    with working(app):
        assert [root.result(TIMEOUT) for root in roots] == [9] * 4


def test_a_quota_that_refuses_children_is_logged_once(app, job_board, caplog):
    part = app.task(name="part", board="small")(lambda: None)
    part.client.configure(max_jobs=2)
    handle = app.task(name="t")(lambda: len(current().call_all("part", [part.job()] * 8))).post()
    job_board.run_until_idle(app)
    assert (handle.result(0), len(warnings(caplog, "refused its step or child"))) == (8, 1)


def test_a_step_that_is_refused_for_memory_is_logged_once_and_tried_again(app, job_board, monkeypatch, caplog):
    refusals, record = [errors.ReadOnly("memory is low")] * 2, jobboard._core.workflows.record_without_answer

    def refusing(*arguments):
        if refusals:
            raise refusals.pop()
        return record(*arguments)

    monkeypatch.setattr(jobboard._core.workflows, "record_without_answer", refusing)
    handle = app.task(name="t")(lambda: len(current().step("large", lambda: "x" * 200_000))).post()
    job_board.run_until_idle(app)
    assert (handle.result(0), handle.job.claims, len(warnings(caplog, "memory is low"))) == (200_000, 1, 1)


def test_compensation_sees_a_child_s_result_that_is_too_large_to_be_copied(app, job_board, direct):
    charge = app.task(name="charge")(lambda: "x" * 20_000)
    refund = app.task(name="refund")(lambda: [len(step.value) for each in current().parents() for step in each.steps])
    handle = app.task(name="order", on_trash=refund, max_failures=1)(lambda: current().call("charge", charge.job()) / 0).post()
    job_board.run_until_idle(app)
    assert direct.get(direct.get(handle).on_trash_job).result == [20_000]
