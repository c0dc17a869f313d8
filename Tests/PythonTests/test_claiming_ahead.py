"""Without `prefetch`, a worker claims ahead while its tasks are short."""

import argparse
import threading

import jobboard
import pytest
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._worker import command, prefetch
from jobboard._worker.prefetch import AdaptivePrefetch
from support import HOUR, operations, working


def after(ahead, rounds=50, *, task=0.0001, wait=0.0, got=8, now=0):
    for _ in range(rounds):
        ahead.ran(wait, task)
        ahead.replaced(8, got, 0.002, now)
    return ahead.size


def test_it_needs_short_tasks_short_waits_and_enough_jobs():
    assert [after(AdaptivePrefetch(None, *each)) for each in ((8, 492), (8, 20), (600, -100))] == [120, 20, 0]
    for change in ({"task": 0.003}, {"wait": 0.03}, {"got": 0}):
        after(ahead := AdaptivePrefetch(None, 8, 492))
        assert after(ahead, **change) == 0


def test_long_tasks_that_keep_coming_between_short_ones_suspend_it_ever_longer():
    ahead, overshoots = AdaptivePrefetch(None, 8, 492), 0
    for second in range(600):
        if after(ahead, 2, now=second):
            ahead.overshot(second)
            overshoots += 1
    assert 10 < overshoots < 20


@pytest.fixture
def eager(monkeypatch):
    """However slow the machine is, tasks count as short."""
    monkeypatch.setattr(AdaptivePrefetch, "are_tasks_short", True)
    monkeypatch.setattr(prefetch, "LONGEST_WAIT", HOUR)


@pytest.mark.parametrize(
    ("arguments", "policy", "is_ahead"),
    [([], {"weight": 2}, True), (["--prefetch", "0"], {"weight": 2}, False), ([], {"running": 100}, False)],
)
def test_not_with_prefetch_0_or_for_a_limited_group(eager, proxy, direct, arguments, policy, is_ahead):
    command.add_arguments(parser := argparse.ArgumentParser())
    app = jobboard.App()
    direct.set_group("g", **policy)
    direct.post_many([app.task(name="t", group="g")(lambda: None).job()] * 12)
    jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)
    with working(app, concurrency=2, prefetch=parser.parse_args(arguments).prefetch):
        wait_for(lambda: direct.count() == 0)
    assert (max(each.get("count", 0) for each in operations(proxy)) > 2) == is_ahead


def test_jobs_that_wait_behind_a_long_one_are_abandoned(eager, direct, monkeypatch):
    app, release = jobboard.App(), threading.Event()
    short, long = app.task(name="short")(lambda: None), app.task(name="long")(lambda: release.wait(TIMEOUT))
    direct.post_many([*[short.job()] * 20, long.job(), *[short.job()] * 20])
    with working(app, concurrency=1):
        try:
            wait_for(lambda: direct.status().complete == 20 and direct.count("claimed") > 1)
            monkeypatch.setattr(prefetch, "LONGEST_WAIT", 0.05)
            wait_for(lambda: direct.count("claimed") == 1)
        finally:
            release.set()
        wait_for(lambda: direct.count() == 0)
    assert {(job.failures, job.claims) for job in direct.jobs(state="complete")} == {(0, 1)}
