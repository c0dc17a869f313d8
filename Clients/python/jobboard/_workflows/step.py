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
from typing import Any

from jobboard import _convert
from jobboard._core.calls import log
from jobboard._core.requests import is_proxy_limit
from jobboard._core.steps import NewStep
from jobboard._guesses import threads as guess
from jobboard._replay.final_errors import of_steps, summary
from jobboard._replay.history import value_of
from jobboard._rules import Exceptions, StepOptions, classes, warn_once
from jobboard._tasks.run_state import RunState
from jobboard._waits import Suspended
from jobboard._workflows import kept_errors, recorder
from jobboard._workflows.branches import Branches
from jobboard._workflows.journal import Journal
from jobboard.errors import ClaimLost, InvalidArgument, StepFailed, TooLarge, Unsupported
from jobboard.models import Step

running_step: ContextVar[StepCall | None] = ContextVar("jobboard_step", default=None)
#: The run in which a wait of this branch has ended without a suspension.
woken_in: ContextVar[object] = ContextVar("jobboard_woken_in", default=None)
_THREADS_INHERIT = getattr(sys.flags, "thread_inherit_context", False)

#: In the event loop's threads, this has the `caller` of the current call.
this_thread = threading.local()


class Caller:
    """A coroutine that waits for a call in one of the event loop's threads."""

    #: When the coroutine stopped waiting, by the monotonic clock.
    left = math.inf


def current_step(state: RunState) -> StepCall | None:
    """The step of this run whose function has led to the caller."""
    if (step := running_step.get()) is None or not _THREADS_INHERIT:
        return step
    # In free-threaded Python, a pool's thread keeps the context of the step that has started it.
    is_stale = step._state is not state or (step._has_ended and not step.is_open and _may_be_in_pool(state))
    return None if is_stale else step


def _may_be_in_pool(state: RunState) -> bool:
    return state.rules.strict or guess.pool_call() is not None


def begin_work(state: RunState, journal: Journal, branches: Branches) -> None:
    """Before a new step or wait."""
    # Said in advance, since an isolated run can't tell its worker after a cancel.
    state.note_step(False)
    # Beside other threads, one may be about to ask for a version.
    if state.job.steps and len(branches.threads) <= 1:
        journal.apply(journal.replay.versions.warn_of_older_code)


def note_seen_loss(state: RunState, steps: Sequence[StepCall]) -> None:
    """The task has found `lost` true. Marks the steps that may therefore stop early."""
    own = current_step(state)
    thread = threading.current_thread()
    is_in_pool = thread is not state.thread and _may_be_in_pool(state)
    for step in steps if own is None else [own]:
        # A pool's thread, or one that the step may have started, can work for it without its context.
        step.has_seen_loss |= step is own or is_in_pool or not (state.rules.strict or thread in step.older_threads)


