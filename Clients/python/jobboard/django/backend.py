from __future__ import annotations

import functools
import traceback
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import Any, ParamSpec, TypeVar, cast

from django.core.exceptions import ImproperlyConfigured
from django.db import close_old_connections, reset_queries
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.base import Task, TaskContext, TaskError, TaskResult, TaskResultStatus
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_enqueued, task_finished, task_started
from django.utils import timezone
from django.utils.json import normalize_json
from jobboard._app import App
from jobboard._client import Client
from jobboard._context import Failure, Reject
from jobboard._core import calls, values
from jobboard._core.security import Credentials
from jobboard.django import records
from jobboard.errors import Forgotten, InvalidArgument, JobboardError, NotFound
from jobboard.models import Event, Job

_P = ParamSpec("_P")
_R = TypeVar("_R")
_OPTIONS = ("URL", "TIMEOUT", "TLS_CA", "TOKEN", "TOKEN_FILE")


@functools.cache
def _client(urls: tuple[str, ...] | None, timeout: float, credentials: Credentials) -> Client:
    """Django makes a backend for each thread; they share their connections."""
    return Client(urls, timeout=timeout, **vars(credentials))


class JobboardBackend(BaseTaskBackend):
    """OPTIONS: "URL", "TIMEOUT", "TLS_CA", and "TOKEN" or "TOKEN_FILE", like the arguments of `jobboard.Client`."""

    supports_defer = True
    supports_async_task = True
    supports_get_result = True
    supports_priority = True

    def __init__(self, alias: str, params: dict[str, Any]) -> None:
        super().__init__(alias, params)
        if unknown := set(self.options) - set(_OPTIONS):
            raise ImproperlyConfigured(f"unknown OPTIONS in TASKS[{alias!r}]: {', '.join(unknown)}; use {', '.join(_OPTIONS)}")
        #: What a worker runs.
        self.app: App = _Tasks(self)

    def enqueue(self, task: Task[_P, _R], args: Iterable[Any], kwargs: dict[str, Any]) -> TaskResult[_P, _R]:
        self.validate_task(task)
        run_after = task.run_after
        job = self.app._client_for(task.queue_name).post(
            task.module_path,
            records.details(task, list(args), kwargs),
            priority=records.priority(task.priority),
            not_before=timezone.make_aware(run_after) if run_after and timezone.is_naive(run_after) else run_after,
            max_failures=1,
        )
        result = records.task_result(task, self.alias, job, [])
        task_enqueued.send(type(self), task_result=result)
        return cast("TaskResult[_P, _R]", result)

    def get_result(self, result_id: str) -> TaskResult[..., Any]:
        try:
            job = self._find(result_id)
        except Forgotten as error:
            raise TaskResultDoesNotExist(str(error)) from None
        except (NotFound, InvalidArgument):
            raise TaskResultDoesNotExist(result_id) from None
        if (task := records.find_task(job.name)) is None:
            raise TaskResultDoesNotExist(f"{result_id} is a job named {job.name!r}, which is not a task of this project")
        return records.task_result(task, self.alias, job, self._claims(job))

    def _find(self, result_id: str) -> Job:
        client = self.app.client
        if (allowed := client._transport.run(calls.caller(client._cluster)).get("boards")) is None:
            return client.get(result_id, any_board=True)
        # A token that is limited to boards can't search all of them at once.
        for board in [board for board in allowed if board in self.queues] or allowed:
            with suppress(NotFound):
                return client.using(board=board).get(result_id)
        raise NotFound(result_id)

    def _claims(self, job: Job) -> Sequence[Event | Job]:
        if job.claims == 0:
            return []
        if job.claims == 1 and job.state == "CLAIMED":
            return [job]
        try:
            return [event for event in self.app.client.history(job).events if event.event == "CLAIMED"]
        except NotFound:
            # A job on disk can outlast its events.
            return []

    def _run(self, task: Task[..., Any], job: Job) -> dict[str, Any]:
        try:
            claims = self._claims(job)
        except JobboardError:
            # The task's only attempt must not be spent on reading its history.
            claims = [job]
        result = records.task_result(task, self.alias, job, claims)
        reset_queries()
        close_old_connections()
        try:
            task_started.send(type(self), task_result=result)
            return self._call(result, job)
        finally:
            close_old_connections()

    def _call(self, result: TaskResult[..., Any], job: Job) -> dict[str, Any]:
        context = [TaskContext(task_result=result)] if result.task.takes_context else []
        try:
            value = normalize_json(result.task.call(*context, *result.args, **result.kwargs))
            record = _result_record(job.details or {}, value)
        except KeyboardInterrupt:
            raise
        except BaseException as exception:
            path = f"{type(exception).__module__}.{type(exception).__qualname__}"
            error = TaskError(exception_class_path=path, traceback="".join(traceback.format_exception(exception)))
            records.update(result, status=TaskResultStatus.FAILED, finished_at=timezone.now(), errors=[error])
            task_finished.send_robust(type(self), task_result=result)
            raise Failure(records.failure_text(error)) from None
        records.update(result, status=TaskResultStatus.SUCCESSFUL, finished_at=timezone.now(), _return_value=value)
        task_finished.send_robust(type(self), task_result=result)
        return record


def _result_record(details: dict[str, Any], value: Any) -> dict[str, Any]:
    record = {**details, "return_value": value}
    if len(values.encode(record, "the return value")) > values.JSON_BYTES:
        record |= {"args": [], "kwargs": {}}
        values.encode(record, "the return value", values.JSON_BYTES)
    return record


class _Tasks(App):
    _unknown_advice = " in INSTALLED_APPS or the package of the settings"

    def __init__(self, backend: JobboardBackend) -> None:
        options = backend.options
        super().__init__(tls_ca=options.get("TLS_CA"), token=options.get("TOKEN"), token_file=options.get("TOKEN_FILE"))
        self._backend = backend

    @property
    def client(self) -> Client:
        urls = self._backend.options.get("URL")
        timeout = self._backend.options.get("TIMEOUT", 10)
        return self._redirect or _client(None if urls is None else tuple(values.strings(urls)), timeout, self._credentials)

    @property
    def boards(self) -> list[str]:
        return [self._redirect.board] if self._redirect else sorted(self._backend.queues) or ["default"]

    def handler(self, job: Job) -> Callable[[], Any] | None:
        if (task := records.find_task(job.name)) is None:
            return None
        if not isinstance(job.details, dict | None):
            raise Reject('the details of a Django task must be a JSON object with "args" and "kwargs"')
        return functools.partial(self._backend._run, task, job)
