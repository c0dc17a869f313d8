"""Django's tasks, with jobboard's options."""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, fields
from datetime import datetime
from typing import TYPE_CHECKING, Any, Concatenate, Generic, Literal, ParamSpec, TypeVar, cast, overload

from django.tasks import base
from django.tasks.exceptions import InvalidTask
from jobboard._client import Client
from jobboard._core import values
from jobboard._core.flow import ScheduleOptions
from jobboard._core.posts import JobOptions, NewJob
from jobboard._rules import Rules, RunOptions, checked
from jobboard._tasks import keys
from jobboard._tasks.conversations import PostsWithSignals
from jobboard._tasks.schedules import TaskSchedule
from jobboard.django._app import DjangoApp
from jobboard.django._arguments import job_options, signature_of

_P = ParamSpec("_P")
_R = TypeVar("_R")
#: Django 6.0 has these only in its decorator.
_DEFAULTS = {"priority": 0, "queue_name": "default", "backend": "default", "run_after": None, "takes_context": False}
_FOR_JOBS = [*(option for option in JobOptions.__annotations__ if option not in ("priority", "not_before")), "on_commit"]

if TYPE_CHECKING:
    from typing_extensions import Unpack

    _Base = base.Task
else:

    class _Base(base.Task, Generic[_P, _R]):
        """Django's class is generic only in its stubs."""


@dataclass(frozen=True, kw_only=True, init=False)
class JobboardTask(_Base[_P, _R], PostsWithSignals):
    """What `@task` makes for this backend."""

    #: Those that were given, by name.
    options: Mapping[str, Any] = field(hash=False)
    _has_options = True

    def __init__(self, *, func: Callable[..., _R], options: Mapping[str, Any] | None = None, **given: Any) -> None:
        djangos = {each.name: given.pop(each.name) for each in fields(base.Task) if each.name in given}
        if not callable(func):
            raise InvalidTask(f"a task must be a function; got {func!r}")
        object.__setattr__(self, "options", {**(options or {}), **_checked(func, given, is_definition=True)})
        super().__init__(func=func, **cast(Any, _DEFAULTS | djangos))
        if "key" in given and callable(given["key"]):
            keys.check(self.name, given["key"], signature_of(self))

    def using(
        self,
        *,
        priority: int | None = None,
        queue_name: str | None = None,
        run_after: datetime | None = None,
        backend: str | None = None,
        **options: Any,
    ) -> JobboardTask[_P, _R]:
        """Also takes job options and `on_commit`. `after` can be a `TaskResult`, or a list of them."""
        other = super().using(priority=priority, queue_name=queue_name, run_after=run_after, backend=backend)
        object.__setattr__(other, "options", {**self.options, **_checked(self.func, options, is_definition=False)})
        return cast("JobboardTask[_P, _R]", other)

    @property
    def app(self) -> DjangoApp:
        """The backend's app."""
        if (app := getattr(self.get_backend(), "app", None)) is None:
            raise InvalidTask(f"follow-ups and schedules need jobboard, but TASKS[{self.backend!r}] has another BACKEND")
        return cast("DjangoApp", app)

    @property
    def client(self) -> Client:
        """A client for the task's queue."""
        return self.app._client_for(self.queue_name)

    def job(self, /, *args: _P.args, **kwargs: _P.kwargs) -> NewJob:
        """The job that `enqueue` would post, for `Client.post_many`."""
        return self.app._job_of(self, args, kwargs)

    def schedule(self, name: str | None = None, **options: Unpack[ScheduleOptions]) -> TaskSchedule[_P]:
        """As in `task.schedule(every=60).set(arguments)`. The schedule's name defaults to the task's `module_path`."""
        return TaskSchedule(self.app, self, name, options)


def _checked(function: Callable[..., Any], given: dict[str, Any], is_definition: bool) -> dict[str, Any]:
    """Options that can be kept, and used for many jobs."""
    options = dict(given)
    for_runs = RunOptions.__annotations__
    if unknown := options.keys() - {*_FOR_JOBS, *for_runs}:
        known = ", ".join([*_DEFAULTS, *for_runs, *_FOR_JOBS])
        raise TypeError(f"unknown option {min(unknown)!r}; the options of a Django task are {known}")
    # These may be iterators.
    for name in ("retry_on", "reject_on", "after"):
        if options.get(name) is not None:
            options[name] = values.one_or_many(options[name])
    for_job = job_options(options)
    if is_definition:
        Rules.take(dict(options))
    else:
        for_job |= cast(JobOptions, {name: options[name] for name in options.keys() & RunOptions.__annotations__})
    if "tags" in checked(getattr(function, "__name__", "the task"), for_job):
        options["tags"] = for_job["tags"]
    return options


@overload
def task(function: Callable[_P, _R], *, takes_context: Literal[False] = False, **options: Any) -> JobboardTask[_P, _R]: ...


@overload
def task(
    *, takes_context: Literal[True], **options: Any
) -> Callable[[Callable[Concatenate[base.TaskContext[Any, Any], _P], _R]], JobboardTask[_P, _R]]: ...


@overload
def task(*, takes_context: Literal[False] = False, **options: Any) -> Callable[[Callable[_P, _R]], JobboardTask[_P, _R]]: ...


def task(function: Any = None, **options: Any) -> Any:
    """`django.tasks.task` with the options of `App.task` and `on_commit`, also in Django 6.0. Other backends ignore them.

    From Django 6.1 on, Django's own decorator takes the same options, but only with this backend.

    `timeout`, `isolated`, `at_most_once`, `backoff`, `retry_on`, `reject_on` and `convert` can only be set here. Job options and
    `on_commit` can also be given to `using`, even for a task from Django's decorator. `priority` is Django's number, and
    `run_after` replaces `not_before`. A function for `key` doesn't get the context. With `convert`, a result's `return_value` has
    the annotated type, while its `args` and `kwargs` stay JSON.

    With `on_commit`, a result has its `id` at once, but can't be refreshed before the commit. If the job's `key` turns out to be
    taken, the result takes the `id` of the job that holds it. Outside a transaction, the post is immediate. Only `enqueue`
    observes `on_commit` and sends `task_enqueued`; follow-ups, schedules, `job`, `post_with_signal` and `post_and_ask` don't.
    For a database other than "default", give its alias, as in `on_commit="orders"`.

    Workers find a task under its function's name, so `enqueue` raises `InvalidTask` for `other = task(function)`.
    """
    if "run_after" in options:
        raise TypeError("run_after can't be set where a task is defined; use using(run_after=...) or delay")
    return functools.partial(task, **options) if function is None else JobboardTask(func=function, **options)
