"""Concurrent posts share a request, and each still has its own outcome."""

import asyncio
import json
import threading
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from jobboard import errors
from jobboard._core import sharing
from jobboard._nodes import PATIENCE, wait_for
from support import HOUR


@pytest.fixture(autouse=True)
def patient_gathering(monkeypatch):
    monkeypatch.setattr(sharing, "GATHERING", HOUR)


def waiting():
    return sum(len(parts) for parts, _ in list(sharing.Part._lanes.values()))


def sizes(proxy):
    """The number of jobs in each request."""
    return [len(jobs) if isinstance(jobs := json.loads(body), list) else 1 for *_, body in proxy.requests]


def post_together(client, proxy, names, is_lost=False, meanwhile=lambda: None):
    """Holds the answer to one post until the others wait for it. Returns their futures."""
    release = threading.Event()
    proxy.drops = lambda _, __, body, ___: not release.wait(PATIENCE) if b"first" in body else is_lost and not proxy.dropped
    with ThreadPoolExecutor(len(names) + 1) as threads:
        try:
            threads.submit(client.post, "first")
            wait_for(lambda: proxy.requests)
            posts = [threads.submit(client.post, name, number) for number, name in enumerate(names)]
            wait_for(lambda: waiting() == len(names))
            meanwhile()
        finally:
            release.set()
    assert not sharing.Part._lanes
    return posts


@pytest.mark.parametrize("is_lost", [False, True])
def test_each_post_gets_its_own_job_once(client, proxy, direct, is_lost):
    jobs = [post.result() for post in post_together(client, proxy, "abc", is_lost)]
    assert [(job.name, job.details, job.duplicate) for job in jobs] == [("a", 0, False), ("b", 1, False), ("c", 2, False)]
    assert sizes(proxy) == [1, 3, 3][: 2 + is_lost] and direct.count() == 4


def test_a_refused_job_fails_no_other(client, proxy, direct):
    direct.pause(name="paused", posts=True)
    good, invalid, paused = post_together(client, proxy, ["good", "", "paused"])
    assert good.result().name == "good" and direct.count() == 2
    assert (invalid.exception().details["key"], invalid.exception().outcome) == ("name", "not_applied")
    assert isinstance(paused.exception(), errors.Paused)


def test_posts_that_relate_to_other_jobs_wait_for_none(client, proxy):
    def post_with_a_key():
        assert [client.post("x", key="k").duplicate for _ in range(2)] == [False, True]

    post_together(client, proxy, "a", meanwhile=post_with_a_key)
    assert ["Idempotency-Key" in headers for _, _, headers, _ in proxy.requests] == [False, True, True, False]


def test_callers_that_post_again_at_once_keep_sharing(proxy, direct):
    async def main():
        async def post_twice():
            for _ in range(2):
                await client.post("x")

        client = jobboard.AsyncClient(proxy.url, direct.board, timeout=PATIENCE)
        await asyncio.gather(*(post_twice() for _ in range(8)))

    asyncio.run(main())
    assert sizes(proxy) == [1, 8, 1, 6]


def test_a_cancelled_coroutine_neither_stops_nor_doubles_the_posts_that_it_was_sending(proxy, direct):
    async def main():
        client = jobboard.AsyncClient(proxy.url, direct.board, timeout=PATIENCE)
        first, sender, early, other = (asyncio.create_task(client.post(name)) for name in "abcd")
        await asyncio.sleep(0)
        early.cancel()
        await first
        await asyncio.to_thread(is_stored.wait, PATIENCE)
        sender.cancel()
        return await other

    is_stored, is_over = threading.Event(), threading.Event()
    proxy.drops = lambda _, __, body, ___: body.startswith(b"[") and (is_stored.set() or is_over.wait(PATIENCE))
    try:
        assert not asyncio.run(main()).duplicate
    finally:
        is_over.set()
    assert [job.name for job in direct.jobs()] == ["a", "b", "d"] and sizes(proxy) == [1, 2, 1]


@pytest.mark.long
@pytest.mark.parametrize("patch", ["gevent.monkey.patch_all", "eventlet.monkey_patch"])
@pytest.mark.parametrize("has_green_locks", [True, False])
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


def test_consumes_whose_shared_request_is_refused_each_raise_their_own_error(client, proxy, direct):
    direct.post_many([jobboard.NewJob("x")] * 3)
    first, *others = direct.claim_next(3, lease=HOUR)
    release = threading.Event()
    proxy.drops = lambda *_: not release.wait(PATIENCE)
    proxy.answers = lambda _, path: (403, b'{"error":{"code":"forbidden"}}') if path == "/v1/finish" else None
    with ThreadPoolExecutor(3) as threads:
        try:
            threads.submit(client._consume_in_company, first)
            wait_for(lambda: proxy.requests)
            consumes = [threads.submit(client._consume_in_company, job) for job in others]
            wait_for(lambda: waiting() == 2)
        finally:
            release.set()
    one, other = (consume.exception() for consume in consumes)
    assert type(one) is type(other) is errors.Forbidden and one is not other