class StepCall:
    """One call of `step` or `astep`. Its name is taken inside `with`, and stays so unless the step fails."""

    has_failed = _has_ended = _is_cancelled = False
    #: The run no longer waits for the step's thread.
    is_forgotten = False
    #: The step's function has found `lost` true.
    has_seen_loss = False
    #: While the step is open, the threads that were running when it began. A strict run has no use for them.
    older_threads: Sequence[threading.Thread] = ()
    #: The result is recorded as a step, and not in the checkpoint.
    _is_own = False
    task: Any = None
    thread: threading.Thread | None = None
    began = math.inf
    keep_on: tuple[type[BaseException], ...] = ()
    _type: _convert.Type | None = None
    _caller = Caller()
    #: The error of `keep_on` that the function has raised.
    kept: BaseException | None = None
    #: A replay of that error gets a cause that looks like the original.
    has_stand_in = True
    #: In a strict run: the sleep that must end before the next attempt, and the seconds that the function has taken.
    pause: str | None = None
    _duration: float | None = None

    def __init__(self, state: RunState, journal: Journal, branches: Branches, calls: dict[str, StepCall], name: str) -> None:
        self._state = state
        self._finals = state.finals
        self._journal = journal
        self._branches = branches
        self._calls = calls
        self.name = name
        self.woken_in = woken_in.get()
        #: The step's calls in the event loop's threads, and its record while that is on its way.
        self.threads: set[object] = set()

    def configure(self, function: Callable[[], Any], returns: Any, keep_on: Exceptions, options: StepOptions) -> None:
        state = self._state
        name = self.name
        if not isinstance(name, str) or not name or not callable(function):
            usage = 'a step takes a name and a function, as in step("charge", lambda: charge(order))'
            raise self._finals.mark(InvalidArgument(usage))
        if options:
            with self._finals.marking():
                self._take_options(options)
        if not keep_on and returns is None and not state.rules.convert:
            return
        with self._finals.marking():
            self.keep_on = classes(keep_on or (), "keep_on")
            what = f"the result of the step {name!r}"
            self._type = None if returns is None else _convert.Type(returns, what)
            if returns is None and state.rules.convert:
                self._type = _convert.result_of(function, what)

    def _take_options(self, options: StepOptions) -> None:
        if given := [name for name, value in options.items() if value is not None]:
            raise InvalidArgument(f"the option {given[0]} of the step {self.name!r} needs strict=True on the app or the task")

    @property
    def _keeps_errors(self) -> bool:
        return bool(self.keep_on) or self._state.rules.strict

    def __enter__(self) -> StepCall:
        journal = self._journal
        #: The step that this one is inside.
        self._parent = current_step(self._state)
        self.is_nested = self._parent is not None
        if not self._state.rules.strict:
            self.older_threads = threading.enumerate()
        if self._state.is_suspending and not self.is_nested:
            raise Suspended
        self.branch = self._branches.current()
        with journal.lock:
            try:
                found = journal.apply(journal.replay.step, self.name, self.branch, self._keeps_errors, self.is_nested)
            except InvalidArgument as error:
                self._finals.mark(error)
                raise
            self.is_replayed = found is not None
            # The threads of a try that has failed may still run.
            self.threads = self._calls.get(self.name, self).threads
            self._calls[self.name] = self
        if self.is_replayed:
            journal.note_replayed()
        if not self.is_nested:
            self.thread = threading.current_thread()
        self._outer = running_step.set(self)
        self.began = time.monotonic()
        self._caller = getattr(this_thread, "caller", self._caller)
        return self

    def __exit__(self, *_: object) -> None:
        running_step.reset(self._outer)
        with self._journal.lock:
            self.has_failed = self._journal.replay.end_step(self.name, self.branch, self._keeps_errors, self.is_nested)
            self._branches.active = time.monotonic()
            self._has_ended = True
        self.older_threads = ()

    @property
    def is_open(self) -> bool:
        if self._has_ended:
            return self.has_failed and bool(self.threads)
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
        """Since when the step runs although the task has stopped waiting for it, by the monotonic clock."""
        if not self._has_ended:
            return max(self._caller.left, self.began)
        lefts = [getattr(each, "caller", Caller).left for each in list(self.threads)]
        return math.inf if self._is_cancelled else max(lefts, default=math.inf)

    @property
    def _recorded(self) -> Step | None:
        return self._journal.history.find(self.name, with_errors=self._keeps_errors)

    def cancel(self) -> None:
        """From any thread, and only once so that it can clean up."""
        if self.task and not (self._has_ended or self._is_cancelled or getattr(self.task, "cancelling", bool)()):
            self._is_cancelled = True
            self.task.get_loop().call_soon_threadsafe(self.task.cancel)

    @property
    def may_block(self) -> bool:
        """Whether `prepare` may send a request."""
        return not (self._journal.is_known_to_record and self._journal.history.has_own_place(self.name))

    def prepare(self) -> None:
        state = self._state
        begin_work(state, self._journal, self._branches)
        try:
            self._is_own = self._journal.admit_result(self.name)
        except (TooLarge, Unsupported) as error:
            raise self._finals.mark(error) from None
        if state.is_lost or (state.has_failed and not self.is_nested):
            raise ClaimLost(f"the step {self.name!r} was not started, since the job's claim or run has ended")
        if self.branch.failed not in (None, self.name) and self.branch.is_one_branch and not state.rules.strict:
            fact = f"{state.job.name} has begun a step after another's error, which a later run may not meet, and so do both"
            warn_once(f"{fact}; strict=True records such errors")

    def call(self, function: Callable[[], Any]) -> Any:
        """Returns what `record` takes."""
        try:
            return function()
        except self.keep_on as error:
            self.kept = error
            return error

    async def acall(self, function: Callable[[], Any]) -> Any:
        try:
            result = function()
            return await result if inspect.isawaitable(result) else result
        except self.keep_on as error:
            self.kept = error
            return error

    def _described(self, error: BaseException) -> dict[str, Any]:
        return kept_errors.described(error)

    def record(self, result: Any) -> None:
        if inspect.iscoroutine(result):
            result.close()
            raise self._finals.mark(InvalidArgument(f"the step {self.name!r} is a coroutine; use astep"))
        state = "done" if self.kept is None else "failed"
        kind = self._type if self.kept is None else None
        if self.kept is not None:
            result = self._described(result)
        try:
            if kind is not None:
                with self._finals.marking():
                    result = kind.dump_loosely(result, omits_unset=True)
            if self.has_seen_loss:
                text = "%s %s has read lost in the step %r, so the next run repeats it; if it never stops early, don't read lost"
                log.warning(text, self._state.job.name, self._state.job.uuid, self.name)
                # After a timeout the claim still lasts, so the cluster would take the step for a finished one.
                if self._is_own and self.kept is None:
                    self._journal.wind_up(NewStep(self.name, result)._with_duration(self._duration))
                raise ClaimLost(f"the step {self.name!r} will run again, since it may have stopped early when its claim ended")
            self._journal.store(self.name, state, result, is_own=self._is_own, duration=self._duration)
        except (InvalidArgument, TooLarge) as error:
            if is_proxy_limit(error):
                raise
            # It is replaced by one that says more.
            self._finals.discard(summary(error))
            with suppress(TooLarge):
                self._journal.store(self.name, "unstored", None, is_own=self._is_own)
            advice = self._journal.history.how_to_repeat(self.name)
            text = f"the step {self.name!r} has run, but its result can't be stored: {_convert.advised(error)}; {advice}"
            raise self._finals.mark(type(error)(text)) from None

    def start_recording(self, result: Any) -> Awaitable[None]:
        """`record` for the event loop. A small result needs no thread."""
        import asyncio

        loop = asyncio.get_running_loop()
        journal = self._journal
        new = None
        if self._is_own and self.kept is None and not self.has_seen_loss:
            # `record` meets any error again, and handles it.
            with suppress(Exception):
                new = NewStep(self.name, result if self._type is None else self._type.dump_loosely(result, omits_unset=True))
                new._with_duration(self._duration)
        if new is None or not recorder.is_shared(new):
            return loop.run_in_executor(None, self.record, result)

        def done(is_recorded: bool) -> None:
            if is_recorded:
                journal.note(new, "done")
                future.set_result(None)
            else:
                journal.apply(journal.history.doubt_place, self.name)
                loop.run_in_executor(None, self.record, result).add_done_callback(pass_on)

        def pass_on(alone: asyncio.Future[None]) -> None:
            future.set_result(None) if (error := alone.exception()) is None else future.set_exception(error)

        self.threads.add(future := loop.create_future())
        future.add_done_callback(self.threads.discard)
        recorder.record_later(journal.client, journal.job, new, done)
        return future

    def result(self) -> Any:
        step = self._recorded
        assert step is not None
        if step.state == "failed":
            # Another program may have kept any value.
            kept = {"type": "an error", "message": step.value} | (step.value if isinstance(step.value, dict) else {})
            attributes = kept.pop(kept_errors.ATTRIBUTES, None)
            error = StepFailed(f"the step {self.name!r} has raised {kept['type']}: {kept['message']}", details=kept)
            if (cause := self.kept) is None and self.has_stand_in:
                cause = kept_errors.stand_in(self.keep_on, str(kept["type"]), str(kept["message"]), attributes)
            raise of_steps(error, [self.name]) from cause
        plain = value_of(step)
        try:
            return plain if self._type is None else self._type.load(plain)
        except Exception as error:
            if self.is_replayed and isinstance(error, InvalidArgument):
                self._state.refuse_record(str(error))
            self._finals.mark(error)
            raise
