"""The time limits of a run: one for each step's function, and the task's for each stretch of code between steps."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable
from typing import NamedTuple

from jobboard._rules import Rules

#: Seconds that a step gets after its timeout. Then the attempt has failed with an unknown outcome.
STEP_CLEANUP = 60


class Deadline(NamedTuple):
    #: By the monotonic clock.
    time: float
    #: None between steps.
    step: str | None = None

    @property
    def end(self) -> float:
        """When the worker gives up the run."""
        return self.time if self.step is None else self.time + STEP_CLEANUP


class Attempt(NamedTuple):
    """What the worker needs to record the failure of a step that doesn't return."""

    step: str
    #: The name of the sleep before the next attempt, or None if this is the last.
    sleep: str | None
    #: How many attempts have failed before.
    failures: int
    #: With the step's backoff. None stands for the task's.
    rules: Rules | None


_NONE = Deadline(math.inf)


class Deadlines:
    """`tell` gets each new value of the earliest."""

    def __init__(self, timeout: float | None, tell: Callable[[Deadline], None]) -> None:
        self._timeout = timeout or math.inf
        self._tell = tell
        self._steps: dict[str, float] = {}
        self._told = _NONE
        #: False until there is a limit. Most runs have none, and their steps needn't report.
        self.is_used = bool(timeout)
        # The garbage collector may end a coroutine's step in a thread that holds it.
        self._lock = threading.RLock()

    def set(self, step: str, deadline: float) -> None:
        with self._lock:
            self.is_used = True
            self._steps[step] = deadline
            self.restart()

    def restart(self, ended: str = "") -> None:
        """At each border of a step. `ended`: the step that has ended there."""
        with self._lock:
            self._steps.pop(ended, None)
            steps = [Deadline(deadline, step) for step, deadline in list(self._steps.items())]
            earliest = min(steps) if steps else Deadline(time.monotonic() + self._timeout)
            if earliest.time != self._told.time:
                self._told = earliest
                self._tell(earliest)
