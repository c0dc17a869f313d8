"""What makes a repeated exchange exact, and what happens where there are no exchanges."""

import asyncio
import enum
import json
import os
import threading
import urllib.request
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from jobboard import Abandon, Consume, NewJob, errors
from jobboard._core import calls, numbering
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster
from support import HOUR, Proxy, operations

SESSIONS = "/v1/exchange/sessions"
BOOK = jobboard.Book("0192F0C1-2F7A-4C3E-9D7B-5A1E0B6C4D21", "b")


@pytest.fixture(autouse=True)
def timeless(monkeypatch):
    """However slow the machine is, three exchanges make a client busy."""
    monkeypatch.setattr(numbering, "BUSY", 3)
    monkeypatch.setattr(numbering, "_WINDOW", HOUR)
    monkeypatch.setattr(numbering, "_REST", HOUR)
    monkeypatch.setattr(numbering, "_TRIAL", HOUR)


def make_busy(client):
    """Until an exchange has a number."""
    for _ in range(numbering.BUSY + 1):
        client.using(board=f"{client.board}.other").post("x")


@pytest.fixture(params=["short-lived", "busy"])
def any_client(request, client):
    if request.param == "busy":
        make_busy(client)
    return client


def identities(proxy):
    """For each exchange: its number and whether it is marked as a retry, or "key", or None."""
    sent = [(json.loads(body).get("sequence"), headers) for _, path, headers, body in proxy.requests if path == "/v1/exchange"]
    return [(each["number"], each["retry"]) if each else "key" if "Idempotency-Key" in head else None for each, head in sent]


def tokens(proxy):
    return [json.loads(body)["sequence"]["session"] for *_, body in proxy.requests if b'"sequence"' in body]


def refusal(status, code):
    return status, json.dumps({"error": {"code": code, "message": code, "outcome": "not_applied"}}).encode()


def lose_one_answer(proxy, meanwhile=lambda: None):
    def drops(*_):
        proxy.drops = lambda *_: False
        meanwhile()
        return True

    proxy.drops = drops


def end_session(direct, token):
    urllib.request.urlopen(urllib.request.Request(f"{direct.urls[0]}{SESSIONS}/{token}", method="DELETE")).close()


def test_a_posted_job_is_what_the_cluster_has(client, direct):
    name = enum.Enum("Name", {"X": "é"}, type=str).X
    posted = [
        client.post("x"),
        client.post(name, {1: (2.0, None)}, priority="very-low"),
        client.post("x", [1], max_failures=3, max_lost_claims=0, lease=5, tags=["b", "a"], book=BOOK, traceparent="t"),
        client.post("x", tags=[], after=[], after_failed="trash", key_until="ended", max_failures=3.0),
        client.post("x", max_run=5, expires_after=HOUR),
        *client.post_many([NewJob("x", 0), NewJob("y", "", tags="t", delay=HOUR, key="k", group="g")]),
    ]
    assert posted == [direct.get(job) for job in posted] and type(posted[1].name) is str


def test_a_client_uses_keys_until_it_is_busy_and_closes_its_session(client, proxy):
    for _ in range(5):
        assert client.claim_next() == []
    for _ in range(4):
        client.post("x")
    lose_one_answer(proxy)
    client.post("x")
    client.close()
    client.post("x")
    assert identities(proxy) == ["key"] * 8 + [(1, False), (2, False), (2, True), "key"]
    assert [(method, path) for method, path, *_ in proxy.requests if SESSIONS in path] == [
        ("POST", SESSIONS),
        ("DELETE", f"{SESSIONS}/{tokens(proxy)[0]}"),
    ]


def test_a_client_that_is_refused_a_session_uses_keys_where_no_fence_helps(client, proxy):
    proxy.answers = lambda _, path: refusal(429, "overloaded") if path == SESSIONS else None
    for _ in range(8):
        client.post("x")
    client.consume(client.claim_next()[0])
    assert identities(proxy) == ["key"] * 9 + [None] and [path for _, path, *_ in proxy.requests].count(SESSIONS) == 1


@pytest.mark.parametrize("is_whole", [False, True])
def test_a_post_does_without_a_key_if_the_cluster_has_no_room_for_one(client, proxy, direct, is_whole):
    status, error = refusal(429, "overloaded")
    full = (status, error) if is_whole else (200, b'{"outcomes":[%s]}' % error)
    proxy.answers = lambda *_: full if "Idempotency-Key" in proxy.requests[-1][2] else None
    assert client.post("x") == direct.get(next(direct.jobs())) and identities(proxy) == ["key", None]


def test_an_overloaded_operation_is_sent_again_under_a_new_number_until_the_timeout(client, proxy, direct, monkeypatch):
    make_busy(client)
    proxy.requests.clear()
    status, error = refusal(429, "overloaded")
    answers = [(status, error), (200, b'{"outcomes":[%s]}' % error)]
    proxy.answers = lambda *_: answers.pop() if answers else None
    client.post("x")
    assert identities(proxy) == [(2, False), (3, False), (4, False)]
    proxy.answers = lambda *_: (200, b'{"outcomes":[%s]}' % error)
    monkeypatch.setattr(calls, "backoff", lambda _: TIMEOUT)
    with pytest.raises(errors.Overloaded) as raised:
        client.post("x")
    assert (raised.value.outcome, direct.count()) == ("not_applied", 1)


