"""Counts what a run emits outside steps, so that it skips as much as earlier runs have made final.

Values are counted by *series*. That is their topic, and for a thread of the task also its branch, since threads have no order.
"""

from __future__ import annotations

from jobboard._core import values
from jobboard._replay.branch import Branch, digest_after
from jobboard._replay.marks import EMITTED
from jobboard.errors import TooLarge
from jobboard.models import Job

_MAX_BYTES = 16 << 10
#: Besides its name, a series takes punctuation and a number.
_OVERHEAD = 12


def _size_of(series: str) -> int:
    return len(values.encode(series)) + _OVERHEAD


class Emitted:
    def __init__(self, job: Job) -> None:
        self._job = job
        self._mark = next((step for step in reversed(job.steps) if step.name.startswith(EMITTED)), None)
        stored = self._mark.value if self._mark is not None and isinstance(self._mark.value, dict) else {}
        #: With the values of earlier runs.
        self.counts: dict[str, int] = {series: count for series, count in stored.items() if type(count) is int}
        self._to_skip = self.counts.copy()
        self._bytes = 2 + sum(map(_size_of, self.counts))
        self._before_mark: set[str] | None = None

    def start_again(self) -> None:
        """At a checkpoint, since the next run won't pass the code before it."""
        self.counts, self._to_skip, self._bytes = {}, {}, 2

    def count(self, topic: str) -> str | None:
        """For the task's own thread, or a coroutine. Returns the value's series, or None if it must be skipped."""
        if self._to_skip.get(topic):
            self._to_skip[topic] -= 1
            return None
        return self._add(topic)

    def count_in_thread(self, topic: str, branch: Branch | None) -> str | None:
        """A branch is known by its first step. The others share a series, as do all once the mark is half full."""
        shared = f"{topic}\n"
        if branch is not None and branch.is_one_branch and branch.first is not None:
            own = shared + digest_after(branch.first)
            if own in self.counts or self._bytes < _MAX_BYTES // 2:
                return self.count(own)
        # A fast thread's new value must not be skipped in place of a slow thread's old one.
        is_new = branch is not None and self._to_skip.get(shared) and not self._is_before_mark(branch.given)
        return self._add(shared) if is_new else self.count(shared)

    def _is_before_mark(self, names: list[str]) -> bool:
        if self._before_mark is None:
            last = (self._mark and self._mark.order) or 0
            self._before_mark = {step.name for step in self._job.steps if step.order and step.order < last}
        return self._before_mark.issuperset(names)

    def _add(self, series: str) -> str:
        if series not in self.counts:
            if self._bytes + _size_of(series) > _MAX_BYTES:
                problem = f"a job has {_MAX_BYTES >> 10} KiB for the names of the topics that it emits to outside steps"
                raise TooLarge(f"{problem}; use fewer topics, or emit in a step")
            self._bytes += _size_of(series)
        self.counts[series] = self.counts.get(series, 0) + 1
        return series
