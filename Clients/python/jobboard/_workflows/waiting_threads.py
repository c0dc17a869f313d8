"""Threads that wait for steps. Their run is suspended only when none of its other threads can go on.

Threads that are neither in a step nor waiting get a fixed time to ask for one.
"""

from __future__ import annotations

import threading
import time

from jobboard._context import Suspended
from jobboard._replay.wait import Wait
from jobboard._workflows.suspender import Suspender
from jobboard.errors import ClaimLost

#: Seconds for which a thread lets the others replay, at most.
_BRANCH_TIMEOUT = 2
#: Seconds for which all threads must look idle, since one that was just woken still does.
_CALM = 0.02
#: Seconds between two looks.
_PAUSE = 0.01


class WaitingThreads:
    """For one run. One of the waiting threads looks on behalf of all."""

    def __init__(self, run: Suspender) -> None:
        self._run = run
        self.waits: dict[threading.Thread, Wait] = {}
        #: The threads in `let_others_replay`.
        self._behind: set[threading.Thread] = set()
        self._changed = threading.Condition()
        self._has_looker = False
        #: By the thread that looks: the start of the quiet time, and the looks since.
        self._quiet: dict[threading.Thread, tuple[float, int]] = {}

    def wait(self, wait: Wait) -> None:
        """Returns when the wait is settled, or raises `Suspended`."""
        run = self._run
        thread = threading.current_thread()
        self.waits[thread] = wait
        run.poller.open(wait)
        try:
            while (wait.pending or run.postpones_waits()) and not run.state.is_suspending:
                if run.state.has_failed or run.state.is_lost:
                    raise ClaimLost(f"the step {wait.names[0]!r} is no longer awaited, since the job's claim or run has ended")
                self._look_or_rest()
            if run.state.is_suspending:
                raise Suspended
        finally:
            run.branches.active = time.monotonic()
            del self.waits[thread]
            run.poller.close(wait)

    def _look_or_rest(self) -> None:
        with self._changed:
            if self._has_looker:
                self._changed.wait()
                return
            self._has_looker = True
        try:
            self._look()
        finally:
            with self._changed:
                self._has_looker = False
                self._changed.notify_all()

    def _look(self) -> None:
        """Until a wait is over, or the run is."""
        run = self._run
        calm_since = None
        while not (run.state.is_suspending or run.state.has_failed or run.state.is_lost or self._is_any_over()):
            now = time.monotonic()
            run.warn_of_long_step(now)
            if run.has_work() or self._behind:
                run.branches.active = now
                calm_since = None
            elif (is_busy := self._is_any_busy(set(), run.branches.active)) is None:
                return run.suspend()
            elif is_busy:
                calm_since = None
            elif now - max(calm_since := calm_since or now, run.branches.active) >= _CALM:
                return run.suspend()
            if run.poller.is_due and (calm_since is None or now - calm_since > _CALM):
                run.poller.poll()
                if self._is_any_over():
                    return None
            time.sleep(_PAUSE)
        # A thread whose wait is over needs a moment to leave.
        return time.sleep(_PAUSE / 10)

    def _is_any_over(self) -> bool:
        return any(not wait.pending for wait in list(self.waits.values())) and not self._run.postpones_waits()

    def _is_any_busy(self, excepted: set[threading.Thread | None], since: float) -> bool | None:
        """Whether another thread may be on its way to a step. None if there is no other."""
        run, own = self._run, threading.current_thread()
        others = run.branches.possible_threads() - {own, *excepted}
        if run.branches.handler is not None and not others.difference(self.waits.copy()):
            return False if others else None
        # The looks count too, since a process that was held up has given no thread its time.
        start, looks = self._quiet.get(own, (since, 0))
        looks = looks + 1 if start == since else 0
        self._quiet[own] = since, looks
        return min(time.monotonic() - since, 2 * looks * _PAUSE) < run.quiet_time

    def let_others_replay(self) -> None:
        """Returns when the other threads have had their chance to ask for recorded steps."""
        run = self._run
        own = threading.current_thread()
        began = time.monotonic()
        calm = 0
        self._behind.add(own)
        try:
            while calm < _CALM / _PAUSE and time.monotonic() - began < _BRANCH_TIMEOUT:
                at_work = {step.thread for step in run.steps.open() if not step.is_replayed}
                if (is_busy := self._is_any_busy(at_work | self._behind, began)) is None:
                    return
                calm = 0 if is_busy else calm + 1
                time.sleep(_PAUSE)
        finally:
            self._behind.discard(own)
