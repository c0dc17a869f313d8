"""How soon a client can expect an answer, so that it tells a silent node from a slow cluster."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable

#: Seconds of silence after which a copy is sent while the cluster is quick.
PROMPT = 0.3
#: How many answers count, and for how many seconds.
_SAMPLES, _MEMORY = 8, 30


class Pace:
    """The recent answer times of one kind of request. Races between threads cost a sample at most, so it has no lock."""

    def __init__(self) -> None:
        self._times: deque[float] = deque(maxlen=_SAMPLES)
        #: When the last two slow requests ended that didn't overlap.
        self._slow_at = self._slow_before = -math.inf
        #: The last large request was answered quickly.
        self.is_link_fast = False

    def took(self, seconds: float, now: float) -> None:
        self._times.append(seconds)
        if seconds > PROMPT / 2 and now - seconds >= self._slow_at:
            self._slow_at, self._slow_before = now, self._slow_at

    def expected(self, now: float) -> float:
        """Within how many seconds an answer should come; 0 if the cluster is quick.

        An election delays the requests of one moment, and that must not make the client slow to leave the silent leader.
        """
        if now > self._slow_before + _MEMORY or len(times := sorted(self._times.copy())) < 3:
            return 0
        return 1.5 * times[-3]


class Downloads:
    """Notices answers with claimed jobs that take long to arrive. Heartbeats must not take those for lost."""

    def __init__(self) -> None:
        #: When a part of one last came.
        self.moved_at = -math.inf

    def watch(self) -> Callable[[float], None]:
        """For one attempt, which tells it of each part of its answer."""
        first = None

        def moved(now: float) -> None:
            nonlocal first
            if now - (first := first or now) > PROMPT / 2:
                self.moved_at = now

        return moved
