"""`first`, `continue_with` and `version`."""

import asyncio
import contextvars
import dataclasses

import jobboard
import pytest
from jobboard import Call, NewJob, Sleep, WaitFor, current
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR, working
from workflow_support import STYLES, states, task, warnings


@STYLES
def test_first_records_its_winner_and_leaves_the_loser_s_signal_to_a_later_wait(app, job_board, direct, style):
    @task(app, style)
    async def order(calls):
        winner = await calls.first("decision", WaitFor("cancelled"), WaitFor("paid"), Sleep("3d"))
        return winner, await calls.wait_for("cancelled")

    handle = order.post()
    job_board.run_until_idle(app)
    handle.signal("paid", 30), handle.signal("cancelled", "late")
    job_board.run_until_idle(app)
    assert handle.result(0) == [[1, 30], "late"]
    assert list(states(direct, handle).values()) == ["withdrawn", "done", "withdrawn", "done"]


@STYLES
def test_first_takes_the_oldest_signals_of_the_inbox_in_a_loop_without_suspending(app, job_board, direct, style):
    runs = []

    @task(app, style)
    async def cart(calls):
        runs.append(1)
        return [await calls.first("next", WaitFor("add"), WaitFor("remove"), Call(NewJob("never"))) for _ in range(3)]

    handle = cart.post()
    for value, name in enumerate(["remove", "add", "add"]):
        handle.signal(name, value)
    job_board.run_until_idle(app)
    assert (handle.result(0), runs, direct.count()) == ([[1, 0], [0, 1], [0, 2]], [1], 0)
    assert [name for name, state in states(direct, handle).items() if state == "done"] == ["next[1]", "next#2[0]", "next#3[0]"]


@STYLES
def test_a_child_can_win_or_fail_a_race_and_losing_ones_are_cancelled(app, job_board, direct, style):
    invert = app.task(name="invert", max_failures=1)(lambda number: 1 / number)

    @task(app, style)
    async def race(calls, number):
        slow = NewJob("later", delay=HOUR)
        return await calls.first("race", Call(slow), Call(slow, detach=True), Call(invert.job(number)))

    won, failed = race.post(number=2), race.post(number=0)
    job_board.run_until_idle(app)
    assert won.result(0) == [2, 0.5]
    with pytest.raises(jobboard.JobFailed, match=r"'race\[2\]' is in the trash: ZeroDivisionError"):
        failed.result(0)
    tied, detached, _ = (step.child.uuid for step in direct.steps(won) if step.child)
    wait_for(lambda: direct.get(tied).state == "TRASHED")
    assert direct.get(detached).state == "UNCLAIMED"


@STYLES
def test_races_and_other_waits_of_several_branches_are_suspended_together(app, job_board, style):
    @task(app, style)
    async def wide(calls):
        races = [calls.first(name, WaitFor(name), Sleep(HOUR)) for name in "ab"]
        return await calls.together(*races, calls.wait_for("c"))

    handle = wide.post()
    for name in "bca":
        job_board.run_until_idle(app)
        handle.signal(name, name)
    job_board.run_until_idle(app)
    assert handle.result(0) == [[0, "a"], [0, "b"], "c"]


def test_a_test_skips_the_shortest_sleep_of_a_race_as_a_timeout(app, job_board, direct):
    race = app.task(name="t")(lambda: current().first("race", WaitFor("go"), Sleep("3d"), Sleep("1d")))
    waiting = race.post()
    job_board.run_until_idle(app, skip_sleeps=True)
    late = race.post()
    job_board.run_until_idle(app, skip_timeouts=True)
    assert (direct.get(waiting).suspended.count, late.result(0)) == (3, [2, None])


@STYLES
def test_a_loop_that_continues_receives_every_signal_once(app, job_board, direct, style, caplog):
    @task(app, style, key="account")
    async def account(calls, deposits):
        if (amount := await calls.wait_for("deposit")) is None:
            return deposits
        calls.run.continue_with(deposits=[*deposits, await calls.step("book", lambda: amount)])

    handle = account.post(deposits=[])
    for amount in [*range(12), None]:
        direct.signal_by_key("account", "deposit", amount)
        amount == 5 and job_board.run_until_idle(app)
    job_board.run_until_idle(app)
    assert (handle.result(0), handle.job.failures, list(states(direct, handle))) == (list(range(12)), 0, ["deposit"])
    assert not warnings(caplog, "")


def test_continuing_gives_back_the_signal_of_a_wait_that_was_left_and_lets_open_steps_end(app, job_board, direct):
    ended = []

    @app.task
    async def looping(is_last):
        async def work():
            await asyncio.to_thread(wait_for, lambda: run._state.is_suspending)
            ended.append(1)

        run = current()
        if is_last:
            return await run.await_for("note")
        left, step = asyncio.create_task(run.await_for("note")), asyncio.create_task(run.astep("open", work))
        await asyncio.to_thread(wait_for, lambda: "note" in states(direct, run.job))
        left.cancel()
        contextvars.Context().run(direct.signal, run.job, "note", "kept")
        assert not step.done()
        run.continue_with(True)

    handle = looping.post(False)
    job_board.run_until_idle(app)
    assert (handle.result(0), ended) == ("kept", [1])


