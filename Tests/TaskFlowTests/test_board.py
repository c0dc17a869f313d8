"""What TaskFlow's docstrings promise and its suites don't check, and what the driver adds."""

import datetime
import queue
import socket
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from unittest import mock

import jobboard
import pytest
from jobboard._core import sharing
from jobboard._nodes import TIMEOUT, wait_for
from PythonTests.support import Interrupted, deadline, frozen, once_unanswered
from taskflow import exceptions, states
from taskflow.jobs import backends, base
from taskflow.persistence import models
from taskflow.types import entity


@pytest.fixture
def board(open_board):
    return open_board()


def test_configuration(cluster):
    host = cluster.urls[1].removeprefix("http://")
    for conf in (
        f"jobboard://{host}?path=/a/b/&ttl=12",
        {"board": "jobboard", "hosts": [host], "path": "a/b", "ttl": "0.2 min", "zookeeper_option": True},
    ):
        board = backends.fetch("name", conf)
        assert (board._client.urls, board._client.board, board._ttl) == ((cluster.urls[1],), "a.b", 12)
    for bad in ({"ttl": "soon"}, {"ttl": 0}, {"path": "/"}, {"hosts": "a b"}):
        with pytest.raises(ValueError):
            backends.fetch("name", {"board": "jobboard", **bad})


def test_an_unreachable_cluster_is_a_job_failure():
    with socket.socket() as reserved, pytest.raises(exceptions.JobFailure, match="connection refused"):
        reserved.bind(("127.0.0.1", 0))
        backends.fetch("name", {"board": "jobboard", "hosts": f"127.0.0.1:{reserved.getsockname()[1]}", "timeout": 0.2}).connect()


def test_jobs_are_listed_by_priority_then_age_in_two_requests(board):
    low, normal, high = (board.post("x", priority=priority) for priority in ("low", "normal", base.JobPriority.VERY_HIGH))
    board._client.post_many([jobboard.NewJob("x")] * 1996)
    transport = board._client._transport
    with mock.patch.object(transport, "_attempt", wraps=transport._attempt) as attempt:
        jobs = list(board.iterjobs(only_unclaimed=True))
    # A slow answer makes the client probe the nodes, and repeat its request.
    assert len({call.args[0].target for call in attempt.call_args_list if "/boards/" in call.args[0].target}) == 2
    assert (jobs[:2], jobs[-1], len(jobs), board.job_count) == ([high, normal], low, 1999, 1999)
    assert sorted(set(jobs)) == jobs
    board.claim(high, "w")
    assert jobs[0].state == states.CLAIMED


def test_consumes_that_share_a_request_have_their_own_outcomes(board, no_copies, monkeypatch):
    def attempt(step, send=board._client._transport._attempt):
        # Heartbeats and probes come at any time.
        if step.method != "POST":
            return send(step)
        targets.append(step.target.rpartition("/")[2])
        if len(targets) == 1:
            wait_for(lambda: any(len(waiting) == 2 for waiting, _ in list(sharing.Part._lanes.values())))
        return send(step)

    targets, (first, good, lost) = [], (jobs := [board.post("x") for _ in range(3)])
    for job in jobs:
        board.claim(job, "w")
    board.force_release(lost, "stuck")
    monkeypatch.setattr(sharing, "GATHERING", TIMEOUT)
    monkeypatch.setattr(board._client._transport, "_attempt", attempt)
    with ThreadPoolExecutor(3) as threads:
        consumes = [threads.submit(board.consume, first, "w")]
        wait_for(lambda: targets)
        consumes += [threads.submit(board.consume, job, "w") for job in (good, lost)]
    assert [each.result() for each in consumes[:2]] == [None, None] and targets == ["exchange"] * 2 and board.job_count == 1
    assert isinstance(error := consumes[2].exception(), exceptions.NotFound) and error.cause.outcome == "not_applied"


@pytest.mark.parametrize("action", ["consume", "abandon", "trash"])
def test_only_the_owner_can_end_a_claim(board, action):
    job, end = board.post("x"), getattr(board, action)
    with pytest.raises(exceptions.NotFound):
        end(job, "w")
    board.claim(job, "w")
    with pytest.raises(exceptions.UnclaimableJob):
        board.claim(job, "w")
    with pytest.raises(exceptions.JobFailure):
        end(job, "other")
    with pytest.raises(ValueError):
        end(job, "")
    with pytest.raises(TypeError):
        end(job, None)
    assert not job.claim_lost
    end(next(board.iterjobs()), "w")
    assert board.find_owner(job) is None
    with pytest.raises(exceptions.NotFound):
        end(job, "w")


@pytest.mark.parametrize("action", ["consume", "trash"])
def test_a_job_that_has_left_the_board_is_gone(board, action):
    job = board.post("x", details={"a": 1})
    board.claim(job, "w")
    getattr(board, action)(job, "w")
    assert action == "consume" or board._client.get(job.uuid).details == {"a": 1}
    for is_purged in (False, True):
        if is_purged:
            board._client.purge(job.uuid)
        assert (job.state, job.wait(), job.last_modified) == (states.COMPLETE, True, None)
        assert (board.job_count, job.expires_in()) == (0, -2)
        for call in (board.claim, board.consume, board.abandon, board.trash):
            with pytest.raises(exceptions.NotFound):
                call(job, "w")


