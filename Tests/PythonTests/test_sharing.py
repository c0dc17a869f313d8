"""Concurrent calls share a request, and each still has its own outcome."""

import asyncio
import json
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial

import jobboard
import pytest
from jobboard import NewJob, errors
from jobboard._core import sharing
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR, Interrupted, operations


@pytest.fixture(autouse=True)
def patient_gathering(monkeypatch):
    monkeypatch.setattr(sharing, "GATHERING", HOUR)


@pytest.fixture(params=["exchanges", "a proxy without exchanges"])
def any_node(request, proxy, client):
    if request.param == "a proxy without exchanges":
        proxy.lack_exchanges()
    client.claim_next()
    proxy.requests.clear()


def waiting():
    return sum(len(parts) for parts, _ in list(sharing.Part._lanes.values()))


def sizes(proxy):
    """The number of operations, or of jobs, in each request."""
    bodies = [json.loads(body) for *_, body in proxy.requests]
    return [len(body if isinstance(body, list) else body.get("operations", [body])) for body in bodies]


@contextmanager
def holding(proxy, text, is_lost=False):
    """Keeps back the answers to requests with this text. Yields an event that is set once the node has answered one."""

    def drops(_, __, body, ___):
        if text not in body:
            return is_lost and not proxy.dropped
        is_held.set()
        return not release.wait(TIMEOUT)

    is_held, release, proxy.drops = threading.Event(), threading.Event(), drops
    try:
        yield is_held
    finally:
        release.set()


def together(client, proxy, calls, is_lost=False, meanwhile=lambda: None):
    """Holds the answer to one post until these calls wait for it, in their order. Returns their futures."""
    futures = []
    with ThreadPoolExecutor(len(calls) + 1) as threads, holding(proxy, b"first", is_lost) as is_held:
        threads.submit(client.post, "first")
        assert is_held.wait(TIMEOUT)
        for call in calls:
            futures.append(threads.submit(call))
            wait_for(lambda: waiting() + sum(each.done() for each in futures) == len(futures))
        meanwhile()
    assert not sharing.Part._lanes
    return futures


def posts(client, names):
    return [partial(client.post, name, number) for number, name in enumerate(names)]


@pytest.mark.parametrize("is_lost", [False, True])
def test_each_post_gets_its_own_job_once(any_node, client, proxy, direct, is_lost):
    jobs = [post.result() for post in together(client, proxy, posts(client, "abc"), is_lost)]
    assert [(job.name, job.details, job.duplicate) for job in jobs] == [("a", 0, False), ("b", 1, False), ("c", 2, False)]
    assert sizes(proxy) == [1, 3, 3][: 2 + is_lost] and direct.count() == 4
    assert jobs == [direct.get(job) for job in jobs]


def test_a_refused_job_fails_no_other(any_node, client, proxy, direct):
    direct.pause(name="paused", posts=True)
    good, invalid, paused = together(client, proxy, posts(client, ["good", "", "paused"]))
    assert good.result().name == "good" and direct.count() == 2
    assert (invalid.exception().details["key"], invalid.exception().outcome) == ("name", "not_applied")
    assert isinstance(paused.exception(), errors.Paused)


@pytest.mark.parametrize("is_lost", [False, True])
def test_all_kinds_of_call_share_one_request(client, proxy, direct, is_lost):
    jobs = direct.post_many([NewJob("x")] * 7)
    claims = [direct.claim(job, who=f"w{number % 3}", lease=HOUR) for number, job in enumerate(jobs[:6])]
    other = client.using(board=f"{direct.board}.other")
    calls = [
        partial(other.claim_next, 5, lease=HOUR),
        partial(other.post_many, [NewJob("y", key="k", on_conflict="replace"), NewJob("z")]),
        partial(client.claim, jobs[6], who="me"),
        partial(client.extend, claims[0], progress=1),
        partial(client.consume, claims[1], 7, post=[NewJob("next")]),
        partial(client.abandon, claims[2], failure="no"),
        partial(client.trash, claims[3], "bad"),
        partial(client.finish, [jobboard.Consume(claims[4])]),
        partial(client.finish, [jobboard.Abandon(claims[5], unstarted=True)]),
    ]
    taken, posted, claimed, extended, consumed, *rest = (each.result() for each in together(client, proxy, calls, is_lost))
    assert sizes(proxy) == [1, 9, 9][: 2 + is_lost] and rest == [None, None, {}, {}]
    assert taken == [other.get(job) for job in posted]
    assert (claimed.owner, extended.progress, direct.get(consumed).result, len(consumed.follow_ups)) == ("me", 1, 7, 1)
    ended = [(job.state, job.claims, job.failures) for job in map(direct.get, jobs[2:6])]
    assert ended == [("UNCLAIMED", 1, 1), ("TRASHED", 1, 0), ("COMPLETE", 1, 0), ("UNCLAIMED", 0, 0)]


