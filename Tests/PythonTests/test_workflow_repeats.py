"""Which recorded step a wait gets if its name is repeated."""


import pytest
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR, working
from workflow_support import STYLES, states, task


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
