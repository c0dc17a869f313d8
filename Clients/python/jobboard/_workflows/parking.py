"""Wakes a workflow's coroutines in the order in which their steps were settled, so that every run takes the same path.

If `asyncio.wait` returns the first of two sleeps, a later run finds both settled, and must still see the same one end first. So a
coroutine that waits for a step is *parked* on a future. `Parking._look` wakes one at a time, and lets the event loop run all that
follows from it before waking the next. The run is suspended only when none of its branches can go on.

A *branch* is a task or thread of the run (`branches.py`). A step's *place* is its index in the order of settling
(`_replay/order.py`). A *gap* is a settled step that no branch has asked for yet, although one with a later place is wanted.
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
from jobboard._workflows import joins
from jobboard._workflows.suspender import Suspender

#: Seconds that a branch may spend between steps. After that it is taken for a background task, which never ends.
_BRANCH_TIMEOUT = 2
#: Total seconds that a run waits for busy branches to fill gaps. Changed code may never ask for those steps.
_GAP_TIMEOUT = 1
#: The bounds of the seconds between two calls of `_look`.
_SHORTEST_PAUSE = 0.001
_LONGEST_PAUSE = 0.02
#: Seconds until a poll that has failed is repeated.
_RETRY = 0.1
#: Turns of the event loop in which the end of one task reaches the next.
_TURNS = 3
#: Turns after which a task is taken to be spinning.
_MAX_TURNS = 100


def _retrieve_exception(task: asyncio.Task[Any]) -> None:
    """A suspension may unwind a task's parent before it awaits the task. asyncio would log the unread exception."""
    if not task.cancelled():
        task.exception()


class _Parked(asyncio.Future[None]):
    wait: Wait | None = None
    #: How many more of its steps must be settled.
    needed = 0


