"""A step while its function runs: its threads, the steps inside it, and its time limit."""

from __future__ import annotations

import inspect
import math
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextvars import ContextVar
from typing import Any

from jobboard._context import Suspended
from jobboard._core.running import Uninherited
from jobboard._tasks.deadlines import STEP_CLEANUP
from jobboard._tasks.run_state import RunState

running_step: Uninherited[RunningStep] = Uninherited("jobboard_step")
#: The run in which a wait of this branch has ended without a suspension.
woken_in: ContextVar[object] = ContextVar("jobboard_woken_in", default=None)
#: Seconds between two looks at a late step's threads.
_PAUSE = 0.02

#: In the event loop's threads, this has the `caller` of the current call.
this_thread = threading.local()


class Caller:
    """A coroutine that waits for a call in one of the event loop's threads."""

    #: When the coroutine stopped waiting, by the monotonic clock.
    left = math.inf


class StepTimedOut(TimeoutError):
    """A step has stopped for its timeout."""


StepTimedOut.__name__ = StepTimedOut.__qualname__ = "TimeoutError"


def note_seen_loss(state: RunState, steps: Sequence[RunningStep]) -> None:
    """The task has found `lost` true. Marks the steps that may therefore stop early."""
    if (own := running_step.get()) is not None:
        own.has_seen_loss = True
    elif threading.current_thread() is not state.thread:
        # Another thread can work for any step without its context.
        for step in steps:
            step.has_seen_loss = True


