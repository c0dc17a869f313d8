"""A step with a function, from its checks to its result."""

from __future__ import annotations

import inspect
import math
import sys
import threading
import time
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from contextvars import ContextVar
from typing import Any, Protocol

from jobboard import _convert, _kept_errors, _recorder
from jobboard._askers import Askers
from jobboard._core.requests import is_proxy_limit
from jobboard._core.steps import NewStep
from jobboard._guesses import threads
from jobboard._journal import Journal, value_of
from jobboard._rules import Exceptions, FinalErrors, Rules, classes, of_steps, summary
from jobboard._wait import check_kind, used_twice
from jobboard._waits import Suspended
from jobboard.errors import ClaimLost, InvalidArgument, StepFailed, TooLarge, Unsupported
from jobboard.models import Step

running_step: ContextVar[StepCall | None] = ContextVar("jobboard_step", default=None)
_THREADS_INHERIT = getattr(sys.flags, "thread_inherit_context", False)

#: Its `caller` is set in the event loop's threads.
this_thread = threading.local()


class Caller:
    """A coroutine that waits for a call in one of the event loop's threads."""

    #: When it stopped waiting, by the monotonic clock.
    left = math.inf


class _Run(Protocol):
    _steps: dict[str, StepCall]
    _finals: FinalErrors
    _rules: Rules
    _has_failed: bool
    _is_suspending: bool

    @property
    def lost(self) -> bool: ...
    @property
    def _journal(self) -> Journal: ...
    @property
    def _askers(self) -> Askers: ...
    @property
    def _function(self) -> object: ...
    def _leave_to_another(self, problem: str) -> None: ...
    def _begin_work(self) -> None: ...


def current_step(run: object) -> StepCall | None:
    """The step of this run whose function has led to the caller."""
    if (step := running_step.get()) is None or not _THREADS_INHERIT:
        return step
    # In free-threaded Python, a pool's thread keeps the context of the step that has started it.
    is_stale = step._context is not run or (step._has_ended and not step.is_open and threads.pool_call() is not None)
    return None if is_stale else step


