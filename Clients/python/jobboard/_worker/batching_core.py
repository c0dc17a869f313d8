"""The core of a worker that has batch tasks."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping

from jobboard._core.endings import Abandon, Ending
from jobboard._worker.actions import Action, Activity, Batch, Work
from jobboard._worker.core import WorkerCore
from jobboard._worker.gathering import Gatherer
from jobboard._worker.settings import MAX_CLAIMS, WorkerSettings
from jobboard._worker.turns import Turn
from jobboard._worker.watch import LONG_RUN
from jobboard.errors import JobboardError
from jobboard.models import Job

#: The most of the session's claims that batches leave to the other tasks.
_RESERVE = 100
#: Seconds that a claim waits if it leaves out the batch tasks, which may have room again by then.
_PLAIN_WAIT = 0.5


class BatchingCore(WorkerCore):
    """A running batch is one `Work`, and takes one slot. Here the session can get full, which slots prevent otherwise.

    `has_plain_tasks`: a claim can list other tasks, and so keep them going while batches have no room.
    """

    def __init__(self, settings: WorkerSettings, has_plain_tasks: bool, now: float) -> None:
        super().__init__(settings, now)
        self._has_plain_tasks = has_plain_tasks
        self._batches = Gatherer(MAX_CLAIMS - (min(settings.concurrency - 1, _RESERVE) if has_plain_tasks else 0))
        #: The count of the claim whose jobs are being taken.
        self._asked = 0

    def tick(self, activities: Mapping[Work, Activity], blocked: float, turn: Turn, now: float) -> list[Action]:
        self._hand_back(self._batches.take_late(now))
        if now - self._batches.first_claim > LONG_RUN:
            self._actions += self._watch.check_claims(now)
        return super().tick(activities, blocked, turn, now)

    def claimed(self, works: list[Work], now: float) -> list[Action]:
        self._asked = self._claiming
        if not works and self._settings.until_idle is not None:
            self._batches.hurry(now)
        return super().claimed(works, now)

    def filled(self, works: list[Work], now: float) -> list[Action]:
        self._asked = self._batches.end_fill()
        return self._take(works, True, now)

    def reported(
        self, errors: Mapping[Ending, JobboardError], instead: Iterable[Ending], works: list[Work], now: float
    ) -> list[Action]:
        self._asked = self._replacing
        return super().reported(errors, instead, works, now)

    def lost(self, job: Job, now: float) -> list[Action]:
        """The first job of a running batch stands for all of them."""
        if not self._batches.drop(job):
            return super().lost(job, now)
        # The refusal of its ending makes the worker say that it has no run.
        self._hand_back([job])
        return self._advance(now)

    @property
    def _is_empty(self) -> bool:
        return super()._is_empty and not (self._batches.gathered or self._batches.filling)

    @property
    def _held(self) -> int:
        """The claims that have no ending yet, or a refused one."""
        alone = sum(work.batch is None for work in self.running.values()) + len(self._reading)
        return alone + len(self.waiting) + len(self.outbox.refused) + self._batches.gathered + self._batches.running

    @property
    def _asked_for(self) -> int:
        """How many jobs the requests in flight may bring."""
        return self._claiming + self._replacing + self._batches.filling

    @property
    def _room_in_batches(self) -> int:
        return self._batches.room - self._asked_for + (self._claiming if self.omits_batch_tasks else 0)

    def _hand_back(self, jobs: Iterable[Job]) -> None:
        self.outbox.waiting += (Abandon(job, unstarted=True) for job in jobs)

    def _queue(self, works: list[Work], now: float) -> None:
        if not self._is_retired:
            works = self._batches.add(works, may_grow=len(works) >= self._asked)
            self._start_batches(now)
        super()._queue(works, now)

    def _advance(self, now: float, may_claim: bool = True) -> list[Action]:
        self._start_batches(now)
        return super()._advance(now, may_claim)

    def _start_batches(self, now: float) -> None:
        if not (batches := self._batches).gathered:
            return
        if self.deadline != math.inf or self.is_over or self.quarantine.turn is not Turn.SHARED:
            self._hand_back(batches.take_all())
        elif self._is_retired or batches.room <= 0 or self._held >= MAX_CLAIMS:
            batches.hurry(now)
        while batches.gathered and len(self.running) < self._settings.concurrency and (jobs := batches.take_due(now)):
            work = Work(jobs[0], None, math.inf, False, False, claimed=now)
            if jobs := [job for job in jobs if self._reserve(job, work)]:
                work.job, work.batch = jobs[0], Batch(jobs)
                batches.running += len(jobs)
                self.running[id(work.job)] = work
                self._actions.append(("start", work))
        if now < (due := batches.next_due) < self.next_tick:
            self.next_tick = due
            self._actions.append(("tick",))

    def _retract(self, work: Work, ending: Ending) -> None:
        if work.batch is None:
            return super()._retract(work, ending)
        del self.running[id(work.job)]
        self._let_run_again(work)
        self._batches.running -= len(work.batch.jobs)
        return self.outbox.waiting.extend(work.batch.endings(ending))

    def _retire(self, *, is_stuck: bool) -> None:
        if is_stuck:
            self._hand_back(self._batches.take_all())
        super()._retire(is_stuck=is_stuck)

    def _room(self, now: float, *, is_replacing: bool) -> int:
        # A claim ahead would hoard the jobs of a task whose batch only lacks a slot.
        if not (room := super()._room(now, is_replacing=is_replacing)) or self._batches.next_due <= now:
            return 0
        # The cluster ends the claims of a report before it makes the new ones.
        endings = len(self.outbox.waiting) if is_replacing else len(self.outbox)
        room = min(room, MAX_CLAIMS - self._held - endings - self._asked_for)
        if is_replacing or self._batches.room > 0 or not self._has_plain_tasks:
            room = min(room, self._room_in_batches)
        return int(max(min(room, self._quota - self._asked_for), 0))

    def _claim_more(self, now: float) -> None:
        batches = self._batches
        if batches.gathered and not batches.filling and len(self.running) + len(self.waiting) < self._settings.concurrency:
            room = min(MAX_CLAIMS - self._held - len(self.outbox), self._quota) - self._asked_for
            if (fill := batches.begin_fill(int(min(room, self._room_in_batches)))) is not None:
                self._actions.append(("fill", *fill))
        # Another claim would begin the next batch too early.
        if not batches.filling:
            super()._claim_more(now)

    def _claim(self, count: int, wait: float, is_idle: bool, now: float) -> None:
        self.omits_batch_tasks = self._batches.room <= 0
        super()._claim(count, min(wait, _PLAIN_WAIT) if self.omits_batch_tasks else wait, is_idle, now)
