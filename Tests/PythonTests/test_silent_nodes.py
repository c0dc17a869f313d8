"""One node of three is silent, and callers give up sooner than the client would. Their next try succeeds."""

import asyncio
import mmap
import multiprocessing
import socket
import threading
import time
from contextlib import ExitStack, suppress

import jobboard
import pytest
from jobboard import errors
from jobboard._core import calls, silence
from jobboard._core.attempts import Reply
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster
from support import HOUR, Interrupted, Proxy, deadline, frozen
from test_shortcut import OURS, World

#: Seconds for a try that goes to the silent node, and for one that must succeed even on a busy machine.
#: After a tenth of `TIMEOUT`, a copy of the request would succeed wherever the try began.
SHORT, LONG = 0.4, 25
OTHER_OF_THREE = "2.5.8.0.1.3"


@pytest.fixture(autouse=True)
def _no_timeouts(monkeypatch):
    """With the timeout `HOUR`, the client never leaves a silent node of its own accord."""

    def attempt(request, node, security, wait, limit, make=calls.Request.attempt):
        return make(request, node, security, wait, TIMEOUT if limit >= 1 else limit)

    monkeypatch.setattr(calls.Request, "attempt", attempt)
    monkeypatch.setattr(calls, "SURVEY_TIME", TIMEOUT)
    # Each test begins without the silences of the one before.
    monkeypatch.setattr(silence, "_times", memoryview(mmap.mmap(-1, silence._times.nbytes)).cast("d"))


@pytest.fixture(scope="module")
def cluster():
    with LocalCluster(3) as cluster:
        # A node that has just started may not name its cluster yet, and a client surveys the nodes only once.
        for url in cluster.urls:
            with jobboard.Client([url], timeout=TIMEOUT) as client:
                wait_for(lambda: client.count() == 0 and client._cluster.nodes.pin.members)
        yield cluster


def beginning_with(cluster, node):
    return sorted(cluster.urls, key=lambda url: url != cluster.urls[node - 1])


def return_to_first(client):
    """A node that has just been thawed may be late for the client's survey, or fail its first call."""
    nodes = client._cluster.nodes
    wait_for(lambda: nodes.urls[0] in nodes.pin.members)
    nodes.current = nodes.urls[0]


@pytest.fixture
def follower(cluster):
    return cluster.leader() % 3 + 1


def is_any_overdue():
    """A busy machine may take a while to get a call as far as its request."""
    return any(0 < due < time.monotonic() for due in silence._times)


def interrupted(call, seconds):
    with suppress(Interrupted), deadline(seconds, once=is_any_overdue):
        call()
        return True
    return False


def join(task, seconds):
    task.join(seconds)
    wait_for(lambda: not task.is_alive() or is_any_overdue())


def forked(call, seconds):
    """The child is killed at its deadline."""
    (child := multiprocessing.get_context("fork").Process(target=call)).start()
    join(child, seconds)
    child.kill()
    child.join()
    return child.exitcode == 0


def left_behind(call, seconds):
    (thread := threading.Thread(target=call, daemon=True)).start()
    join(thread, seconds)
    return not thread.is_alive()


@pytest.mark.parametrize("within", [interrupted, forked, left_behind])
def test_the_next_try_goes_elsewhere(cluster, follower, within, stays_put):
    with jobboard.Client(beginning_with(cluster, follower), timeout=HOUR) as client:
        client.count()
        return_to_first(client)
        with frozen(cluster, follower):
            assert [within(lambda: client.count(fresh=False), seconds) for seconds in (SHORT, LONG, LONG)] == [False, True, True]


def test_a_cancelled_wait_of_a_session_is_followed_by_one_elsewhere(cluster, follower, stays_put):
    async def main():
        client = jobboard.AsyncClient(beginning_with(cluster, follower), "waits", timeout=HOUR)
        async with client, client.session(ttl=HOUR) as session:
            await session.claim_next()
            job = await client.post("x")
            await asyncio.to_thread(return_to_first, client)
            with frozen(cluster, follower):
                with pytest.raises(asyncio.TimeoutError):
                    await asyncio.wait_for(session.claim_next(wait=None), SHORT)
                assert [each.uuid for each in await asyncio.wait_for(session.claim_next(wait=None), LONG)] == [job.uuid]

    asyncio.run(main())


