"""What `version` answers beside other changes of the code, and beside steps that no run asks for again."""

import threading

import jobboard
import pytest
from jobboard import NewStep, current
from jobboard._nodes import TIMEOUT
from support import HOUR
from workflow_support import STYLES, task, warnings


@STYLES
@pytest.mark.parametrize(
    ("added", "charge", "has_waited"),
    [("step, sleep", "charge", True), ("call", "charge", True), ("call", "charge", False), ("step", "$5 fee", False)],
)
def test_work_that_is_added_before_a_version_does_not_hide_the_old_path(app, job_board, direct, style, added, charge, has_waited):
    charges, is_deployed, check = [], False, app.task(name="check")(lambda: None)

    @task(app, style)
    async def order(calls):
        if is_deployed:
            "step" in added and await calls.step("audit", int)
            "sleep" in added and await calls.sleep("cool-off", 0)
            "call" in added and await calls.call("fraud", check.job())
        name = "new charge" if is_deployed and await calls.version("v") else charge
        await calls.step(name, lambda: charges.append(name))
        if has_waited:
            await calls.wait_for("packed")
        elif not is_deployed:
            raise jobboard.Reject("out of stock")

    old = order.post()
    job_board.run_until_idle(app)
    has_waited or direct.restore(old)
    is_deployed, new = True, order.post()
    old.signal("packed"), new.signal("packed")
    job_board.run_until_idle(app)
    assert (old.result(0), new.result(0), charges) == (None, None, [charge, "new charge"])


@STYLES
@pytest.mark.parametrize("resumes", [False, True])
def test_pauses_between_the_attempts_of_a_step_do_not_make_a_new_job_old(app, job_board, style, resumes):
    divisors = iter([0, 0, 0, 1])

    @task(app, style)
    async def collect(calls):
        await calls.step("charge", lambda: 1 / next(divisors), backoff=HOUR)
        resumes and await calls.sleep("resume", 0)
        return await calls.version("receipt")

    handle = collect.post()
    job_board.run_until_idle(app, skip_sleeps=True)
    assert handle.result(0) is True


def test_a_step_that_is_named_like_a_version_is_an_ordinary_one(app, job_board, caplog):
    @app.task
    def ordinary():
        run = current()
        found = run.step("$version:a", lambda: True)
        run.sleep("resume", 0)
        return found, run.step("next", int)

    handle = ordinary.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), warnings(caplog, "version")) == ([True, 0], [])


@pytest.mark.parametrize("order", [("step", "version"), ("version", "step"), ("version", "sleep"), ("earlier step", "version")])
def test_a_step_and_a_version_do_not_take_each_other_s_answers(app, job_board, direct, order):
    direct.configure(first_backoff=HOUR, longest_backoff=HOUR)

    @app.task
    def clashing():
        run = current()
        calls = {
            "step": lambda: run.step("$version:a", lambda: False),
            "earlier step": lambda: run.job.steps or (run.step("$version:a", lambda: "paid"), run.sleep("resume", 0)),
            "sleep": lambda: run.sleep("$version:a", 0),
            "version": lambda: run.version("a"),
        }
        return [calls[each]() for each in order]

    handle = clashing.post()
    job_board.run_until_idle(app)
    job = direct.get(handle)
    assert "is now a version" in job.held.reason if "earlier step" in order else "used twice" in job.last_failure


@STYLES
def test_a_step_inside_another_branch_s_step_does_not_make_a_new_job_old(app, job_board, direct, style):
    is_replayed = threading.Event()

    @task(app, style)
    async def order(calls):
        async def nesting():
            await calls.step("outer", lambda: calls.run.step("inner", int))
            is_replayed.set()

        async def asking():
            await calls.wait_for("go")
            # The steps of a thread that is slow to replay would count.
            style == "threads" and is_replayed.wait(TIMEOUT)
            return await calls.version("v")

        return (await calls.together(nesting(), asking(), has_context=True))[1]

    handle = order.post()
    direct.record(job := direct.claim(handle), [NewStep.wait("go"), NewStep("inner", 0), NewStep("outer", 0)])
    direct.abandon(job)
    handle.signal("go")
    job_board.run_until_idle(app)
    assert handle.result(0) is True
