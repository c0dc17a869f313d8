"""Nodes that die or fall silent, sessions that expire, and addresses that lead elsewhere."""

import signal
from contextlib import suppress

import pytest
from Conformance.board import TIMEOUT, Board, do, flow, job, leader, new_uuid, wait_for
from Conformance.driver import Refused, addresses
from Conformance.together import together
from Harness.cluster import Cluster, program


@pytest.fixture
def trio():
    with Cluster(program(), 3, election_timeout_ms=1000) as cluster:
        yield cluster.start()


def through_the_loss_of_a_leader(start, cluster, lose):
    """Posts, a watch, a wait for a result, a running job and a workflow all carry on."""
    # So that the watch and the waits begin on the node that is lost.
    worker = start(cluster, **addresses(cluster, first=leader(cluster))).work()
    board = worker.board
    running, waiting = worker.post(job("hang")), worker.post(flow(do("step", "a", value=1), do("wait", "w")))
    board.suspended(waiting, "w")
    worker.await_printed("started", running)
    result = worker.send("result", uuid=waiting, timeout_ms=TIMEOUT * 1000)
    # Each echo has at least three events, so this watch ends only after the fault.
    count = len(board.events()) + 3 * 20
    watched = worker.send("watch", count=count, **{"from": "0"})
    answers = [worker.send("post", jobs=[job("echo", value=n)]) for n in range(5)]
    answers[0].result(TIMEOUT)
    yield lambda: lose(leader(cluster))
    answers += [worker.send("post", jobs=[job("echo", value=n)]) for n in range(5, 20)]
    worker.ask("signal", uuid=waiting, name="w", value=2)
    echoes = [answer.result(TIMEOUT)[0]["uuid"] for answer in answers]
    assert [board.result(uuid) for uuid in echoes] == list(range(20))
    assert result.result(TIMEOUT) == [1, 2] and worker.steps_run(waiting) == ["a"]
    assert board.kinds(running) == ["POSTED", "CLAIMED"] and not worker.printed("stopped", running)
    assert sorted(board.posts()) == sorted([running, waiting, *echoes])
    assert [each["position"] for each in watched.result(TIMEOUT)] == [each["position"] for each in board.events()[:count]]


@pytest.mark.long
@together
def test_a_killed_leader(start, trio):
    yield from through_the_loss_of_a_leader(start, trio, trio.kill)


@pytest.mark.long
@together
def test_a_frozen_leader(start, trio):
    # The judge asks only the nodes that are listed as running.
    yield from through_the_loss_of_a_leader(start, trio, lambda node: trio.running.pop(node).send_signal(signal.SIGSTOP))


@pytest.mark.long
@together
def test_an_expired_session_stops_its_handlers_and_is_replaced(start, node):
    worker = start(node).work(ttl_ms=2000)
    board, options = worker.board, {"max_lost_claims": 0}
    uuid = worker.post(job("hang", options))
    worker.await_printed("started", uuid)
    worker.process.send_signal(signal.SIGSTOP)
    board.until(uuid, lambda found: found["lost_claims"] and found["state"] == "UNCLAIMED", "the expiry")
    worker.process.send_signal(signal.SIGCONT)
    first, second, *_ = worker.await_printed("started", uuid, count=2)
    assert second["fence"] > first["fence"]
    assert [each["event"] for each in worker.events[:3]] == ["started", "stopped", "started"]
    worker.ask("cancel", uuid=uuid)
    assert board.result(worker.post(job("echo", options, value=1))) == 1
    assert "LEASE_EXPIRED" in board.kinds(uuid) and board.get(uuid)["failures"] == 0


@pytest.mark.long
@together
def test_a_blocked_handler_keeps_its_claim_beyond_the_ttl(start, node):
    # A slow machine may miss a short ttl, but only a faulty library misses them all.
    for ttl_ms in (1500, 4000, 12_000, 36_000):
        worker = start(node).work(ttl_ms=ttl_ms)
        uuid = worker.post(job("block", {"max_lost_claims": 1}, ms=2 * ttl_ms))
        worker.board.until(uuid, lambda found: found["lost_claims"] or found["result"], "the end")
        # A worker that gives up its session before the node does abandons the job.
        if worker.board.kinds(uuid) == ["POSTED", "CLAIMED", "CONSUMED"]:
            break
        worker.process.kill()
    assert worker.board.kinds(uuid) == ["POSTED", "CLAIMED", "CONSUMED"]


def insist(driver, new):
    """Posts with a client whose timeout is short."""

    def post():
        with suppress(Refused):
            return driver.post(new)

    new = new | {"uuid": new_uuid()}
    return wait_for(post, "a post")


@pytest.fixture
def rivals():
    with Cluster(program()) as ours, Cluster(program()) as other:
        yield ours.start(), other


@pytest.mark.long
@together
def test_a_client_stays_with_its_cluster(start, rivals):
    ours, other = rivals
    worker = start(ours, timeout_ms=2000, **addresses(ours, other)).work()
    assert worker.board.result(insist(worker, job("echo", value=1))) == 1
    yield other.start
    foreign = Board(other, worker.board.name)
    bait = foreign.post(job("echo"))
    yield ours.kill
    error = worker.refusal("post", jobs=[job("echo")])
    assert error.code == "unavailable"
    yield ours.start
    assert worker.board.result(insist(worker, job("echo", value=2))) == 2
    assert foreign.posts() == [bait] and foreign.kinds(bait) == ["POSTED"]


@pytest.mark.long
@together
def test_without_a_node_a_call_gives_up_and_has_no_effect(start, node):
    with Cluster(program()) as absent:
        error = start(node, timeout_ms=500, **addresses(absent)).refusal("post", jobs=[job("echo")])
    assert (error.code, error.outcome) == ("unavailable", "not_applied")
