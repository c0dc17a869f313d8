"""One attempt of a strict run's step. The task gets nothing from it that is not recorded."""

from __future__ import annotations

import dataclasses
import inspect
import math
import time
from collections.abc import Callable, Iterator
from typing import Any

from jobboard._context import Retry
from jobboard._core import values
from jobboard._core.calls import log
from jobboard._core.default_limit import MAX_FAILURES
from jobboard._core.steps import NewStep, checked_name, is_name
from jobboard._replay.final_errors import FINAL
from jobboard._rules import Rules, StepOptions
from jobboard._tasks.deadlines import STEP_CLEANUP
from jobboard._waits import Suspended
from jobboard._workflows import kept_errors
from jobboard._workflows.step import StepCall, current_step, running_step
from jobboard.errors import ClaimLost, InvalidArgument, StepFailed, TooLarge

#: Bytes for the message and for the details of an attempt's error, and of the last one.
_ATTEMPT_BYTES = 1 << 10
_ERROR_BYTES = 64 << 10
#: Seconds between two looks at a late step's threads.
_PAUSE = 0.02
#: In a check, a new step waits for this, which no job has.
_NEVER = "$attempt:"


class _Late(TimeoutError):
    """A step has stopped for its timeout."""


_Late.__name__ = _Late.__qualname__ = "TimeoutError"


def _cause(error: BaseException) -> BaseException:
    return error.__cause__ or error.__context__ or error if isinstance(error, Retry) else error


