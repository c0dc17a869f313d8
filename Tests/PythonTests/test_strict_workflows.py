"""Strict tasks' posts, children and guesses, and the warnings that other tasks get instead."""

import asyncio
import contextvars
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from jobboard import JobFailed, Reject, Sleep, WaitFor, current
from jobboard._nodes import wait_for
from jobboard._worker.run import Run
from jobboard._workflows.context import Context
from jobboard.errors import InvalidArgument, StepFailed
from support import HOUR
from test_guesses import Guessed, Omitted, guesses  # noqa: F401
from workflow_support import STYLES, states, task, warnings


@pytest.mark.parametrize("what", ["post", "signal"])
def test_a_post_or_signal_needs_a_step(strict_app, job_board, direct, what):
    @strict_app.task
    def order(in_step):
        def send():
            return (direct.post("mail", delay=HOUR) if what == "post" else direct.signal(other, "hello")).uuid

        return current().step("send", send) if in_step else send()

    other = direct.post("other", delay=HOUR)
    inside, outside = order.post(True), order.post(False)
    job_board.run_until_idle(strict_app)
    assert inside.result(0)
    with pytest.raises(JobFailed, match=r"run\.step.*run\.post"):
        outside.result(0)
    assert len(direct.get(other).signals) + len(list(direct.jobs(name="mail"))) == 1


def test_a_childs_compensation_comes_before_its_next_try(strict_app, job_board, direct):
    events = []
    direct.configure(first_backoff=HOUR, longest_backoff=HOUR)

    @strict_app.task(priority="very_low")
    def undo(number):
        events.append("undo")

    @strict_app.task(on_trash=undo)
    def book(number):
        events.append("book")
        if not number:
            raise Reject("full")

    @strict_app.task
    def trip():
        try:
            current().call("book", book.job(0))
        except JobFailed:
            current().call("again", book.job(1))

    handle = trip.post()
    job_board.run_until_idle(strict_app)
    assert (handle.result(0), events) == (None, ["book", "undo", "book"])
    assert next(direct.steps(handle)).handled


@pytest.mark.parametrize("in_step", [False, True])
def test_compensation_sees_the_result_of_a_child_that_has_finished_despite_the_cancel(strict_app, job_board, direct, in_step):
    seen = []

    def pay():
        direct.cancel(handle)
        wait_for(lambda: direct.get(current().job).state == "TRASHED")
        return "payment"

    @strict_app.task
    def charge():
        return current().step("pay", pay) if in_step else pay()

    @strict_app.task
    def refund():
        seen.extend((step.state, step.value) for parent in current().parents() for step in parent.steps)

    handle = strict_app.task(name="order", on_trash=refund)(lambda: current().call("charge", charge.job())).post()
    job_board.run_until_idle(strict_app)
    assert seen == [("done", "payment")]


def test_children_that_a_quota_splits_are_no_mismatch(strict_app, job_board, direct):
    direct.set_group("few", max_jobs=2)
    part = strict_app.task(name="part", group="few")(lambda number: number)
    handle = strict_app.task(name="all")(lambda: current().call_all("parts", map(part.job, range(4)))).post()
    job_board.run_until_idle(strict_app)
    assert handle.result(0) == [0, 1, 2, 3]


@pytest.mark.parametrize("is_nested", [False, True])
def test_a_siblings_later_step_doesnt_hold_a_partly_recorded_list(strict_app, job_board, direct, is_nested):
    # The record is the same as if a quota had refused the other two children.
    counts = [2]
    part = strict_app.task(name="part")(lambda number: number)

    async def send():
        return await current().astep("inner", int) if is_nested else 0

    async def sibling():
        await current().await_for("go")
        await current().astep("mail", send)
        await current().await_for("end")

    @strict_app.task
    async def both():
        return (await asyncio.gather(current().acall_all("parts", map(part.job, range(counts[-1]))), sibling()))[0]

    handle = both.post()
    job_board.run_until_idle(strict_app)
    direct.signal(handle, "go")
    job_board.run_until_idle(strict_app)
    counts.append(4)
    direct.signal(handle, "end")
    job_board.run_until_idle(strict_app)
    assert handle.result(0) == [0, 1, 2, 3]


def test_continuing_starts_the_count_of_failures_again(strict_app, job_board):
    failed = set()

    @strict_app.task(max_failures=2)
    def account(month):
        if month not in failed:
            failed.add(month)
            raise ConnectionError
        return month if month == 3 else current().continue_with(month + 1)

    handle = account.post(0)
    job_board.run_until_idle(strict_app)
    assert handle.result(0) == 3


def test_a_job_that_began_without_strict_keeps_its_steps_and_one_with_attempts_stays_strict(app, job_board, direct):
    def decline():
        raise KeyError("card")

    def order():
        run = current()
        with pytest.raises(StepFailed):
            run.step("card", decline, keep_on=KeyError)
        run.wait_for("first")
        with pytest.raises(StepFailed):
            run.step("again", decline, attempts=2)
        return run.wait_for("second")

    strict, mixed = jobboard.App(strict=True), jobboard.App(strict=True)
    handle = app.task(order).post()
    strict.task(order)
    mixed.task(strict=False)(order)
    mixed.task(name="other")(lambda: None)
    for each, signal in (app, "first"), (strict, "second"), (mixed, None):
        job_board.run_until_idle(each)
        if signal:
            handle.signal(signal, 7)
    assert handle.result(0) == 7


