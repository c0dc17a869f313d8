"""Coroutines that wait for steps.

If `asyncio.wait` returns the first of two sleeps, a later run finds both settled, and must still see the same one end first. So
coroutines get their steps one at a time, in the order of settling, and each when the branches have done all that the previous one
allows. The run is suspended only when none of its branches can go on.
"""

from __future__ import annotations

import asyncio
import contextvars
import heapq
import itertools
import threading
import time
from contextlib import suppress
from typing import Any

from jobboard._context import Suspended
from jobboard._core.running import running
from jobboard._replay.versions import PREFIX
from jobboard._replay.wait import Wait
from jobboard._workflows.suspender import Suspender

#: Seconds that a branch may spend between steps. After that it is taken for a background task, which never ends.
_BRANCH_TIMEOUT = 2
#: Seconds that a run waits in all for such branches to ask for earlier steps. The code may no longer have those.
_GAP_TIMEOUT = 1
#: The bounds of the seconds between two looks.
_SHORTEST_PAUSE = 0.001
_LONGEST_PAUSE = 0.02
#: Seconds until a poll that has failed is repeated.
_RETRY = 0.1
#: Turns of the event loop in which the end of one task reaches the next.
_TURNS = 3
#: Turns after which a task is taken to be spinning.
_MAX_TURNS = 100


def _excuse(task: asyncio.Task[Any]) -> None:
    """A task's parent may be unwound before it awaits the task, and asyncio would log that as an error."""
    if not task.cancelled():
        task.exception()


class _Parked(asyncio.Future[None]):
    wait: Wait | None = None
    #: How many more of its steps must be settled.
    needed = 0