def test_a_new_client_does_not_wait_for_a_frozen_node(cluster, follower, connect):
    with frozen(cluster, follower), deadline(LONG):
        connect(beginning_with(cluster, follower), timeout=HOUR).post("x")


def test_a_new_client_with_two_of_the_addresses_does_not_wait_for_one_that_was_silent_before(cluster, follower):
    urls = beginning_with(cluster, follower)[:2]
    with jobboard.Client(urls[1], timeout=HOUR) as other:
        # A gateway hears of the leader a moment after its node.
        wait_for(lambda: other.count() is not None and other._cluster.nodes.shortcut._leader)
    with frozen(cluster, follower), jobboard.Client(urls[0], timeout=HOUR) as old, jobboard.Client(urls, timeout=HOUR) as new:
        assert [interrupted(old.count, SHORT), interrupted(new.count, LONG)] == [False, True]


@pytest.mark.parametrize("quick", [200, 401])
def test_a_new_client_does_not_take_another_cluster_for_answering_sooner(monkeypatch, quick):
    """Of the addresses that answer at once, one is of another cluster, or two refuse the token."""

    def attempt(step):
        if step.node not in own:
            return Reply(quick, b'{"count":0}', None, OTHER_OF_THREE if quick == 200 else None, "1", "1")
        if step.target == "/v1/whoami":
            is_awaited.wait(TIMEOUT)
        return Reply(200, b'{"count":7}', None, OURS, "1", "1")

    def wait(signal, seconds, make=calls.Wait):
        if len(signal.pending) == len(own) and seconds > LONG:
            is_awaited.set()
        return make(signal, seconds)

    own, is_awaited = ["http://a", "http://b"] if quick == 200 else ["http://a"], threading.Event()
    monkeypatch.setattr(calls, "Wait", wait)
    client = jobboard.Client("http://a,http://b,http://c", timeout=HOUR, tls_ca="", token_file="")
    client._transport._attempt = attempt
    assert client.count() == 7


@pytest.mark.parametrize("hole", ["connect", "handshake"])
def test_a_new_client_does_not_wait_for_a_black_hole(cluster, connect, hole):
    with socket.create_server(("127.0.0.1", 0), backlog=0) as listener, ExitStack() as stack:
        if hole == "connect":
            # Once the backlog is full, Linux drops further attempts.
            stack.enter_context(socket.create_connection(listener.getsockname()))
        client = connect([f"https://127.0.0.1:{listener.getsockname()[1]}", *cluster.urls[:2]], timeout=HOUR)
        with deadline(LONG):
            client.post("x")


def test_a_short_timeout_of_the_client_is_not_spent_on_the_same_node_again(cluster, follower, connect, stays_put):
    client = connect(beginning_with(cluster, follower), timeout=HOUR)
    client.count()
    return_to_first(client)
    with frozen(cluster, follower):
        with pytest.raises(errors.Unavailable):
            connect(cluster.urls[follower - 1], timeout=SHORT).count()
        with deadline(LONG):
            client.count(fresh=False)


def test_a_post_that_was_given_up_at_a_frozen_leader_takes_effect_once(cluster, stays_put):
    leader = cluster.leader()
    urls, uuid = beginning_with(cluster, leader), "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"
    with jobboard.Client(urls, "once", timeout=HOUR) as client:
        client.count()
        return_to_first(client)
        with frozen(cluster, leader):
            assert [interrupted(lambda: client.post("x", uuid=uuid), seconds) for seconds in (SHORT, LONG)] == [False, True]
        with jobboard.Client(urls[0], "once", timeout=HOUR) as thawed:
            assert thawed.count() == 1
            # Events come from the node's own copy, which has to catch up.
            assert [event.event for event in wait_for(lambda: thawed.events(0).events)] == ["POSTED"]