def test_an_older_owner_of_the_same_name_is_fenced_off(board, open_board):
    old = board.post("x")
    board.claim(old, "w")
    board.force_release(old, "stuck")
    second = open_board()
    new = second.claim_next("w")
    assert new.fence > old.fence
    for job in (old, next(board.iterjobs())):
        with pytest.raises(exceptions.JobFailure):
            board.consume(job, "w")
    second.consume(new, "w")


def test_closing_abandons_claims_and_a_board_can_reconnect(open_board):
    board = open_board(ttl=3600)
    job = board.post("x")
    board.register_entity(entity.Entity("conductor", "c@host:1", {"pid": 1}))
    board.claim(job, "w")
    assert [(each.name, each.details) for each in board._client.entities()] == [("c@host:1", {"pid": 1})]
    assert job.expires_in() == 3600 and job.extend_expiry(0.1) and job.expires_in() == 3600
    board.close()
    with pytest.raises(exceptions.JobFailure, match="not connected"):
        board.post("x")
    board.connect()
    wait_for(lambda: job.state == states.UNCLAIMED and not list(board._client.entities()))
    board.claim(job, "w")


def test_a_wait_for_an_unfinished_job_times_out(board):
    job = board.post("x")

    def has_timed_out():
        # So short a wait gives the cluster only a second to answer.
        with suppress(exceptions.JobFailure):
            assert job.wait("1ms") is False
            return True

    wait_for(has_timed_out)


def test_a_claim_with_expiry_can_be_extended_through_another_board(board, open_board):
    job = board.post("x")
    assert not job.extend_expiry(5)
    with pytest.raises(ValueError):
        board.claim(job, "w", expiry=0)
    board.claim(job, "w", expiry="8m20s")
    other = next(open_board().iterjobs())
    assert 200 < other.expires_in() <= 500 and other.extend_expiry(5000) and job.expires_in() > 4000
    job.extend_expiry(0.1)
    wait_for(lambda: job.state == states.UNCLAIMED)
    assert not job.extend_expiry(5)


def test_details_and_limits(board):
    job = board.post("x", details={"password": "hunter2", "at": datetime.datetime(2030, 1, 1), "id": uuid.UUID(int=1)})
    (listed,) = board.iterjobs()
    assert listed.details["at"].startswith("2030-01-01T") and "password" in str(job) and "hunter2" not in f"{job} {listed!r}"
    assert abs(listed.created_on - datetime.datetime.now()) < datetime.timedelta(seconds=TIMEOUT)
    with pytest.raises(exceptions.JobFailure, match="1048576 bytes"):
        board.post("x", details={"a": "x" * 1_100_000})
    for book in ("first", uuid.uuid4().hex):
        with pytest.raises(exceptions.JobFailure, match=book):
            board.post("x", models.LogBook("b", book))
    with pytest.raises(ValueError):
        board.post("x", priority="urgent")
    assert board.job_count == 1


def test_waits_end_when_another_board_acts(board, open_board):
    other = open_board()
    with ThreadPoolExecutor(1) as thread:
        arrival = thread.submit(lambda: list(board.wait()))
        job = other.post("x")
        (seen,) = arrival.result(TIMEOUT)
        end = thread.submit(seen.wait)
        other.claim(job, "w")
        other.consume(job, "w")
        assert end.result(TIMEOUT)


def listen(board):
    notifications = queue.Queue()
    board.notifier.register("*", lambda kind, details: notifications.put((kind, details["job"].name, details["job"].details)))
    return lambda: notifications.get(timeout=TIMEOUT)


def test_notifications(board):
    old = board.post("old", details={"a": 1})
    notification = listen(board)
    board.claim(old, "w")
    board.consume(old, "w")
    assert notification() == (base.REMOVAL, "old", {"a": 1})
    client = board._client
    client.purge(old.uuid)
    job = client.post("new", {"b": 2}, max_failures=1)
    assert notification() == (base.POSTED, "new", {"b": 2})
    client.abandon(client.claim(job), failure="no")
    client.restore(job)
    assert [notification()[:2] for _ in range(2)] == [(base.REMOVAL, "new"), (base.POSTED, "new")]


def test_notifications_continue_after_their_events_are_discarded(board, open_board):
    other = open_board()
    gone, _ = other.post("gone"), other.post("stays")
    events = board._client.events

    def discard(*args, **kwargs):
        board._client.events = events
        other.claim(gone, "w")
        other.consume(gone, "w")
        other.post("new")
        raise jobboard.errors.Compacted("no longer kept")

    board._client.events = discard
    notification = listen(board)
    assert [notification()[:2] for _ in range(2)] == [(base.REMOVAL, "gone"), (base.POSTED, "new")]
    other.post("last")
    assert notification()[:2] == (base.POSTED, "last")


def test_the_post_after_an_interrupted_one_avoids_the_frozen_node(cluster, open_board, no_copies, stays_put):
    leader = cluster.leader()
    board = open_board(hosts=sorted(cluster.urls, key=lambda url: url != cluster.urls[leader - 1]))
    with frozen(cluster, leader):
        with pytest.raises(Interrupted), once_unanswered(board._client, cluster.urls[leader - 1]):
            board.post("interrupted")
        with deadline(25):
            assert board.post("next").state == states.UNCLAIMED
