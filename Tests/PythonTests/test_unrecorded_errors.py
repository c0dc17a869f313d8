"""A caught error leads every run the same way. A job whose earlier runs didn't record their errors finishes, or is held."""

import asyncio
import contextlib
import time

import jobboard
import pytest
from jobboard import NewStep, Reject, current
from jobboard._replay.history import MARK
from jobboard._workflows import suspender
from jobboard.errors import StepFailed
from support import HOUR
from workflow_support import STYLES, states, task


@pytest.fixture
def app(direct):
    direct.configure(first_backoff=HOUR, longest_backoff=HOUR)
    return jobboard.App()


def begun(client, name, *steps, checkpoint=None):
    """A job as a worker has left it that didn't record errors."""
    claim = client.claim(job := client.post(name, max_failures=1))
    steps and client.record(claim, steps)
    checkpoint and client.extend(claim, checkpoint=checkpoint)
    client.abandon(claim)
    return job


def offered(job_board, app, job):
    job_board.client.change(job, not_before="2020-01-01T00:00:00Z")
    job_board.run_until_idle(app)
    return job_board.client.get(job)


def held(job_board, app, job):
    """The reason, which the check and every offer must give."""
    found = [each.reason for each in jobboard.Worker(app).check()]
    for _ in range(2):
        job = offered(job_board, app, job)
        assert (job.state, job.failures, [job.held.reason]) == ("UNCLAIMED", 0, found)
    return found[0]


def fail_once(effects, name):
    effects.append(name)
    if effects.count(name) == 1:
        raise ConnectionError


@STYLES
def test_the_card_is_not_charged_after_the_invoice(app, job_board, style):
    effects = []

    @task(app, style, max_failures=1)
    async def pay(calls):
        try:
            await calls.step("card", lambda: fail_once(effects, "card"))
        except Exception:
            await calls.step("invoice", lambda: effects.append("invoice"))
        await calls.sleep("resume", 0)

    handle = pay.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), effects) == (None, ["card", "invoice"])


@STYLES
def test_an_order_is_not_shipped_after_its_refund(app, job_board, direct, style):
    effects = []

    @task(app, style, max_failures=1)
    async def order(calls):
        try:
            await calls.step("ship", lambda: fail_once(effects, "ship"))
        except Exception:
            await calls.step("refund", lambda: effects.append("refund"))
            await calls.sleep("resume", 0)
            raise

    handle = order.post()
    job_board.run_until_idle(app)
    assert (direct.get(handle).state, effects) == ("TRASHED", ["ship", "refund"])


@STYLES
@pytest.mark.parametrize(
    ("place", "way_on"), [("steps", "version"), ("steps", "from_step"), ("steps", "afresh"), ("checkpoint", "version")]
)
def test_a_step_before_unasked_ones_holds_the_job_until_one_of_the_ways_on(app, job_board, direct, style, place, way_on):
    effects, has_version = [], False

    @task(app, style)
    async def pay(calls):
        if has_version and not await calls.version("card"):
            await calls.step("invoice", lambda: effects.append("invoice"))
        else:
            await calls.step("card", lambda: effects.append("card"))
        await calls.step("ship", lambda: effects.append("ship"))

    if place == "steps":
        job = begun(direct, "pay", NewStep("invoice"))
    else:
        job = begun(direct, "pay", checkpoint={"$steps": {"invoice": None}})
    reason = held(job_board, app, job)
    assert ("'card'" in reason, f"restore {job.uuid} --board {job.board} --from-step invoice" in reason) == (True, True)
    assert effects == []
    if not (has_version := way_on == "version"):
        direct.cancel(job)
        direct.restore(job, **({"afresh": True} if way_on == "afresh" else {"from_step": "invoice"}))
    assert (offered(job_board, app, job).state, effects) == ("COMPLETE", ["ship"] if has_version else ["card", "ship"])


@STYLES
@pytest.mark.parametrize("new", ["sleep", "wait", "child"])
def test_a_new_wait_before_unasked_steps_is_not_recorded(app, job_board, direct, style, new):
    @task(app, style)
    async def pay(calls):
        child = jobboard.NewJob("card", delay=HOUR)
        await (calls.sleep("new", 0) if new == "sleep" else calls.wait_for("new") if new == "wait" else calls.call("new", child))

    direct.signal(job := begun(direct, "pay", NewStep("invoice")), "new")
    assert "'new' would begin" in held(job_board, app, job)
    assert (list(states(direct, job)), direct.count()) == (["invoice", MARK], 1)


