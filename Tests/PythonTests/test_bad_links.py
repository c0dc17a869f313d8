"""Both clients and a real node, with connections that are silent or slow, and look-ups that hang."""

import asyncio
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from balancer import Balancer
from jobboard import NewJob
from jobboard._core import calls, claims, sessions
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR
from test_sockets import ANSWER, resolve, serving

#: Tests/Conformance has these scenarios for the blocking client.
only_asyncio = pytest.mark.parametrize("connect", ["AsyncClient"], indirect=True)


@pytest.fixture
def balancer(direct):
    with Balancer(lambda _: direct.urls[0]) as balancer:
        yield balancer


@pytest.fixture
def only_copies(monkeypatch):
    """No attempt times out, but each is soon taken to be silent."""

    def attempt(*arguments, make=calls.Request.attempt):
        (step := make(*arguments)).timeout = TIMEOUT
        return step

    monkeypatch.setattr(calls.Request, "attempt", attempt)


@only_asyncio
def test_a_pool_of_silent_connections_is_given_up_at_once(connect, balancer, direct, only_copies):
    client, job = connect(balancer.url, direct.board), direct.post("x")
    with ThreadPoolExecutor(8) as threads:
        waits = [threads.submit(client.wait, job) for _ in range(8)]
        wait_for(lambda: balancer.sent(b"wait_ms") >= 8)
        direct.cancel(job)
        assert {wait.result().state for wait in waits} == {"TRASHED"}
    balancer.mute(requests=False)
    muted = list(balancer.links)
    client.post("y")
    with ThreadPoolExecutor(4) as threads:
        assert list(threads.map(lambda _: client.count(), range(4))) == [1] * 4
    assert sum(b"/exchange" in link.requests or b"/count" in link.requests for link in muted) == 1


@only_asyncio
def test_an_idle_session_gets_the_job_that_a_silent_node_has_claimed_for_it(connect, balancer, direct, only_copies):
    with connect(balancer.url, direct.board).session(ttl=HOUR) as session, ThreadPoolExecutor(1) as thread:
        claim = thread.submit(session.claim_next, wait=TIMEOUT)
        wait_for(lambda: balancer.sent(b'"wait_ms":500') >= 3)
        balancer.mute(requests=False)
        job = direct.post("x")
        (claimed,) = claim.result(TIMEOUT)
        assert (claimed.uuid, claimed.claims, session.holds(claimed)) == (job.uuid, 1, True)
    assert balancer.sent(b"Idempotency-Key: ") == balancer.sent(b'"action":"abandon"')


def test_a_job_that_an_overtaken_claim_gets_late_is_abandoned_too(connect, balancer, direct, only_copies, monkeypatch):
    def recover_later(state, ledger, usual=sessions._recover_later):
        # As if the first attempt had reached the leader only after the first search for strays.
        job = direct.post("x")
        yield from claims.send_claim(state.cluster, job, {"who": "late", "session": ledger.token})
        yield from usual(state, ledger)

    monkeypatch.setattr(sessions, "_recover_later", recover_later)
    with connect(balancer.url, direct.board, timeout=TIMEOUT).session(ttl=HOUR) as session:
        session.claim_next(name="other")
        balancer.mute()
        assert session.claim_next(name="other", wait=0.4) == []
        wait_for(lambda: "ABANDONED" in [each.event for each in direct.events(0).events])


def test_the_search_for_strays_spares_a_claim_whose_answer_is_on_its_way(client, proxy, direct, monkeypatch):
    def drops(method, path, body, answer):
        if b'"slow"' in answer:
            is_claimed.set()
            assert is_released.wait(TIMEOUT)
        return b'"lost"' in body and not proxy.dropped

    monkeypatch.setattr(sessions, "_OTHER_CLAIMS", 0.1)
    is_claimed, is_released, proxy.drops = threading.Event(), threading.Event(), drops
    direct.post("slow")
    with client.session(ttl=HOUR) as session, ThreadPoolExecutor(1) as thread:
        slow = thread.submit(session.claim_next, name="slow")
        assert is_claimed.wait(TIMEOUT) and session.claim_next(name="lost", wait=0.2) == []
        is_released.set()
        assert session.holds(slow.result()[0]) and any(method == "PUT" for method, *_ in proxy.requests)


@pytest.mark.long
def test_transfers_that_outlast_the_timeout_are_made_once_and_keep_their_claims(connect, direct, heartbeats):
    with Balancer(lambda _: direct.urls[0], rate=250_000) as slow:
        client = connect(slow.url, direct.board, timeout=3)
        client.post_many([NewJob("large", "x" * 500_000)] * 2)
        with client.using(timeout=TIMEOUT).session(ttl=HOUR) as session:
            heartbeats.set()
            assert [job.claims for job in session.claim_next(2, wait=TIMEOUT) if session.holds(job)] == [1, 1]
        assert slow.sent(b'"action":"post"') == 1


@only_asyncio
def test_a_node_that_says_that_it_is_sick_is_left(connect, monkeypatch, no_copies):
    monkeypatch.setattr("test_sockets.ANSWER", ANSWER.replace(b"\r\n", b"\r\nJobboard-Sick: slow_disk\r\n", 1))
    with serving() as (first, sick), serving() as (second, other):
        client = connect([f"127.0.0.1:{first}", f"127.0.0.1:{second}"], timeout=TIMEOUT)
        client._cluster.nodes.lack_history = True
        assert [client.count(), client.count(), len(sick), len(other)] == [7, 7, 1, 1]


def test_a_look_up_that_hangs_leaves_the_known_addresses(connect, monkeypatch):
    is_over = threading.Event()
    monkeypatch.setattr("aiohttp.connector._DNSCacheTable.expired", lambda *_: True)
    with serving() as (port, _):
        resolve(monkeypatch, port)
        client = connect(f"http://nodes.test:{port}", timeout=TIMEOUT)
        assert client.count() == 7
        monkeypatch.setattr(socket, "getaddrinfo", lambda host, *rest, real=socket.getaddrinfo: hang(host) or real(host, *rest))

        def hang(host):
            if host == "nodes.test":
                hung.append(host)
                is_over.wait()

        hung = []
        try:
            assert [client.count(), client.count()] == [7, 7] and wait_for(lambda: hung) == ["nodes.test"]
        finally:
            is_over.set()


def test_a_look_up_does_not_need_the_executor_of_the_event_loop(monkeypatch):
    async def main(port):
        (loop := asyncio.get_running_loop()).set_default_executor(ThreadPoolExecutor(1))
        loop.run_in_executor(None, is_over.wait)
        try:
            async with jobboard.AsyncClient(f"http://nodes.test:{port}") as client:
                assert await client.count() == 7
        finally:
            is_over.set()

    is_over = threading.Event()
    with serving() as (port, _):
        resolve(monkeypatch, port)
        asyncio.run(main(port))


def test_a_name_s_other_address_is_tried_when_the_first_accepts_but_is_silent(connect, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as frozen, serving() as (port, _):
        resolve(monkeypatch, frozen.getsockname()[1], port)
        client = connect(f"http://nodes.test:{port}", timeout=TIMEOUT)
        assert [client.count(), client.count()] == [7, 7]