class RunningStep:
    has_failed = _has_ended = _is_cancelled = False
    #: The run no longer waits for the step's thread.
    is_forgotten = False
    #: Its coroutine is in one of asyncio's races, or was cancelled between two attempts.
    is_dropped = False
    #: What has ended the call.
    _raised: object = None
    #: The step's function has found `lost` true.
    has_seen_loss = False
    task: Any = None
    #: Before Python 3.13, a `TaskGroup` that has failed may leave a cancel in its task's count.
    _old_cancels = 0
    thread: threading.Thread | None = None
    began = math.inf
    _caller = Caller()
    #: The errors that count as the function's failure, besides those of `reject_on` and any `Exception`.
    keep_on: tuple[type[BaseException], ...] = ()
    #: What the function has raised, and the seconds that it has taken.
    error: BaseException | None = None
    _duration: float | None = None
    #: While the function runs: when it is asked to stop, by the monotonic clock.
    _deadline = math.inf
    #: It has been asked, and has noticed.
    _was_stopped = False
    #: The function has failed, so no further step starts inside it.
    _is_over = False
    #: The steps that have begun inside this one.
    _inner: tuple[RunningStep, ...] = ()

    def __init__(self, state: RunState, lock: threading.RLock, name: str) -> None:
        self._state = state
        self._lock = lock
        self.name = name
        self.rules = state.rules
        #: The step that this one is inside.
        self._parent = running_step.get()
        self.is_nested = self._parent is not None
        self.woken_in = woken_in.get()
        #: The step's calls in the event loop's threads, and its record while that is on its way.
        self.threads: set[object] = set()

    @property
    def is_open(self) -> bool:
        if self._has_ended:
            return self.has_failed and bool(self.threads)
        # A task that runs its own event loop may have stopped it.
        return self.task is None or bool(self.task.get_loop().is_running())

    @property
    def is_running(self) -> bool:
        """Whether its function has yet to return or fail."""
        return self._duration is None and not (self._is_over or self._has_ended)

    @property
    def given_up(self) -> float:
        """Since when the step runs although the task has stopped waiting for it, by the monotonic clock."""
        if not self._has_ended:
            return max(self._caller.left, self.began)
        lefts = [getattr(each, "caller", Caller).left for each in list(self.threads)]
        return math.inf if self._is_cancelled else max(lefts, default=math.inf)

    @property
    def _new_cancels(self) -> int:
        """Of its task, since the function began. Python 3.10 doesn't count them."""
        return int(getattr(self.task, "cancelling", int)()) - self._old_cancels

    @property
    def is_unwanted(self) -> bool:
        """Whether the task has shown that it can do without the step."""
        if self.is_dropped or self._caller.left < math.inf or not isinstance(self._raised, Exception | Suspended | None):
            return True
        # At its deadline, the step cancels itself.
        return self._new_cancels > 0 and time.monotonic() < self._deadline

    def cancel(self) -> None:
        """From any thread, and only once so that it can clean up."""
        if self.task and not (self._has_ended or self._is_cancelled or self._new_cancels):
            self._is_cancelled = True
            self.task.get_loop().call_soon_threadsafe(self.task.cancel)

    def _all_inner(self) -> Iterator[RunningStep]:
        for step in self._inner:
            yield step
            yield from step._all_inner()

    def _unfinished(self) -> Iterator[float]:
        """After a failure, yields pauses until the attempt's work has ended. Nothing that follows may overlap with it."""
        with self._lock:
            self._is_over = True
        began = time.monotonic()
        while (steps := [step for step in self._all_inner() if step.is_open]) or (self.task is not None and self.threads):
            # They may be waiting for the part that has failed.
            for step in steps if self._state.is_lost or time.monotonic() - began > STEP_CLEANUP else ():
                step.cancel()
            yield _PAUSE

    def note_if_late(self) -> bool:
        """For the step's function, which is about to learn whether it should stop."""
        if time.monotonic() >= self._deadline:
            self._was_stopped = True
        return self._was_stopped or (self._parent is not None and self._parent.note_if_late())

    def interrupt(self) -> None:
        """For a signal handler in the step's thread. It raises if the step is late."""
        if self.task is None and time.monotonic() >= self._deadline:
            raise self._late()
        if self._parent is not None:
            self._parent.interrupt()

    def _late(self) -> StepTimedOut:
        return StepTimedOut(f"the step exceeded its timeout of {self.rules.timeout or 0:g} s")

    @property
    def _failures(self) -> tuple[type[BaseException], ...]:
        return Exception, *self.keep_on, *self.rules.reject_on

    def _begin(self) -> None:
        self._started = time.monotonic()
        self._deadline = self._started + (self.rules.timeout or math.inf)
        if self._deadline < math.inf or self._state.deadlines.is_used:
            self._state.deadlines.set(self.name, self._deadline)

    def _fail(self, error: BaseException) -> None:
        self._deadline = math.inf
        if isinstance(error, Suspended):
            raise error
        self.error = error

    def _end(self) -> None:
        self._duration = time.monotonic() - self._started
        self._deadline = math.inf
        if self._state.deadlines.is_used:
            self._state.deadlines.set(self.name, math.inf)
        is_parent_late = self._parent is not None and self._parent._was_stopped
        if (self._was_stopped or is_parent_late) and self.error is None:
            # It has seen `lost`, so it may have stopped early.
            self.error = self._late()

    def call(self, function: Callable[[], Any]) -> Any:
        """Returns the function's result, or sets `error`."""
        result = None
        self._begin()
        try:
            result = function()
            self._deadline = math.inf
        except self._failures as error:
            self._fail(error)
        for pause in () if self.error is None else self._unfinished():
            time.sleep(pause)
        self._end()
        return result

    async def acall(self, function: Callable[[], Any]) -> Any:
        import asyncio

        loop, result, has_cancelled = asyncio.get_running_loop(), None, False
        timer: asyncio.TimerHandle | None = None

        def expire(had_threads: bool) -> None:
            nonlocal timer, has_cancelled
            # A cancel wouldn't end a thread, but lose its result.
            if had_threads or self.threads:
                timer = loop.call_later(_PAUSE, expire, bool(self.threads))
            else:
                has_cancelled = self.task.cancel()

        self._old_cancels = self._new_cancels
        self._begin()
        if self.rules.timeout:
            timer = loop.call_later(self.rules.timeout, expire, True)
        try:
            called = function()
            result = await called if inspect.isawaitable(called) else called
        except asyncio.CancelledError as cancel:
            if not has_cancelled or self._new_cancels > 1:
                raise
            self.error = self._late().with_traceback(cancel.__traceback__)
        except self._failures as error:
            self._fail(error)
        finally:
            if timer is not None:
                timer.cancel()
            if has_cancelled:
                getattr(self.task, "uncancel", int)()
        for pause in () if self.error is None else self._unfinished():
            await asyncio.sleep(pause)
        self._end()
        return result