def test_a_bad_operation_gets_the_error_of_its_own_route_and_fails_no_other(connect, client, proxy, direct):
    def bad_calls(client):
        return [
            partial(client.post, "\ud800"),
            partial(client.post, "x", nested),
            partial(client.post, "x", max_failures="many"),
            partial(client.post_many, [NewJob("x"), NewJob("x", priority="urgent")]),
            partial(client.post, "other", uuid=claim.uuid),
            partial(client.claim, claim, who="second"),
            partial(client.claim, claim, who=7),
            partial(client.claim_next, 0),
            partial(client.claim_next, board="b"),
            partial(client.extend, claim, progress=object()),
            partial(client.extend, claim, progress="x" * 2000),
            partial(client.consume, jobboard.Claim(claim.board, claim.uuid, "another", claim.fence)),
            partial(client.abandon, jobboard.Claim(claim.board, claim.uuid, claim.owner, claim.fence + 1)),
        ]

    def described(future):
        return type(error := future.exception()), str(error).partition(" at byte ")[0], error.outcome, error.details

    claim, nested = direct.claim(direct.post("x"), lease=HOUR), json.loads("[" * 200 + "]" * 200)
    *shared, good = together(client, proxy, [*bad_calls(client), partial(client.post, "good")])
    assert good.result().name == "good" and direct.count() == 3
    proxy.lack_exchanges()
    with ThreadPoolExecutor(1) as thread:
        alone = [thread.submit(call) for call in bad_calls(connect(proxy.url, direct.board, timeout=TIMEOUT))]
    assert list(map(described, shared)) == list(map(described, alone))


def test_when_a_proxy_refuses_the_shared_request_each_call_takes_its_own_route(client, proxy, direct):
    def refuse_exchanges():
        proxy.answers = lambda _, path: (413, b"<html>") if path == "/v1/exchange" else None

    futures = together(client, proxy, [*posts(client, "ab"), client.claim_next], meanwhile=refuse_exchanges)
    assert [bool(each.result()) for each in futures] == [True] * 3 and direct.count() == 3


def test_calls_whose_shared_request_is_denied_each_raise_their_own_error(client, proxy):
    def deny():
        proxy.answers = lambda *_: (403, b'{"error":{"code":"forbidden"}}')

    one, other = (post.exception() for post in together(client, proxy, posts(client, "ab"), meanwhile=deny))
    assert type(one) is type(other) is errors.Forbidden and one is not other


def test_some_calls_neither_wait_for_others_nor_hold_them_up(client, proxy, direct):
    def calls(name):
        return [
            partial(client.post, name, "x" * 10_000),
            partial(client.post_many, [NewJob(name)], idempotency_key=f"{direct.board}-{name}"),
            partial(client.using(timeout=HOUR).post, name),
            partial(client.claim_next, name=name, wait=TIMEOUT),
        ]

    together(client, proxy, posts(client, "a"), meanwhile=lambda: [call() for call in calls("prompt")])
    for call in calls("slow"):
        with ThreadPoolExecutor(1) as thread, holding(proxy, b"slow") as is_held:
            slow = thread.submit(call)
            assert is_held.wait(TIMEOUT) and client.post("small") and not slow.done()


def test_claims_of_large_jobs_go_alone_and_those_that_a_full_answer_leaves_over_are_sent_again(client, proxy, direct):
    direct.post_many([NewJob("x", "x" * 250_000)] * 8)
    futures = together(client, proxy, [partial(client.claim_next, name="x", lease=HOUR)] * 7)
    assert len({each.result()[0] for each in futures}) == 7 and sizes(proxy) == [1, 7, 1, 1]
    together(client, proxy, posts(client, "a"), meanwhile=lambda: client.claim_next(name="x")[0])


def test_callers_that_post_again_at_once_keep_sharing(proxy, direct):
    async def main():
        async def post_twice():
            for _ in range(2):
                await client.post("x")

        client = jobboard.AsyncClient(proxy.url, direct.board, timeout=TIMEOUT)
        await asyncio.gather(*(post_twice() for _ in range(8)))

    asyncio.run(main())
    assert sizes(proxy) == [1, 8, 7]


