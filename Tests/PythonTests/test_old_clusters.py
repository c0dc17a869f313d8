"""A cluster that is older than format 6 gets one error. A proxy answers as its nodes do."""

import json

import jobboard
import pytest
from jobboard import Abandon, NewJob, NewStep, errors
from jobboard._core import calls
from support import HOUR

LINE = "^this cluster is older than format 6; upgrade its nodes to 0.6.0 and run 'jobboard upgrade finalize'$"


def refusal(code, **details):
    return {"error": {"code": code, "message": "its own words", "outcome": "not_applied", **details}}


def answer(status, content):
    return status, json.dumps(content).encode()


def refuse_key(proxy, key, way):
    error = refusal("invalid_argument", key=key if way == "route" else f"operations[0].job.{key}")
    if way == "route":
        proxy.lack_exchanges()
    reply = answer(200, {"outcomes": [error]}) if way == "operation" else answer(400, error)
    proxy.refuses = lambda body: reply if key.encode() in body else None


@pytest.mark.parametrize("way", ["operation", "exchange", "route"])
def test_a_task_s_post_is_not_sent_again_without_the_mark_of_its_limit(client, proxy, direct, way):
    refuse_key(proxy, "max_failures_is_default", way)
    with pytest.raises(errors.Unsupported, match=LINE) as raised:
        client.post_many([jobboard.App().task(name="t")(lambda: None).job()])
    assert (raised.value.outcome, direct.count()) == ("not_applied", 0)
    assert all(method == "POST" for method, *_ in proxy.requests)


def test_other_keys_of_the_library(client, proxy):
    claim = client.claim(client.post("x"), lease=HOUR)
    requests = {
        "on_trash": lambda: client.post("x", on_trash=NewJob("y")),
        "in_order": lambda: client.claim_next(boards=[client.board], in_order=True),
        "unstarted": lambda: client.abandon(claim, unstarted=True),
    }
    for key, call in requests.items():
        refuse_key(proxy, key, "route")
        with pytest.raises(errors.Unsupported, match=LINE):
            call()
    assert [type(error) for error in client.finish([Abandon(claim, unstarted=True)]).values()] == [errors.Unsupported]


def test_a_missing_route_is_not_taken_for_a_missing_job(client, proxy):
    claim = client.claim(client.post("x"), lease=HOUR)
    proxy.answers = lambda _, path: answer(404, refusal("not_found", message=f'no such route: "{path}"'))
    for call in (
        lambda: client.post("x"),
        lambda: client.record(claim, [NewStep("a")]),
        lambda: client.signal(claim, "a"),
        lambda: client.cancel(claim),
        lambda: client.stored(claim),
        lambda: client.restore(claim, afresh=True),
        lambda: list(client.steps(claim)),
        lambda: list(client.parents(claim)),
        lambda: list(client.schedules()),
    ):
        with pytest.raises(errors.Unsupported, match=LINE):
            call()


def test_a_real_node_s_missing_route_is_recognised_but_not_a_wrong_url(direct):
    with pytest.raises(errors.Unsupported, match=LINE):
        direct._transport.run(calls.get(direct._cluster, "/v1/later"))
    with pytest.raises(errors.NotFound, match="no such route"), jobboard.Client(f"{direct.urls[0]}/wrong") as client:
        client.post("x")


def test_the_errors_of_a_current_cluster_pass_through(client, proxy):
    for call in client.cancel, client.stored, lambda job: client.signal(job, "a"), lambda job: list(client.steps(job)):
        with pytest.raises(errors.NotFound):
            call("ffffffff-ffff-4fff-bfff-ffffffffffff")
    for options in {"max_run": 0}, {"on_trash": NewJob("y", key="k")}, {"on_trash": NewJob("y", "x" * 300_000)}:
        with pytest.raises((errors.InvalidArgument, errors.TooLarge)):
            client.post("x", **options)
    proxy.answers = lambda *_: answer(501, refusal("unsupported"))
    with pytest.raises(errors.Unsupported, match="its own words"):
        client.post("x")
    assert not client._cluster.nodes.lack_exchanges_until
