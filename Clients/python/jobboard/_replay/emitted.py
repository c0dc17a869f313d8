"""Counts by topic what a run emits outside steps, so that it skips as much as earlier runs have made final."""

from __future__ import annotations

from jobboard._core import values
from jobboard._replay.marks import EMITTED
from jobboard.errors import TooLarge
from jobboard.models import Job

_MAX_BYTES = 16 << 10
#: Besides its name, a topic takes punctuation and a number.
_OVERHEAD = 12


def _size_of(topic: str) -> int:
    return len(values.encode(topic)) + _OVERHEAD


class Emitted:
    def __init__(self, job: Job) -> None:
        mark = next((step.value for step in reversed(job.steps) if step.name.startswith(EMITTED)), None)
        stored = mark if isinstance(mark, dict) else {}
        #: With the values of earlier runs.
        self.counts: dict[str, int] = {topic: count for topic, count in stored.items() if type(count) is int}
        self._to_skip = self.counts.copy()
        self._bytes = 2 + sum(map(_size_of, self.counts))

    def start_again(self) -> None:
        """At a checkpoint, since the next run won't pass the code before it."""
        self.counts, self._to_skip, self._bytes = {}, {}, 2

    def count(self, topic: str) -> bool:
        """Returns whether the value is new."""
        if self._to_skip.get(topic):
            self._to_skip[topic] -= 1
            return False
        if topic not in self.counts:
            if self._bytes + _size_of(topic) > _MAX_BYTES:
                problem = f"a job has {_MAX_BYTES >> 10} KiB for the names of the topics that it emits to outside steps"
                raise TooLarge(f"{problem}; use fewer topics, or emit in a step")
            self._bytes += _size_of(topic)
        self.counts[topic] = self.counts.get(topic, 0) + 1
        return True
