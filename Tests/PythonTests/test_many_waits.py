"""Waits for many jobs share a few connections."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from balancer import Balancer
from jobboard import Consume, NewJob, errors
from jobboard._core import awaiting, calls
from jobboard._nodes import wait_for
from support import HOUR, refusing_url


@pytest.fixture
def all_share(monkeypatch):
    monkeypatch.setattr(awaiting, "MAX_ALONE", 0)
    monkeypatch.setattr(awaiting, "_RECHECK", 10 * HOUR)


def reads(proxy):
    return sum("/jobs/" in path for _, path, *_ in proxy.requests)


def test_hundreds_of_tasks_get_their_own_results_over_few_connections(direct, monkeypatch):
    async def main(balancer):
        async with jobboard.AsyncClient(balancer.url, direct.board, timeout=HOUR) as client:
            waits = asyncio.gather(*map(client.wait, jobs))
            await asyncio.to_thread(wait_for, lambda: all(balancer.sent(job.uuid.encode()) for job in jobs[-20:]))
            direct.finish(Consume(job, job.details) for job in direct.claim_next(len(jobs)))
            assert [job.result for job in await waits] == list(range(len(jobs)))

    monkeypatch.setattr(awaiting, "_RECHECK", 10 * HOUR)
    monkeypatch.setattr(calls.Request, "may_be_copied", False)
    jobs = direct.post_many(NewJob("x", number) for number in range(300))
    with Balancer(lambda _: direct.urls[0]) as balancer:
        asyncio.run(main(balancer))
    assert len(balancer.links) < 100 and not awaiting._SharedWaits.all


def test_a_shared_wait_ends_as_a_lone_one_does(client, proxy, direct, all_share):
    done, cancelled, idle = direct.post_many([NewJob("x")] * 3)
    with ThreadPoolExecutor(2) as threads:
        waits = [threads.submit(client.wait, job) for job in (done, cancelled)]
        wait_for(lambda: reads(proxy) >= 2)
        direct.consume(direct.claim(done), 7), direct.cancel(cancelled)
        assert [(wait.result().state, wait.result().result) for wait in waits] == [("COMPLETE", 7), ("TRASHED", None)]
    assert (client.wait(idle, 0.1).state, client.wait(done).result) == ("UNCLAIMED", 7)
    with pytest.raises(errors.NotFound):
        client.wait("0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21")


def test_in_an_outage_the_waits_fail_together(all_share, monkeypatch):
    async def main(url):
        async with jobboard.AsyncClient(url, timeout=0.2) as client:
            waits = [client.wait("0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21") for _ in range(200)]
            assert {type(each) for each in await asyncio.gather(*waits, return_exceptions=True)} == {errors.Unavailable}

    sent = []
    monkeypatch.setattr(calls, "get", lambda *arguments, get=calls.get: sent.append(1) or get(*arguments))
    with refusing_url() as url:
        asyncio.run(main(url))
    assert len(sent) < 100