def test_a_crowd_is_split_into_requests_that_the_cluster_takes(proxy, direct):
    async def main():
        client = jobboard.AsyncClient(proxy.url, direct.board, timeout=TIMEOUT)
        return await asyncio.gather(*(client.post("x", number) for number in range(1500)))

    assert [job.details for job in asyncio.run(main())] == list(range(1500)) and direct.count() == 1500
    assert len(operations(proxy)) == 1500 and len(proxy.requests) < 20


@pytest.mark.parametrize("has_arrays", [False, True])
def test_a_cancelled_coroutine_neither_stops_nor_doubles_the_calls_that_it_was_sending(proxy, direct, has_arrays):
    async def main():
        client = jobboard.AsyncClient(proxy.url, direct.board, timeout=TIMEOUT)
        await client.claim_next()
        proxy.requests.clear()
        first, sender, early, other, last = (asyncio.create_task(client.post(name)) for name in "abcde")
        await asyncio.sleep(0)
        early.cancel()
        await first
        await asyncio.to_thread(is_held.wait, TIMEOUT)
        proxy.drops = lambda *_: False
        sender.cancel()
        return await other, await last

    if has_arrays:
        proxy.lack_exchanges()
    with holding(proxy, b'"name":"b"') as is_held:
        assert [(job.name, job.duplicate) for job in asyncio.run(main())] == [("d", False), ("e", False)]
    assert [job.name for job in direct.jobs()] == list("abde") and sizes(proxy) == ([1, 3, 1, 1] if has_arrays else [1, 3, 3])


@pytest.mark.parametrize("cancelled", [0, 1], ids=["the sender", "another"])
def test_the_jobs_of_a_cancelled_claim_are_given_back_by_a_call_that_shared_its_request(proxy, direct, cancelled):
    async def main():
        client = jobboard.AsyncClient(proxy.url, direct.board, timeout=TIMEOUT)
        first = asyncio.create_task(client.post("other"))
        claims = [asyncio.create_task(client.claim_next(name="x", lease=HOUR, boards=[direct.board])) for _ in range(2)]
        with holding(proxy, b"claim_next") as is_held:
            await first
            await asyncio.to_thread(is_held.wait, TIMEOUT)
            claims[cancelled].cancel()
            await asyncio.wait([claims[cancelled]])
        kept = await claims[1 - cancelled]
        await asyncio.to_thread(wait_for, lambda: list(direct.jobs(state="claimed")) == kept)

    jobs = direct.post_many([NewJob("x")] * 2)
    asyncio.run(main())
    assert direct.get(jobs[cancelled]).claims == 0


def test_a_thread_gets_its_claim_although_the_one_that_sent_it_is_interrupted(proxy, direct):
    def interrupt(*_):
        # A handler's own call must not wait for the request that it has interrupted.
        proxy.drops = lambda *_: False
        client.post("from the handler")
        raise Interrupted

    def drops(_, __, body, ___):
        if b"first" in body:
            wait_for(lambda: waiting() == 1)
            claims.append(threads.submit(client.claim_next, name="x", lease=HOUR))
            wait_for(lambda: waiting() == 2)
            return False
        signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)
        return is_over.wait(TIMEOUT)

    direct.post_many([NewJob("x")] * 2)
    client, claims, is_over = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT), [], threading.Event()
    proxy.drops, handler = drops, signal.signal(signal.SIGUSR1, interrupt)
    with ThreadPoolExecutor(2) as threads:
        try:
            threads.submit(client.post, "first")
            wait_for(lambda: proxy.requests)
            with pytest.raises(Interrupted):
                client.post("interrupted")
        finally:
            is_over.set()
            signal.signal(signal.SIGUSR1, handler)
    assert claims[0].result() == list(direct.jobs(state="claimed")) and sizes(proxy) == [1, 2, 1, 2]


@pytest.mark.long
@pytest.mark.parametrize("patch", ["gevent.monkey.patch_all", "eventlet.monkey_patch"])
@pytest.mark.parametrize("has_green_locks", [pytest.param(True, marks=pytest.mark.proof), False])
def test_greenlets(project, direct, patch, has_green_locks):
    library = patch.partition(".")[0]
    program = f"""\
        import {patch.rpartition(".")[0]}
        {patch}(thread={has_green_locks})
        import jobboard
        client = jobboard.Client({direct.urls[0]!r}, {direct.board!r}, timeout={HOUR})
        for each in [{library}.spawn(client.post, "x") for _ in range(20)]:
            each.{"get" if library == "gevent" else "wait"}()
        """
    project.write("user.py", program)
    status, output = project.run("user.py")
    assert (status, direct.count()) == (0, 20), output
