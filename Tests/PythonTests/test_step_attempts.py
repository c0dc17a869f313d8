"""A task's steps: their errors, attempts and time limits, and a worker that stops between them."""

import asyncio
import threading
import time

import jobboard
import pytest
from jobboard import Reject, Retry, current
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._workflows.journal import Journal
from jobboard.errors import StepFailed
from support import HOUR
from workflow_support import STYLES, states, task, warnings


class Declined(Exception):
    details = {"code": "funds"}  # noqa: RUF012


def failing(times, error=Declined):
    """A function that fails this often, and has its `calls`."""

    def function():
        function.calls += 1
        if function.calls <= times:
            raise error(f"try {function.calls}")
        return "done"

    function.calls = 0
    return function


@STYLES
def test_a_task_sees_no_error_of_a_step_that_succeeds_in_the_end(app, job_board, direct, style):
    ship, refunds = failing(2), []

    @task(app, style)
    async def order(calls):
        try:
            return await calls.step("ship", ship)
        except Exception:
            await calls.step("refund", lambda: refunds.append(1))
            raise

    handle = order.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), refunds, handle.job.failures) == ("done", [], 0)
    *attempts, last = direct.steps(handle)
    assert [(step.attempt_of, step.value["message"]) for step in attempts] == [("ship", "try 1"), ("ship", "try 2")]
    assert min(step.duration for step in (*attempts, last)) > 0


@STYLES
def test_every_run_gets_the_same_last_error_and_a_restore_keeps_it_once_it_is_handled(app, job_board, direct, style):
    ship, seen = failing(9), []

    @task(app, style)
    async def order(calls):
        try:
            await calls.step("ship", ship, attempts=2)
        except StepFailed as error:
            seen.append((str(error), error.details, error.__cause__, error.__context__))
            await calls.step("refund", lambda: next(step.handled for step in direct.steps(calls.run.job) if step.name == "ship"))
            await calls.sleep("nap", 0)
            raise

    handle = order.post()
    job_board.run_until_idle(app)
    details = {"type": "Declined", "message": "try 2", "details": {"code": "funds"}}
    assert seen == [("the step 'ship' has raised Declined: try 2", details, None, None)] * 2
    job = direct.get(handle)
    assert (job.state, ship.calls, job.steps[2].value) == ("TRASHED", 2, True)
    with pytest.raises(jobboard.JobboardError, match="step"):
        direct.restore(handle)


def test_one_restore_repeats_all_failed_branches_with_all_their_attempts(app, job_board, direct):
    functions = [failing(3) for _ in range(3)]

    @app.task
    async def order():
        steps = [current().astep(f"part {number}", each, attempts=2) for number, each in enumerate(functions)]
        for outcome in (outcomes := await asyncio.gather(*steps, return_exceptions=True)):
            if isinstance(outcome, BaseException):
                raise outcome
        return outcomes

    handle = order.post()
    job_board.run_until_idle(app)
    direct.restore(handle)
    job_board.run_until_idle(app)
    assert handle.result(0) == ["done"] * 3


@pytest.mark.parametrize(
    ("error", "of_task", "of_step", "calls"),
    [
        (Declined, {"max_failures": 3}, {}, 3),
        (Declined, {"reject_on": Declined}, {}, 1),
        (Declined, {"retry_on": KeyError}, {}, 1),
        (Declined, {"reject_on": Declined}, {"reject_on": KeyError, "attempts": 2}, 2),
        (Declined, {}, {"reject_on": Declined}, 1),
        (Declined, {}, {"keep_on": Declined}, 1),
        (Reject, {}, {}, 1),
    ],
)
def test_a_step_has_its_own_policy_or_the_tasks(app, job_board, direct, error, of_task, of_step, calls):
    ship = failing(9, error)
    handle = app.task(name="order", **of_task)(lambda: current().step("ship", ship, **of_step)).post()
    job_board.run_until_idle(app)
    assert (direct.get(handle).state, states(direct, handle)["ship"], ship.calls) == ("TRASHED", "failed", calls)


@pytest.mark.parametrize(("error", "options"), [(Declined, {"backoff": HOUR}), (lambda _: Retry(HOUR), {})])
def test_a_backoff_holds_no_worker(timed_job_board, error, options):
    app, ship = jobboard.App(), failing(1, error)
    handle = app.task(name="order")(lambda: current().step("ship", ship, **options)).post()
    timed_job_board.advance(app, "50m")
    assert (timed_job_board.client.get(handle).suspended.step.name, ship.calls) == ("$attempt:ship:1", 1)
    timed_job_board.advance(app, "11m")
    assert handle.result(0) == "done"


def test_a_step_inside_another_fails_that_one_and_is_not_repeated_once_it_has_succeeded(app, job_board):
    first, second = failing(0), failing(1)

    @app.task
    async def order():
        run = current()

        async def outer():
            return [await run.astep("first", first), await run.astep("second", second)]

        async def beside():
            while second.calls < 2:
                await asyncio.sleep(0.01)

        return (await asyncio.gather(run.astep("outer", outer), run.astep("beside", beside)))[0]

    handle = order.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), first.calls, handle.job.claims) == (["done", "done"], 1, 1)


