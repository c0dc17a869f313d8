"""Which recorded step a wait gets if its name is repeated."""

from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR, working
from workflow_support import STYLES, states, task, warnings


def suspended_at(client, handle, step):
    wait_for(lambda: client.get(handle).state == "TRASHED" or (step in states(client, handle) and client.get(handle).suspended))
    assert client.get(handle).state != "TRASHED"


@STYLES
def test_a_loop_keeps_its_order_if_a_computed_timeout_equals_a_later_one(app, direct, style):
    hours = 9

    @task(app, style)
    async def votes(calls):
        async def loop():
            return [await calls.wait_for("vote", timeout=hours * HOUR) for _ in range(2)]

        return await calls.together(loop())

    with working(app):
        handle = votes.post()
        for step, vote in ("vote", "yes"), ("vote#2", "no"):
            suspended_at(direct, handle, step)
            hours = 8
            handle.signal("vote", vote)
        assert handle.result(TIMEOUT) == [["yes", "no"]]


@STYLES
@pytest.mark.parametrize("in_branch", [False, True])
def test_a_name_may_look_like_the_repeat_of_another(app, direct, style, in_branch):
    @task(app, style)
    async def orders(calls):
        async def wait():
            await calls.step("load", lambda: None)
            return [await calls.wait_for(name, signal="paid") for name in ("order#17", "order")]

        return (await calls.together(wait()))[0] if in_branch else await wait()

    with working(app):
        handle = orders.post()
        for number, step in enumerate(("order#17", "order")):
            suspended_at(direct, handle, step)
            handle.signal("paid", number)
        assert handle.result(TIMEOUT) == [0, 1]


@STYLES
def test_a_wait_that_the_job_has_passed_keeps_its_value_when_its_signal_is_renamed(app, job_board, style, caplog):
    signal = "ok"

    @task(app, style)
    async def order(calls):
        return [await calls.wait_for("approval", signal=signal), await calls.wait_for("shipped")]

    handle = order.post()
    handle.signal("ok", "ann")
    job_board.run_until_idle(app)
    signal = "approved"
    handle.signal("shipped", 1)
    job_board.run_until_idle(app)
    assert (handle.result(0), len(warnings(caplog, "has passed it"))) == (["ann", 1], 1)


@STYLES
def test_a_loop_keeps_its_order_when_its_signal_is_renamed(app, job_board, style):
    signal = "old"

    @task(app, style)
    async def votes(calls):
        return [(await calls.wait_for("vote", signal=signal), await calls.wait_for("next"))[0] for _ in range(3)]

    handle = votes.post()
    for vote in range(3):
        handle.signal(signal, vote)
        job_board.run_until_idle(app)
        signal = "new"
        handle.signal("next")
        job_board.run_until_idle(app)
    assert handle.result(0) == [0, 1, 2]


@STYLES
@pytest.mark.parametrize("is_next", [False, True])
def test_a_wait_from_an_error_s_handler_is_not_taken_for_a_renamed_one(app, job_board, style, is_next):
    cards = []

    @task(app, style)
    async def order(calls):
        try:
            await calls.step("charge", lambda: cards[0])
        except IndexError:
            cards.append(await calls.wait_for("customer", signal="new card"))
            is_next and await calls.wait_for("packed")
            await calls.step("charge", lambda: cards[0])
        is_next or await calls.wait_for("packed")
        return await calls.wait_for("customer", signal="confirm")

    handle = order.post()
    for signal, value in ("new card", "4242"), ("packed", None), ("confirm", "ann"):
        handle.signal(signal, value)
        job_board.run_until_idle(app)
    assert handle.result(0) == "ann"


def test_a_thread_s_wait_is_not_taken_for_a_renamed_one(app, job_board):
    is_first_run = True

    @app.task
    def payout():
        run = jobboard.current()
        with ThreadPoolExecutor() as pool:

            def ask_finance():
                return pool.submit(run.wait_for, "approval", signal="finance").result()

            # In later runs, the thread is too slow to ask first.
            is_first_run and ask_finance()
            return [run.wait_for("approval", signal="boss"), ask_finance()]

    handle = payout.post()
    job_board.run_until_idle(app)
    is_first_run = False
    for signal, value in ("finance", "fay"), ("boss", "bob"):
        handle.signal(signal, value)
        job_board.run_until_idle(app)
    assert handle.result(0) == ["bob", "fay"]
