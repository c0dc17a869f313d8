from __future__ import annotations

import math

from jobboard._worker.logs import log
from jobboard._worker.turns import Turn
from jobboard.models import Job

#: One lost claim is more often a failed machine or network.
_SUSPICIOUS = 2
#: Seconds that a worker holds other jobs back before a suspect's run, and again during it. Each further lost claim doubles it.
_FIRST_LIMIT = 60


class Quarantine:
    """A job that keeps losing claims may be killing the whole container, so it runs as the worker's only job."""

    def __init__(self) -> None:
        self.turn = Turn.SHARED
        #: For whom this process wants the turn, and until when.
        self.suspect: Job | None = None
        self.until = math.inf
        #: The uuid of a suspect that has waited long enough.
        self._excused = ""

    def is_needed_by(self, job: Job) -> bool:
        return job.lost_claims >= _SUSPICIOUS and job.uuid != self._excused

    def begin(self, job: Job, now: float) -> None:
        self.suspect, self.until = job, now + _FIRST_LIMIT * 2 ** min(job.lost_claims - _SUSPICIOUS, 20)
        if self.turn is Turn.SHARED:
            self.turn = Turn.NEXT

    def end(self) -> None:
        # Another process may be next.
        self.suspect, self.until, self.turn = None, math.inf, Turn.WAIT

    def excuse(self) -> None:
        if (job := self.suspect) is not None:
            log.warning("%s %s has lost several claims, but can't have the worker to itself", job.name, job.uuid)
            self._excused = job.uuid
            self.end()
