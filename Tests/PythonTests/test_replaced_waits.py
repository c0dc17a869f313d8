"""A new wait must not replace the one that a job is in, whose signal would be lost."""

import asyncio
import time

import jobboard
import pytest
from jobboard import WaitFor, current
from workflow_support import STYLES, task


@STYLES
@pytest.mark.parametrize(("has_new_step", "deposits"), [(True, [10]), (False, [10, 20]), (True, [10, 20])])
def test_a_replaced_wait_holds_its_job_at_every_offer(job_board, direct, style, has_new_step, deposits):
    direct.configure(first_backoff="1h", longest_backoff="1h")
    old, new = jobboard.App(), jobboard.App()
    handle = old.task(name="account")(lambda: [current().wait_for("deposit") for _ in deposits]).post()
    job_board.run_until_idle(old)

    @task(new, style)
    async def account(calls):
        if has_new_step:
            await calls.step("audit", int)
        await calls.first("next", WaitFor("deposit"), WaitFor("close"))

    for amount in deposits:
        handle.signal("deposit", amount)
    for _ in range(2):
        job_board.run_until_idle(new)
        assert direct.get(handle).held is not None
        direct.change(handle, not_before="2020-01-01T00:00:00Z")
    job_board.run_until_idle(old)
    assert handle.result(0) == deposits


@STYLES
def test_a_wait_takes_its_signal_once_a_slow_branch_has_asked_for_the_recorded_one(app, job_board, direct, style):
    delay, booked = 0, []

    @task(app, style)
    async def account(calls):
        async def slow():
            await asyncio.sleep(delay) if style == "asyncio" else time.sleep(delay)
            await calls.wait_for("close")

        async def fast():
            await calls.wait_for("open")
            await calls.step("audit", int)
            amount = await calls.wait_for("deposit")
            await calls.step("book", lambda: booked.append(amount))

        await calls.together(fast(), slow())

    handle = account.post()
    job_board.run_until_idle(app)
    handle.signal("deposit", 10)
    handle.signal("open")
    delay = 0.4
    job_board.run_until_idle(app)
    assert (booked, direct.get(handle).held) == ([10], None)


def test_a_check_does_not_miss_a_wait_behind_a_new_step(app, job_board):
    app.task(name="account")(lambda: current().wait_for("close")).post()
    job_board.run_until_idle(app)
    new = jobboard.App()

    @new.task
    async def account():
        async def closing():
            await current().astep("audit", int)
            await current().await_for("close")

        await asyncio.gather(closing(), current().await_for("deposit"))

    assert jobboard.Worker(new).check() == []
