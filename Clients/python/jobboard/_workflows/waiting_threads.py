"""Threads that wait for steps. Their run is suspended only when none of its other threads can go on.

A task doesn't tell the worker of its threads, so they are found in the local variables of the known ones. A strict run takes
every thread that has started since its own start for one of them, and gives those that don't wait a fixed time.
"""

from __future__ import annotations

import sys
import threading
import time

from jobboard._guesses import threads as guess
from jobboard._replay.wait import Wait
from jobboard._waits import Suspended
from jobboard._workflows.suspender import Suspender
from jobboard.errors import ClaimLost

#: Seconds that a thread may spend between steps, and before its first one. After that it is taken for a background thread.
_BRANCH_TIMEOUT = 2
_START_TIMEOUT = 0.25
#: Seconds for which all threads must look idle, since one that was just woken still does.
_CALM = 0.02
#: Seconds between two looks.
_PAUSE = 0.01
#: Seconds after which steps that all wait for locks are taken to need those of the waiting threads.
_DEADLOCK = 5
_OWN_THREADS = "jobboard-"


class WaitingThreads:
    """For one run. One of the waiting threads looks on behalf of all."""

    def __init__(self, run: Suspender) -> None:
        self._run = run
        self.waits: dict[threading.Thread, Wait] = {}
        #: The threads in `let_others_replay`.
        self._behind: set[threading.Thread] = set()
        self._changed = threading.Condition()
        self._has_looker = False
        #: For a strict run, by the thread that looks: the start of the quiet time, and the looks since.
        self._quiet: dict[threading.Thread, tuple[float, int]] = {}

    def wait(self, wait: Wait) -> None:
        """Returns when the wait is settled, or raises `Suspended`."""
        run = self._run
        thread = threading.current_thread()
        self.waits[thread] = wait
        run.poller.open(wait)
        try:
            while (wait.pending or run.holds_waits()) and not run.state.is_suspending:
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
        quiet_since = looked = 0.0
        while not (run.state.is_suspending or run.state.has_failed or run.state.is_lost or self._is_any_over()):
            now = time.monotonic()
            run.warn_of_long_step(now)
            if run.has_work() or self._behind:
                # Any branch that begins or ends a step changes `active`.
                quiet_since = quiet_since if run.branches.active == looked else now
                run.branches.active = looked = now
                calm_since = None
                if now - quiet_since > _DEADLOCK:
                    if not run.state.rules.strict and self._are_steps_locking():
                        return run.unwind_for_locks()
                    quiet_since = now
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

    def _are_steps_locking(self) -> bool:
        frames = sys._current_frames()
        threads = [step.thread for step in self._run.steps.open() if step.thread]
        return bool(threads) and all(guess.is_locking(frames.get(thread.ident or 0)) for thread in threads)

    def _is_any_over(self) -> bool:
        return any(not wait.pending for wait in list(self.waits.values())) and not self._run.holds_waits()

    def _is_any_busy(self, excepted: set[threading.Thread | None], since: float) -> bool | None:
        """Whether another thread may be on its way to a step. None if there is no other."""
        branches = self._run.branches
        own = threading.current_thread()
        quiet = time.monotonic() - since
        known = branches.threads.copy()
        if self._run.state.rules.strict:
            return self._may_any_ask(known, {own, *excepted}, since)
        if known == {own} == {branches.handler} and not any(guess.threads_in(sys._getframe())):
            return None
        frames = sys._current_frames()
        alive = set(threading.enumerate())
        others = known & alive
        if quiet < _START_TIMEOUT:
            if branches.handler is None:
                # The task's coroutines may be busy.
                return True
            others |= {each for thread in others for each in guess.threads_in(frames.get(thread.ident or 0))} & alive
        others -= {own, *excepted, *self.waits.copy()}
        return quiet < _BRANCH_TIMEOUT and not all(guess.is_idle(frames.get(thread.ident or 0)) for thread in others)

    def _may_any_ask(self, known: set[threading.Thread], excepted: set[threading.Thread | None], since: float) -> bool | None:
        run = self._run
        alive = set(threading.enumerate())
        new = {each for each in alive.difference(run.state.older_threads) if not each.name.startswith(_OWN_THREADS)}
        others = ((known & alive) | new) - excepted
        if run.branches.handler is not None and not others.difference(self.waits.copy()):
            return False if others else None
        # The looks count too, since a process that was held up has given no thread its time.
        start, looks = self._quiet.get(own := threading.current_thread(), (since, 0))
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