def test_a_node_that_is_only_slow_gets_no_further_request_and_stays_the_first(cluster, connect, stays_put):
    with ExitStack() as stack:
        proxies = [stack.enter_context(Proxy(url)) for url in beginning_with(cluster, cluster.leader())]
        is_released = threading.Event()
        proxies[0].drops = lambda *_: not is_released.wait(TIMEOUT)
        client = connect([proxy.url for proxy in proxies], timeout=HOUR)
        # A fresh read would go to the leader, which may change.
        client.count(fresh=False)
        is_released.set()
        wait_for(lambda: client._cluster.nodes.current == proxies[0].url)
        client.count(fresh=False)
        assert [len(proxy.requests) for proxy in proxies] == [2, 2, 1]


class TestTheOrderOfTries:
    """The leader is c."""

    @pytest.fixture
    def world(self, monkeypatch):
        monkeypatch.setattr(silence, "_GIVEN_UP", -1)
        return World(monkeypatch)

    @staticmethod
    def tries(world, count, silent, call=jobboard.Client.count):
        def attempt(step):
            reply = world._answer(step)
            if step.node[-1] in silent:
                raise Interrupted
            return reply

        def attempt_once(client):
            with suppress(Interrupted):
                call(client)

        world.client._transport._attempt = attempt
        return world.calls(count, call=attempt_once)

    def test_while_none_answers_the_addresses_take_turns(self, world):
        world.calls()
        assert self.tries(world, 5, "abc") == "cabca"

    def test_a_silence_of_long_ago_does_not_count_against_an_address(self, world):
        world.calls()
        assert self.tries(world, 3, "ac") == "cab"
        assert self.tries(world, 3, "b") in ("baa", "bcc")

    def test_a_new_leader_that_answers_is_not_left_for_the_frozen_one(self, world):
        world.leader = "1"
        world.calls()
        assert self.tries(world, 3, "ab") == "abc"
        world.leader = "3"
        assert self.tries(world, 3, "ab") == "ccc"

    def test_waits_that_are_given_up_do_not_divert_other_calls(self, world):
        world.calls()
        assert "c" in self.tries(world, 20, "abc", lambda client: client.claim_next(wait=HOUR))
        assert self.tries(world, 2, "") == "cc"

    def test_a_call_that_is_cancelled_at_once_says_nothing_about_its_node(self, world, monkeypatch):
        monkeypatch.setattr(silence, "_GIVEN_UP", HOUR)
        world.calls()
        assert self.tries(world, 2, "c") == "cc"

    def test_a_call_that_is_cancelled_at_once_does_not_erase_an_earlier_silence(self, world, monkeypatch):
        world.calls()
        assert self.tries(world, 3, "abc") == "cab"
        monkeypatch.setattr(silence, "_GIVEN_UP", HOUR)
        assert self.tries(world, 2, "c") == "ca"

    def test_another_cluster_is_no_way_out(self, world):
        world.histories["b"] = "2.5.8.0.1.1"
        world.calls()
        assert "b" not in self.tries(world, 10, "ac")


def test_a_cancel_that_meets_the_client_s_own_timeout_is_not_lost():
    async def main(url):
        async with jobboard.AsyncClient(url, timeout=3) as client:
            call = asyncio.ensure_future(client.count())
            await asyncio.to_thread(lambda: stack.enter_context(silent.accept()[0]).recv(1))
            # Both are due when the event loop gets its next turn.
            asyncio.get_running_loop().call_later(3.1, call.cancel)
            time.sleep(3.5)
            with pytest.raises(asyncio.CancelledError):
                await call

    with ExitStack() as stack, socket.create_server(("127.0.0.1", 0)) as silent:
        asyncio.run(main(f"127.0.0.1:{silent.getsockname()[1]}"))
