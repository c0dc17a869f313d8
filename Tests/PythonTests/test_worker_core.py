"""The worker's decisions, with seeded events in virtual time."""

import logging
from collections import Counter

import pytest
from jobboard._worker import core, quarantine, watch
from jobboard._worker.settings import WorkerSettings
from simulated_worker import World


@pytest.fixture(autouse=True)
def brisk(monkeypatch):
    monkeypatch.setattr(quarantine, "_FIRST_LIMIT", 3)
    monkeypatch.setattr(quarantine, "_BRIEF_LIMIT", 3)
    logging.disable()
    yield
    logging.disable(logging.NOTSET)


def simulate(seeds):
    seen = Counter()
    for seed in seeds:
        try:
            seen += World(seed).run()
        except AssertionError as error:
            raise AssertionError(f"seed {seed}: {error}") from error
    return seen


@pytest.mark.parametrize("seeds", [300, pytest.param(100_000, marks=[pytest.mark.long, pytest.mark.proof])])
def test_no_job_runs_twice_no_claim_leaks_and_no_innocent_job_is_blamed(seeds):
    seen = simulate(range(seeds))
    print(dict(seen))
    kinds = ("Consume", "Suspend", "Crashed", "time_out", "forget", "retire", "lost", "alone", "delayed", "read")
    assert all(seen[each] for each in kinds)


def test_jobs_that_arrive_after_an_interrupt_do_not_start():
    world = World(0)
    world.core.is_over = True
    assert (works := world.claim(1)) and "start" not in [action[0] for action in world.core.claimed(works, 0)]


def test_a_large_process_says_once_that_it_is_replaced(caplog):
    logging.disable(logging.NOTSET)
    caplog.set_level("INFO", "jobboard.worker")
    worker = core.WorkerCore(WorkerSettings(8, 30, 30, None, memory=100, is_supervised=True), 0)
    assert [("retire", False) in worker.measured(memory, 0) for memory in (100, 101, 102)] == [False, True, False]
    assert caplog.text.count("replacing it") == 1


@pytest.mark.parametrize(
    ("owner", "name", "mistake", "symptom"),
    [
        (core.WorkerCore, "_abandon", lambda self, _: self.waiting.clear(), "a claim is leaked"),
        (core.WorkerCore, "_let_run_again", lambda self, _: self._current.clear(), "a job has two runs"),
        (watch, "_BLOCKED", 100, "an innocent job is blamed"),
        (watch.Watch, "_end_of_cleanup", lambda self, work, *_: work.told_to_end + 1, "no time to clean up"),
        (quarantine.Quarantine, "is_needed_by", lambda *_: False, "a suspect runs beside other jobs"),
    ],
)
def test_the_simulation_finds_a_mistake(monkeypatch, owner, name, mistake, symptom):
    monkeypatch.setattr(owner, name, mistake)
    with pytest.raises(AssertionError, match=symptom):
        simulate(range(2000))