def test_a_strict_task_is_not_run_before_format_6(strict_app, direct, caplog):
    order = strict_app.task(name="order")(lambda: pytest.fail("it has run"))
    order.post()
    with direct.session() as session:
        (job,) = session.claim_next()
        ending = Run(strict_app, Context(job, direct, session)).call(None)
    assert (ending._is_unstarted, ending._fields["delay_ms"]) == (True, 10_000)
    assert warnings(caplog, "strict needs format 6")


@STYLES
def test_a_strict_app_reaches_no_guess(guesses, strict_app, job_board, direct, style):  # noqa: F811
    @strict_app.task(convert=True, max_failures=None)
    def pay(money: Guessed, update: Omitted) -> Guessed:
        return money

    @task(strict_app, style, convert=True, timeout=HOUR)
    async def order(calls):
        async def branch(name):
            await calls.step(name, lambda: Guessed(cents=1), returns=Guessed)
            await calls.sleep("nap", 0)
            await calls.step(f"post {name}", lambda: direct.post("pay", {"money": 1}, max_failures=1).uuid)
            with pytest.raises(JobFailed):
                await calls.call(f"call {name}", jobboard.NewJob("pay", {}))
            return await calls.first(f"race {name}", WaitFor("never"), Sleep(0))

        await calls.together(branch("a"), branch("b"))
        await calls.step("fail", lambda: 1 / 0, attempts=2)

    handle = order.post()
    assert pay.post(Guessed(cents=1), Omitted(cents=2)).job.details == {
        "money": {"cents": 1, "currency": "EUR"},
        "update": {"cents": 2},
    }
    with pytest.raises(InvalidArgument, match="set name= on each"):
        for _ in range(2):
            strict_app.task(name="twice")(lambda: None)
    job_board.run_until_idle(strict_app)
    assert (states(direct, handle)["fail"], guesses) == ("failed", set())


def test_a_pools_call_gets_to_its_step_beside_a_wait_of_the_task(strict_app, job_board, direct):
    @strict_app.task
    def order():
        run = current()
        with ThreadPoolExecutor(1) as pool:
            pool.submit(contextvars.copy_context().run, lambda: (run.sleep("nap", 0), run.step("mail", lambda: 1)))
            run.wait_for("approval")

    handle = order.post()
    job_board.run_until_idle(strict_app)
    assert states(direct, handle) == {"approval": "pending", "nap": "done", "mail": "done"}


def test_other_tasks_are_warned_of_what_strict_prevents(app, job_board, direct, caplog):
    members = [WaitFor("yes")]

    @app.task
    def surprised():
        run = current()
        try:
            run.step("ship", lambda: 1 / 0)
        except ZeroDivisionError:
            direct.post("mail", delay=HOUR)
            run.step("refund", lambda: 1)
        run.sleep("nap", 0)
        run.first("reply", *members)

    handle = surprised.post()
    job_board.run_until_idle(app)
    assert [len(warnings(caplog, words)) for words in ("after another's error", "between steps", "changed a race")] == [1, 1, 0]
    members.append(WaitFor("cancel"))
    # As when another branch has woken the job.
    with direct.session() as session:
        job = direct.get(handle)
        vars(job).update(owner="test", fence=1, steps_version=2)
        session.holds = lambda _: True
        Run(app, Context(job, direct, session)).call(None)
    assert len(warnings(caplog, "changed a race")) == 1


@pytest.mark.parametrize("strict", [True, False])
def test_a_worker_with_a_strict_task_reports_the_end_of_any_cancelled_run(strict_app, job_board, direct, strict):
    strict_app.task(name="other")(lambda: None)
    plain = strict_app.task(name="plain", strict=strict)(lambda: current().job.claims > 1 or direct.cancel(current().job).state)
    handle = plain.post()
    job_board.run_until_idle(strict_app)
    assert direct.restore(handle).not_before is None


@pytest.mark.parametrize("is_recorded", [True, False])
def test_without_strict_a_race_does_not_get_the_winner_of_one_that_the_run_has_skipped(app, job_board, is_recorded):
    errors = [ConnectionError()] * 2

    def ship():
        if errors:
            raise errors.pop()

    @app.task
    def order():
        run = current()
        try:
            run.step("ship", ship)
        except ConnectionError:
            run.step("tell", lambda: 1)
            run.first("reply", WaitFor("retry"), Sleep(0))
            run.step("ship", ship if not errors else lambda: pytest.fail("it has not waited"))
        if not is_recorded:
            run.sleep("nap", 0)
        return run.first("reply", Sleep(HOUR), WaitFor("approve"))

    handle = order.post()
    job_board.run_until_idle(app)
    if is_recorded:
        handle.signal("approve", "ann")
        job_board.run_until_idle(app)
        assert handle.result(0) == [1, "ann"]
    else:
        with pytest.raises(JobFailed, match="rename it"):
            handle.result(0)


def test_a_pools_thread_that_has_inherited_an_earlier_steps_context_can_post(strict_app, job_board, direct, monkeypatch):
    monkeypatch.setattr("jobboard._workflows.step._THREADS_INHERIT", True)

    @strict_app.task
    def order():
        run, inherited = current(), []
        with ThreadPoolExecutor(1) as pool:
            run.step("start", lambda: inherited.append(contextvars.copy_context()))
            return run.step("mail", lambda: pool.submit(inherited[0].run, direct.post, "mail", delay=HOUR).result().name)

    handle = order.post()
    job_board.run_until_idle(strict_app)
    assert handle.result(0) == "mail"


def test_the_attributes_of_a_subclass_leave_an_app_without_strict(job_board):
    class Shop(jobboard.App):
        def __init__(self):
            super().__init__()
            self._strict = self._has_strict_task = True

    handle = (app := Shop()).task(name="order")(lambda: current().job.steps_version).post()
    job_board.run_until_idle(app)
    assert handle.result(0) == 2
