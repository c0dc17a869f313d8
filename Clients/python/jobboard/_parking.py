"""Coroutines that wait. Their run is suspended only when none of its other branches can go on."""

from __future__ import annotations

import asyncio
import contextvars
import time
from collections.abc import Iterable
from typing import Any, Protocol

from jobboard._waits import Suspended, Wait, Waits

#: Seconds that a branch may spend between steps. After that it is taken for a background task, which never ends.
_BRANCH_TIMEOUT = 2
#: Seconds after which waits are recorded although the claim goes on, and the most between two looks.
_EARLY, _LONGEST_PAUSE = 0.05, 0.02
#: Turns of the event loop in which the end of one task reaches the next.
_TURNS = 3
_JOINS = {("asyncio.tasks", name) for name in ("_wait", "_wait_for_one", "wait_for")}


class _Run(Protocol):
    _is_suspending: bool
    _has_returned: bool
    _branches: set[Any]

    @property
    def _waiting_steps(self) -> Waits: ...
    def _has_open_steps(self) -> bool: ...


def _is_of_tasks(future: asyncio.Future[Any]) -> bool:
    """A future of `gather` has children."""
    if (children := getattr(future, "_children", None)) is None:
        return isinstance(future, asyncio.Task)
    return all(child.done() or _is_of_tasks(child) for child in children)


def _waits_for_tasks(task: asyncio.Task[Any]) -> bool:
    """As opposed to a timer, a socket, a thread or a lock that other jobs may hold, after which it would go on."""
    if (waiter := getattr(task, "_fut_waiter", None)) is None or waiter.done():
        return False
    if _is_of_tasks(waiter):
        return True
    inner: Any = task.get_coro()
    while hasattr(getattr(inner, "cr_await", None), "cr_frame"):
        inner = inner.cr_await
    if (frame := getattr(inner, "cr_frame", None)) is None:
        return False
    module = frame.f_globals.get("__name__")
    return module == "asyncio.taskgroups" or (module, frame.f_code.co_name) in _JOINS


def _excuse(task: asyncio.Task[Any]) -> None:
    """Its parent may be unwound before it awaits this task, and asyncio would log that as an error."""
    if not task.cancelled():
        task.exception()


class Parking:
    """For one run in one event loop."""

    def __init__(self, run: _Run) -> None:
        self._run, self._loop = run, asyncio.get_running_loop()
        self._parked: dict[asyncio.Future[None], tuple[Wait, object]] = {}
        self._is_looking = self._is_sending = False
        #: When the first one was parked, when a step was last seen to begin or run, and those that were recorded early.
        self._since = self._active = 0.0
        self._sent: set[Wait] = set()

    async def park(self, wait: Wait) -> None:
        """Never returns: it raises `Suspended`, or is cancelled."""
        future, self._active = self._loop.create_future(), time.monotonic()
        self._parked[future] = wait, asyncio.current_task()
        if not self._is_looking:
            self._is_looking, self._since = True, self._active
            self._loop.call_soon(self._look, 0, context=contextvars.Context())
        try:
            await future
        except asyncio.CancelledError:
            wait.give_up()
            raise
        finally:
            del self._parked[future]

    def _tasks(self) -> Iterable[asyncio.Task[Any]]:
        """A task that has started its own event loop has that to itself."""
        ours = [task for task in list(self._run._branches) if task.get_loop() is self._loop and not task.done()]
        return ours or asyncio.all_tasks(self._loop)

    def _look(self, calm: int) -> None:
        run, now = self._run, time.monotonic()
        parked = {future: each for future, each in self._parked.items() if not future.done()}
        if not parked or run._is_suspending or run._has_returned or calm == _TURNS:
            return self._release(parked)
        if run._has_open_steps():
            self._active = now
        else:
            waiting = {task for _, task in parked.values()}
            if now - self._active > _BRANCH_TIMEOUT or all(task in waiting or _waits_for_tasks(task) for task in self._tasks()):
                self._loop.call_soon(self._look, calm + 1)
                return None
        if now - self._since > _EARLY and not self._is_sending:
            self._send([wait for wait, _ in parked.values() if wait not in self._sent])
        self._loop.call_later(min((now - self._since) / 4, _LONGEST_PAUSE), self._look, 0)
        return None

    def _send(self, waits: list[Wait]) -> None:
        if waits:
            self._is_sending = True
            self._sent.update(waits)
            sending = self._loop.run_in_executor(None, self._run._waiting_steps.start_early, waits)
            sending.add_done_callback(lambda _: setattr(self, "_is_sending", False))

    def _release(self, parked: dict[asyncio.Future[None], tuple[Wait, object]]) -> None:
        run, self._is_looking = self._run, False
        if run._has_returned and not run._is_suspending:
            for future in parked:
                future.cancel()
        elif parked:
            run._waiting_steps.awaited += [wait for wait, _ in parked.values()]
            run._is_suspending = True
            for task in self._tasks():
                task.add_done_callback(_excuse)
            for future in parked:
                future.set_exception(Suspended())
