"""Counts a job's room for steps, so that a step which couldn't be recorded is refused before its function runs."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from jobboard._core import values
from jobboard.errors import TooLarge
from jobboard.models import Job, Signal, Step

#: A job's room for steps and signals.
_MAX_STEPS = 10_000
_MAX_BYTES = 3 << 20
#: The bytes that each takes besides its name and value.
_OVERHEAD = 96


def _size_of(name: str, value: Any = None, subject: str | None = None) -> int:
    try:
        length = 0 if value is None else len(str(value) if type(value) is int else values.encode(value))
    except ValueError:
        # Another program may have stored a number that Python can't write.
        length = len(str(value))
    return _OVERHEAD + len(name.encode()) + (len(subject.encode()) if subject else 0) + length


def size_of(step: Step) -> int:
    """The step keeps it, so that it is worked out once for all the runs that get this step."""
    size: int | None = step.__dict__.get("_size")
    if size is None:
        size = step.__dict__["_size"] = _size_of(step.name, step.value, step.child.board if step.child else step.signal)
    return size


class Room:
    def __init__(self, job: Job, step_count: int) -> None:
        self._job = job
        #: With the steps that have only begun.
        self._count = step_count + len(job.signals)
        #: Negative until the first step begins, since a run that only replays needn't count.
        self._bytes = -1
        self._reserved: dict[str, int] = {}

    @property
    def used(self) -> int:
        """In bytes."""
        if self._bytes < 0:
            steps = sum([size_of(each) for each in self._job.steps if each.state != "reopened"])
            self._bytes = steps + sum(_size_of(each.name, each.value) for each in self._job.signals)
        return self._bytes

    def _has_room(self, count: int, size: int) -> bool:
        return self.used + size <= _MAX_BYTES and self._count + count <= _MAX_STEPS

    def fitting(self, steps: Mapping[str, Any]) -> list[str]:
        """The names of those values that the job has room for."""
        found: list[str] = []
        total = 0
        for name, value in steps.items():
            if self._has_room(len(found) + 1, total + (size := _size_of(name, value))):
                found.append(name)
                total += size
        return found

    def add(self, name: str, value: Any) -> None:
        """For one of those once it is recorded, or for a mark that the cluster adds."""
        self._count += 1
        self._bytes = self.used + _size_of(name, value)

    def reserve(self, name: str, subject: str | None = None) -> None:
        """Keeps room for a step without its value, so that it can at least be marked as unstored."""
        if not self._has_room(1, size := _size_of(name, None, subject)):
            limit = f"a job has room for {_MAX_STEPS} steps and signals, and {_MAX_BYTES >> 20} MiB"
            raise TooLarge(f"the step {name!r} was not started: {limit}; go on in a child or with continue_with")
        self._reserved[name] = size
        self._count += 1
        self._bytes += size

    def release(self, name: str) -> None:
        """For a step that has ended without being recorded."""
        if (size := self._reserved.pop(name, None)) is not None:
            self._count -= 1
            self._bytes -= size

    def fill(self, name: str, value_bytes: int = 0) -> None:
        """For a step that was recorded."""
        self._reserved.pop(name, None)
        self._bytes += value_bytes

    def take_from_inbox(self, signal: Signal) -> None:
        """The signal's value moves into the step of a wait."""
        self._count -= 1
        self._bytes -= _size_of(signal.name)

    def settle(self, step: Step) -> None:
        """For a wait that the cluster has settled, perhaps with a new signal."""
        if step.signal and self._bytes >= 0:
            self._bytes += _size_of("", step.value) - _size_of("")