class Parking:
    """For one run in one event loop."""

    def __init__(self, run: Suspender) -> None:
        self._run = run
        self._loop = asyncio.get_running_loop()
        self._order = run.journal.history.order
        #: The run, or None in a thread that was started without its context.
        self._context = running.get()
        self._parked: dict[Any, _Parked] = {}
        #: The coroutines whose steps lack a place in the order, by those steps' names.
        self._unsettled: dict[str, list[_Parked]] = {}
        #: A heap of the coroutines whose steps all have their places, by the last place.
        self._ready: list[tuple[int, int, _Parked]] = []
        #: The coroutines in `replayed`, each with its `by_all`.
        self._behind: dict[_Parked, bool] = {}
        #: The coroutines in `passed`, each with its gate.
        self._gated: dict[_Parked, Wait] = {}
        self._arrivals = itertools.count()
        #: The first place in the order that has not been looked at.
        self._followed = len(self._order.names)
        #: The first place that has not had its turn.
        self._passed = 0
        self._next_look: asyncio.Handle | None = None
        self._is_polling = False
        self._retry_at = 0.0
        self._turns = self._calm = 0
        #: When the last look was, if it waited for a branch to ask; and the seconds left for that.
        self._gap_seen: float | None = None
        self._gap_time: float = _GAP_TIMEOUT

    async def turn_of(self, what: Wait | str) -> None:
        """Returns when a wait or the step with this name is settled, and it is its turn. It may raise `Suspended` instead."""
        order = self._order
        journal = self._run.journal
        future = _Parked(loop=self._loop)
        with journal.lock:
            wait, names = (None, [what]) if isinstance(what, str) else (what, what.deciding or what.names)
            left = [name for name in names if (wait is not None and name not in journal.history.steps) or order.is_open(name)]
        if not left:
            if (place := max((order.places.get(name, -1) for name in names), default=-1)) < 0:
                return
            heapq.heappush(self._ready, (place, next(self._arrivals), future))
        future.wait = wait
        future.needed = 1 if wait is not None and wait.kind == "race" else len(left)
        for name in left:
            self._unsettled.setdefault(name, []).append(future)
        if wait is not None:
            self._run.poller.open(wait)
        try:
            await self._park(future)
        except asyncio.CancelledError:
            if wait is not None:
                journal.apply(wait.give_up)
            raise
        finally:
            if wait is not None:
                self._run.poller.close(wait)

    @property
    def is_replaying(self) -> bool:
        return self._passed < self._order.claimed

    @property
    def has_deferred(self) -> bool:
        """Whether a branch waits for all others to replay, and will then ask again."""
        return any(self._behind.values())

    async def replayed(self, *, by_all: bool = False) -> None:
        """Returns when the other branches have got their recorded steps. `by_all`: also those that are slow to ask."""
        self._behind[future := _Parked(loop=self._loop)] = by_all
        try:
            await self._park(future)
        finally:
            del self._behind[future]

    async def passed(self, gate: Wait) -> None:
        """Returns when the other branches have asked for the steps that keep the gate shut. It may raise `Suspended` instead."""
        future = _Parked(loop=self._loop)
        self._gated[future] = future.wait = gate
        self._run.poller.open(gate)
        try:
            await self._park(future)
        finally:
            del self._gated[future]
            self._run.poller.close(gate)

    async def _park(self, future: _Parked) -> None:
        self._parked[task := asyncio.current_task()] = future
        self._run.branches.active = time.monotonic()
        self.wake()
        try:
            await future
        finally:
            del self._parked[task]

    def wake(self) -> None:
        if self._next_look is None or isinstance(self._next_look, asyncio.TimerHandle):
            if self._next_look is not None:
                self._next_look.cancel()
            self._next_look = self._loop.call_soon(self._look, context=contextvars.Context())

    def _look(self) -> None:
        run = self._run
        now = time.monotonic()
        self._next_look = None
        if not self._parked:
            return None
        if run.state.is_suspending or run.state.has_returned:
            return self._unwind()
        self._follow()
        for future, gate in self._gated.items():
            if not (future.done() or gate.pending):
                future.set_result(None)
        if self._is_held():
            if not run.has_work():
                run.suspend()
                return self.wake()
        elif self._ready or self._behind:
            if not self._is_calm() or self._release(now):
                return self.wake()
        elif self._is_stuck(now):
            self._calm += 1
            if self._calm > _TURNS:
                run.suspend()
            return self.wake()
        self._turns = self._calm = 0
        self._poll(now)
        run.warn_of_long_step(now)
        pause = min(max((now - run.branches.active) / 4, _SHORTEST_PAUSE), _LONGEST_PAUSE)
        self._next_look = self._loop.call_later(pause, self._look)
        return None

    def _follow(self) -> None:
        while self._followed < len(self._order.names):
            for future in self._unsettled.pop(self._order.names[self._followed], ()):
                future.needed -= 1
                if future.needed == 0:
                    heapq.heappush(self._ready, (self._followed, next(self._arrivals), future))
            self._followed += 1
        while self._ready and self._ready[0][2].done():
            heapq.heappop(self._ready)

    def _is_held(self) -> bool:
        """Whether the next turn is that of a wait which is left to the next run. All later turns then are too."""
        if self._behind or not self._ready:
            return False
        place, _, future = self._ready[0]
        if future.wait is None or place < self._order.claimed:
            return False
        return self._run.holds_waits()

    def _others(self) -> list[asyncio.Task[Any]]:
        return [task for task in self._run.branches.tasks(self._loop).difference(self._parked) if not task.done()]

    def _is_calm(self) -> bool:
        """Whether no branch can run before the next event from outside."""
        self._turns += 1
        # A callback has the context of the run that it is for. This is exact, and doesn't grow with the branches.
        ready = getattr(self._loop, "_ready", None)
        is_calm = ready is not None and not any(each._context.get(running) is self._context for each in ready.copy())
        return is_calm or self._turns > _MAX_TURNS

    def _release(self, now: float) -> bool:
        """Lets the next branch go on, or all that wait for the end of the replay. Returns whether there was one."""
        self._turns = self._calm = 0
        if self._run.preparing:
            return False
        place = self._ready[0][0] if self._ready else None
        is_next = place is not None and self._is_next(place, now)
        if not is_next or (place or 0) >= self._order.claimed:
            is_slow = any(self._behind.values()) and (not is_next and (place is not None or self._waits_for_branch(now)))
            if freed := [future for future, by_all in self._behind.items() if not (future.done() or (by_all and is_slow))]:
                for future in freed:
                    future.set_result(None)
                return True
        if is_next:
            place, _, future = heapq.heappop(self._ready)
            self._passed = max(self._passed, place + 1)
            self._gap_seen = None
            self._run.branches.active = now
            future.set_result(None)
        return is_next

    def _is_next(self, place: int, now: float) -> bool:
        """Whether no earlier step is still to be asked for or to arrive."""
        steps = self._run.steps.calls
        asked, hidden = self._run.journal.replay.asked, self._run.journal.history.hidden
        has_gap = False
        for name in self._order.names[self._passed : place]:
            if (step := steps.get(name)) is not None and step.is_arriving:
                return False
            has_gap |= name not in asked and name not in hidden and not name.startswith(PREFIX)
        return not (has_gap and self._waits_for_branch(now))

    def _waits_for_branch(self, now: float) -> bool:
        """Whether a branch is busy between steps, and there is time left to wait for it."""
        if self._gap_seen is not None:
            self._gap_time -= now - self._gap_seen
        in_steps = {step.task for step in list(self._run.steps.calls.values()) if step.task and step.is_open}
        is_waiting = self._gap_time > 0 and self._may_any_ask([task for task in self._others() if task not in in_steps], now)
        self._gap_seen = now if is_waiting else None
        return is_waiting

    def _may_any_ask(self, tasks: list[asyncio.Task[Any]], now: float) -> bool:
        return bool(tasks) and now - self._run.branches.active < self._run.quiet_time

    def _lacks_place(self) -> bool:
        """Whether a branch waits only to learn when its step was settled."""
        return any(not future.done() for name in list(self._order.unplaced) for future in self._unsettled.get(name, ()))

    def _is_stuck(self, now: float) -> bool:
        run = self._run
        if run.has_work() or self._lacks_place():
            run.branches.active = now
            return False
        if any(future.done() or future.wait is None for future in self._parked.values()):
            return False
        if now - run.branches.active > _BRANCH_TIMEOUT:
            return True
        # If the event loop was held up, a branch may be on its way although its time is over.
        return not self._may_any_ask(others := self._others(), now) and (not others or self._is_calm())

    def _poll(self, now: float) -> None:
        def poll() -> None:
            try:
                if not self._run.poller.poll():
                    self._retry_at = time.monotonic() + _RETRY
            finally:
                self._is_polling = False
                # A task may have closed its own event loop.
                with suppress(RuntimeError):
                    self._loop.call_soon_threadsafe(self.wake)

        # During the replay, a new wait may be one that the first run has left.
        is_due = self._lacks_place() or (self._run.poller.is_due and not self._ready)
        if is_due and not self._is_polling and now >= self._retry_at:
            self._is_polling = True
            try:
                # Long steps may have all threads of the event loop's pool.
                threading.Thread(target=poll, name="jobboard-waits", daemon=True).start()
            except RuntimeError:
                self._is_polling = False
                self._retry_at = now + _RETRY

    def _unwind(self) -> None:
        is_suspending = self._run.state.is_suspending
        for task in self._run.branches.tasks(self._loop) if is_suspending else ():
            task.add_done_callback(_excuse)
        for future in self._parked.values():
            if future.done():
                continue
            if is_suspending:
                future.set_exception(Suspended())
            elif future.wait is None:
                future.set_result(None)
            else:
                future.cancel()
