"""Jobs that have lost claims, in a whole container in virtual time: the real cores and turns, and a job that may kill it all."""

import itertools
import logging
import math
import random
from dataclasses import dataclass

import pytest
from jobboard._core.endings import Consume
from jobboard._worker import quarantine
from jobboard._worker.actions import Activity, Work
from jobboard._worker.core import WorkerCore
from jobboard._worker.settings import WorkerSettings
from jobboard._worker.turns import TurnRequest, Turns
from jobboard.models import Job

STEP, SLOTS, DAY = 0.25, 32, 86_400


@dataclass(eq=False)
class Posted:
    seconds: float
    lost_claims: int = 0
    limit: int | None = None
    #: After its seconds, it kills the container.
    is_killer: bool = False
    not_before: float = 0
    state: str = "UNCLAIMED"
    started: float = math.inf


class Process:
    def __init__(self, container, slots):
        self.container, self.request, self.order = container, TurnRequest(), 0
        self.core = WorkerCore(WorkerSettings(slots, 30, 30, None, is_supervised=True), container.now)
        #: When each run began; and the requests in flight, of which a claim is its count and its end.
        self.runs, self.claim, self.report = {}, None, None

    def tell(self, event, *arguments):
        now = self.container.now
        for action in event(*arguments, now):
            match action:
                case "claim", count, wait, _:
                    self.claim = count, now + wait
                case "report", endings, count:
                    self.report = endings, count
                case "gather", _:
                    self.tell(self.core.gathered)
                case "start", work:
                    self.runs[work], work.run.started = now, min(work.run.started, now)

    def step(self):
        core, container, now = self.core, self.container, self.container.now
        activities = {work: Activity(began, True, False, False, False) for work, began in self.runs.items()}
        self.tell(core.tick, activities, 0, self.request.answer(self.order, *core.turn_needs))
        for work in [work for work, began in self.runs.items() if now >= began + work.run.seconds]:
            if work.run.is_killer:
                container.is_dead = True
                return
            self.tell(core.finished, work, Consume(work.job), self.runs.pop(work))
        if self.report:
            (endings, count), self.report = self.report, None
            works = container.claim(count)
            for ending in endings:
                container.jobs[int(ending.claim.uuid)].state = "COMPLETE" if isinstance(ending, Consume) else "UNCLAIMED"
            self.tell(core.reported, {}, [], works)
        if self.claim and ((works := container.claim(self.claim[0])) or now >= self.claim[1]):
            self.claim = None
            self.tell(core.claimed, works)


class Container:
    def __init__(self, jobs, processes, seed=0):
        self.jobs, self.count, self.random = jobs, processes, random.Random(seed)
        self.now, self.fences = 0.0, itertools.count(1)
        self.restart()

    def restart(self):
        self.processes = {key: Process(self, SLOTS // self.count) for key in range(self.count)}
        self.turns, self.is_dead = Turns(), False
        for job in (job for job in self.jobs if job.state == "CLAIMED"):
            job.lost_claims += 1
            job.state = "TRASHED" if job.lost_claims == (16 if job.limit is None else job.limit) else "UNCLAIMED"
            # A backoff, which changes their order.
            job.not_before = self.now + self.random.uniform(0, 2)

    def claim(self, count):
        works = []
        for index, job in enumerate(self.jobs):
            if len(works) < count and job.state == "UNCLAIMED" and job.not_before <= self.now:
                job.state = "CLAIMED"
                fields = {"lost_claims": job.lost_claims, "max_lost_claims": job.limit, "fence": next(self.fences)}
                claim = Job.from_json({"uuid": str(index), "board": "b", "name": "t", "owner": "w", **fields})
                works.append(Work(claim, job, math.inf, False, False))
        return works

    def run_until(self, condition):
        while not condition():
            assert self.now < DAY, "the worker makes no progress"
            self.now += STEP
            for process in self.processes.values():
                process.step()
            for key, order in self.turns.orders({key: each.request for key, each in self.processes.items()}, ()).items():
                self.processes[key].order = order
            if self.is_dead:
                self.restart()


@pytest.fixture(autouse=True)
def quiet(monkeypatch):
    monkeypatch.setattr(logging.getLogger("jobboard.worker"), "disabled", True)


@pytest.mark.parametrize("processes", [1, 4])
@pytest.mark.parametrize("lost_claims", [2, 3, 7])
@pytest.mark.parametrize(("count", "seconds"), [(8, DAY), (100, 2), (20, 11)])
def test_jobs_that_have_lost_machines_hold_others_back_for_less_than_30_s(processes, lost_claims, count, seconds):
    suspects = [Posted(seconds, lost_claims) for _ in range(count)]
    others = [Posted(1, not_before=second) for second in range(0, 60, 5)]
    Container(suspects + others, processes).run_until(lambda: all(job.started < DAY for job in suspects + others))
    assert max(job.started for job in suspects) < 30 + (seconds if count > SLOTS else 0) * 3
    assert max(job.started - job.not_before for job in others) < 30


def test_suspects_that_trickle_in_beside_a_long_job_leave_most_of_the_time_to_others():
    suspects = [Posted(1, 2, not_before=second) for second in range(5, 600, 7)]
    others = [Posted(1, not_before=second) for second in range(0, 600, 2)]
    Container([Posted(DAY), *suspects, *others], 1).run_until(lambda: others[-1].started < DAY)
    delays = sorted(job.started - job.not_before for job in others)
    assert delays[-1] < 30 and delays[len(delays) * 2 // 3] < 1


def find_killer(seed):
    """Returns the jobs once all have ended. The killer is among long and short ones."""
    pick = random.Random(seed)
    limit, killer = pick.choice([None, None, 3, 6]), Posted(pick.choice([0.5, 5, 40]), is_killer=True)
    others = [Posted(pick.choice([1, 1, 8, 50]), limit=limit) for _ in range(pick.choice([3, 12]))]
    killer.limit, jobs = pick.choice([limit, None]), pick.sample([killer, *others], len(others) + 1)
    Container(jobs, pick.choice([1, 2, 4]), seed).run_until(lambda: all(job.state in ("COMPLETE", "TRASHED") for job in jobs))
    return killer, others


@pytest.mark.parametrize("seeds", [30, pytest.param(600, marks=[pytest.mark.long, pytest.mark.proof])])
def test_only_the_job_that_kills_the_container_is_trashed(seeds):
    for seed in range(seeds):
        killer, others = find_killer(seed)
        assert killer.state == "TRASHED" and {job.state for job in others} == {"COMPLETE"}, f"seed {seed}"


def test_a_brief_quarantine_alone_would_trash_innocent_jobs(monkeypatch):
    monkeypatch.setattr(quarantine, "_is_near_trash", lambda _: False)
    assert any(job.state == "TRASHED" for seed in range(30) for job in find_killer(seed)[1])