class Parking:
    """The parked coroutines of one run in one event loop."""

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
        #: The coroutines that wait in `replayed` for the others to catch up, each with its argument `by_all`.
        self._behind: dict[_Parked, bool] = {}
        #: The coroutines that wait in `passed`, each with its `Gate` (`_replay/wait.py`).
        self._gated: dict[_Parked, Wait] = {}
        self._arrivals = itertools.count()
        #: The first place that `_note_new_places` has not seen.
        self._first_unseen = len(self._order.names)
        #: The place after the last one whose coroutine was woken.
        self._next_place = 0
        self._next_look: asyncio.Handle | None = None
        self._is_polling = False
        self._retry_at = 0.0
        #: Turns of the event loop spent waiting for it to become calm, and those in which the run was stuck.
        self._turns = self._stuck_turns = 0
        #: When `_look` last waited for a gap to be filled, if it still does; and what is left of `_GAP_TIMEOUT`.
        self._gap_seen: float | None = None
        self._gap_time: float = _GAP_TIMEOUT

    async def turn_of(self, what: Wait | str) -> None:
        """Returns when the wait or named step is settled, and earlier steps have had their turns. May raise `Suspended`."""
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
        return self._next_place < self._order.claimed

    @property
    def has_deferred(self) -> bool:
        """Whether a branch waits for all others to replay, and will then ask again."""
        return any(self._behind.values())

    async def replayed(self, *, by_all: bool = False) -> None:
        """Returns when the other branches have got their recorded steps. `by_all`: also wait for branches that are slow."""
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
        """Wakes the next coroutine, suspends the run, or polls the cluster. It repeats while any coroutine is parked."""
        run = self._run
        now = time.monotonic()
        self._next_look = None
        if not self._parked:
            return None
        if run.state.is_suspending or run.state.has_returned:
            return self._unwind()
        self._note_new_places()
        for future, gate in self._gated.items():
            if not (future.done() or gate.pending):
                future.set_result(None)
        if self._is_postponed():
            if not run.has_work():
                run.suspend()
                return self.wake()
        elif self._ready or self._behind:
            if not self._is_calm() or self._release(now):
                return self.wake()
        elif self._is_stuck(now):
            self._stuck_turns += 1
            if self._stuck_turns > _TURNS:
                run.suspend()
            return self.wake()
        self._turns = self._stuck_turns = 0
        self._poll(now)
        run.warn_of_long_step(now)
        pause = min(max((now - run.branches.active) / 4, _SHORTEST_PAUSE), _LONGEST_PAUSE)
        self._next_look = self._loop.call_later(pause, self._look)
        return None

    def _note_new_places(self) -> None:
        """Moves the coroutines whose steps now have their places to `_ready`."""
        while self._first_unseen < len(self._order.names):
            for future in self._unsettled.pop(self._order.names[self._first_unseen], ()):
                future.needed -= 1
                if future.needed == 0:
                    heapq.heappush(self._ready, (self._first_unseen, next(self._arrivals), future))
            self._first_unseen += 1
        while self._ready and self._ready[0][2].done():
            heapq.heappop(self._ready)

    def _is_postponed(self) -> bool:
        """Whether the next coroutine, and so all after it, must wake only in the next run: see `Suspender.postpones_waits`."""
        if self._behind or not self._ready:
            return False
        place, _, future = self._ready[0]
        if future.wait is None or place < self._order.claimed:
            return False
        return self._run.postpones_waits()

    def _unparked(self) -> list[asyncio.Task[Any]]:
        return [task for task in self._run.branches.tasks(self._loop).difference(self._parked) if not task.done()]

    def _is_calm(self) -> bool:
        """Whether no branch can run before the next event from outside."""
        self._turns += 1
        # Look in asyncio's own queue for a callback with this run's context. That is exact, and needs no scan of the branches.
        ready = getattr(self._loop, "_ready", None)
        is_calm = ready is not None and not any(running.get_in(each._context) is self._context for each in ready.copy())
        return is_calm or self._turns > _MAX_TURNS

    def _release(self, now: float) -> bool:
        """Lets the next branch go on, or all that wait for the end of the replay. Returns whether there was one."""
        self._turns = self._stuck_turns = 0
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
            self._next_place = max(self._next_place, place + 1)
            self._gap_seen = None
            self._run.branches.active = now
            future.set_result(None)
        return is_next

    def _is_next(self, place: int, now: float) -> bool:
        """Whether no earlier step is still to be asked for or to arrive."""
        steps = self._run.steps.calls
        asked, hidden = self._run.journal.replay.asked, self._run.journal.history.hidden
        has_gap = False
        for name in self._order.names[self._next_place : place]:
            if (step := steps.get(name)) is not None and step.is_arriving:
                return False
            has_gap |= name not in asked and name not in hidden and not name.startswith(PREFIX)
        return not (has_gap and self._waits_for_branch(now))

    def _waits_for_branch(self, now: float) -> bool:
        """Whether a branch is busy between steps, and there is time left to wait for it."""
        if self._gap_seen is not None:
            self._gap_time -= now - self._gap_seen
        in_steps = {step.task for step in self._run.steps.open()}
        is_waiting = self._gap_time > 0 and self._may_any_ask([task for task in self._unparked() if task not in in_steps], now)
        # Finding that out counts too, or many branches with many gaps would take quadratic time.
        self._gap_time -= (later := time.monotonic()) - now
        self._gap_seen = later if is_waiting else None
        return is_waiting

    def _may_any_ask(self, tasks: list[asyncio.Task[Any]], now: float) -> bool:
        seconds = self._run.branches.active + self._run.quiet_time - now
        return bool(tasks) and seconds > 0 and not self._are_idle(tasks, seconds)

    def _are_idle(self, tasks: list[asyncio.Task[Any]], seconds: float) -> bool:
        """Whether these tasks only wait for parked ones, and nothing else of the run can wake them in that time."""
        run = self._run
        if run.has_work() or not all(self._behind.values()) or any(future.done() for future in self._parked.values()):
            return False
        if not joins.only_join(tasks, run.branches.tasks(self._loop)) or joins.has_timer(self._loop, self._context, seconds):
            return False
        return not (run.state.threads or run.branches.has_threads_beside_loop())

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
        if not (others := self._unparked()):
            return True
        if (now - run.branches.active < run.quiet_time and run.stays()) or self._may_any_ask(others, now):
            return False
        # If the event loop was held up, a branch may be on its way although its time is over.
        return self._is_calm()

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

        # New waits aren't polled while recorded steps are still replayed, since an earlier run may have given them up.
        is_due = self._lacks_place() or (self._run.poller.is_due and not self._ready)
        if is_due and not self._is_polling and now >= self._retry_at:
            self._is_polling = True
            try:
                # A thread of its own, since long steps may occupy the event loop's whole pool.
                threading.Thread(target=poll, name="jobboard-waits", daemon=True).start()
            except RuntimeError:
                self._is_polling = False
                self._retry_at = now + _RETRY

    def _unwind(self) -> None:
        """Wakes all parked coroutines, because the run is being suspended or its handler has returned."""
        is_suspending = self._run.state.is_suspending
        for task in self._run.branches.tasks(self._loop) if is_suspending else ():
            task.add_done_callback(_retrieve_exception)
        for future in self._parked.values():
            if future.done():
                continue
            if is_suspending:
                future.set_exception(Suspended())
            elif future.wait is None:
                future.set_result(None)
            else:
                future.cancel()
