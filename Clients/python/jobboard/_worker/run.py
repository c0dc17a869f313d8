"""One run of a job's handler, and how its claim ends."""

from __future__ import annotations

import contextvars
import functools
import inspect
import logging
import math
import threading
import time
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from contextlib import AsyncExitStack, ExitStack, suppress
from types import CoroutineType, FunctionType
from typing import TYPE_CHECKING, Any

from jobboard import _convert, _integrations
from jobboard._app import App
from jobboard._context import Suspended
from jobboard._core import failure_texts
from jobboard._core.endings import Abandon, Consume, Ending
from jobboard._core.running import running
from jobboard._replay.final_errors import steps_behind
from jobboard._rules import DEFAULT, warn_once
from jobboard._tasks import deadlines
from jobboard._tasks.run_state import UNKNOWN_DELAY, in_thread
from jobboard._worker import crashes, failures, once, outcomes, stacks, workflows
from jobboard._worker.logs import log
from jobboard._workflows import left_steps
from jobboard._workflows.context import Context
from jobboard.errors import Duplicate, InvalidArgument, NotFound, TooLarge
from jobboard.models import Job

if TYPE_CHECKING:
    import asyncio

    from jobboard._worker.loop import Loop

#: Asking takes as long as a short task does.
_is_async = functools.lru_cache(1024)(inspect.iscoroutinefunction)
#: Turns of the event loop in which a new asyncio task reaches its step, and a cancel ends one.
_TURNS = 5


