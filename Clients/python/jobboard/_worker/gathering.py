"""The claimed jobs of batch tasks, until their batch starts. Like the core, it neither reads a clock nor waits."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, field

from jobboard._core.default_limit import counted_failures
from jobboard._rules import Rules
from jobboard._worker.actions import BatchKind, Work
from jobboard._worker.crashes import SUSPICIOUS, max_lost_claims
from jobboard.models import Job

#: Each failure or lost claim divides the size of a job's batches by this, so that a bad job soon runs alone.
_SHRINK = 8
#: Seconds for which a batch that is due waits for a claim that should fill it.
_LEAST_WAIT = 0.25
#: `max_run` counts from the claim. After these parts of it, a job's batch is due, and the job goes back to the board.
_DUE, _LATE = 0.1, 0.2


def kind_of(job: Job, rules: Rules) -> BatchKind | None:
    """Which batches a job of a batch task can join. None if it runs alone."""
    # Earlier runs have left something that only a run of its own heeds, such as the mark of a crash or a refused outcome.
    if job.checkpoint or job.steps or job.last_progress or job.lost_claims >= SUSPICIOUS:
        return None
    if 0 < (job.max_failures or 0) <= counted_failures(job) + 1 or 0 < max_lost_claims(job) <= job.lost_claims + 1:
        return None
    if not (troubles := job.failures + job.lost_claims):
        return job.name, rules.batch, rules.batch_wait
    size = rules.batch // _SHRINK ** min(troubles, 4)
    return (job.name, size, 0) if size > 1 else None


@dataclass
class _Gathering:
    name: str
    size: int
    wait: float
    #: By the `id` of their job.
    works: dict[int, Work] = field(default_factory=dict)
    #: When the first was claimed, and when the batch is due whatever its wait.
    began: float = math.inf
    latest: float = math.inf
    #: The last claim has brought all that it has asked for, so the board probably has more.
    may_grow: bool = False

    def add(self, work: Work) -> None:
        self.works[id(work.job)] = work
        if work.claimed < self.began:
            self.began = work.claimed
        if work.job.max_run:
            self.latest = min(self.latest, work.claimed + _DUE * work.job.max_run)

    @property
    def due(self) -> float:
        if len(self.works) >= self.size:
            return self.began
        return min(self.began + max(self.wait, _LEAST_WAIT if self.may_grow else 0), self.latest)


class Gatherer:
    """Ordinary claims bring the first jobs of a batch, in the board's order. A claim by name then fills it.

    `limit`: how many jobs all batches may hold together.
    """

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._gatherings: dict[BatchKind, _Gathering] = {}
        #: Jobs that are gathered, that are in running batches, and that the claim by name in flight may bring.
        self.gathered = self.running = self.filling = 0
        self._filled_name = ""

    @property
    def room(self) -> int:
        return self._limit - self.gathered - self.running

    @property
    def next_due(self) -> float:
        return min((each.due for each in self._gatherings.values()), default=math.inf)

    @property
    def first_claim(self) -> float:
        return min((each.began for each in self._gatherings.values()), default=math.inf)

    def add(self, works: Iterable[Work], *, may_grow: bool) -> list[Work]:
        """Returns those that don't join a batch."""
        others = []
        for work in works:
            if (kind := work.kind) is None:
                others.append(work)
                continue
            gathering = self._gatherings.get(kind) or self._gatherings.setdefault(kind, _Gathering(*kind))
            gathering.add(work)
            gathering.may_grow |= may_grow
            self.gathered += 1
        return others

    def begin_fill(self, room: int) -> tuple[str, int] | None:
        """The name and the count for a claim, if one is worth it."""
        for each in self._gatherings.values():
            if each.may_grow and room > 0:
                gathered = sum(len(other.works) for other in self._gatherings.values() if other.name == each.name)
                if gathered < each.size:
                    self.filling, self._filled_name = min(each.size - gathered, room), each.name
                    return each.name, self.filling
                each.may_grow = False
        return None

    def end_fill(self) -> int:
        """Returns its count."""
        for each in self._gatherings.values():
            each.may_grow &= each.name != self._filled_name
        count, self.filling = self.filling, 0
        return count

    def hurry(self, now: float) -> None:
        """Makes all batches due."""
        for each in self._gatherings.values():
            each.latest = min(each.latest, now)

    def take_due(self, now: float) -> list[Job]:
        """The jobs of the next batch, if one is due, in the order of their claims."""
        kind, gathering = min(self._gatherings.items(), key=lambda item: item[1].due)
        if now < gathering.due:
            return []
        works = sorted(self._gatherings.pop(kind).works.values(), key=lambda work: work.job.fence or 0)
        self.gathered -= len(works)
        self.add(works[gathering.size :], may_grow=gathering.may_grow)
        return [work.job for work in works[: gathering.size]]

    def take_all(self) -> list[Job]:
        gatherings, self._gatherings, self.gathered = self._gatherings.values(), {}, 0
        return [work.job for each in gatherings for work in each.works.values()]

    def take_late(self, now: float) -> list[Job]:
        """Those that have waited for a slot for too much of their `max_run`."""
        works = [work for each in self._gatherings.values() if now >= each.latest for work in each.works.values()]
        late = [work.job for work in works if now >= work.claimed + _LATE * (work.job.max_run or math.inf)]
        for job in late:
            self.drop(job)
        return late

    def drop(self, job: Job) -> bool:
        """Returns whether it was gathered."""
        for kind, each in self._gatherings.items():
            if each.works.pop(id(job), None) is not None:
                self.gathered -= 1
                if not each.works:
                    del self._gatherings[kind]
                return True
        return False