class StrictStep(StepCall):
    has_stand_in = False
    _attempts: int | None = None
    _rules: Rules | None = None
    #: While the function runs: when it is asked to stop, by the monotonic clock.
    _deadline = math.inf
    #: It has been asked, and has noticed.
    _was_stopped = False
    #: The function has failed, so no further step starts inside it.
    _is_over = False
    #: The steps that have begun inside this one.
    _inner: tuple[StrictStep, ...] = ()

    def _take_options(self, options: StepOptions) -> None:
        if unknown := options.keys() - StepOptions.__annotations__.keys():
            raise TypeError(f"unknown option {min(unknown)!r}; those of a step are {', '.join(StepOptions.__annotations__)}")
        given = {name: value for name, value in options.items() if value is not None}
        self._attempts = options.get("attempts")
        if given.pop("attempts", None) is not None and not (isinstance(self._attempts, int) and self._attempts >= 1):
            raise InvalidArgument(f"attempts must be a whole number of at least 1; got {self._attempts!r}")
        if current_step(self._state) is not None and (self._attempts or "backoff" in given):
            raise InvalidArgument(f"the step {self.name!r} is inside another, so set attempts and backoff on that one")
        if self._state.rules.at_most_once and ((self._attempts or 1) > 1 or "backoff" in given):
            raise InvalidArgument(f"with at_most_once, the step {self.name!r} gets one attempt; omit attempts and backoff")
        own = Rules.take(dict(given))
        self._rules = dataclasses.replace(self._state.rules, **{name: getattr(own, name) for name in given})

    @property
    def rules(self) -> Rules:
        return self._rules or self._state.rules

    @property
    def _failures(self) -> tuple[type[BaseException], ...]:
        return Exception, *self.keep_on, *self.rules.reject_on

    def __enter__(self) -> StepCall:
        if running_step.get() is None or not isinstance(parent := current_step(self._state), StrictStep):
            super().__enter__()
        else:
            with self._journal.lock:
                if parent._is_over:
                    raise ClaimLost(f"the step {self.name!r} was not started, since the step around it has failed")
                super().__enter__()
                parent._inner = (*parent._inner, self)
        if self.is_replayed:
            return self
        if self._state.is_check:
            self.pause, self._journal.replay.is_cut_short = _NEVER, True
        else:
            self.pause = self._journal.replay.attempts.pending(self.name)
        return self

    def __exit__(self, *error: object) -> None:
        super().__exit__(*error)
        if self._state.deadlines.is_used:
            self._state.deadlines.restart(self.name)

    def _all_inner(self) -> Iterator[StrictStep]:
        for step in self._inner:
            yield step
            yield from step._all_inner()

    def _unfinished(self) -> Iterator[float]:
        """After a failure, yields pauses until the attempt's work has ended. Nothing that follows may overlap with it."""
        with self._journal.lock:
            self._is_over = True
        began = time.monotonic()
        while (steps := [step for step in self._all_inner() if step.is_open]) or (self.task is not None and self.threads):
            # They may be waiting for the part that has failed.
            for step in steps if self._state.is_lost or time.monotonic() - began > STEP_CLEANUP else ():
                step.cancel()
            yield _PAUSE

    @property
    def may_block(self) -> bool:
        return super().may_block or bool(self._journal.history.raised)

    def prepare(self) -> None:
        journal = self._journal
        if not self.is_nested:
            self._state.check_stop()
        if not is_name(self.name):
            with self._finals.marking():
                checked_name(self.name)
        super().prepare()
        if journal.history.raised and not (self.is_nested or journal.replay.attempts.count(self.name)):
            self._or_fail(journal.record_handled)
            self._state.check_stop()

    def _or_fail(self, write: Callable[..., None], *arguments: Any) -> None:
        """The next run would not meet an error of the request, so this one must do nothing about it."""
        try:
            write(*arguments)
        except Exception as error:
            self._state.has_failed |= not hasattr(error, FINAL)
            raise

    def note_if_late(self) -> bool:
        """For the step's function, which is about to learn whether it should stop."""
        if time.monotonic() >= self._deadline:
            self._was_stopped = True
        return self._was_stopped or (isinstance(self._parent, StrictStep) and self._parent.note_if_late())

    def interrupt(self) -> None:
        """For a signal handler in the step's thread. It raises if the step is late."""
        if self.task is None and time.monotonic() >= self._deadline:
            raise self._late()
        if isinstance(self._parent, StrictStep):
            self._parent.interrupt()

    def _late(self) -> _Late:
        return _Late(f"the step exceeded its timeout of {self.rules.timeout or 0:g} s")

    def _begin(self) -> None:
        self._started = time.monotonic()
        self._deadline = self._started + ((self._rules or self._state.rules).timeout or math.inf)
        if self._deadline < math.inf or self._state.deadlines.is_used:
            self._state.deadlines.set(self.name, self._deadline)

    def _end(self, result: Any) -> Any:
        self._duration = time.monotonic() - self._started
        self._deadline = math.inf
        if self._state.deadlines.is_used:
            self._state.deadlines.set(self.name, math.inf)
        is_parent_late = isinstance(self._parent, StrictStep) and self._parent._was_stopped
        if (self._was_stopped or is_parent_late) and self.kept is None:
            # It has seen `lost`, so it may have stopped early.
            self.kept = self._late()
        return result if self.kept is None else self.kept

    def call(self, function: Callable[[], Any]) -> Any:
        result = None
        self._begin()
        try:
            result = function()
            self._deadline = math.inf
        except self._failures as error:
            self._keep(error)
        for pause in () if self.kept is None else self._unfinished():
            time.sleep(pause)
        return self._end(result)

    def _keep(self, error: BaseException) -> None:
        self._deadline = math.inf
        if isinstance(error, Suspended):
            raise error
        self.kept = error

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

        self._begin()
        if self.rules.timeout:
            timer = loop.call_later(self.rules.timeout, expire, True)
        try:
            result = function()
            result = await result if inspect.isawaitable(result) else result
        except asyncio.CancelledError:
            # Python 3.10 doesn't count cancels.
            if not has_cancelled or getattr(self.task, "cancelling", int)() > 1:
                raise
            self.kept = self._late()
        except self._failures as error:
            self._keep(error)
        finally:
            if timer is not None:
                timer.cancel()
            if has_cancelled:
                getattr(self.task, "uncancel", int)()
        for pause in () if self.kept is None else self._unfinished():
            await asyncio.sleep(pause)
        return self._end(result)

    def _described(self, error: BaseException, limit: int = _ERROR_BYTES) -> dict[str, Any]:
        return kept_errors.described_strictly(_cause(error), limit)

    def record(self, result: Any) -> None:
        if (error := self.kept) is not None and self._state.is_lost:
            raise ClaimLost(f"the step {self.name!r} was interrupted, since the job's claim has ended") from None
        if error is None or self._is_last(error):
            self._or_fail(super().record, result)
        elif self.is_nested:
            # It is the outer step's function that fails.
            raise error
        else:
            self._or_fail(self._record_attempt, error)

    def _is_last(self, error: BaseException) -> bool:
        job = self._state.job
        if not isinstance(error, Retry | _Late) and (isinstance(error, self.keep_on) or self.rules.rejects(error)):
            log.info("%s %s: the step %r has failed, and is not retried: %r", job.name, job.uuid, self.name, type(error).__name__)
            return True
        if self.rules.at_most_once and not self.is_nested:
            log.error("%s %s: the only attempt of the step %r has failed", job.name, job.uuid, self.name, exc_info=error)
            return True
        if self.is_nested:
            return False
        count = self._journal.replay.attempts.count(self.name) + 1
        limit = self._attempts or self._state.max_failures or MAX_FAILURES
        text = "%s %s: attempt %d of %d of the step %r has failed"
        (log.error if count >= limit else log.warning)(text, job.name, job.uuid, count, limit, self.name, exc_info=error)
        return count >= limit

    def _delay(self, error: BaseException) -> values.Duration | None:
        if isinstance(error, Retry) and not (error.delay is None and error.failure):
            return error.delay or 0
        failures = self._journal.replay.attempts.count(self.name)
        return 0 if "sleep" in self._state.skipped else self.rules.delay(failures, _cause(error))

    def _record_attempt(self, error: BaseException) -> None:
        """At once, so that it counts however the run ends."""
        journal, attempts = self._journal, self._journal.replay.attempts
        with self._finals.marking(TooLarge):
            new = journal.apply(attempts.new, self.name)
        fields = {"attempt_of": self.name, "delay_ms": (delay := values.milliseconds(self._delay(error), "backoff"))}
        new.step = NewStep._of(new.name, "attempt", fields, value=values.encode(self._described(error, _ATTEMPT_BYTES)))
        new.step._with_duration(self._duration)
        new.deadline = math.inf if delay is None else time.time() + delay / 1000
        journal.record_waits([new], is_race=False, needs_room=True)
        journal.apply(attempts.note, self.name, new)
        journal.apply(journal.replay.free, [step.name for step in self._all_inner()])
        self.pause = new.name

    def result(self) -> Any:
        if self._state.is_suspending and not self.is_nested:
            raise Suspended
        self.kept = None
        try:
            return super().result()
        except StepFailed:
            if not self.is_nested:
                self._journal.apply(self._journal.history.note_raised, [self.name])
            raise