class Run:
    #: What to report, whatever the handler does from now on.
    verdict: Ending | None = None
    #: The handler raised KeyboardInterrupt.
    interrupt: BaseException | None = None
    #: Set while a coroutine runs.
    task: asyncio.Task[Any] | None = None
    #: The jobs that were gathered for it.
    batch: Sequence[Job] = ()
    _is_cancelled = False
    _error: Exception | None = None
    _handler: Callable[[], Any] | None = None

    def __init__(self, app: App, context: Context) -> None:
        self.job = job = context.job
        self.context, self.state = context, context._state
        self._app = self.state.app = app
        #: When the handler was called, by the monotonic clock.
        self.began = math.inf
        self._thread: object = None
        self.rules = DEFAULT
        is_suspect = crashes.unmark(job)
        self._kept = outcomes.kept(context) if job.checkpoint or job.steps else None
        try:
            if self._kept is None:
                self._handler = app.handler(job)
                self.rules = self.state.rules = app._rules_for(job)
        except Exception as error:
            self._error = error
        function = self._handler.func if isinstance(self._handler, functools.partial) else None
        self.is_async = _is_async(function) if type(function) is FunctionType else inspect.iscoroutinefunction(self._handler)
        #: It should have a process to itself.
        self.is_alone = (is_suspect or self.rules.isolated) and self._handler is not None

    @property
    def time_limit(self) -> float:
        """Seconds from `began`. It moves with the run's steps."""
        if (deadline := self.state.deadline) is None:
            return self.rules.timeout or math.inf
        return deadline.end - self.began

    @property
    def is_unknown(self) -> bool:
        return self._handler is None and self._kept is None and self._error is None

    def delay(self, error: BaseException) -> float | None:
        """After a failure."""
        return self.rules.delay(self.state.failures, error)

    def call(self, loop: Callable[[], Loop]) -> Ending:
        """Runs the handler from a thread."""
        if self._handler is None or self.state.is_lost:
            return self._skipped()
        if self.is_async:
            return contextvars.Context().run(loop().wait, self.acall())
        if self.rules.at_most_once and (refusal := once.refusal(self.state)) is not None:
            return refusal
        return contextvars.Context().run(self._call, self._handler, loop)

    def _call(self, handler: Callable[[], Any], loop: Callable[[], Loop]) -> Ending:
        running.set(self.context)
        self.state.begin()
        self._thread, self.began, self.state.thread = stacks.this_thread(), time.monotonic(), threading.current_thread()
        with _integrations.observing(self.job, self.batch):
            try:
                if not self._app._middleware_for(self.job):
                    return self._succeeded(self._looked(self._handled(handler, loop)))
                ending = None
                with ExitStack() as stack:
                    for manager in self._managers():
                        stack.enter_context(manager if hasattr(manager, "__enter__") else loop().entering(manager))
                    ending = self._handled(handler, loop)
                self._check_not_suspending()
                return self._succeeded(self._looked(ending))
            except BaseException as error:
                for pause in self.context._steps.ending():
                    time.sleep(pause)
                if (output := self.state.output) is not None:
                    output.end()
                return self._raised(error)

    def _looked(self, ending: Ending | None) -> Ending | None:
        if (output := self.state.output) is not None:
            output.end()
        if workflows.has_unread_waits(self.context):
            workflows.return_unread(self.context)
        return ending

    def _handled(self, handler: Callable[[], Any], loop: Callable[[], Loop]) -> Ending:
        result = handler()
        # A plain decorator hides that a function is a coroutine.
        if isinstance(result, CoroutineType):
            result = loop().wait(self._cancellably(self._with_left_steps(result)))
        elif self.context._is_workflow:
            suspender = self.context._workflow.suspender
            for pause in left_steps.awaiting(suspender, left_steps.ended(suspender)):
                time.sleep(pause)
        return self._consumed(result)

    async def _with_left_steps(self, coroutine: Awaitable[Any]) -> Any:
        result = await coroutine
        await self._await_left_steps()
        return result

    async def _await_left_steps(self) -> None:
        import asyncio

        context = self.context
        seen = left_steps.ended(context._workflow.suspender) if context._is_workflow else set()
        for _ in range(_TURNS if len(self.state.tasks) > 1 else 0):
            await asyncio.sleep(0)
        # That ends the waits that it has left.
        self.state.has_returned = True
        for pause in left_steps.awaiting(context._workflow.suspender, seen) if context._is_workflow else ():
            await asyncio.sleep(pause)

    async def acall(self) -> Ending:
        """Runs a coroutine function. The caller provides a fresh context."""
        if self._handler is None or self.state.is_lost:
            return self._skipped()
        if self.rules.at_most_once and (refusal := await in_thread(once.refusal, self.state)) is not None:
            return refusal
        running.set(self.context)
        self.state.begin()
        self.began = time.monotonic()
        with _integrations.observing(self.job, self.batch):
            try:
                ending = await self._cancellably(self._acall(self._handler))
                if (output := self.state.output) is not None:
                    await output.aend()
                if workflows.has_unread_waits(self.context):
                    await in_thread(workflows.return_unread, self.context)
                return self._succeeded(ending)
            except BaseException as error:
                context = self.context
                if (output := self.state.output) is not None:
                    await output.aend()
                has_requests = context._state.is_suspending and context._workflow.suspender.needs_several_requests
                if has_requests or context._state.misfit or steps_behind(error):
                    return await in_thread(self._raised, error)
                return self._raised(error)

    async def _acall(self, handler: Callable[[], Any]) -> Ending | None:
        ending = None
        async with AsyncExitStack() as stack:
            for manager in self._managers():
                if hasattr(manager, "__enter__"):
                    stack.enter_context(manager)
                else:
                    await stack.enter_async_context(manager)
            try:
                result = await handler()
                if self.context._is_workflow or len(self.state.tasks) > 1:
                    await self._await_left_steps()
                ending = self._consumed(result)
            finally:
                self.state.has_returned = True
        self._check_not_suspending()
        return ending

    def _check_not_suspending(self) -> None:
        """What a task or a middleware makes of a wait that has not ended is no result."""
        if self.context._is_workflow and self.context._workflow.waiting.threads.waits:
            self.context._workflow.suspender.suspend()
        if self.state.is_suspending:
            warn_once(f"{self.job.name} has caught Suspended, and is suspended all the same; catch Exception instead")
            raise Suspended
        if self.state.fatal is not None:
            raise self.state.fatal
        if self.job.steps:
            self.context._workflow.check_end()

    def _managers(self) -> Iterator[Any]:
        for middleware in self._app._middleware_for(self.job):
            manager = middleware(self.context)
            if not hasattr(manager, "__enter__") and not hasattr(manager, "__aenter__"):
                raise TypeError(f"a middleware must return a context manager, not {type(manager).__name__}; use yield in it")
            yield manager

    async def _cancellably(self, awaitable: Awaitable[Any]) -> Any:
        import asyncio

        self.task = asyncio.current_task()
        self.state.tasks.add(self.task)
        try:
            if self.state.is_lost:
                self.cancel()
            return await awaitable
        except BaseException:
            self.state.has_returned = True
            for pause in self.context._steps.ending():
                # The steps are cancelled instead, since the claim has ended.
                with suppress(asyncio.CancelledError):
                    await asyncio.sleep(pause)
            raise
        finally:
            self.state.tasks.discard(self.task)
            self.task, self.state.has_returned = None, True
            while (self.state.threads or self.context._steps.is_recording()) and self.state.is_lost:
                await asyncio.sleep(0.02)

    def cancel(self) -> None:
        """Cancels a coroutine, from any thread, and only once so that it can clean up."""

        def in_loop() -> None:
            if self.task is not None and not self._is_cancelled:
                self._is_cancelled = self.task.cancel()

        if (task := self.task) is not None:
            # The event loop may have ended.
            with suppress(RuntimeError):
                task.get_loop().call_soon_threadsafe(in_loop)

    def end(self, verdict: Ending | None) -> None:
        """Tells the handler to end."""
        self.verdict, self.state.is_over = verdict, True
        self.cancel()

    def stack(self, loop: Loop | None) -> str:
        if (task := self.task) is None or loop is None:
            return stacks.of_thread(self._thread)
        return stacks.of_thread(loop.thread.ident) if loop.is_running(task) else stacks.of_coroutine(task.get_coro())

    def timed_out(self, stack: str) -> Ending:
        if (deadline := self.state.deadline) is not None and deadline.step is not None:
            reason = f"the step {deadline.step!r} has not returned {deadlines.STEP_CLEANUP:g} s after its timeout"
            if self.rules.at_most_once:
                self.log_failure(cause := f"{stack}TimeoutError: {reason}")
                return Abandon(self.job, failure=failure_texts.of_stack(cause))
            # It may have ended just now.
            attempts = list(filter(None, [self.state.attempts.get(deadline.step)]))
            self.report(f"{stack}TimeoutError: {reason}", f": {reason}, so its outcome is unknown:\n{stack.rstrip()}", attempts)
            return workflows.unknown_outcome(self.state, attempts, "Timeout", reason, stack) if attempts else Abandon(self.job)
        cause = f"{stack}{outcomes.timeout_text(self.rules.timeout)}"
        workflows.note_timeout(self.context)
        self.log_failure(cause)
        return Abandon(self.job, failure=failure_texts.of_stack(cause), delay=self.delay(TimeoutError(cause)))

    def log_failure(self, cause: str) -> None:
        """For a failure that the handler has not raised."""
        self.report(cause, f" failed and {self.state.fate()}:\n{cause}")

    def report(self, cause: str, text: str, attempts: Iterable[deadlines.Attempt] = ()) -> None:
        """`text` follows the job in the log. `attempts`: those that have failed, if it isn't the run that has."""

        def write() -> None:
            running.set(self.context)
            steps = {name: failures + 1 for name, _, failures, _ in attempts}
            with _integrations.reporting(self.job, cause, max(time.monotonic() - self.began, 0), steps):
                log.error("%s %s%s", self.job.name, self.job.uuid, text)

        contextvars.Context().run(write)

    def _consumed(self, result: Any) -> Ending:
        self._check_not_suspending()
        try:
            kind = self._app._result_type(self.job) if self.rules.convert else None
            ending = Consume(self.job, result if kind is None else kind.dump_loosely(result), post=self.context.follow_ups)
            if self.rules.reject_on:
                ending._rejected = tuple(each for each in self.rules.reject_on if each in (Duplicate, NotFound))
            return ending
        except Exception as error:
            with self.state.finals.marking():
                if isinstance(error, InvalidArgument | TooLarge):
                    cause = error if self.rules.convert else _convert.advised(error)
                    raise type(error)(f"{outcomes.UNSTORED}: {cause}") from None
                # From the user's serializer.
                raise

    def _skipped(self) -> Ending:
        if self._kept is not None:
            return self._kept
        if self._error is not None:
            return self._raised(self._error)
        if self._handler is not None:
            return Abandon(self.job, unstarted=True)
        name, advice = self.job.name, self._app._unknown_advice
        log.warning("no task is named %r%s; job %s is delayed by %d s", name, advice, self.job.uuid, UNKNOWN_DELAY)
        return Abandon(self.job, delay=UNKNOWN_DELAY)

    def _succeeded(self, ending: Ending | None) -> Ending:
        """`ending` is None if a middleware has suppressed an exception."""
        if self.state.finals:
            failures.warn_of_swallowed(self.context, ())
        if self.verdict is None and log.isEnabledFor(logging.DEBUG):
            log.debug("%s %s finished in %.3f s", self.job.name, self.job.uuid, time.monotonic() - self.began)
        ending = ending or Consume(self.job)
        workflows.note_lost_signals(self.context, ending)
        if (output := self.state.output) is not None and output.has_open_values:
            ending._emitted = output.total
        return ending

    def _raised(self, error: BaseException) -> Ending:
        if self.verdict is None and isinstance(error, KeyboardInterrupt):
            self.interrupt = error
            return Abandon(self.job)
        try:
            return self.verdict or failures.ending_for(self.context, error)
        except Exception as another:
            # The exception is the user's, and may be broken in any way.
            return Abandon(self.job, failure=f"{type(error).__name__} could not be handled: {another}")
