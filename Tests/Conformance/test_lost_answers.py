"""A request whose answer is lost takes effect exactly once."""

from contextlib import closing

import pytest
from Conformance.board import TIMEOUT, do, flow, job, new_uuid, wait_for
from Conformance.proxy import Proxy
from Conformance.together import together
from Harness.cluster import Cluster, program


@pytest.fixture(scope="module")
def proxy():
    with Cluster(program()) as cluster, closing(Proxy(cluster)) as proxy:
        cluster.start()
        yield proxy


@together
def test_posts(start, proxy):
    client = start(proxy.cluster, **proxy.variables)
    board = client.board
    # A library may send its first post, a lone one and concurrent ones in different ways.
    for count in (1, 1, 20):
        before = board.posts()
        with proxy.losing(text := new_uuid()):
            answers = [client.send("post", jobs=[job("echo", value=text)]) for _ in range(count)]
            wait_for(lambda: board.posts() != before, "a post")  # noqa: B023
        posted = [answer.result(TIMEOUT)[0] for answer in answers]
        assert sorted(board.posts()) == sorted(before + [each["uuid"] for each in posted])
        assert not any(each["duplicate"] for each in posted)


@pytest.mark.long
@together
def test_a_post_that_met_the_holder_of_its_key(start, proxy):
    client = start(proxy.cluster, **proxy.variables)
    board = client.board
    holder = board.post({"name": "idle", "key": "k"})
    with proxy.losing(text := new_uuid()):
        answer = client.send("post", jobs=[{"name": "idle", "key": "k", "on_conflict": "replace", "details": text}])
        wait_for(lambda: len(board.kinds(holder)) > 1, "the replacement")
        # With the key free, a retry that is not recognised would post another job.
        board.act(latest := board.posts()[-1], "consume")
    assert answer.result(TIMEOUT)[0]["uuid"] == latest == board.posts()[-1]


@together
def test_a_refused_post_is_not_applied_when_its_first_copy_arrives_late(start, proxy):
    client = start(proxy.cluster, **proxy.variables)
    board = client.board
    board.ask("groups/set", {"pattern": "full", "max_jobs": 1})
    first = board.post({"name": "idle", "group": "full"})
    with proxy.delaying(text := new_uuid()):
        error = client.refusal("post", jobs=[{"name": "idle", "group": "full", "details": text}])
        board.act(first, "consume")
    assert (error.code, error.outcome, board.posts()) == ("quota_exceeded", "not_applied", [first])


@together
def test_signals(start, proxy):
    client = start(proxy.cluster, **proxy.variables)
    board, sent = client.board, []
    uuid = board.post({"name": "idle", "key": "k"})
    for address in ({"uuid": uuid}, {"key": "k"}):
        with proxy.losing(text := new_uuid()):
            answer = client.send("signal", name="s", value=text, **address)
            sent.append(text)
            board.until(uuid, lambda found: len(found.get("signals", ())) >= len(sent), "the signal")
        answer.result(TIMEOUT)
    assert [each["value"] for each in board.get(uuid)["signals"]] == sent


@pytest.mark.long
@together
def test_claims(start, proxy):
    # The library repeats the claim, or gives the job back after two heartbeats. Its session would hold it forever.
    worker = start(proxy.cluster, **proxy.variables).work(ttl_ms=3000)
    board, options = worker.board, {"max_lost_claims": 0}
    board.complete(board.post(job("echo", options)))
    with proxy.losing(text := new_uuid(), in_answer=True):
        uuid = board.post(job("echo", options, value=text))
    found = board.complete(uuid)
    assert (found["result"], found["failures"]) == (text, 0)
    assert worker.runs(uuid) <= 1 + found["lost_claims"]


@together
def test_endings_and_records(start, proxy):
    worker = start(proxy.cluster, **proxy.variables).work()
    board = worker.board

    def losing(make, event):
        """The judge's post bypasses the proxy, so the request with the text is the worker's."""
        with proxy.losing(text := new_uuid()):
            uuid = board.post(make(text))
            wait_for(lambda: event in board.kinds(uuid), event)
        return uuid, text

    uuid, text = losing(lambda text: job("echo", value=text), "CONSUMED")
    assert board.result(uuid) == text
    consumed = [uuid]

    uuid, text = losing(lambda text: job("follow", jobs=[job("echo", {"group": text})]), "CONSUMED")
    consumed += [uuid, *board.complete(uuid)["follow_ups"]]

    uuid, text = losing(lambda text: flow(do("step", text, value=1)), "EXTENDED")
    assert board.result(uuid) == [1] and worker.steps_run(uuid) == [text]
    consumed.append(uuid)

    uuid, text = losing(lambda text: flow(do("call", text, job=job("echo", value=2))), "SUSPENDED")
    assert board.result(uuid) == [2] and board.kinds(uuid).count("SUSPENDED") == 1
    consumed.append(board.steps(uuid)[text]["child"]["uuid"])

    for each in consumed:
        assert board.complete(each)["failures"] == 0 and worker.runs(each) == 1
    assert sorted(board.posts()) == sorted([*consumed, uuid])


@pytest.mark.long
@together
def test_a_post_without_any_answer_has_an_unknown_outcome(start, proxy):
    # On a slow machine, the first timeouts may be over before the post is sent.
    for timeout_ms in (1000, 4000, 16_000, 64_000):
        client = start(proxy.cluster, timeout_ms=timeout_ms, **proxy.variables)
        with proxy.losing(text := new_uuid(), surely=False):
            error = client.refusal("post", jobs=[job("echo", value=text)])
        if client.board.posts():
            break
    assert (error.code, error.outcome, len(client.board.posts())) == ("unavailable", "unknown", 1)
