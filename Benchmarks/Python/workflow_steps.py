"""The step that the workflows of all systems run. It appends the time to a file in the worker's folder."""

from __future__ import annotations

import os
import time
from array import array
from functools import cache, reduce
from pathlib import Path

STEPS = 5
_FILE = "steps"


@cache
def _descriptor() -> int:
    return os.open(_FILE, os.O_WRONLY | os.O_APPEND)


def _following(value: int) -> int:
    return value * 3 + 1


def work(value: int) -> int:
    os.write(_descriptor(), array("d", [time.monotonic()]))
    return _following(value)


def expected(value: int, steps: int) -> int:
    """The result of a chain of steps."""
    return reduce(lambda result, _: _following(result), range(steps), value)


class Runs:
    """The steps that the workers in a folder run from now on."""

    def __init__(self, folder: Path) -> None:
        self._path = folder / _FILE
        self._path.write_bytes(b"")

    def count(self) -> int:
        return self._path.stat().st_size // 8

    def times(self) -> list[float]:
        """By `time.monotonic`, which is the same clock in all processes."""
        return sorted(array("d", self._path.read_bytes()))