@pytest.mark.parametrize("attempts", [1, 2])
def test_a_failed_attempt_ends_after_its_inner_steps_and_starts_no_more_of_them(app, job_board, attempts):
    card, events = failing(1), []

    @app.task
    async def order():
        run = current()

        async def pack():
            while not card.calls:
                await asyncio.sleep(0)
            # Long enough for the handler or the next attempt to overtake it.
            await asyncio.sleep(0.3)
            events.append("pack")

        async def chain():
            await run.astep("pack", pack)
            await run.astep("ship", lambda: events.append("ship"))

        async def outer():
            events.append("attempt")
            await asyncio.gather(chain(), run.astep("card", card))

        try:
            await run.astep("outer", outer, attempts=attempts)
        except StepFailed:
            await run.astep("refund", lambda: events.append("refund"))

    handle = order.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), events) == (None, ["attempt", "pack", *(["refund"] if attempts == 1 else ["attempt", "ship"])])


def test_a_step_does_not_start_if_the_worker_stops_while_an_error_is_marked_as_handled(app, direct, monkeypatch):
    record, refund = Journal.record_handled, failing(0)
    monkeypatch.setattr(Journal, "record_handled", lambda self: (record(self), worker.stop()))

    @app.task
    def order():
        try:
            current().step("ship", failing(1), attempts=1)
        except StepFailed:
            current().step("refund", refund)

    handle = order.post()
    (worker := jobboard.Worker(app)).run()
    job = direct.get(handle)
    assert (job.state, job.failures, refund.calls) == ("UNCLAIMED", 0, 0)


@STYLES
def test_a_step_that_stops_at_its_timeout_has_failed_and_a_late_success_is_recorded(app, job_board, direct, style):
    @task(app, style)
    async def order(calls):
        def late():
            time.sleep(0.2)
            return "late"

        stops = (lambda: wait_for(lambda: calls.run.lost)) if style == "threads" else asyncio.Event().wait
        with pytest.raises(StepFailed, match="TimeoutError: the step exceeded its timeout"):
            await calls.step("stops", stops, timeout=0.05, attempts=2)
        return await calls.step("late", late if style == "threads" else lambda: asyncio.to_thread(late), timeout=0.05)

    handle = order.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), list(states(direct, handle))) == ("late", ["$attempt:stops:1", "stops", "late"])


def test_the_tasks_timeout_limits_the_code_between_steps_but_not_the_run(app, job_board, direct):
    @app.task(timeout=0.2, max_failures=1)
    def order():
        run = current()
        run.step("slow", lambda: time.sleep(0.5), timeout=HOUR)
        wait_for(lambda: run.lost)

    handle = order.post()
    assert handle.job.max_run is None
    job_board.run_until_idle(app)
    assert "exceeded its timeout" in direct.get(handle).last_failure
    assert states(direct, handle) == {"slow": "done"}


@pytest.mark.parametrize("style", ["threads", "asyncio", "group"])
def test_a_stopping_worker_records_its_open_steps_and_starts_no_other(app, direct, style):
    if style == "group" and not hasattr(asyncio, "TaskGroup"):
        pytest.skip("it needs Python 3.11")
    began = threading.Event()

    @task(app, style)
    async def order(calls):
        async def chain():
            await calls.blocking("first", lambda: (began.wait(TIMEOUT), worker.stop()))
            await calls.step("second", lambda: 2)

        slow = calls.blocking("slow", lambda: (began.set(), wait_for(lambda: calls.run._state.is_leaving)))
        if style != "group":
            return await calls.together(chain(), slow)
        async with asyncio.TaskGroup() as group:
            return group.create_task(chain()), group.create_task(slow)

    handle = order.post()
    (worker := jobboard.Worker(app)).run()
    job = direct.get(handle)
    assert (job.state, job.failures, states(direct, job)) == ("UNCLAIMED", 0, {"first": "done", "slow": "done"})


@pytest.mark.long
def test_an_isolated_step_is_interrupted_at_its_timeout_and_ends_at_a_border_when_the_worker_stops(project, direct):
    project.write("tasks.py", """
        import time, jobboard
        app = jobboard.App()

        @app.task(isolated=True)
        def order():
            run = jobboard.current()
            try:
                run.step("hang", lambda: time.sleep(3600), timeout=0.1, attempts=1)
            except jobboard.errors.StepFailed:
                for number in range(9000):
                    run.step(f"tick {number}", lambda: time.sleep(0.1))
    """)
    job = direct.post("order")
    worker = project.start("-m", "jobboard", "tasks:app", "--grace", "1h")
    wait_for(lambda: "tick 0" in states(direct, job))
    worker.terminate()
    assert worker.wait(TIMEOUT) == 0
    job = direct.get(job)
    assert (job.state, job.failures, job.steps[0].value["type"]) == ("UNCLAIMED", 0, "TimeoutError")


def test_a_cancel_during_a_step_is_logged_in_one_line_and_keeps_the_result(app, job_board, direct, caplog):
    @app.task(on_trash=jobboard.NewJob("undo"))
    def order():
        current().step("charge", lambda: direct.cancel(current().job).state)

    handle = order.post()
    job_board.run_until_idle(app)
    assert [(step.name, step.late) for step in direct.steps(handle)] == [("charge", True)]
    assert warnings(caplog, "doesn't count as a failure")
    assert "Traceback" not in caplog.text
    assert "will run again" not in caplog.text
