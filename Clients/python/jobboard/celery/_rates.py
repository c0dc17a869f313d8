"""Tells which jobs can't wait in a worker: the cluster spaces their claims, so they must start when they are claimed."""

from __future__ import annotations

import math
import time
from contextlib import suppress

from jobboard._client import Client
from jobboard._core.patterns import Patterns
from jobboard.errors import JobboardError
from jobboard.models import Job

#: Seconds until a board's policies are read again.
_FRESH = 10
#: Seconds over which a worker's pace is measured, at least.
_WINDOW = 0.25


class Rates:
    def __init__(self, client: Client) -> None:
        self._client = client
        #: By board: when it was read, and its policies and its shared rates, if they could ever be read.
        self._boards: dict[str, tuple[float, tuple[Patterns, Patterns] | None]] = {}

    def apply_to(self, job: Job) -> bool:
        """May send a request, if the job has a group."""
        if job.group is None:
            return False
        if (patterns := self._patterns(job.board)) is None:
            # Until they can be read, as without the role read, any group may have a rate.
            return True
        return any((policy := each.find(job.group)) and policy.rates for each in patterns)

    def _patterns(self, board: str) -> tuple[Patterns, Patterns] | None:
        known = self._boards.get(board)
        if known is None or time.monotonic() - known[0] >= _FRESH:
            found = known[1] if known else None
            with suppress(JobboardError):
                policies = self._client.using(board=board, timeout=1).group_policies()
                own = Patterns(each for each in policies if not each.together)
                found = own, Patterns(each for each in policies if each.together and each.rates)
            known = self._boards[board] = time.monotonic(), found
        return known[1]


class Pace:
    """How fast a worker has lately started tasks."""

    def __init__(self) -> None:
        self._started, self._since, self._rate = 0, -math.inf, 0.0

    def per_second(self, started: int, now: float) -> float:
        """`started`: all of its tasks so far."""
        if (elapsed := now - self._since) >= _WINDOW:
            self._started, self._since, self._rate = started, now, (started - self._started) / elapsed
        return self._rate
