"""A job that keeps losing claims may be killing the whole container, so it runs as the worker's only job.

Failed machines make such suspects too, and often many at once. So all suspects share one brief quarantine, until one of them
is near the trash.
"""

from __future__ import annotations

import math

from jobboard._worker.crashes import DEFAULT_MAX_LOST_CLAIMS, SUSPICIOUS, max_lost_claims
from jobboard._worker.logs import log
from jobboard._worker.turns import Turn
from jobboard.models import Job

#: Seconds that a worker keeps other jobs waiting for all suspects together, and again during the run of the last one.
_BRIEF_LIMIT = 12
#: The same for each suspect, once one is near the trash. Each lost claim after the second doubles it.
_FIRST_LIMIT = 60
#: Seconds without a quarantine after which both are forgotten: the time that was used, and who was near the trash.
_REST = 60


def _is_near_trash(job: Job) -> bool:
    return job.lost_claims >= SUSPICIOUS and 2 * job.lost_claims >= (max_lost_claims(job) or DEFAULT_MAX_LOST_CLAIMS)


class Quarantine:
    def __init__(self, now: float) -> None:
        self.turn = Turn.SHARED
        #: For whom this process wants the turn, and until when.
        self.suspect: Job | None = None
        self._until = math.inf
        #: The uuid of a suspect that has waited long enough.
        self._excused = ""
        #: Seconds for which jobs were kept waiting, for a suspect of any process.
        self._time_used = 0.0
        self._is_strict = False
        #: A brief quarantine has run out, so suspects may be running in any process.
        self._was_lenient = False
        self._last_used = self._ticked = now

    def tick(self, turn: Turn, is_blocked: bool, now: float) -> None:
        """`is_blocked`: all running jobs wait for others, which could never run."""
        if self.turn is not Turn.SHARED:
            self._time_used += now - self._ticked
            self._last_used = now
            self._was_lenient |= self._time_used >= _BRIEF_LIMIT and not self._is_strict
        elif now - self._last_used > _REST:
            self._time_used, self._is_strict = 0, False
        self.turn, self._ticked = turn, now
        if (job := self.suspect) is not None and (is_blocked or now > self._until):
            log.warning("%s %s has lost several claims, but can't have the worker to itself", job.name, job.uuid)
            self._excused = job.uuid
            self.end()

    def claimed(self, job: Job, now: float) -> None:
        """Any other suspect could take a job that is near the trash along."""
        if _is_near_trash(job):
            if not self._is_strict:
                effect = "suspects now run one at a time, which holds up other jobs; a higher max_lost_claims defers that"
                log.warning("%s %s has lost %d claims; %s", job.name, job.uuid, job.lost_claims, effect)
            self._is_strict, self._last_used = True, now

    def is_needed_by(self, job: Job) -> bool:
        if job.lost_claims < SUSPICIOUS or job.uuid == self._excused:
            return False
        return self._is_strict or self._time_used < _BRIEF_LIMIT

    def longest_wait(self, job: Job) -> float:
        """How long the suspect keeps its claim before it starts. Without it, this process still gets its turn."""
        if self._was_lenient and self.turn is not Turn.ALONE and _is_near_trash(job):
            return 0
        return 1 if job.max_run else math.inf

    def begin(self, job: Job, now: float, *, is_starting: bool = False) -> None:
        """The job waits for its turn, or starts in it."""
        if self._is_strict:
            limit = _FIRST_LIMIT * 2 ** min(job.lost_claims - SUSPICIOUS, 20)
        else:
            limit = _BRIEF_LIMIT - (0 if is_starting else self._time_used)
        self.suspect, self._until = job, now + limit
        if self.turn is Turn.SHARED:
            self.turn = Turn.NEXT

    def end(self) -> None:
        # Another process may be next.
        self.suspect, self._until, self.turn = None, math.inf, Turn.WAIT