@pytest.mark.parametrize("when", ["before the claim", "during the run"])
def test_a_job_that_completes_with_signals_in_its_inbox_warns_once(app, job_board, direct, when, caplog):
    handle = app.task(name="t")(lambda: when == "during the run" and bool(direct.signal(current().job, "deposit"))).post()
    when == "before the claim" and handle.signal("deposit")
    job_board.run_until_idle(app)
    (warning,) = warnings(caplog, "not received")
    assert handle.uuid in warning and "continue_with" in warning and direct.get(handle).lost_signals == 1


def test_a_signal_that_a_left_wait_takes_at_the_last_moment_is_noticed(app, job_board, direct, caplog):
    @app.task
    async def hasty():
        left = asyncio.create_task(current().await_for("late"))
        await current().astep("step", lambda: asyncio.to_thread(wait_for, lambda: len(states(direct, current().job))))
        left.cancel()
        contextvars.Context().run(direct.signal, current().job, "late")

    hasty.post()
    job_board.run_until_idle(app)
    assert len(warnings(caplog, "not received: 'late'")) == 1


def test_a_mistake_with_first_or_continue_with_trashes_the_job_at_once(app, job_board):
    other = app.task(name="other", board="other")(lambda: None)
    own = app.task(name="own")(lambda: None)
    mistakes = {
        "first takes 1 to 1000 waits": lambda run: run.first("a"),
        "first takes waits such as": lambda run: run.first("a", own.job()),
        "must be on one board": lambda run: run.first("a", Call(own.job()), Call(other.job())),
        "can't continue inside the step 'a'": lambda run: run.step("a", lambda: run.continue_with("")),
        "would drop the follow-ups": lambda run: [run.post(own), run.continue_with("")],
        "unexpected keyword argument 'txet'": lambda run: run.continue_with(txet=""),
        "at most 1048576 bytes": lambda run: run.continue_with("x" * (1 << 20)),
    }
    mistaken = app.task(name="t")(lambda text: mistakes[text](current()))
    handles = {text: mistaken.post(text) for text in mistakes}
    job_board.run_until_idle(app)
    for text, handle in handles.items():
        with pytest.raises(jobboard.JobFailed, match=text):
            handle.result(0)
        assert handle.job.claims == 1


def test_only_the_worker_s_claims_promise_to_know_attempts(app, direct):
    elsewhere = direct.using(board=f"{direct.board}.elsewhere")
    elsewhere.post("t")
    handle = app.task(name="t")(lambda: [job.steps_version for job in (current().job, *elsewhere.claim_next())]).post()
    with working(app):
        assert handle.result(TIMEOUT) == [3, None]


@dataclasses.dataclass
class Deployment:
    has_changed: bool = False


@STYLES
@pytest.mark.parametrize("has_company", [False, True])
def test_a_version_is_false_only_for_jobs_that_had_passed_it(app, job_board, direct, style, has_company):
    deployment, effects = Deployment(), []

    @task(app, style)
    async def notify(calls, id):
        async def main():
            await calls.step("outer", lambda: calls.run.step("inner", int))
            await calls.wait_for("before")
            channel = "sms" if deployment.has_changed and await calls.version("by-sms") else "mail"
            await calls.step(channel, lambda: effects.append((id, channel)))
            await calls.wait_for("after")
            return await calls.version("by-sms")

        async def other():
            await calls.sleep("first", 0)
            await calls.step("second", int)

        return (await calls.together(main(), other(), has_context=True))[0] if has_company else await main()

    passed, waiting = notify.post(id=1), notify.post(id=2)
    passed.signal("before")
    job_board.run_until_idle(app)
    deployment.has_changed = True
    waiting.signal("before")
    job_board.run_until_idle(app)
    passed.signal("after"), waiting.signal("after")
    job_board.run_until_idle(app)
    assert (passed.result(0), waiting.result(0), effects) == (False, True, [(1, "mail"), (2, "sms")])
    assert [step.value for step in direct.steps(waiting) if step.name == "$version:by-sms"] == [True]


@pytest.mark.long
def test_isolated_tasks_race_continue_and_are_wound_up(project, direct):
    project.write(
        "tasks.py",
        """
        import time, jobboard

        app = jobboard.App()

        @app.task
        def undo(rounds):
            return [step.name for parent in jobboard.current().parents() for step in parent.steps]

        @app.task(isolated=True)
        def alone(rounds):
            run = jobboard.current()
            if rounds:
                run.continue_with(rounds - run.first("next", jobboard.WaitFor("go"), jobboard.Sleep("1h"))[1])
            run.version("v")
            run.step("charge", lambda: app.client.cancel(run.job).uuid)
        """,
    )
    job = direct.post("alone", {"rounds": 2}, on_trash=NewJob("undo", {"rounds": 0}))
    project.start("-m", "jobboard", "tasks", "--ttl", "1h")
    for _ in range(2):
        wait_for(lambda: direct.get(job).suspended)
        direct.signal(job, "go", 1)
    hook = direct.wait(wait_for(lambda: direct.get(job).on_trash_job), TIMEOUT)
    assert hook.result[0] == "$version:v" and (hook.last_modified - hook.created_on).total_seconds() < 60
