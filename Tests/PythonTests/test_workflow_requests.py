"""The requests behind a workflow: what a worker sends, and the client's own calls."""

import json

import jobboard
import pytest
from jobboard import NewJob, current, errors
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR, operations, working


def test_a_step_sends_only_itself_and_the_wait_goes_with_the_ending(app, proxy, direct):
    @app.task
    async def counting():
        for number in range(10, 30):
            await current().astep(f"step {number}", lambda: "value")
        await current().asleep("rest", HOUR)

    counting.post()
    jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)
    jobboard.Worker(app, until_idle=0).run()
    *steps, ending = [each for each in operations(proxy) if each["action"] not in ("claim_next", "post")]
    assert all(each["steps"][0].pop("duration_ms") for each in steps)
    assert (len(steps), len({len(json.dumps(step)) for step in steps})) == (20, 1)
    assert (ending["steps"][0]["name"], ending["suspend"]) == ("rest", {"all": ["rest"]})


def test_a_workflow_has_each_effect_once_without_exchanges(app, proxy, direct):
    calls = []
    child = app.task(name="child")(lambda: calls.append("child"))

    @app.task
    def parent():
        current().step("a", lambda: calls.append("a"))
        current().call("child", child.job())
        return current().wait_for("go"), current().job.signals

    proxy.lack_exchanges()
    jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)
    handle = parent.post()
    with working(app):
        wait_for(lambda: any(step.name == "go" for step in direct.steps(handle)))
        handle.signal("go", 1)
        assert (handle.result(TIMEOUT), calls) == ([1, []], ["a", "child"])


def test_both_clients_record_suspend_signal_and_restore(client):
    posted = client.post("t", key="k", on_trash=NewJob("undo", {"a": 1}))
    assert posted.on_trash["name"] == "undo"
    job = client.claim(posted)
    steps = [jobboard.NewStep("a", {"n": 1}), jobboard.NewStep.error("b", "KeyError", "x"), jobboard.NewStep.unstored("c")]
    assert client.record(job, steps).state == "CLAIMED"
    client.record(job, [jobboard.NewStep("a", "late")])
    waits = [jobboard.NewStep.wait("d", signal="go"), jobboard.NewStep.sleep("e", HOUR)]
    assert client.finish([jobboard.Suspend(job, ["d", "e"], waits, needs_all=False)]) == {}
    assert (client.get(job).suspended.count, client.claim_next()) == (2, [])
    for _ in range(2):
        client.signal(job, "other", 5, idempotency_key=job.uuid)
    assert client.signal_by_key("k", "go", [1]).suspended is None
    (job,) = client.claim_next()
    assert [(each.name, each.value) for each in job.signals] == [("other", 5)]
    found = [(step.state, step.value) for step in client.steps(job)]
    error = {"type": "KeyError", "message": "x"}
    assert found == [("done", {"n": 1}), ("failed", error), ("unstored", None), ("done", [1]), ("pending", None)]
    for reset, count in ({"keep_steps": True}, 5), ({"from_step": "c"}, 2), ({"afresh": True}, 0):
        client.cancel(job)
        client.restore(job, **reset)
        assert len(client.get(job).steps) == count
    with pytest.raises(errors.InvalidArgument, match="only one of"):
        client.restore(job, afresh=True, keep_steps=True)
    with pytest.raises(errors.NotFound):
        client.signal_by_key("unknown", "go")
    with pytest.raises(errors.TooLarge):
        client.signal(job, "go", "x" * 70_000)


def test_a_job_continues_once_although_the_answer_is_lost(app, proxy, direct):
    rounds = []

    @app.task
    def looping(left):
        rounds.append(left)
        left and current().continue_with(left - 1)

    handle = looping.post(2)
    proxy.lack_exchanges()
    proxy.drops = lambda _, path, *__: path.endswith("/continue") and not proxy.dropped
    jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)
    with working(app):
        assert (handle.result(TIMEOUT), rounds, proxy.dropped, handle.job.failures) == (None, [2, 1, 0], 1, 0)
