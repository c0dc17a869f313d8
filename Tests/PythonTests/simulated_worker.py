"""A worker's core among simulated tasks, threads and a cluster, in virtual time. `World(seed).run()` checks its promises."""

import heapq
import itertools
import math
import random
from collections import Counter
from dataclasses import dataclass, replace
from types import SimpleNamespace

from jobboard import errors
from jobboard._core.endings import Abandon, Consume
from jobboard._core.workflows import Suspend
from jobboard._worker import quarantine
from jobboard._worker.actions import Activity, Work
from jobboard._worker.core import WorkerCore
from jobboard._worker.crashes import Crashed
from jobboard._worker.settings import WorkerSettings
from jobboard._worker.turns import Turn
from jobboard.models import Job

INF = math.inf


@dataclass(eq=False)
class Posted:
    """A job as the cluster has it, and how its task behaves."""

    uuid: str
    needs: float
    timeout: float = INF
    is_async: bool = False
    blocks_loop: bool = False
    #: Seconds from being told to end until it returns.
    cleans_up: float = 0
    is_urgent: bool = False
    waits_for_jobs: bool = False
    lost_claims: int = 0
    max_lost_claims: int | None = None
    not_before: float = 0
    #: Seconds for which each of its next runs suspends it. With 0, the report's own claim may bring it back.
    suspensions: tuple[float, ...] = ()
    claim: Job | None = None
    is_marked: bool = False
    is_done: bool = False