@STYLES
def test_a_branch_that_is_slow_to_ask_holds_nothing(app, job_board, direct, style, monkeypatch):
    monkeypatch.setattr(suspender, "_LONG_QUIET", HOUR)
    effects = []

    @task(app, style)
    async def order(calls):
        async def slow():
            while not calls.run._workflow.journal.replay.blocking:
                await asyncio.sleep(0.01) if style == "asyncio" else time.sleep(0.01)
            effects.append(await calls.step("mail", pytest.fail))

        await calls.step("outer", pytest.fail)
        await calls.together(calls.step("card", lambda: effects.append("card")), slow())

    job = begun(direct, "order", NewStep("inner"), NewStep("outer"), NewStep("mail", "mailed"))
    assert (offered(job_board, app, job).state, sorted(effects)) == ("COMPLETE", ["card", "mailed"])
    assert MARK not in states(direct, job)


@STYLES
def test_another_branch_s_later_step_does_not_hide_the_invoice(app, job_board, direct, style, monkeypatch):
    monkeypatch.setattr(suspender, "_LONG_QUIET", 0.1)

    @task(app, style)
    async def order(calls):
        await calls.together(calls.step("mail", pytest.fail), calls.step("card", pytest.fail))

    assert "'invoice'" in held(job_board, app, begun(direct, "order", NewStep("invoice"), NewStep("mail")))


@STYLES
@pytest.mark.parametrize("place", ["steps", "checkpoint"])
def test_a_step_s_error_that_ends_the_run_holds_the_job_until_the_code_catches_it(app, job_board, direct, style, place):
    effects, caught = [], ConnectionError

    @task(app, style)
    async def pay(calls):
        await calls.step("reserve", pytest.fail)
        await calls.sleep("resume", 0)
        try:
            await calls.step("card", lambda: effects.append("card") or fail_once([], "card"), attempts=2, backoff=0)
        except caught:
            await calls.step("invoice", lambda: effects.append("invoice"))

    if place == "steps":
        job = begun(direct, "pay", NewStep("reserve"))
    else:
        job = begun(direct, "pay", checkpoint={"$steps": {"reserve": None}})
    job_board.run_until_idle(app)
    assert "'card' has failed" in held(job_board, app, job)
    caught = StepFailed
    assert (offered(job_board, app, job).state, effects) == ("COMPLETE", ["card", "card", "invoice"])


@pytest.mark.parametrize("then", ["reads the details", "reads the cause", "rejects"])
def test_a_kept_error_s_attributes_are_its_details(app, job_board, direct, then):
    @app.task
    def pay():
        try:
            current().step("card", pytest.fail, keep_on=KeyError, stand_in=False)
        except StepFailed as error:
            if then == "rejects":
                raise Reject("declined") from error
            return error.details if then == "reads the details" else error.__cause__.code

    kept = {"type": "Declined", "message": "no"}
    job = begun(direct, "pay", checkpoint={"$steps": {}, "$errors": {"card": kept | {"attributes": {"code": "expired"}}}})
    if then == "reads the cause":
        assert "AttributeError" in held(job_board, app, job)
    else:
        job = offered(job_board, app, job)
        expected = ("TRASHED", None) if then == "rejects" else ("COMPLETE", kept | {"details": {"code": "expired"}})
        assert (job.state, job.result) == expected


@pytest.mark.parametrize("mistake", ["post", "name"])
def test_a_post_outside_a_step_or_an_invalid_name_holds_the_job_although_it_is_caught(app, job_board, direct, mistake):
    @app.task
    def order():
        assert current().step("tab\there", pytest.fail) == 1
        with contextlib.suppress(Exception):
            direct.post("mail") if mistake == "post" else current().step("line\nbreak", pytest.fail)

    job = begun(direct, "order", checkpoint={"$steps": {"tab\there": 1}})
    assert ("outside a step" if mistake == "post" else "255 bytes") in held(job_board, app, job)
    assert direct.count() == 1


def test_a_child_with_a_constant_key_holds_the_job_although_its_refusal_is_caught(app, job_board, direct):
    report = app.task(name="report", key="report")(lambda user: None)

    @app.task
    def order():
        assert current().step("reserve", pytest.fail) == 1
        with contextlib.suppress(Exception):
            current().call("report", report.job(7))

    job = begun(direct, "order", checkpoint={"$steps": {"reserve": 1}})
    assert "its key is constant" in held(job_board, app, job)
    assert direct.count() == 1


def test_threads_whose_waits_can_not_be_told_apart_hold_the_job(app, job_board, direct):
    @task(app, "threads")
    async def twins(calls):
        await calls.together(calls.wait_for("answer"), calls.wait_for("answer"))

    job = begun(direct, "twins", NewStep.wait("answer"), NewStep.wait("answer#2", signal="answer"))
    assert "'answer' is ambiguous" in held(job_board, app, job)


def test_continuing_ends_the_doubt(app, job_board, direct):
    @app.task
    def loop(is_last=False):
        if not is_last:
            current().step("old", pytest.fail)
            current().step("flaky", lambda: fail_once(effects, "flaky"), attempts=2, backoff=0)
            current().continue_with(True)
        current().step("card", lambda: 1 / 0)

    effects = []
    assert offered(job_board, app, begun(direct, "loop", NewStep("old"))).state == "TRASHED"
