"""How far a worker claims beyond its free slots. Times are by the monotonic clock."""

from __future__ import annotations

import math

from jobboard.models import Job

#: Seconds that a job may wait for a slot if `prefetch` isn't set.
LONGEST_WAIT = 0.05
_MAX_SIZE = 120
#: Seconds without claiming ahead after jobs have waited too long. It doubles if that happens again within `_RELAPSE`.
_FIRST_REST, _LONGEST_REST, _RELAPSE = 0.25, 60, 10


class AdaptivePrefetch:
    """Grows while tasks are shorter than a round trip, the boards have enough jobs, and those start soon after their claim.

    `fixed`: the number that the user has set instead. `room`: the most that the session allows.
    """

    def __init__(self, fixed: int | None, concurrency: int, room: int) -> None:
        self._fixed, self.size = fixed, 0
        self._step, self._max_size = min(concurrency, 8), max(min(room, _MAX_SIZE), 0)
        #: Moving averages, in seconds.
        self._task, self._round_trip = math.inf, 0.0
        #: The longest since the last claim.
        self._wait = 0.0
        self._rest, self._rests_until = _FIRST_REST, -math.inf

    @property
    def are_tasks_short(self) -> bool:
        return self._task < self._round_trip

    @property
    def is_possible(self) -> bool:
        return (self.size > 0 or self.are_tasks_short) if self._fixed is None else self._fixed > 0

    def extra(self, now: float, *, is_replacing: bool) -> int:
        """`is_replacing`: the claim goes with a report, and doesn't wait. Nothing is known about the jobs that end a wait."""
        if self._fixed is None:
            return self.size if is_replacing else 0
        return self._fixed if now >= self._rests_until else 0

    def longest_wait(self, job: Job) -> float:
        if self._fixed is None:
            return LONGEST_WAIT
        # `max_run` counts from the claim.
        return 1 if job.max_run else math.inf

    def ran(self, wait: float, duration: float) -> None:
        # One long task must not count against hundreds of later ones.
        if duration > 1:
            duration = 1
        self._task = duration if self._task == math.inf else self._task + (duration - self._task) / 32
        if wait > self._wait:
            self._wait = wait

    def replaced(self, asked: int, got: int, round_trip: float, now: float) -> None:
        if not self.are_tasks_short or now < self._rests_until:
            self.size = 0
        elif got < asked:
            self.size = min(self.size, got)
        elif self._wait > LONGEST_WAIT / 2:
            self.size = self.size * 3 // 4
        elif got and self._wait < LONGEST_WAIT / 4:
            self.size = min(self.size + self._step, self._max_size)
        # A slow cluster is no reason to hold jobs that can't start in time.
        round_trip, self._wait = min(round_trip, LONGEST_WAIT / 2), 0
        self._round_trip += (round_trip - self._round_trip) / 8 if self._round_trip else round_trip

    def overshot(self, now: float) -> None:
        """Jobs have waited too long."""
        if self._fixed is not None:
            self.rest(now)
        elif now >= self._rests_until:
            self._rest = min(2 * self._rest, _LONGEST_REST) if now < self._rests_until + _RELAPSE else _FIRST_REST
            self.rest(now, self._rest)

    def rest(self, now: float, seconds: float = 10) -> None:
        self.size, self._rests_until = 0, max(self._rests_until, now + seconds)