class World:
    def __init__(self, seed):
        self.random = pick = random.Random(seed)
        is_supervised = pick.random() < 0.7
        self.settings = WorkerSettings(
            concurrency=pick.choice([1, 2, 3, 8]),
            prefetch=pick.choice([None, None, 0, 4]),
            ttl=3,
            grace=pick.choice([0, 2.5]),
            until_idle=pick.choice([None, 0, 0.3]),
            is_supervised=is_supervised,
            quota=pick.choice([INF, INF, INF, 7]) if is_supervised else INF,
            memory=1,
        )
        self.now, self.events, self.order, self.seen = 0.0, [], itertools.count(1), Counter()
        self.core = WorkerCore(self.settings, 0)
        odd = pick.choice([0, 0.1, 0.5])
        self.jobs = [self.draw(str(index), pick.random() < odd) for index in range(pick.choice([3, 10, 30]))]
        #: Claims that the core was given and has not reported, and the handlers that have not returned.
        self.owed, self.handlers = set(), {}
        self.started = set()
        self.claiming = self.reporting = self.gathering = self.tick = self.blocker = self.alone = None
        self.stalled_until = self.others_until = self.claims = 0
        self.stopped, self.is_retired, self.turn = INF, False, Turn.SHARED
        self.error_rate = pick.choice([0, 0, 0.15])
        for fault in pick.choices([self.release, self.release, self.expire, self.stop, self.yield_turn], k=pick.randrange(4)):
            self.after(pick.choice([0.03, 0.3, 3]) * pick.random(), fault)
        if is_supervised and pick.random() < 0.15:
            self.after(pick.random(), pick.choice([self.stall, self.stall, lambda: self.step(self.core.measured, 2)]))

    def draw(self, uuid, is_odd):
        pick = self.random
        job = Posted(uuid, pick.choice([0.0002, 0.0002, 0.0002, 0.01]), pick.choice([INF, 3]), pick.random() < 0.3)
        job.suspensions = pick.choice([(), (), (), (0,), (0, 0.002, 0), (0.4,)])
        if is_odd:
            job.needs = pick.choice([0.2, 0.7, 0.7, 3.5 if job.timeout == INF else INF])
            job.cleans_up = pick.choice([0, 0.5, 2, 8])
            job.blocks_loop = job.is_async and self.settings.is_supervised and job.needs > 1 and pick.random() < 0.5
            job.is_urgent, job.waits_for_jobs = pick.random() < 0.2, pick.random() < 0.1
            job.lost_claims, job.not_before = pick.choice([0, 0, 0, 1, 2]), pick.choice([0, 0, pick.random()])
            job.max_lost_claims = pick.choice([None, 4])
        return job

    def run(self):
        self.plan_tick(0)
        while not self.core.is_over:
            due, _, event = heapq.heappop(self.events)
            self.now = max(due, self.stalled_until)
            event()
            assert self.now < 400, "the worker makes no progress"
            assert self.now < max(self.stopped + self.settings.grace, self.stalled_until) + 2.3, "the worker does not stop"
            if self.settings.until_idle is None and self.stopped == INF and all(job.is_done for job in self.jobs):
                self.stop()
        if self.now < self.core.deadline and not self.error_rate:
            assert not self.owed, "the worker has left a claim behind"
        if self.stopped == INF and not (self.is_retired or self.core.error or self.seen["lost"]):
            assert all(job.is_done or job.not_before for job in self.jobs), "the worker is idle beside a job"
        return self.seen

    def after(self, seconds, event):
        heapq.heappush(self.events, (self.now + seconds, next(self.order), event))

    def step(self, event, *arguments):
        for action in event(*arguments, self.now):
            self.seen[action[0]] += 1
            self.perform(action)
        core = self.core
        held = [work.job for work in (*core.waiting, *core._reading, *core.running.values())]
        held += [ending.claim for ending in core.outbox.waiting + core.outbox.sent]
        assert len(held) == len(self.owed) and self.owed == {job.fence for job in held}, "a claim is leaked or held twice"
        assert len(core.running) <= self.settings.concurrency and self.claims <= self.settings.quota

    def perform(self, action):
        match action:
            case "claim", count, wait, failures:
                assert self.claiming is None and count > 0 and self.stopped == INF and not self.is_retired
                self.claiming = action
                self.after(0.001 + 0.1 * failures, lambda end=self.now + wait: self.serve_claim(count, end))
            case "report", endings, count:
                assert self.reporting is None and endings and not (count and self.stopped < INF)
                self.reporting, self.gathering = (endings, count), None
                self.after(self.random.choice([0.001, 0.004, 0.03]), self.serve_report)
            case "gather", seconds:
                assert self.reporting is None, "it would replace the report"
                self.gathering = action
                self.after(seconds, lambda: self.gathering is action and self.step(self.core.gathered))
            case "start", work:
                self.start(work)
            case "read", work:
                self.after(self.random.choice([0.001, 0.001, 0.3]), lambda: self.serve_read(work))
            case "time_out", work:
                self.step(self.core.timed_out, work, Abandon(work.job, failure="timeout"))
            case "end", work:
                self.handlers[work].told = self.now
                if not work.run.blocks_loop:
                    self.after(work.run.cleans_up, lambda: self.finish(work, Abandon(work.job)))
            case "forget", work:
                assert self.now >= self.end_of_cleanup(work), "a task had no time to clean up"
            case "retire", _:
                self.is_retired = True
            case ("tick",):
                self.plan_tick(0)

    # The worker's threads.

    def plan_tick(self, seconds):
        self.tick = tick = object()
        self.after(seconds, lambda: self.tick is tick and self.look())

    def look(self):
        wants_alone, is_busy = self.core.turn_needs
        if self.now < self.others_until:
            assert is_busy or not self.owed, "a claim would be lost with another process's suspect"
            self.turn = Turn.WAIT
        else:
            self.turn = self.random.choice([self.turn if self.turn is Turn.ALONE else Turn.NEXT, Turn.ALONE])
            self.turn = self.turn if wants_alone else Turn.SHARED
        activities = {
            work: Activity(each.began, each.is_isolated, each.is_on_loop and each.began < INF, work is self.blocker, each.waits)
            for work, each in self.handlers.items()
        }
        self.step(self.core.tick, activities, self.now - self.handlers[self.blocker].began if self.blocker else 0, self.turn)
        assert self.turn is not Turn.WAIT or not self.core.waiting, "a job is held while another process has the turn"
        self.plan_tick(max(self.core.next_tick - self.now, 0.0005))

    def end_of_cleanup(self, work):
        is_free = work.verdict is None and work.timeout == INF
        return self.handlers[work].told + max(1, self.settings.grace if is_free else 0)

    def start(self, work):
        job = work.run
        assert self.stopped == INF and self.turn in (Turn.SHARED, Turn.ALONE), "a job has started when none may"
        for other in self.handlers:
            if other.run is job:
                # Without a supervisor, nothing can end a thread.
                assert not self.settings.is_supervised and self.now >= self.end_of_cleanup(other), "a job has two runs"
        self.check_quarantine(work)
        self.started.add(work.job.fence)
        is_isolated = self.settings.is_supervised and (job.is_marked or work.job.lost_claims >= 2)
        is_on_loop = job.is_async and not is_isolated
        self.handlers[work] = SimpleNamespace(
            began=INF, told=INF, is_isolated=is_isolated, is_on_loop=is_on_loop, waits=job.waits_for_jobs
        )
        self.after(0.0001, lambda: self.begin(work))

    def check_quarantine(self, work):
        if self.alone is not None and self.alone[0] in self.core.running.values():
            assert self.now >= self.alone[1] or self.alone[0].run.waits_for_jobs, "a job runs beside a suspect"
        if work.job.lost_claims >= 2:
            if self.owed == {work.job.fence} and self.turn is Turn.ALONE:
                self.alone = work, self.now + quarantine._FIRST_LIMIT
                self.seen["alone"] += 1
            else:
                is_excused = self.now >= quarantine._FIRST_LIMIT or any(job.waits_for_jobs for job in self.jobs)
                assert is_excused, "a suspect runs beside other jobs"

    def begin(self, work):
        if (handler := self.handlers.get(work)) is None:
            return
        if handler.is_on_loop and self.blocker is not None:
            return self.after(0.25, lambda: self.begin(work))
        handler.began, job = self.now, work.run
        if handler.is_on_loop and job.blocks_loop:
            self.blocker = work
        if handler.is_isolated and job.needs > job.timeout:
            self.after(job.timeout, lambda: self.finish(work, Abandon(work.job, failure="timeout")))
        elif job.needs < INF:
            self.after(job.needs, lambda: self.finish(work, Suspend(work.job, "s") if job.suspensions else Consume(work.job)))

    def finish(self, work, ending):
        if (handler := self.handlers.get(work)) is None:
            return
        if handler.is_on_loop and self.blocker not in (None, work):
            return self.after(0.25, lambda: self.finish(work, ending))
        self.blocker = None if self.blocker is work else self.blocker
        del self.handlers[work]
        self.step(self.core.finished, work, ending, handler.began)

    # The cluster.

    def claim(self, count):
        works = []
        for job in self.jobs:
            if len(works) < count and not job.is_done and job.claim is None and job.not_before <= self.now:
                job.claim = Job.__new__(Job)
                vars(job.claim).update(uuid=job.uuid, board="b", name="t", owner="w", state="CLAIMED", fence=next(self.order))
                vars(job.claim).update(lost_claims=job.lost_claims, max_run=None if job.timeout == INF else job.timeout + 15)
                vars(job.claim).update(max_lost_claims=job.max_lost_claims)
                works.append(Work(job.claim, job, job.timeout, job.is_async, job.is_urgent))
                works[-1].is_partial = bool(job.suspensions) and self.random.random() < 0.2
                if job.claim.max_run:
                    self.after(job.claim.max_run, lambda job=job, claim=job.claim: job.claim is claim and self.overrun(job))
        return works

    def overrun(self, job):
        # The worker can't help it if its reports don't arrive.
        assert self.error_rate, "an innocent job is blamed, at its max_run"
        self.lose(job)

    def deliver(self, event, works, *arguments):
        self.owed.update(work.job.fence for work in works)
        self.claims += len(works)
        self.step(event, *arguments, works)
        for work in works:
            if work.run.claim is not work.job:
                self.step(self.core.lost, work.job)

    def serve_claim(self, count, end):
        if self.random.random() < self.error_rate / 4:
            self.claiming = None
            return self.step(self.core.claim_failed, errors.Unavailable("no leader"), True)
        if not (works := self.claim(count)) and self.now < end:
            return self.after(0.15, lambda: self.serve_claim(count, end))

        def answer():
            self.claiming = None
            self.deliver(self.core.claimed, works)

        self.after(self.random.choice([0.001, 0.02]), answer)

    def serve_read(self, work):
        is_read = work.run.claim is work.job and self.random.random() > 0.2
        self.claims -= not is_read
        self.step(self.core.was_read, work, replace(work, is_partial=False) if is_read else None)

    def serve_report(self):
        endings, count = self.reporting
        is_cut_off = self.random.random() < self.error_rate
        failed = dict.fromkeys(endings, errors.Unavailable("no leader")) if is_cut_off else {}
        for ending in endings if not is_cut_off or self.random.random() < 0.5 else ():
            self.apply(ending)
        works = [] if is_cut_off else self.claim(count)

        def answer():
            self.reporting = None
            self.owed -= {ending.claim.fence for ending in endings if ending not in failed}
            self.deliver(self.core.reported, works, failed, [])

        self.after(0.001, answer)

    def apply(self, ending):
        job = self.jobs[int(ending.claim.uuid)]
        if job.claim is not ending.claim:
            return
        job.claim = None
        assert ending._is_unstarted == (ending.claim.fence not in self.started), "claims and runs are counted differently"
        if isinstance(ending, Consume):
            job.is_done = True
        elif isinstance(ending, Suspend):
            seconds, job.suspensions = job.suspensions[0], job.suspensions[1:]
            job.not_before = seconds and self.now + seconds
        elif ending._fields["failure"] is not None:
            assert job.needs > job.timeout, "an innocent job is blamed"
            job.is_done = True
        elif ending._fields["delay_ms"]:
            job.not_before = self.now + ending._fields["delay_ms"] / 1000
            self.seen["delayed"] += 1
        job.is_marked |= isinstance(ending, Crashed)
        self.seen[type(ending).__name__] += 1

    # Faults.

    def lose(self, job):
        claim, job.claim = job.claim, None
        self.seen["lost"] += 1
        self.after(self.random.random(), lambda: self.step(self.core.lost, claim))

    def release(self):
        if claimed := [job for job in self.jobs if job.claim is not None]:
            self.lose(self.random.choice(claimed))

    def expire(self):
        for job in self.jobs:
            if job.claim is not None:
                job.lost_claims = min(job.lost_claims + 1, 2)
                self.lose(job)

    def stop(self):
        self.stopped = min(self.stopped, self.now)
        self.core.stop(self.stopped + self.settings.grace)

    def stall(self):
        """A task holds the GIL."""
        self.stalled_until = self.now + self.random.choice([0.5, 2, 4])

    def yield_turn(self):
        """Another process runs a suspect."""
        self.others_until = self.now + self.random.choice([0.3, 2])
