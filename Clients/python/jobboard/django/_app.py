"""A backend's tasks, as the worker and `jobboard.testing` see them."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

from django.tasks.backends.base import BaseTaskBackend
from django.tasks.base import Task
from django.tasks.exceptions import InvalidTask
from django.utils import timezone
from jobboard._app import App, Middleware
from jobboard._client import Client
from jobboard._core import values
from jobboard._core.default_limit import MAX_FAILURES
from jobboard._core.posts import NewJob
from jobboard._core.security import Credentials
from jobboard._rules import DEFAULT, Rules, with_hook
from jobboard._tasks import keys
from jobboard._workflows.context import Context
from jobboard.django import _attempt, records
from jobboard.django._arguments import converter_of, job_options, options_of, positional_names, rules_of, signature_of
from jobboard.models import Job

#: Django makes a backend for each thread, request and run. Those with one alias share what is registered with them.
_registries: dict[str, App] = {}


@functools.cache
def _client(urls: tuple[str, ...] | None, timeout: float, credentials: Credentials) -> Client:
    """The backends also share their connections."""
    return Client(urls, timeout=timeout, **vars(credentials))


class _Variant(NamedTuple):
    """Makes jobs also for a task from Django's own decorator."""

    app: DjangoApp
    task: Task[..., Any]

    def job(self, /, *args: Any, **kwargs: Any) -> NewJob:
        return self.app._job_of(self.task, args, kwargs)


class DjangoApp(App):
    _unknown_advice = " in INSTALLED_APPS or the package of the settings"

    def __init__(self, backend: BaseTaskBackend) -> None:
        options = backend.options
        super().__init__(tls_ca=options.get("TLS_CA"), token=options.get("TOKEN"), token_file=options.get("TOKEN_FILE"))
        self._backend = backend
        first = _registries.setdefault(backend.alias, self)
        self._middleware, self._post_hooks = first._middleware, first._post_hooks
        self._unnamed_schedules = first._unnamed_schedules

    @property
    def client(self) -> Client:
        urls = self._backend.options.get("URL")
        timeout = self._backend.options.get("TIMEOUT", 10)
        return self._redirect or _client(None if urls is None else tuple(values.strings(urls)), timeout, self._credentials)

    @property
    def boards(self) -> list[str]:
        return [self._client_for(queue).board for queue in sorted(self._backend.queues) or ["default"]]

    def handler(self, job: Job) -> Callable[[], Any] | None:
        if (task := records.find_task(job.name)) is None:
            return None
        return functools.partial(_attempt.acall if inspect.iscoroutinefunction(task.func) else _attempt.call, task)

    def _has_task(self, name: str) -> bool:
        return records.find_task(name) is not None

    def _task_of(self, job: Job) -> Any:
        """With the job's priority and queue, which its details repeat."""
        if (task := records.find_task(job.name)) is None:
            return None
        return _Variant(self, records.task_result(task, self._backend.alias, job, []).task)

    def _rules_for(self, job: Job) -> Rules:
        return DEFAULT if (task := records.find_task(job.name)) is None else rules_of(task, self._backend)

    def _middleware_for(self, job: Job) -> list[Middleware]:
        def outermost(context: Context) -> Any:
            task: Any = records.find_task(job.name)
            attempt = _attempt.Attempt(self._backend, self.client, task, context)
            return attempt.aaround() if inspect.iscoroutinefunction(task.func) else attempt.around()

        return [outermost, *self._middleware]

    def _job_of(self, task: Task[..., Any], args: Iterable[Any], kwargs: dict[str, Any]) -> NewJob:
        backend = self._backend
        backend.validate_task(task)
        rules, options, run_after = rules_of(task, backend), job_options(options_of(task)), task.run_after
        # Not in validate_task, which Django calls before the task has its name.
        found = records.find_task(task.module_path)
        if found is None or found.func is not task.func:
            raise InvalidTask(f"a worker looks for this task as {task.module_path}, which is something else; use @task there")
        if (rules_of(found, backend), found.takes_context) != (rules, task.takes_context):
            raise InvalidTask(f"a worker would run {task.module_path} with the options that it has under that name")
        options["priority"] = records.priority(task.priority)
        if run_after is not None:
            options["delay"] = None
            options["not_before"] = timezone.make_aware(run_after) if timezone.is_naive(run_after) else run_after
        if options.get("max_failures") is None:
            # With one attempt, these two would have no effect.
            options["max_failures"] = 1 if rules.backoff is None and rules.retry_on is None else MAX_FAILURES
        args = list(args)
        details = records.details(task, args, kwargs)
        if "key" in options and callable(options["key"]):
            options = keys.with_key(task.name, options, signature_of(task), args, kwargs)
        job = self._new_job(task.module_path, task.queue_name, details, with_hook(options, args, kwargs), rules)
        if task.priority == 0 and job.fields.get("priority") == "NORMAL":
            # Django's default, which must not keep a child from inheriting.
            del job.fields["priority"]
        job._positional_names = positional_names(task)
        if "key" in options:
            job._argument_members = ("args", "kwargs")
            keys.mark_constant(job, options_of(found).get("key"), signature_of(task))
        return job

    def _result_of(self, child: NewJob, plain: Any) -> Any:
        if (task := records.find_task(child.fields["name"])) is None or not isinstance(plain, dict):
            return plain
        value, converter = plain.get("return_value"), converter_of(task)
        return value if converter is None else converter.result.load(value)
