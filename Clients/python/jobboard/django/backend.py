from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from typing import Any, ParamSpec, TypeVar, cast
from uuid import uuid4

from django.core import checks
from django.core.exceptions import ImproperlyConfigured
from django.db import transaction
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.base import TASK_REFRESH_ATTRS, Task, TaskResult
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_enqueued
from jobboard._core import calls, values
from jobboard.django import records
from jobboard.django._app import DjangoApp
from jobboard.django._arguments import options_of, setting
from jobboard.django._task import JobboardTask
from jobboard.errors import Forgotten, InvalidArgument, NotFound
from jobboard.models import Job

_P = ParamSpec("_P")
_R = TypeVar("_R")
_OPTIONS = ("URL", "TIMEOUT", "TLS_CA", "TOKEN", "TOKEN_FILE", "CONVERT", "ON_COMMIT")


class JobboardBackend(BaseTaskBackend):
    """The backend for `django.tasks`. These are its `OPTIONS`.

    `URL`: the nodes' HTTP addresses. Default: JOBBOARD_URL, or 127.0.0.1:7301.
    `TIMEOUT`: how long a call keeps trying. Default: 10 s.
    `TLS_CA`: a PEM file with the only authorities to trust. Default: JOBBOARD_TLS_CA, or the system's.
    `TOKEN`: the access token.
    `TOKEN_FILE`: a file with the token; instead of `TOKEN`. Default: JOBBOARD_TOKEN_FILE.
    `CONVERT`: the default for the tasks' option `convert`. Default: False.
    `ON_COMMIT`: the default for the tasks' option `on_commit`. Default: False.

    Django tasks as jobs:
    - A job is named after its task, such as `shop.tasks.ship`, and its details are `{"args": [...], "kwargs": {...}}`. Keys that
      a hook adds to the details are not passed to the task.
    - Another program can post such a job, also with just the keyword arguments as details. That job doesn't get the task's job
      options, so give it a `max_failures`.
    - Priorities from 1 to 50 become HIGH, and higher ones VERY_HIGH. Negative numbers likewise become LOW and VERY_LOW.
      A child with the priority 0 gets its caller's, unless it has `inherit=False`.
    - `task.app.handle(result.id).cancel()` cancels a job, and `task.client.signal(result.id, name, value)` sends it a signal.
    - That handle can also `ask` and `follow`. A task of this backend has `post_with_signal` and `post_and_ask`, like a `Task`.
    - `call` gives a child's return value, while a parent's is `parent.result["return_value"]`.
    - Each run starts with the default language and time zone. A coroutine gets its own thread for `sync_to_async`, whose database
      connections are closed afterwards.

    Django results and signals:
    - `status` is READY between attempts, RUNNING while the job is suspended, and FAILED once it is in the trash.
    - `attempts` counts all claims, including those that ended in `Retry` or a crash, but not those that were abandoned unstarted.
      Resuming after a wait, or after a step's failed attempt, is no new attempt.
    - `errors` has one for each failure of the task, but not for a step's attempts. A step's last error is a `StepFailed`, a
      timeout is a `TimeoutError`, and a crash or a cancel is a `jobboard.JobFailed`.
    - Earlier attempts are read from the job's events. Once those are discarded, or in a worker without the role read, `errors`
      has only the last failure, and the times and `worker_ids` of earlier attempts are empty.
    - `task_started` is sent for each attempt. Its receivers, and those of `task_finished`, may enqueue also for a workflow.
    - `task_finished` is sent for the last attempt, before the outcome is stored, but not after a timeout, a crash or a cancel.
    """

    task_class = JobboardTask
    supports_defer = True
    supports_async_task = True
    supports_get_result = True
    supports_priority = True

    def __init__(self, alias: str, params: dict[str, Any]) -> None:
        super().__init__(alias, params)
        if unknown := set(self.options) - set(_OPTIONS):
            raise ImproperlyConfigured(f"unknown OPTIONS in TASKS[{alias!r}]: {', '.join(unknown)}; use {', '.join(_OPTIONS)}")
        #: What a worker runs. Middleware and hooks for posts are registered with it.
        self.app = DjangoApp(self)

    def check(self, **kwargs: Any) -> list[checks.CheckMessage]:
        where = f"TASKS[{self.alias!r}]"
        if not self.queues:
            text = f"{where} has no QUEUES, so tasks can use any queue, but jobboard_worker serves only 'default'."
            return [checks.Warning(text, hint="List the queues, or give each worker --board.", id="jobboard.W001")]
        try:
            for queue in self.queues:
                values.board_name(queue)
        except InvalidArgument as error:
            return [checks.Warning(f"Each of the QUEUES in {where} is a board: {error}.", id="jobboard.W002")]
        return []

    def enqueue(self, task: Task[_P, _R], args: Iterable[Any], kwargs: dict[str, Any]) -> TaskResult[_P, _R]:
        job, client = self.app._job_of(task, args, kwargs), self.app._client_for(task.queue_name)
        database = setting(task, self, "on_commit")
        job._has_made_up_uuid = "uuid" not in job.fields
        uuid = job.fields.setdefault("uuid", str(uuid4())) if database else None
        unposted = Job.from_json({"uuid": uuid, "state": "UNCLAIMED", "details": job._details and values.decode(job._details)})
        result = records.task_result(task, self.alias, unposted, [])
        parents = {each.id: each for each in options_of(task).get("after") or () if isinstance(each, TaskResult)}

        def post() -> None:
            if parents and "after" in job.fields:
                # A parent that has met its key's holder at this commit now has that one's id.
                job.fields["after"] = [parents[each].id if each in parents else each for each in job.fields["after"]]
            posted = records.task_result(task, self.alias, client.post_many([job])[0], [])
            records.update(result, **{name: getattr(posted, name) for name in ("id", "args", "kwargs", *TASK_REFRESH_ATTRS)})
            task_enqueued.send(type(self), task_result=result)

        if database:
            transaction.on_commit(post, using=database if isinstance(database, str) else None)
        else:
            post()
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
        return records.task_result(task, self.alias, job, records.events_of(self.app.client, job))

    def _find(self, result_id: str) -> Job:
        client = self.app.client
        if (allowed := client._transport.run(calls.caller(client._cluster)).get("boards")) is None:
            return client.get(result_id, any_board=True)
        # A token that is limited to boards can't search all of them at once.
        for board in [board for board in allowed if board in self.queues] or allowed:
            with suppress(NotFound):
                return client.using(board=board).get(result_id)
        raise NotFound(result_id)
