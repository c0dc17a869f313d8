"""One attempt of a step, from its checks to its record. The task gets nothing from it that is not recorded."""

from __future__ import annotations

import functools
import inspect
import math
import threading
import time
from collections.abc import Awaitable, Callable
from contextlib import AbstractContextManager, nullcontext, suppress
from typing import Any, Protocol

from jobboard import _convert, _integrations
from jobboard._context import Retry, Suspended
from jobboard._core import values
from jobboard._core.calls import log
from jobboard._core.default_limit import MAX_FAILURES
from jobboard._core.output import VOID
from jobboard._core.requests import is_proxy_limit
from jobboard._core.steps import NewStep
from jobboard._replay.final_errors import FINAL, summary
from jobboard._replay.history import ANSWER, value_of
from jobboard._replay.marks import Mark
from jobboard._replay.wait import Wait
from jobboard._rules import Exceptions, StepOptions, classes
from jobboard._tasks.deadlines import Attempt
from jobboard._tasks.run_state import RunState
from jobboard._workflows import recorder, step_errors, step_handles, step_options, step_results
from jobboard._workflows.branches import Branches
from jobboard._workflows.journal import Journal
from jobboard._workflows.running_step import RunningStep, StepTimedOut, running_step, this_thread
from jobboard.errors import ClaimLost, InvalidArgument, TooLarge

#: Bytes for the message and for the details of an attempt's error, and of the last one.
_ATTEMPT_BYTES = 1 << 10
_ERROR_BYTES = 64 << 10
#: In a check, a new step waits for this, which no job has.
_NEVER = "$attempt:"


class _Steps(Protocol):
    calls: dict[str, StepCall]
    unrecorded: dict[str, StepCall]