class StepCall:
    """One call of `step` or `astep`. Its name is taken inside `with`, and stays so unless the step fails."""

    has_failed = _has_ended = _is_cancelled = False
    #: Its run no longer waits for its thread.
    is_forgotten = False
    #: Its function has found `lost` true.
    has_seen_loss = False
    #: While it is open, the threads that were running when it began.
    older_threads: Sequence[threading.Thread] = ()
    #: Its result is recorded as a step, and not in the checkpoint.
    _is_own = False
    task: Any = None
    thread: threading.Thread | None = None
    _began = math.inf
    keep_on: tuple[type[BaseException], ...] = ()
    _type: _convert.Type | None = None
    _caller = Caller()
    #: The error of `keep_on` that it has raised.
    kept: BaseException | None = None

    def __init__(self, context: _Run, name: str, function: Callable[[], Any], returns: Any, keep_on: Exceptions) -> None:
        self._context, self._journal, self._finals, self.name = context, context._journal, context._finals, name
        self._threads: set[object] = set()
        if not isinstance(name, str) or not name or not callable(function):
            usage = 'a step takes a name and a function, as in step("charge", lambda: charge(order))'
            raise self._finals.mark(InvalidArgument(usage))
        if not keep_on and returns is None and not context._rules.convert:
            return
        with self._finals.marking():
            self.keep_on, what = classes(keep_on or (), "keep_on"), f"the result of the step {name!r}"
            self._type = None if returns is None else _convert.Type(returns, what)
            if returns is None and context._rules.convert:
                self._type = _convert.result_of(function, what)
            if self._type is not None:
                self._type.reader = context._function

    def __enter__(self) -> StepCall:
        context, self.is_nested = self._context, current_step(self._context) is not None
        self.older_threads = threading.enumerate()
        if context._is_suspending and not self.is_nested:
            raise Suspended
        recorded, waits = self._recorded, vars(context).get("_waiting_steps")
        if (waits is not None and self.name in waits.names) or self.name in context._askers.versions:
            raise self._finals.mark(used_twice(self.name))
        if recorded is not None and recorded.kind != "value":
            with self._finals.marking():
                check_kind(recorded, "value")
        if (earlier := context._steps.setdefault(self.name, self)) is not self and not earlier.has_failed:
            raise self._finals.mark(used_twice(self.name))
        context._steps[self.name], self._threads, self.is_replayed = self, earlier._threads, recorded is not None
        self.asker = context._askers.asked[self.name] = context._askers.current()
        if not self.is_nested:
            self.asker.previous, self.thread = self.name, threading.current_thread()
        self._outer, self._began = running_step.set(self), time.monotonic()
        self._caller = getattr(this_thread, "caller", self._caller)
        return self

    def __exit__(self, *_: object) -> None:
        running_step.reset(self._outer)
        self.has_failed, self._has_ended, self.older_threads = self._recorded is None, True, ()
        self._context._askers.active = time.monotonic()
        if not self.is_nested:
            self.asker.failed = self.name if self.has_failed else None
        if self.has_failed:
            self._journal.release(self.name)

    @property
    def is_open(self) -> bool:
        if self._has_ended:
            return self.has_failed and bool(self._threads)
        # A task that runs its own event loop may have stopped it.
        return self.task is None or bool(self.task.get_loop().is_running())

    @property
    def is_arriving(self) -> bool:
        """For a step that the cluster has: whether its coroutine has yet to hear of that."""
        return self.task is not None and not (self._has_ended or self.is_nested) and self._is_own

    def give_up(self) -> None:
        self._caller = Caller()
        self._caller.left = time.monotonic()

    @property
    def given_up(self) -> float:
        """Since when it runs although the task has stopped waiting for it, by the monotonic clock."""
        if not self._has_ended:
            return max(self._caller.left, self._began)
        lefts = [getattr(each, "caller", Caller).left for each in list(self._threads)]
        return math.inf if self._is_cancelled else max(lefts, default=math.inf)

    @property
    def _recorded(self) -> Step | None:
        return self._journal.find(self.name, with_errors=bool(self.keep_on))

    def cancel(self) -> None:
        """From any thread, and only once so that it can clean up."""
        if self.task and not (self._has_ended or self._is_cancelled or getattr(self.task, "cancelling", bool)()):
            self._is_cancelled = True
            self.task.get_loop().call_soon_threadsafe(self.task.cancel)

    def prepare(self) -> None:
        context = self._context
        context._begin_work()
        try:
            self._is_own = self._journal.begin(self.name)
        except (TooLarge, Unsupported) as error:
            raise self._finals.mark(error) from None
        if context.lost or (context._has_failed and not self.is_nested):
            raise ClaimLost(f"the step {self.name!r} was not started, since the job's claim or run has ended")

    def record(self, result: Any) -> None:
        if inspect.iscoroutine(result):
            result.close()
            raise self._finals.mark(InvalidArgument(f"the step {self.name!r} is a coroutine; use astep"))
        state, kind = "done", self._type
        if self.kept is not None:
            state, kind, result = "failed", None, _kept_errors.described(result)
        try:
            if kind is not None:
                with self._finals.marking():
                    result = kind.dump_loosely(result, omits_unset=True)
            if self.has_seen_loss:
                # After a timeout the claim still lasts, so the cluster would take the step for a finished one.
                if self._is_own and self.kept is None:
                    self._journal.wind_up(NewStep(self.name, result))
                raise ClaimLost(f"the step {self.name!r} will run again, since it may have stopped early when its claim ended")
            self._journal.store(self.name, state, result, is_own=self._is_own)
        except (InvalidArgument, TooLarge) as error:
            if is_proxy_limit(error):
                raise
            # It is replaced by one that says more.
            self._finals.discard(summary(error))
            with suppress(TooLarge):
                self._journal.store(self.name, "unstored", None, is_own=self._is_own)
            advice = self._journal.how_to_repeat(self.name)
            text = f"the step {self.name!r} has run, but its result can't be stored: {_convert.advised(error)}; {advice}"
            raise self._finals.mark(type(error)(text)) from None

    def start_recording(self, result: Any) -> Awaitable[None]:
        """`record` for the event loop. A small result needs no thread."""
        import asyncio

        loop, new, journal = asyncio.get_running_loop(), None, self._journal
        if self._is_own and self.kept is None and not self.has_seen_loss:
            # `record` meets any error again, and handles it.
            with suppress(Exception):
                new = NewStep(self.name, result if self._type is None else self._type.dump_loosely(result, omits_unset=True))
        if new is None or not _recorder.is_shared(new):
            return loop.run_in_executor(None, self.record, result)

        def done(is_recorded: bool) -> None:
            if is_recorded:
                journal.note(new, "done")
                future.set_result(None)
            else:
                journal.doubt_place(self.name)
                loop.run_in_executor(None, self.record, result).add_done_callback(pass_on)

        def pass_on(alone: asyncio.Future[None]) -> None:
            future.set_result(None) if (error := alone.exception()) is None else future.set_exception(error)

        self._threads.add(future := loop.create_future())
        future.add_done_callback(self._threads.discard)
        _recorder.record_later(journal.client, journal.job, new, done)
        return future

    def result(self) -> Any:
        step = self._recorded
        assert step is not None
        if step.state == "failed":
            # Another program may have kept any value.
            kept = {"type": "an error", "message": step.value} | (step.value if isinstance(step.value, dict) else {})
            attributes = kept.pop(_kept_errors.ATTRIBUTES, None)
            error = StepFailed(f"the step {self.name!r} has raised {kept['type']}: {kept['message']}", details=kept)
            if (cause := self.kept) is None:
                cause = _kept_errors.stand_in(self.keep_on, str(kept["type"]), str(kept["message"]), attributes)
            raise of_steps(error, [self.name]) from cause
        plain = value_of(step)
        try:
            return plain if self._type is None else self._type.load(plain)
        except Exception as error:
            if self.is_replayed and isinstance(error, InvalidArgument):
                self._context._leave_to_another(str(error))
            self._finals.mark(error)
            raise
