"""A worker's decisions: what to claim, start, abandon and report, and when it is done.

Each public method takes an event and the time, and returns actions. Nothing here reads a clock, waits or locks.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Iterable, Mapping

from jobboard._core import calls
from jobboard._core.endings import Abandon, Ending
from jobboard._core.old_clusters import too_old
from jobboard._core.outbox import Outbox
from jobboard._core.requests import is_proxy_limit
from jobboard._worker import watch
from jobboard._worker.actions import Action, Activity, Work
from jobboard._worker.logs import log
from jobboard._worker.names import NameFilter
from jobboard._worker.prefetch import AdaptivePrefetch
from jobboard._worker.quarantine import Quarantine
from jobboard._worker.settings import MAX_CLAIMS, WorkerSettings
from jobboard._worker.turns import Turn
from jobboard.errors import CertificateError, JobboardError, SessionExpired
from jobboard.models import Job

#: Seconds between ticks; that a report waits for running handlers, so that short tasks share one request; and that
#: finished work gets even after the grace period, since it would run again.
_TICK, _GATHERING, _LAST_REPORTS = 0.1, 0.002, 2


class WorkerCore:
    """A job has a slot from the request that may claim it until its ending is sent."""

    #: The claim in flight is only for the tasks that take no batch.
    omits_batch_tasks = False

    def __init__(self, settings: WorkerSettings, now: float) -> None:
        self._settings, self._quota, size = settings, settings.quota, settings.concurrency
        # Jobs that are being reported and their replacements are in the session at the same time.
        self.prefetch = AdaptivePrefetch(settings.prefetch, size, MAX_CLAIMS // 2 - size)
        self._max_replacements = MAX_CLAIMS - size - (settings.prefetch or 0)
        self.quarantine, self.names, self.outbox = Quarantine(now), NameFilter(), Outbox("report jobs")
        self._watch = watch.Watch(settings, now)
        self.waiting: deque[Work] = deque()
        #: The partial ones. Each keeps a slot while its steps are read.
        self._reading: set[Work] = set()
        #: By the `id` of their job, since a cluster that was re-created hands out the same fences again.
        self.running: dict[int, Work] = {}
        #: Reported already, but their handlers have not returned.
        self.stuck: set[Work] = set()
        #: By board and uuid: the run that keeps another of its job from starting.
        self._current: dict[tuple[str, str], Work] = {}
        #: How many jobs the claim and the report in flight may bring, and how long the claim waits for them.
        self._claiming, self._replacing, self._claim_wait = 0, 0, 0.0
        #: The claim in flight was sent without any job, and none has been reported since: it sees all follow-ups.
        self._is_idle = False
        self._is_gathering = self._is_retired = self.is_stopping = self.is_over = False
        self._has_started, self._failures = settings.is_replacement, 0
        self._last_job = self._report_sent = self.next_tick = now
        #: When running handlers are given up, and when the last of them was.
        self.deadline = self._drained = math.inf
        self.error: BaseException | None = None
        self._actions: list[Action] = []

    def tick(self, activities: Mapping[Work, Activity], blocked: float, turn: Turn, now: float) -> list[Action]:
        """Due at `next_tick`. `turn` answers `turn_needs`; the others are for `Watch.look`."""
        for action in self._watch.look(list(self.running.values()), activities, blocked, now):
            if action[0] == "forget":
                self._give_up(action[1])
            else:
                self._actions.append(action)
        is_blocked = bool(self.running) and all(activities[work].waits_for_jobs for work in self.running.values())
        self.quarantine.tick(turn, is_blocked, now)
        if late := [work for work in self.waiting if now >= self._due(work)]:
            self.prefetch.overshot(now)
            self._abandon(late)
        self.next_tick = min(now + _TICK, self._due(self.waiting[0]) if self.waiting else math.inf)
        return self._advance(now)

    @property
    def turn_needs(self) -> tuple[bool, bool]:
        """Whether it wants to be alone, and whether it holds claims or may start a job."""
        return self.quarantine.suspect is not None, not self._is_empty or self.quarantine.turn is Turn.SHARED

    def stop(self, deadline: float) -> None:
        """It takes effect with the next event."""
        if self.running and self.deadline == math.inf:
            log.info("stopping; waiting for running jobs: %d", len(self.running))
        self.deadline = min(self.deadline, deadline)
        self.is_stopping |= deadline != math.inf

    def fail(self, error: BaseException, now: float) -> list[Action]:
        """Stops with an error, unless it is stopping anyway."""
        self._stop_with(error, now)
        return self._advance(now)

    def _stop_with(self, error: BaseException, now: float) -> None:
        if self.deadline == math.inf:
            self.error = error
            self.stop(now + self._settings.grace)

    def claimed(self, works: list[Work], now: float) -> list[Action]:
        if self._failures:
            log.info("the cluster answers again")
        self._claiming, self._failures, self._has_started = 0, 0, True
        if self._is_idle and not works and self._settings.until_idle is not None:
            self.stop(now + self._settings.grace)
        # The claim has looked for the next suspect.
        if self._is_empty and self.quarantine.turn is Turn.ALONE and not (works and self.quarantine.is_needed_by(works[0].job)):
            self.quarantine.end()
        return self._take(works, self.names.in_claim, now)

    def claim_failed(self, error: JobboardError, is_registered: bool, now: float) -> list[Action]:
        self._claiming, self._has_started = 0, self._has_started or is_registered
        if not self.is_stopping and not self.names.explains(error, self.names.in_claim, now):
            if not _may_pass(error, self._has_started) or (self._is_idle and self._settings.until_idle is not None):
                return self.fail(error, now)
            log.warning("can't claim jobs, retrying: %s", error)
            self._failures += 1
        return self._advance(now)

    def was_read(self, partial: Work, whole: Work | None, now: float) -> list[Action]:
        """Without `whole`, the job goes back to the board."""
        if partial not in self._reading:
            return []
        self._reading.remove(partial)
        # It is counted again if it has a run.
        self._quota += 1
        if whole is None:
            self.outbox.waiting.append(Abandon(partial.job, unstarted=True))
        return self._take([] if whole is None else [whole], False, now)

    def finished(self, work: Work, ending: Ending, began: float, now: float) -> list[Action]:
        if work in self.stuck:
            self.stuck.remove(work)
        # What a coroutine does about being cancelled at the end is no outcome.
        elif not self.is_over:
            self._retract(work, work.verdict or ending)
            if work.batch is None:
                began = began if began < now else now
                self.prefetch.ran(began - work.claimed, now - began)
        return self._advance(now, may_claim=False)

    def lost(self, job: Job, now: float) -> list[Action]:
        if (work := self.running.get(id(job))) is None or self.is_over or work.told_to_end <= now:
            return []
        log.warning("%s %s has lost its claim", job.name, job.uuid)
        return [watch.end(work, None, now)]

    def timed_out(self, work: Work, verdict: Ending, now: float) -> list[Action]:
        return [watch.end(work, verdict, now)]

    def measured(self, memory: int, now: float) -> list[Action]:
        if memory > self._settings.memory and not self.is_stopping:
            log.info("this process uses %d MiB, more than --max-memory; replacing it", memory >> 20)
            self._retire(is_stuck=False)
        return self._advance(now)

    def gathered(self, now: float) -> list[Action]:
        self._is_gathering = False
        if self.outbox.waiting and not (self.outbox.sent or self.is_over):
            self._send(now)
        return self._advance(now)

    def reported(
        self, errors: Mapping[Ending, JobboardError], instead: Iterable[Ending], works: list[Work], now: float
    ) -> list[Action]:
        """`instead`: what to report for endings that were refused."""
        self.prefetch.replaced(self._replacing, len(works), now - self._report_sent, now)
        self._replacing = 0
        self.outbox.settle(errors)
        self.outbox.add(instead, now)
        return self._take(works, self.names.in_report, now)

    @property
    def _is_empty(self) -> bool:
        return not (self.running or self.waiting or self._reading or self.outbox)

    def _due(self, work: Work) -> float:
        """When a job that is still waiting goes back to the board."""
        if work.job is self.quarantine.suspect and self.quarantine.turn is not Turn.WAIT:
            return work.claimed + self.quarantine.longest_wait(work.job)
        # It would lose its claim with a suspect.
        return work.claimed + (self.prefetch.longest_wait(work.job) if self.quarantine.turn is Turn.SHARED else 0)

    def _take(self, works: list[Work], was_filtered: bool, now: float) -> list[Action]:
        if partial := [work for work in works if work.is_partial]:
            self._reading.update(partial)
            self._quota -= len(partial)
            self._actions += [("read", work) for work in partial]
            works = [work for work in works if not work.is_partial]
        if any(work.is_unsupported for work in works):
            self._stop_with(too_old(), now)
        if (unknown := [work.job for work in works if work.is_unknown]) and self.names.met_unknown(was_filtered, now):
            for job in unknown:
                if self.names.is_news(job.name, now):
                    log.warning("no task is named %r; job %s and others like it are left to other workers", job.name, job.uuid)
                self.outbox.waiting.append(Abandon(job, unstarted=True))
            # They don't count towards the quota, since the next process would get them again.
            works = [work for work in works if not work.is_unknown]
        self._quota -= len(works)
        for work in works:
            work.claimed = self._last_job = now
            if work.job.lost_claims:
                self.quarantine.claimed(work.job, now)
        self._queue(works, now)
        if urgent := [work for work in works if work.is_urgent]:
            self.prefetch.rest(now)
            self._abandon(work for work in urgent if work in self.waiting and work.job is not self.quarantine.suspect)
        if self._quota <= 0:
            self._retire(is_stuck=False)
        if self.waiting and (due := self._due(self.waiting[0])) < self.next_tick:
            self.next_tick = due
            self._actions.append(("tick",))
        return self._advance(now)

    def _queue(self, works: list[Work], now: float) -> None:
        self.waiting += works
        if self._is_retired:
            self._abandon(works)
        self._start(now)

    def _advance(self, now: float, may_claim: bool = True) -> list[Action]:
        """Does whatever has become possible."""
        if not self.is_over:
            if self.waiting:
                self._start(now)
            while self.is_stopping and self._reading:
                self.outbox.waiting.append(Abandon(self._reading.pop().job, unstarted=True))
            if self.outbox.refused:
                self.outbox.release(now, is_stopping=self.is_stopping)
            if self.outbox.waiting and not self.outbox.sent:
                if not (self.running or self.outbox.pause):
                    self._send(now)
                elif not self._is_gathering:
                    self._is_gathering = True
                    self._actions.append(("gather", self.outbox.pause or _GATHERING))
            if self.is_stopping:
                self._drain(now)
            elif may_claim:
                self._claim_more(now)
        actions, self._actions = self._actions, []
        return actions

    def _start(self, now: float) -> None:
        waiting, quarantine = self.waiting, self.quarantine
        if self.deadline != math.inf or self.is_over:
            self._abandon(waiting)
        while waiting and len(self.running) < self._settings.concurrency and quarantine.turn is Turn.SHARED:
            if quarantine.is_needed_by(waiting[0].job):
                quarantine.begin(waiting[0].job, now)
            else:
                self._run(waiting.popleft(), now)
        if waiting and not self.running and quarantine.is_needed_by(job := waiting[0].job):
            if job is not quarantine.suspect:
                quarantine.begin(job, now)
            if quarantine.turn is Turn.ALONE and len(waiting) == 1 and not (self.outbox or self._reading):
                quarantine.begin(job, now, is_starting=True)
                self._run(waiting.popleft(), now)

    def _run(self, work: Work, now: float) -> None:
        job = work.job
        # A task that has kept the GIL has also delayed the tick.
        if job.max_run and now >= self._due(work):
            self.prefetch.overshot(now)
            self.outbox.waiting.append(Abandon(job, unstarted=True))
        elif self._reserve(job, work):
            self.running[id(job)] = work
            self._actions.append(("start", work))

    def _reserve(self, job: Job, work: Work) -> bool:
        if (key := (job.board, job.uuid)) in self._current:
            # The run that has lost the earlier claim is still cleaning up.
            self.outbox.waiting.append(Abandon(job, delay=1, unstarted=True))
            return False
        self._current[key] = work
        return True

    def _abandon(self, works: Iterable[Work]) -> None:
        for work in list(works):
            self.waiting.remove(work)
            self.outbox.waiting.append(Abandon(work.job, unstarted=True))

    def _retract(self, work: Work, ending: Ending) -> None:
        del self.running[id(work.job)]
        self._let_run_again(work)
        self.outbox.waiting.append(ending)

    def _let_run_again(self, work: Work) -> None:
        for job in work.jobs:
            if self._current.get(key := (job.board, job.uuid)) is work:
                del self._current[key]

    def _give_up(self, work: Work) -> None:
        job = work.job
        if self._settings.is_supervised:
            log.warning("%s %s does not return; replacing its process", job.name, job.uuid)
            self._retire(is_stuck=True)
        elif work.verdict is not None and len(self.stuck) < self._settings.concurrency:
            log.warning("%s %s keeps running in its thread; only the worker's command can end it", job.name, job.uuid)
        else:
            if self._current.get((job.board, job.uuid)) is work:
                log.warning("%s %s keeps its slot until it returns; only the worker's command can end it", job.name, job.uuid)
            return self._let_run_again(work)
        self.stuck.add(work)
        self._retract(work, work.verdict or Abandon(job))
        return self._actions.append(("forget", work))

    def _retire(self, *, is_stuck: bool) -> None:
        """Another process takes over, and this one has as long as its runs need."""
        if is_stuck:
            self._abandon(self.waiting)
        if is_stuck or not self.is_stopping:
            self._is_retired = self.is_stopping = True
            self._actions.append(("retire", is_stuck))

    def _room(self, now: float, *, is_replacing: bool) -> int:
        if self.is_stopping or self.quarantine.turn is not Turn.SHARED:
            return 0
        extra = self.prefetch.extra(now, is_replacing=is_replacing)
        taken = len(self.running) + len(self.waiting) + len(self._reading) + self.outbox.slots(self._settings.concurrency)
        return int(max(min(self._settings.concurrency + extra - taken, self._quota) - self._claiming - self._replacing, 0))

    def _send(self, now: float) -> None:
        endings = self.outbox.take()
        self._replacing = min(self._room(now, is_replacing=True), self._max_replacements)
        self._report_sent, self._is_gathering, self._is_idle = now, False, False
        self.names.in_report = self.names.is_on(now)
        self._actions.append(("report", endings, self._replacing))

    def _claim_more(self, now: float) -> None:
        if self.quarantine.turn is Turn.ALONE and self._is_empty:
            # Suspects come in a row, so it keeps the turn for the next job. A claim that waits shows that there is none.
            if not self._claiming:
                self._claim(1, 0, False, now)
            elif self._claim_wait:
                self.quarantine.end()
        elif not self._claiming and (count := self._room(now, is_replacing=False)):
            wait = self._settings.until_idle
            if wait is not None and not self._is_empty:
                # The idle time can only start with the next claim, so a wait beside running jobs grows with their age.
                wait = min(max((now - self._last_job) / 2, 0.02), 1)
            self._claim(count, calls.WAIT_SLICE if wait is None else wait, self._is_empty, now)

    def _claim(self, count: int, wait: float, is_idle: bool, now: float) -> None:
        self._claiming, self._claim_wait, self._is_idle = count, wait, is_idle
        self.names.in_claim = self.names.is_on(now)
        self._actions.append(("claim", count, wait, self._failures))

    def _drain(self, now: float) -> None:
        if (self.running or self.waiting) and now < self.deadline:
            return
        if self._drained == math.inf:
            self._drained = now
            if self.running:
                log.warning("stopping; abandoning running jobs: %d", len(self.running))
        least = self._drained + _LAST_REPORTS
        if not self.outbox or now >= (least + self._settings.ttl if self.deadline == math.inf else max(least, self.deadline)):
            self.is_over = True
            self._actions.append(("tick",))


def _may_pass(error: JobboardError, has_started: bool) -> bool:
    """A certificate may be renewed, and a proxy may answer anything for a while. At the start, both mean a wrong setting."""
    if isinstance(error, calls.DENIED):
        return False
    if isinstance(error, CertificateError) or is_proxy_limit(error):
        return has_started
    return isinstance(error, (*calls.TRANSIENT, SessionExpired)) or (has_started and error.outcome == "unknown")