class StepCall(RunningStep):
    """One call of `step` or `astep`. Its name is taken inside `with`, and stays so unless the step fails."""

    _type: _convert.Type | None = None
    _attempts: int | None = None
    _attempt: Attempt | None = None
    #: The step's function has been admitted.
    _is_new = False
    _has_result = False
    #: What must be over before the function can run: the sleep after a failed attempt, or the other branches' replay.
    pause: str | None = None
    gate: Wait | None = None

    def __init__(self, state: RunState, journal: Journal, branches: Branches, steps: _Steps, name: str) -> None:
        super().__init__(state, journal.lock, name)
        self._finals = state.finals
        self._journal = journal
        self._branches = branches
        self._steps = steps

    def configure(self, function: Callable[[], Any], returns: Any, keep_on: Exceptions, options: StepOptions) -> None:
        state = self._state
        name = self.name
        if not isinstance(name, str) or not callable(function):
            usage = 'a step takes a name and a function, as in step("charge", lambda: charge(order))'
            raise self._finals.mark(InvalidArgument(usage))
        if options:
            with self._finals.marking():
                self._attempts, self.rules = step_options.apply(options, self.rules, name, is_nested=self.is_nested)
        if not keep_on and returns is None and not state.rules.convert:
            return
        with self._finals.marking():
            self.keep_on = classes(keep_on or (), "keep_on")
            what = f"the result of the step {name!r}"
            if returns is not None:
                self._type = _convert.Type(returns, what)
            elif state.rules.convert:
                self._type = step_results.type_of(function, what)

    def __enter__(self) -> StepCall:
        journal, parent = self._journal, self._parent
        if self._state.is_suspending and parent is None:
            raise Suspended
        self._state.note_request(self.name)
        self.branch = self._branches.current()
        with journal.lock:
            if parent is not None and parent._is_over:
                raise ClaimLost(f"the step {self.name!r} was not started, since the step around it has failed")
            try:
                found = journal.apply(journal.replay.step, self.name, self.branch, self.is_nested)
            except InvalidArgument as error:
                self._finals.mark(error)
                raise
            self.is_replayed = found is not None
            # The threads of a try that has failed may still run.
            self.threads = self._steps.calls.get(self.name, self).threads
            self._steps.calls[self.name] = self._steps.unrecorded[self.name] = self
            if parent is not None:
                parent._inner = (*parent._inner, self)
        if parent is None:
            self.thread = threading.current_thread()
            journal.note_place(self._branches, self.branch)
        self._outer = running_step.set(self)
        self.began = time.monotonic()
        self._caller = getattr(this_thread, "caller", self._caller)
        if not self.is_replayed:
            self._find_obstacle()
        return self

    def _find_obstacle(self) -> None:
        replay = self._journal.replay
        self.gate = None if self.is_nested else replay.gate(self.name)
        if self.gate is None and self._state.is_check:
            self.pause, replay.is_cut_short = _NEVER, True
        elif self.gate is None:
            self.pause = replay.attempts.pending(self.name)

    def __exit__(self, _: object, error: object, __: object) -> None:
        self._raised = error
        running_step.reset(self._outer)
        # The error may be recorded only for the step around it, and this claim may repeat both.
        if self.is_nested and self._is_new and not self._has_result and (output := self._state.output) is not None:
            output.add(VOID, b"null", self.name)
        with self._journal.lock:
            self.has_failed = self._journal.replay.end_step(self.name)
            self._branches.active = time.monotonic()
            self._has_ended = True
            if not self.has_failed and self._steps.unrecorded.get(self.name) is self:
                del self._steps.unrecorded[self.name]
        if self._state.deadlines.is_used:
            self._state.deadlines.restart(self.name)
        if self._attempt is not None:
            self._state.note_attempt(self.name, None)

    @property
    def is_due(self) -> bool:
        """Whether its function must run now."""
        return not (self.is_replayed or self.pause or self.gate)

    @property
    def has_outcome(self) -> bool:
        return self._has_ended and not self.pause

    def check_outcome(self) -> None:
        """Raises the step's error once more."""
        if isinstance(self._raised, Exception):
            raise self._raised
        if self.error is not None and self.has_outcome:
            self.result()

    @property
    def is_arriving(self) -> bool:
        """For a step that the cluster has: whether its coroutine has yet to hear of that."""
        return self.task is not None and not (self._has_ended or self.is_nested) and self._is_new

    @property
    def may_block(self) -> bool:
        """Whether `prepare` may send a request."""
        return self._journal.is_mark_urgent or bool(self._journal.history.raised or self._due_marks())

    def _due_marks(self) -> list[Mark]:
        with self._journal.lock:
            return self._journal.replay.marks_before_step(self.name, self.is_nested)

    def prepare(self) -> None:
        state, journal = self._state, self._journal
        if not self.is_nested:
            state.check_stop()
        try:
            journal.admit_result(self.name)
        except TooLarge as error:
            raise self._finals.mark(error) from None
        self._is_new = journal.replay.catching_up.is_over = True
        if state.is_lost or (state.has_failed and not self.is_nested):
            raise ClaimLost(f"the step {self.name!r} was not started, since the job's claim or run has ended")
        if marks := self._due_marks():
            self._or_fail(journal.record_marks, marks)
        if journal.history.raised and not (self.is_nested or journal.replay.attempts.count(self.name)):
            self._or_fail(journal.record_handled)
            state.check_stop()
        self._attempt = self._parent._attempt if isinstance(self._parent, StepCall) else self._next_attempt()
        state.note_attempt(self.name, self._attempt)

    @property
    def _limit(self) -> int:
        return self._attempts or self._state.max_failures or MAX_FAILURES

    def _next_attempt(self) -> Attempt:
        attempts = self._journal.replay.attempts
        failures = attempts.count(self.name)
        sleep = attempts.next_name(self.name) if failures + 1 < self._limit else None
        return Attempt(self.name, sleep, failures, None if self.rules is self._state.rules else self.rules)

    def observing(self) -> AbstractContextManager[object]:
        """Encloses the call of its function."""
        if not _integrations.is_observed(self._state.job) or self._attempt is None or self.name.startswith(ANSWER):
            return nullcontext()
        return _integrations.attempting(self._state.job, self.name, self._attempt.failures + 1, self._failure)

    def _failure(self) -> _integrations.Failure | None:
        """An error that passes on to the step around this one is reported there."""
        if (error := self.error) is None or self._state.is_lost:
            return None
        is_recorded = not self.is_nested or self._is_rejected(error)
        return _integrations.Failure(step_errors.cause_of(error), is_recorded and not step_errors.is_intended(error))

    def _described(self, error: BaseException, limit: int) -> dict[str, Any]:
        return step_errors.described(step_errors.cause_of(error), limit, self._journal.used_bytes)

    def _or_fail(self, write: Callable[..., None], *arguments: Any) -> None:
        """The next run would not meet an error of the request, so this one must do nothing about it."""
        try:
            write(*arguments)
        except Exception as error:
            self._state.has_failed |= not hasattr(error, FINAL)
            raise

    def record(self, result: Any) -> None:
        self._has_result = self.error is None
        if (error := self.error) is None:
            self._or_fail(self._record_outcome, "done", result)
        elif self._state.is_lost:
            raise ClaimLost(f"the step {self.name!r} was interrupted, since the job's claim has ended") from None
        elif self._is_last(error):
            if self.is_nested:
                self._or_fail(self._journal.mark_as_inner, self.name)
            self._or_fail(self._record_outcome, "failed", self._described(error, _ERROR_BYTES))
        elif self.is_nested:
            # It is the outer step's function that fails.
            raise error
        else:
            self._or_fail(self._record_attempt, error)

    def _plain(self, result: Any) -> Any:
        result = step_handles.stored(result)
        return result if self._type is None else self._type.dump_loosely(result, omits_unset=True)

    def _record_outcome(self, state: str, value: Any) -> None:
        if inspect.iscoroutine(value):
            value.close()
            raise self._finals.mark(InvalidArgument(f"the step {self.name!r} is a coroutine; use astep"))
        try:
            if state == "done":
                with self._finals.marking():
                    value = self._plain(value)
            if self.has_seen_loss:
                text = "%s %s has read lost in the step %r, so the next run repeats it; if it never stops early, don't read lost"
                log.warning(text, self._state.job.name, self._state.job.uuid, self.name)
                # After a timeout the claim still lasts, so the cluster would take the step for a finished one.
                if state == "done":
                    self._journal.wind_up(NewStep(self.name, value)._with_duration(self._duration))
                raise ClaimLost(f"the step {self.name!r} will run again, since it may have stopped early when its claim ended")
            self._journal.store(self.name, state, value, self._duration)
        except (InvalidArgument, TooLarge) as error:
            if is_proxy_limit(error):
                raise
            # It is replaced by one that says more.
            self._finals.discard(summary(error))
            with suppress(TooLarge):
                self._journal.store(self.name, "unstored", None)
            advice = self._journal.history.how_to_repeat(self.name)
            text = f"the step {self.name!r} has run, but its result can't be stored: {_convert.advised(error)}; {advice}"
            raise self._finals.mark(type(error)(text)) from None

    def _is_rejected(self, error: BaseException) -> bool:
        return not isinstance(error, Retry | StepTimedOut) and (isinstance(error, self.keep_on) or self.rules.rejects(error))

    def _is_last(self, error: BaseException) -> bool:
        job = self._state.job
        if self._is_rejected(error):
            log.info("%s %s: the step %r has failed, and is not retried: %r", job.name, job.uuid, self.name, type(error).__name__)
            return True
        if self.is_nested:
            return False
        if self.rules.at_most_once:
            log.error("%s %s: the only attempt of the step %r has failed", job.name, job.uuid, self.name, exc_info=error)
            return True
        count = self._journal.replay.attempts.count(self.name) + 1
        limit = self._limit
        text = "%s %s: attempt %d of %d of the step %r has failed"
        (log.error if count >= limit else log.warning)(text, job.name, job.uuid, count, limit, self.name, exc_info=error)
        return count >= limit

    def _delay(self, error: BaseException) -> values.Duration | None:
        if isinstance(error, Retry) and not (error.delay is None and error.failure):
            return error.delay or 0
        failures = self._journal.replay.attempts.count(self.name)
        return 0 if "sleep" in self._state.skipped else self.rules.delay(failures, step_errors.cause_of(error))

    def _record_attempt(self, error: BaseException) -> None:
        """At once, so that it counts however the run ends."""
        journal, attempts = self._journal, self._journal.replay.attempts
        with self._finals.marking(TooLarge):
            journal.record_mark()
            new = journal.apply(attempts.new, self.name)
        delay = values.milliseconds(self._delay(error), "backoff")
        described = self._described(error, _ATTEMPT_BYTES)
        new.step = step_errors.attempt(new.name, self.name, described, delay)._with_duration(self._duration)
        new.deadline = math.inf if delay is None else time.time() + delay / 1000
        journal.record_waits([new], is_race=False, needs_room=True)
        journal.apply(attempts.note, self.name, new)
        journal.apply(journal.replay.free, [step.name for step in self._all_inner()])
        self.pause = new.name

    def start_recording(self, result: Any) -> Awaitable[None]:
        """`record` for the event loop. A small result needs no thread."""
        import asyncio

        loop = asyncio.get_running_loop()
        journal = self._journal
        new, self._has_result = None, self.error is None
        if self.error is None and not self.has_seen_loss:
            # `record` meets any error again, and handles it.
            with suppress(Exception):
                new = NewStep._result(self.name, self._plain(result))._with_duration(self._duration)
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
        send = functools.partial(recorder.record_later, journal.client, journal.job, new, done)
        send() if (output := self._state.output) is None else output.after_sending_in_loop(send)
        return future

    def result(self) -> Any:
        if self._state.is_suspending and not self.is_nested:
            raise Suspended
        step = self._journal.history.find(self.name)
        assert step is not None
        if not self.is_nested:
            self._journal.note_given([self.name], self._branches, self.branch)
        if step.state == "failed":
            self._state.failed_step = self.name
            if not self.is_nested:
                self._journal.apply(self._journal.history.note_raised, [self.name])
            raise step_errors.failure(step) from None
        if self._type is None:
            return step_results.plain(step, self._state.app)
        keys: set[str] = set()
        try:
            loaded = self._type.load(value_of(step, keys))
        except Exception as error:
            if self.is_replayed and isinstance(error, InvalidArgument):
                self._state.hold(str(error))
            self._finals.mark(error)
            raise
        return step_handles.restored(loaded, keys, self._state.app)
