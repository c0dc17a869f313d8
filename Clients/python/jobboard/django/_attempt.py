"""One run of a Django task, with the signals and the care for database connections that a request gets."""

from __future__ import annotations

import inspect
import traceback
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import asynccontextmanager, contextmanager
from contextvars import ContextVar
from typing import Any

from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.db import close_old_connections, connections, reset_queries
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.base import Task, TaskContext, TaskError, TaskResultStatus
from django.tasks.signals import task_finished, task_started
from django.utils import timezone
from jobboard._client import Client
from jobboard._context import Failure, Retry
from jobboard._core import failure_texts
from jobboard._tasks.arguments import arguments
from jobboard._worker.failures import cause_of
from jobboard._worker.logs import log
from jobboard._workflows.context import Context
from jobboard._workflows.holds import reason_to_hold
from jobboard.django import _arguments, records
from jobboard.errors import JobboardError

_current: ContextVar[Attempt] = ContextVar("jobboard_django_attempt")


class Attempt:
    """`around` and `aaround` are the outermost middleware, so that the user's sees the task's own exceptions."""

    def __init__(self, backend: BaseTaskBackend, client: Client, task: Task[..., Any], context: Context) -> None:
        self._backend = backend
        self._client = client
        self._task = task
        self._state = context._state
        self._job = context.job
        self._plain_value: Any = None

    @contextmanager
    def around(self) -> Iterator[None]:
        _current.set(self)
        reset_queries()
        close_old_connections()
        try:
            self._prepare()
            try:
                self._start()
                yield
            except BaseException as error:
                self._fail(error)
                raise
            self._succeed()
        finally:
            close_old_connections()

    @asynccontextmanager
    async def aaround(self) -> AsyncIterator[None]:
        _current.set(self)
        async with _own_thread():
            await sync_to_async(self._prepare)()
            try:
                await sync_to_async(self._start)()
                yield
            except BaseException as error:
                # A cancelled coroutine has nothing to report, and a closed one can't await.
                if not isinstance(error, GeneratorExit) and not self._state.is_lost:
                    await sync_to_async(self._fail)(error)
                raise
            await sync_to_async(self._succeed)()

    def _prepare(self) -> None:
        try:
            events = records.events_of(self._client, self._job)
        except JobboardError:
            # The task's only attempt must not be spent on reading its history.
            events = [self._job]
        self._result = records.task_result(self._task, self._backend.alias, self._job, events)
        self._is_resumed = records.is_resumed(self._job, events)

    def _start(self) -> None:
        if not self._is_resumed:
            self._send(task_started.send)

    def _send(self, send: Callable[..., object]) -> None:
        """Receivers may enqueue, also around a workflow, since a resumption doesn't call them again."""
        if self._state.is_check:
            return
        self._state.is_outside_task = True
        try:
            send(type(self._backend), task_result=self._result)
        finally:
            self._state.is_outside_task = False

    def arguments(self) -> tuple[list[Any], dict[str, Any]]:
        # It rejects details that have no meaning.
        records._record(self._job.details)
        args, kwargs = self._result.args, self._result.kwargs
        if (converter := _arguments.converter_of(self._result.task)) is not None:
            args, kwargs = arguments(self._job, converter, args, kwargs)
        return [TaskContext(task_result=self._result), *args] if self._task.takes_context else args, kwargs

    def stored(self, value: Any) -> dict[str, Any]:
        if self._state.is_suspending:
            return {}
        with self._state.finals.marking():
            converter = _arguments.converter_of(self._result.task)
            self._plain_value = _arguments.normalized(value) if converter is None else converter.result.dump_loosely(value)
            return records._result_record(self._job, self._plain_value)

    def _succeed(self) -> None:
        if not self._state.is_lost and not self._state.is_suspending:
            records._set_return_value(self._result, self._plain_value)
            self._finish(TaskResultStatus.SUCCESSFUL)

    def _fail(self, raised: BaseException) -> None:
        """Raises a `Failure` that names the exception's class, unless the run doesn't count as failed."""
        raised = self._state.fatal or raised
        is_retried = isinstance(raised, Retry) and not (raised.failure or self._state.rules.at_most_once)
        if isinstance(raised, KeyboardInterrupt) or is_retried or self._state.is_lost or self._state.is_suspending:
            return
        if reason_to_hold(self._state, raised) is not None:
            return
        job, (cause, frames) = self._job, cause_of(raised, globals())
        error = TaskError(
            exception_class_path=f"{type(cause).__module__}.{type(cause).__qualname__}",
            traceback="".join(traceback.format_exception(type(cause), cause, frames)),
        )
        is_rejected = not isinstance(raised, Retry) and self._state.rules.rejects(raised)
        if is_rejected or self._state.is_last_attempt:
            self._result.errors.append(error)
            self._finish(TaskResultStatus.FAILED)
        else:
            log.error("%s %s failed and will run again", job.name, job.uuid, exc_info=(type(cause), cause, frames))
        raise Failure(failure_texts.of_error(cause, frames)) from raised

    def _finish(self, status: TaskResultStatus) -> None:
        records.update(self._result, status=status, finished_at=timezone.now())
        self._send(task_finished.send_robust)


@asynccontextmanager
async def _own_thread() -> AsyncIterator[None]:
    """Gives a run its own thread for `sync_to_async`, as a request under ASGI has. Its connections end with it."""
    async with ThreadSensitiveContext():
        try:
            yield
        finally:
            # This also waits for a call that a cancel has left running.
            await sync_to_async(connections.close_all)()


def call(task: Task[..., Any]) -> Any:
    attempt = _current.get()
    args, kwargs = attempt.arguments()
    value = task.call(*args, **kwargs)
    # A plain decorator hides that a function is a coroutine.
    return _awaited(attempt, value) if inspect.iscoroutine(value) else attempt.stored(value)


async def _awaited(attempt: Attempt, value: Awaitable[Any]) -> dict[str, Any]:
    async with _own_thread():
        return attempt.stored(await value)


async def acall(task: Task[..., Any]) -> dict[str, Any]:
    attempt = _current.get()
    args, kwargs = attempt.arguments()
    return attempt.stored(await task.acall(*args, **kwargs))
