"""Every run sees what the first one saw, whatever the order of its branches."""

import asyncio
import threading

import jobboard
import pytest
from jobboard import NewJob, NewStep, current
from jobboard._core import digests
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR, working
from workflow_support import STYLES, states, steps_of, task, warnings


def recorded(client, handle, *steps):
    """Without the digests of their branches, as a program that records by hand leaves them."""
    client.record(job := client.claim(handle), steps)
    client.abandon(job)


@STYLES
@pytest.mark.parametrize("difference", ["signal", "previous step"])
def test_branches_that_share_a_wait_s_name_keep_their_answers(app, direct, style, difference, caplog):
    @task(app, style)
    async def invoices(calls):
        async def decide(invoice):
            def ask():
                # The first branch is the last to reach its wait, but only in the first run.
                return invoice == "slow" and wait_for(lambda: "answer" in states(direct, calls.run.job))

            await calls.blocking(f"ask {invoice}", ask)
            return await calls.wait_for("answer", signal=invoice if difference == "signal" else "either")

        return await calls.together(decide("slow"), decide("quick"))

    with working(app):
        handle = invoices.post()
        wait_for(lambda: direct.get(handle).suspended)
    for invoice in "quick", "slow":
        handle.signal(invoice if difference == "signal" else "either", f"for {invoice}")
    with working(app):
        assert handle.result(TIMEOUT) == ["for slow", "for quick"]
    assert not warnings(caplog, "ambiguous")


@STYLES
def test_sleeps_of_one_name_go_to_the_branches_with_their_durations(app, job_board, direct, style):
    sent = []

    @task(app, style)
    async def mails(calls):
        async def mail(delay):
            await calls.sleep("delay", delay)
            await calls.step(f"mail {delay}", lambda: sent.append(delay))

        await calls.together(mail(HOUR), mail(0))

    recorded(direct, handle := mails.post(), NewStep.sleep("delay", 0), NewStep.sleep("delay#2", HOUR))
    job_board.run_until_idle(app)
    assert (sent, direct.get(handle).suspended.step.name) == ([0], "delay#2")


def test_a_sleep_with_a_computed_duration_is_found_by_its_position(app, job_board, direct):
    handle = app.task(name="t")(lambda: current().sleep("until due", HOUR)).post()
    recorded(direct, handle, NewStep.sleep("until due", 0))
    job_board.run_until_idle(app)
    assert (handle.result(0), list(states(direct, handle))) == (None, ["until due"])


async def first_of(*coroutines):
    tasks = [asyncio.ensure_future(each) for each in coroutines]
    done, others = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    for other in others:
        other.cancel()
    return min(map(tasks.index, done))


@pytest.mark.parametrize("has_own_loop", [False, True])
def test_a_native_race_keeps_its_winner_when_the_loser_comes_later(app, job_board, has_own_loop, caplog):
    effects = []

    async def order():
        run = current()
        action = ("refund", "ship")[await first_of(run.await_for("cancelled"), run.await_for("paid"))]
        await run.astep(action, lambda: effects.append(action))
        await run.await_for("closed")

    handle = app.task(name="t")((lambda: asyncio.run(order())) if has_own_loop else order).post()
    for signal in "paid", "cancelled", "closed":
        job_board.run_until_idle(app)
        handle.signal(signal)
    job_board.run_until_idle(app)
    assert (handle.result(0), effects) == (None, ["ship"])
    (warning,) = warnings(caplog, "not received")
    assert "'cancelled'" in warning and "first" in warning


def test_a_step_that_has_lost_a_native_race_is_not_started_again(app, job_board):
    starts = []

    async def slow():
        starts.append(1)
        await asyncio.sleep(HOUR)

    @app.task
    async def impatient():
        winner = await first_of(current().astep("slow", slow), current().asleep("limit", 0))
        await current().asleep("resume", 0)
        return winner

    handle = impatient.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), starts) == (1, [1])


def test_a_step_and_a_wait_are_seen_in_the_cluster_s_order_also_by_the_first_run(app, job_board, direct):
    seen = []

    @app.task
    async def close():
        def work():
            wait_for(lambda: "go" in states(direct, run.job))
            direct.signal(run.job, "go")

        async def note(name, coroutine):
            await coroutine
            seen.append(name)

        run = current()
        await asyncio.gather(note("step", run.astep("step", lambda: asyncio.to_thread(work))), note("go", run.await_for("go")))
        await run.asleep("resume", 0)

    close.post()
    job_board.run_until_idle(app)
    assert seen == ["go", "step"] * 2


