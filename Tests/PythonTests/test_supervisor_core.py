"""The supervisor's decisions in virtual time: seeded runs, and the cases that those leave out."""

import logging
import signal
from collections import Counter

import pytest
from jobboard._worker.blame import Exit, Snapshot, State
from jobboard._worker.pool import Pool
from jobboard._worker.settings import WorkerSettings
from jobboard._worker.turns import TurnRequest
from supervision_simulation import World


@pytest.fixture(autouse=True)
def quiet():
    logging.disable()
    yield
    logging.disable(logging.NOTSET)


@pytest.mark.parametrize("runs", [500, pytest.param(100_000, marks=[pytest.mark.long, pytest.mark.proof])])
def test_seeded_runs(runs):
    counts = Counter()
    for seed in range(runs):
        try:
            counts += World(seed).run()
        except AssertionError as error:
            pytest.fail(f"World({seed}).run(): {error}")
    print(f"{runs} seeds, no violation: {dict(counts)}")
    assert counts.keys() == {"turns", "recoveries", "kills", "culprits", "evictions"}


def seen(state=State.SERVING, exit=Exit.NONE, code=None):
    return Snapshot(state, exit, 1, 1000 * (state != State.STARTING), [], TurnRequest(), code, "it died")


def end(pool, key, last, others=None):
    """Returns the actions that follow once the process is gone."""
    pool.step({key: last, **(others or {})}, [], 1)
    last.is_gone = True
    return pool.step({key: last, **(others or {})}, [], 1)


def two_processes(until_idle=None):
    pool = Pool(WorkerSettings(8, 30, 30, until_idle, processes=2))
    assert pool.step({}, [], 1) == [("start", 1, False)]
    assert ("start", 2, False) not in pool.step({1: seen(State.STARTING)}, [], 1)
    assert ("start", 2, True) in pool.step({1: seen()}, [], 1)
    return pool


@pytest.mark.parametrize(("code", "expected"), [(1, 1), (-signal.SIGSEGV, 128 + signal.SIGSEGV)])
def test_an_app_that_cannot_be_loaded_ends_the_worker(code, expected):
    pool = Pool(WorkerSettings(8, 30, 30, None, processes=2))
    pool.step({}, [], 1)
    assert end(pool, 1, seen(State.STARTING, code=code)) == []
    assert pool.is_over and pool.exit_code == expected


@pytest.mark.parametrize(("exit", "is_deliberate"), [(Exit.CLEAN, True), (Exit.NONE, False)])
def test_only_a_deliberate_exit_code_stops_the_other_processes(exit, is_deliberate):
    pool = two_processes()
    assert (("send", 2, signal.SIGTERM) in end(pool, 1, seen(exit=exit, code=6), {2: seen()})) == is_deliberate
    assert pool.exit_code == (6 if is_deliberate else 0)


def test_an_idle_worker_ends_with_its_last_process():
    pool = two_processes(until_idle=0)
    end(pool, 1, seen(exit=Exit.CLEAN, code=0), {2: seen()})
    assert not pool.is_over
    assert end(pool, 2, seen(exit=Exit.CLEAN, code=0)) == [] and pool.is_over


def test_an_idle_worker_looks_again_when_a_crash_has_returned_jobs():
    pool, crashed = two_processes(until_idle=0), seen(code=-signal.SIGKILL)
    end(pool, 1, seen(exit=Exit.CLEAN, code=0), {2: seen()})
    end(pool, 2, crashed)
    assert pool.step({}, [], 100) == [("start", 3, True)]
