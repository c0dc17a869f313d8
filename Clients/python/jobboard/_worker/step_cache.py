"""The steps of the workflows that a worker has run, so that a later claim needs to bring only what has changed."""

from __future__ import annotations

import pickle
import threading
from collections import OrderedDict
from collections.abc import Iterable
from typing import NamedTuple, cast

from jobboard._core import claims
from jobboard._core.endings import Consume, Ending, Trash
from jobboard._replay.room import size_of
from jobboard.models import Job, Step

_MAX_BYTES = 32 << 20
#: The memory of a step besides its name and value.
_OVERHEAD = 1000
_MODULUS = 1 << 52


class _Kept(NamedTuple):
    step: Step
    check: int
    size: int
    #: A value that a task could change. Each run gets a copy, and `step` lacks it.
    pickled: bytes | None


def _with_value(step: Step, value: object) -> Step:
    """`dataclasses.replace` would take several times as long."""
    object.__setattr__(other := object.__new__(Step), "__dict__", {**vars(step), "value": value})
    return other


def _kept(step: Step, check: int) -> _Kept:
    # This comes first, so that the copies know their size too.
    size = _OVERHEAD + size_of(step)
    if isinstance(step.value, dict | list):
        return _Kept(_with_value(step, None), check, size, pickle.dumps(step.value))
    return _Kept(step, check, size, None)


def _add_up(steps: list[_Kept], total: int) -> bool:
    return sum(each.check for each in steps) % _MODULUS == total


class StepCache:
    """For any number of threads. A node only guesses what it holds, so each claim's sum decides whether that is right."""

    def __init__(self, max_bytes: int = _MAX_BYTES) -> None:
        self._max_bytes, self._bytes, self._lock = max_bytes, 0, threading.Lock()
        #: By board and uuid, the least recently used first: a job's steps and their size.
        self._jobs: OrderedDict[tuple[str, str], tuple[list[_Kept], int]] = OrderedDict()

    def complete(self, job: Job) -> bool:
        """Gives a job all its steps. Returns False if the cache lacks some, or has others."""
        if (changes := claims.take_step_changes(job)) is None:
            return True
        key, count = (job.board, job.uuid), changes["count"]
        with self._lock:
            earlier = self._take(key)
        merged = [*earlier[:count], *[None] * (count - len(earlier))]
        for offset, step, check in zip(changes["offsets"], job.steps, changes["checks"], strict=True):
            merged[offset] = _kept(step, check)
        if not all(merged) or not _add_up(steps := cast("list[_Kept]", merged), changes["sum"]):
            return False
        self._keep(key, steps)
        vars(job)["steps"] = tuple([_with_value(step, pickle.loads(data)) if data else step for step, _, _, data in steps])
        return True

    def drop_ended(self, endings: Iterable[Ending]) -> None:
        if self._jobs:
            with self._lock:
                for ending in endings:
                    if isinstance(ending, (Consume, Trash)):
                        self._take((ending.claim.board, ending.claim.uuid))

    def _keep(self, key: tuple[str, str], steps: list[_Kept]) -> None:
        if (size := sum(each.size for each in steps)) > self._max_bytes:
            return
        with self._lock:
            # The read for an earlier claim may have come between.
            self._take(key)
            self._jobs[key], self._bytes = (steps, size), self._bytes + size
            while self._bytes > self._max_bytes:
                self._take(next(iter(self._jobs)))

    def _take(self, key: tuple[str, str]) -> list[_Kept]:
        steps, size = self._jobs.pop(key, ([], 0))
        self._bytes -= size
        return steps