def test_gather_raises_the_same_error_in_every_run(app, job_board, direct):
    caught = []

    @app.task
    async def both():
        run = current()
        try:
            await asyncio.gather(*(run.acall(name, NewJob("later", delay=HOUR)) for name in "ab"))
        except jobboard.JobFailed as error:
            caught.append(error.details["step"])
        await run.await_for("end")

    handle = both.post()
    job_board.run_until_idle(app)
    for step in reversed(steps_of(direct, handle)):
        direct.cancel(step.child.uuid)
        wait_for(lambda step=step: states(direct, handle)[step.name] == "failed")
        job_board.run_until_idle(app)
    handle.signal("end")
    job_board.run_until_idle(app)
    assert (handle.result(0), set(caught), len(caught) > 1) == (None, {"b"}, True)


@STYLES
@pytest.mark.parametrize(("later", "results"), [("cab", "CAB"), ("dcba", "DCBA"), ("abc", "ABC")])
def test_children_are_found_by_their_details_in_any_order(app, job_board, style, later, results):
    upper = app.task(name="upper")(lambda file: file.upper())

    @task(app, style)
    async def album(calls):
        return await calls.call_all("all", [upper.job(file) for file in (later if calls.run.job.steps else "abc")])

    handle = album.post()
    job_board.run_until_idle(app)
    assert handle.result(0) == list(results)


@pytest.mark.parametrize(("later", "results"), [("axc", "ABC"), ("xca", "BCA")])
def test_children_without_fingerprints_give_their_results_to_others(app, job_board, direct, later, results, caplog):
    upper = app.task(name="upper")(lambda file: file.upper())
    handle = app.task(name="album")(lambda: current().call_all("all", map(upper.job, later))).post()
    jobs = enumerate(map(upper.job, "abc"))
    recorded(direct, handle, *(NewStep.child(f"all[{index}]", job)._with_digest(digests.of_child(job)) for index, job in jobs))
    job_board.run_until_idle(app)
    assert handle.result(0) == list(results) and warnings(caplog, "matches no recorded child")


def test_a_child_s_digest_is_of_canonical_json():
    job = NewJob("t", {"é": [2.0, 0.5], "z": {"b": "\n\x01", "a": None}})
    expected = digests.of_text('t\n{"z":{"a":null,"b":"\\n\\u0001"},"é":[2,0.5]}'.encode())
    assert (digests.of_child(job), digests.is_of(job, expected)) == (expected, True)
    assert digests.of_child(NewJob("t")) == digests.of_text(b"t\nnull") != expected


@STYLES
@pytest.mark.parametrize("kind", ["sleep", "signal", "child"])
def test_a_wait_ends_while_another_branch_is_in_a_step(app, direct, style, kind):
    over, runs = threading.Event(), []
    child = app.task(name="child")(lambda: None)

    @task(app, style)
    async def beside(calls):
        async def waiting():
            waits = {"sleep": (calls.sleep, 0.01), "signal": (calls.wait_for, None), "child": (calls.call, child.job())}
            await waits[kind][0]("wait", waits[kind][1])
            await calls.step("after", over.set)

        def work():
            wait_for(lambda: "wait" in states(direct, calls.run.job))
            kind == "signal" and direct.signal(calls.run.job, "wait")
            return over.wait(TIMEOUT)

        async def working_on():
            return [await calls.blocking("long", work), await calls.step("next", lambda: 2)]

        runs.append(1)
        return await calls.together(waiting(), working_on())

    with working(app):
        assert (beside.post().result(TIMEOUT), runs) == ([None, [True, 2]], [1])


@STYLES
def test_a_sleep_or_timeout_below_zero_ends_at_once(app, job_board, style):
    @task(app, style)
    async def late(calls):
        await calls.sleep("due", -0.005)
        with pytest.raises(TimeoutError):
            await calls.wait_for("answer", -1)

    handle = late.post()
    job_board.run_until_idle(app)
    assert handle.result(0) is None