def test_a_post_is_not_doubled_if_its_job_is_forgotten_before_the_retry(any_client, proxy, direct):
    def work_and_forget():
        direct.consume(job := direct.claim_next()[0])
        direct.purge(job)

    lose_one_answer(proxy, work_and_forget)
    assert not any_client.post("x", 1).duplicate and direct.count() == 0


def test_a_post_that_has_met_its_keys_holder_posts_nothing_once_the_key_is_free(any_client, proxy, direct):
    holder = direct.post("x", key="k")
    lose_one_answer(proxy, lambda: direct.consume(direct.claim(holder)))
    assert {job.uuid for job in any_client.post_many([NewJob("x", key="k")] * 20)} == {holder.uuid} and direct.count() == 0


@pytest.mark.parametrize("wait", [0, TIMEOUT])
def test_a_lease_on_several_boards_gets_the_jobs_whose_answer_was_lost(any_client, proxy, direct, wait):
    boards = [direct.using(board=f"{direct.board}.{name}") for name in "ab"]
    for board in boards:
        board.post_many([NewJob("x")] * 2)
    lose_one_answer(proxy)
    jobs = any_client.claim_next(3, wait=wait, lease=HOUR, boards=[board.board for board in boards])
    assert len(jobs) == 3 and set(jobs) == {job for board in boards for job in board.jobs(state="claimed")}


def test_a_repeated_abandon_is_told_from_one_whose_claim_was_lost(any_client, proxy, direct):
    kept, lost = (direct.claim(direct.post("x")) for _ in range(2))
    direct.release(lost, "stuck")
    lose_one_answer(proxy)
    refused = any_client.finish([Abandon(kept, unstarted=True), Abandon(lost)])
    ((ending, error),) = refused.items()
    assert (ending.claim, error.code, error.outcome) == (lost, "not_claimed", "not_applied")
    assert direct.get(kept).claims == 0


def test_finish_claims_follow_ups_but_not_what_it_abandons(client, direct):
    direct.post_many([NewJob("given up"), NewJob("done")])
    with client.session(ttl=HOUR) as session:
        given_up, done = session.claim_next(2)
        finished = session.finish([Abandon(given_up), Consume(done, post=[NewJob("next")])], 5)
        assert (finished.errors, [job.name for job in finished.jobs]) == ({}, ["next"])
        assert direct.get(given_up).state == "UNCLAIMED"


def test_claims_that_may_wait_use_exchanges_only_while_jobs_are_plenty(client, proxy, direct):
    direct.post_many([NewJob("x")] * 10)
    assert [len(client.claim_next(wait=TIMEOUT, lease=HOUR)) for _ in range(10)] == [1] * 10
    assert client.claim_next(wait=0.2) == [] and len(operations(proxy)) == 3
    direct.post("x")
    assert client.claim_next(wait=TIMEOUT) and len(operations(proxy)) == 3


def test_a_session_that_has_ended_is_no_error(client, proxy, direct):
    make_busy(client)
    end_session(direct, tokens(proxy)[0])
    client.post("x")
    assert identities(proxy)[-2:] == [(2, False), "key"] and direct.count() == 1


def test_if_the_session_ends_before_a_retry_only_what_is_safe_is_repeated(client, proxy, direct):
    make_busy(client)
    lose_one_answer(proxy, lambda: end_session(direct, tokens(proxy)[-1]))
    assert not client.post("x").duplicate and direct.count() == 1
    direct.post("x")
    make_busy(client)
    lose_one_answer(proxy, lambda: end_session(direct, tokens(proxy)[-1]))
    with pytest.raises(errors.Unavailable) as raised:
        client.claim_next(lease=HOUR)
    assert (raised.value.outcome, direct.count("claimed")) == ("unknown", 1)


def test_a_signal_is_not_doubled_if_its_session_has_dropped_the_answer(client, proxy, direct):
    def drop_answers():
        sequence = {"session": tokens(proxy)[-1], "number": 9, "acknowledged": 8, "retry": False}
        body = json.dumps({"sequence": sequence, "operations": [{"action": "post", "board": direct.board, "job": {"name": "y"}}]})
        request = urllib.request.Request(f"{direct.urls[0]}/v1/exchange", body.encode(), {"Content-Type": "application/json"})
        urllib.request.urlopen(request).close()

    job = direct.post("x")
    make_busy(client)
    lose_one_answer(proxy, drop_answers)
    with pytest.raises(errors.Unavailable) as raised:
        client.signal(job, "paid")
    assert (raised.value.outcome, len(direct.get(job).signals)) == ("unknown", 1)


