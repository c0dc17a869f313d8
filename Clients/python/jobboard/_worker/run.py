"""One run of a job's handler, and how its claim ends."""

from __future__ import annotations

import inspect
import logging
import math
import time
import traceback
from collections.abc import Callable
from contextlib import ExitStack
from typing import Any

from jobboard._app import App
from jobboard._context import Context, Failure, Reject, Retry, running
from jobboard._core.endings import Abandon, Consume, Ending, Trash

log = logging.getLogger("jobboard.worker")

#: Seconds until a job with an unknown name is offered again, perhaps to a newer worker.
UNKNOWN_DELAY = 10


class Run:
    def __init__(self, app: App, context: Context) -> None:
        self.context, self.job = context, context.job
        self._middleware, self._advice = app._middleware, app._unknown_advice
        #: By the monotonic clock.
        self.began = math.inf
        #: Set while a coroutine runs.
        self.cancel: Callable[[], object] | None = None
        #: The handler raised KeyboardInterrupt.
        self.interrupt: BaseException | None = None
        self._error: Exception | None = None
        self._handler: Callable[[], Any] | None = None
        try:
            self._handler = app.handler(self.job)
        except Exception as error:
            self._error = error
        self.is_async = inspect.iscoroutinefunction(self._handler)

    def call(self) -> Ending:
        if self._handler is None or self.context.lost:
            return self._skipped()
        token, self.began = running.set(self.context), time.monotonic()
        try:
            ending = None
            with ExitStack() as stack:
                self._enter_middleware(stack)
                result = self._handler()
                if inspect.iscoroutine(result):
                    # A plain decorator hides that a function is a coroutine.
                    import asyncio

                    result = asyncio.run(result)
                ending = Consume(self.job, result, post=self.context.follow_ups)
            return self._succeeded(ending)
        except BaseException as error:
            return self._raised(error)
        finally:
            running.reset(token)

    async def acall(self) -> Ending:
        if self._handler is None or self.context.lost:
            return self._skipped()
        running.set(self.context)
        self.began = time.monotonic()
        try:
            ending = None
            with ExitStack() as stack:
                self._enter_middleware(stack)
                ending = Consume(self.job, await self._handler(), post=self.context.follow_ups)
            return self._succeeded(ending)
        except BaseException as error:
            return self._raised(error)

    def _enter_middleware(self, stack: ExitStack) -> None:
        for middleware in self._middleware:
            stack.enter_context(middleware(self.context))

    def _skipped(self) -> Ending:
        if self._error is not None:
            return self._raised(self._error)
        if self._handler is not None:
            return Abandon(self.job)
        log.warning("no task is named %r%s; job %s is delayed by %d s", self.job.name, self._advice, self.job.uuid, UNKNOWN_DELAY)
        return Abandon(self.job, delay=UNKNOWN_DELAY)

    def _succeeded(self, ending: Ending | None) -> Ending:
        """`ending` is None if a middleware has suppressed an exception."""
        log.debug("%s %s finished in %.3f s", self.job.name, self.job.uuid, time.monotonic() - self.began)
        return ending or Consume(self.job)

    def _raised(self, error: BaseException) -> Ending:
        try:
            return self._ending_for(error)
        except Exception as another:
            # The exception is the user's, and may be broken in any way.
            return Abandon(self.job, failure=f"{type(error).__name__} could not be handled: {another}")

    def _ending_for(self, error: BaseException) -> Ending:
        job = self.job
        if isinstance(error, KeyboardInterrupt):
            self.interrupt = error
            return Abandon(job)
        if isinstance(error, Retry):
            return Abandon(job, delay=error.delay)
        if isinstance(error, Failure):
            return Abandon(job, failure=str(error))
        if not isinstance(error, Exception) and self.context.lost:
            log.warning("%s %s was cancelled, since its claim has ended", job.name, job.uuid)
            return Abandon(job)
        if isinstance(error, Reject):
            reason = "".join(traceback.format_exception_only(error)).partition(": ")[2].strip()
            log.warning("%s %s was rejected: %s", job.name, job.uuid, reason)
            return Trash(job, reason or None)
        # The first frame is the worker's own.
        frames = error.__traceback__ and error.__traceback__.tb_next
        count = f"failure {job.failures + 1}" + (f" of {job.max_failures}" if job.max_failures else "")
        fate = "goes to the trash" if job.max_failures and job.failures + 1 >= job.max_failures else "will run again"
        log.error("%s %s failed and %s (%s)", job.name, job.uuid, fate, count, exc_info=(type(error), error, frames))
        return Abandon(job, failure="".join(traceback.format_exception(type(error), error, frames)))
