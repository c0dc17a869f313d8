"""How soon a client can expect an answer, so that it tells a silent node from a slow cluster."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable

#: Seconds of silence after which a copy is sent while the cluster is quick.
PROMPT = 0.3
#: How many answers count, and for how many seconds they say anything about the next one.
_SAMPLES, _MEMORY = 5, 60


class Pace:
    """The recent answer times of one kind of request. Races between threads cost a sample at most, so it has no lock."""

    def __init__(self) -> None:
        #: They are judged by their median, which one election doesn't move.
        self._recent = deque([0.0] * _SAMPLES, maxlen=_SAMPLES)
        self._sampled_at = -math.inf

    def sample(self, owed_since: float, now: float) -> None:
        """Takes one answer for each round trip, since requests that were held up together show only one delay."""
        if owed_since < self._sampled_at:
            return
        if owed_since - self._sampled_at > _MEMORY:
            self._recent.extend([0.0] * _SAMPLES)
        self._recent.append(now - owed_since)
        self._sampled_at = now

    def threshold(self, now: float) -> float:
        """The seconds of silence after which a node is suspect."""
        if now - self._sampled_at > _MEMORY:
            return PROMPT
        return max(2 * sorted(self._recent.copy())[_SAMPLES // 2], PROMPT)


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