def test_cancelled_calls_do_not_use_up_sessions(proxy, direct):
    async def main():
        client = jobboard.AsyncClient(proxy.url, direct.board, timeout=TIMEOUT)
        for _ in range(4):
            await client.post("x")
        post = asyncio.create_task(client.post("held"))
        await asyncio.to_thread(is_held.wait, TIMEOUT)
        post.cancel()
        await asyncio.wait([post])
        return await client.post("last")

    is_held, is_over = threading.Event(), threading.Event()
    proxy.drops = lambda _, __, body, ___: b"held" in body and (is_held.set() or is_over.wait(TIMEOUT))
    try:
        assert asyncio.run(main()) == list(direct.jobs())[-1]
    finally:
        is_over.set()
    assert identities(proxy)[3:] == [(1, False), (2, False), (3, False)] and len(set(tokens(proxy))) == 1


def test_a_forked_child_uses_neither_its_parents_session_nor_its_queue(proxy, direct):
    client, is_held, is_over = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT), threading.Event(), threading.Event()
    make_busy(client)
    proxy.drops = lambda _, __, body, ___: b"held" in body and (is_held.set() or not is_over.wait(TIMEOUT))
    for is_in_flight in (False, True):
        with ThreadPoolExecutor(1) as thread:
            if is_in_flight:
                thread.submit(client.post, "held")
                assert is_held.wait(TIMEOUT)
            if not (child := os.fork()):
                try:
                    with client:
                        for _ in range(5):
                            client.post("child")
                    os._exit(0)
                finally:
                    os._exit(2)
            status = os.waitpid(child, 0)[1]
            if is_in_flight:
                is_over.set()
        assert status == 0
    client.post("parent")
    assert list(Counter(tokens(proxy)).values()) == [3, 2, 2] and identities(proxy)[-1] == (3, False)
    assert Counter(job.name for job in direct.jobs()) == {"child": 10, "held": 1, "parent": 1}


@pytest.mark.long
@pytest.mark.parametrize("is_busy", [False, True])
def test_the_next_leader_repeats_the_answer_of_one_that_was_killed(connect, is_busy):
    with LocalCluster(3) as cluster, jobboard.Client(cluster.urls, timeout=TIMEOUT) as direct:
        leader = cluster.leader()
        direct.post_many([NewJob("x")] * 6)
        with Proxy(cluster.urls[leader % 3]) as proxy:
            client = connect(proxy.url, timeout=TIMEOUT)
            if is_busy:
                make_busy(client)
            with client.session(ttl=HOUR) as session:
                first, second = session.claim_next(2)
                lose_one_answer(proxy, lambda: cluster.kill(leader))
                finished = session.finish([Consume(first, post=[NewJob("next")]), Abandon(second, failure="no", delay=HOUR)], 2)
                assert (proxy.dropped, finished.errors, len(finished.jobs)) == (1, {}, 2)
                assert set(finished.jobs) == set(direct.jobs(state="claimed"))
        assert (direct.get(second).failures, direct.count()) == (1, 6)


def use_every_operation(client):
    client.post_many([NewJob("x")] * 3)
    claim = client.claim(client.post("x", {"n": 1}), lease=HOUR)
    assert client.get(client.consume(client.extend(claim, progress=1), 7)).result == 7
    with client.session(ttl=HOUR) as session:
        first, second = session.claim_next(2)
        client.abandon(first, unstarted=True, delay=HOUR)
        finished = session.finish([Abandon(second, unstarted=True, delay=HOUR)], 2)
        assert (finished.errors, len(finished.jobs)) == ({}, 1)
        client.trash(finished.jobs[0])
    return [client.get(job).claims for job in (first, second)]


@pytest.mark.parametrize("answer", [refusal(404, "not_found"), (403, b"<html>")])
def test_without_exchanges_calls_take_their_own_routes_and_ask_again_later(client, proxy, answer):
    proxy.answers = lambda _, path: answer if path == "/v1/exchange" else None
    lose_one_answer(proxy)
    assert client.claim_next() == [] and use_every_operation(client) == [0, 0] and len(identities(proxy)) == 2
    proxy.answers, client._cluster.nodes.lack_exchanges_until = lambda *_: None, 0
    assert use_every_operation(client) == [0, 0] and len(identities(proxy)) > 2


def test_a_retry_passes_over_a_proxy_without_exchanges(connect, proxy, direct):
    direct.post_many([NewJob("x")] * 2)
    with Proxy(direct.urls[0]) as narrow:
        narrow.lack_exchanges()
        client = connect([proxy.url, narrow.url], direct.board, timeout=TIMEOUT)
        client.count()
        client._cluster.nodes.current = proxy.url
        proxy.drops = lambda _, path, *__: path == "/v1/exchange" and not proxy.dropped
        assert client.claim_next(lease=HOUR) == list(direct.jobs(state="claimed")) and identities(narrow) == ["key"]
        client._cluster.nodes.current = narrow.url
        assert client.claim_next(lease=HOUR) and direct.count("claimed") == 2


def test_only_a_claim_that_has_not_failed_can_be_unstarted(client, direct):
    claim = client.claim(client.post("x"))
    with pytest.raises(errors.InvalidArgument, match="either unstarted or failure"):
        client.abandon(claim, failure="no", unstarted=True)
    client.abandon(claim, unstarted=True)
    assert wait_for(lambda: direct.history(claim).events[2:])[0].failure == "unstarted" and client.claim(claim).claims == 1
