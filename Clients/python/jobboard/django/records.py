"""How Django's tasks and results are stored in jobs."""

from __future__ import annotations

import builtins
import sys
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from importlib import import_module
from typing import Any

from django.apps import apps
from django.conf import settings
from django.tasks.base import Task, TaskError, TaskResult, TaskResultStatus
from django.tasks.exceptions import InvalidTask
from django.utils import timezone
from jobboard._client import Client
from jobboard._context import Reject
from jobboard._core import failure_texts, values
from jobboard._worker.outcomes import timeout_text
from jobboard.django import _arguments
from jobboard.errors import InvalidArgument, NotFound
from jobboard.models import Event, Job

_STATUS = {
    "UNCLAIMED": TaskResultStatus.READY,
    "CLAIMED": TaskResultStatus.RUNNING,
    "COMPLETE": TaskResultStatus.SUCCESSFUL,
    "TRASHED": TaskResultStatus.FAILED,
}
#: The events that end an attempt.
_ENDS = ("ABANDONED", "FAILED", "LEASE_EXPIRED", "TRASHED", "CONSUMED")
_KEYS = {"args", "kwargs", "queue_name", "priority", "run_after"}
#: A result that would be larger leaves out the arguments.
_REPEATED_BYTES = 256 << 10


def priority(number: int) -> str:
    """Any priority other than 0 has an effect."""
    if number == 0:
        return "NORMAL"
    return ("VERY_" if abs(number) > 50 else "") + ("HIGH" if number > 0 else "LOW")


def details(task: Task[..., Any], args: Sequence[Any], kwargs: dict[str, Any]) -> dict[str, Any]:
    plain_args, plain_kwargs = _arguments.dump(task, args, kwargs)
    return {
        "args": plain_args,
        "kwargs": plain_kwargs,
        "queue_name": task.queue_name,
        "priority": task.priority,
        "run_after": task.run_after and task.run_after.isoformat(),
    }


def _record(given: Any) -> dict[str, Any]:
    """A job's details as `details` makes them. Those of a job from another program may be plain keyword arguments."""
    if not isinstance(given, dict | None):
        raise Reject(f"the details of a Django task must be a JSON object, not {type(given).__name__}")
    if not given or not given.keys() & {"args", "kwargs"}:
        return {"args": [], "kwargs": given or {}}
    # In a whole record, the other keys are from a hook.
    if not given.keys() >= _KEYS and (others := given.keys() - _KEYS):
        raise Reject(f'details with "args" or "kwargs" must have all arguments there, but these also have {min(others)!r}')
    record = {"args": [], "kwargs": {}, **given}
    if not isinstance(record["args"], list) or not isinstance(record["kwargs"], dict):
        raise Reject('in the details of a Django task, "args" must be a list and "kwargs" an object')
    return record


def _result_record(job: Job, value: Any) -> dict[str, Any]:
    """A complete job in memory has no details, so its result repeats them."""
    record = {key: each for key, each in _record(job.details).items() if key in _KEYS}
    record["return_value"] = value
    if len(values.encode(record, "the return value")) > _REPEATED_BYTES:
        record |= {"args": [], "kwargs": {}}
        values.encode(record, "the return value", values.JSON_BYTES)
    return record


def find_task(name: str) -> Task[..., Any] | None:
    """A job can make this import a module of the project or of an installed app, but no other."""
    module_name, _, attribute = name.rpartition(".")
    parts = module_name.split(".")
    if not all(part.isidentifier() for part in parts) or parts[-1] == "__main__" != module_name:
        return None
    if (module := sys.modules.get(module_name)) is None:
        project = (settings.SETTINGS_MODULE or "").partition(".")[0]
        if parts[0] != project and apps.get_containing_app_config(module_name) is None:
            return None
    try:
        # Also for a loaded module, which another thread may still be importing.
        module = import_module(module_name)
    except ModuleNotFoundError as error:
        if not f"{module_name}.".startswith(f"{error.name}."):
            raise
        return None
    task = vars(module).get(attribute)
    return task if isinstance(task, Task) else None


def _error(text: str | None) -> TaskError:
    text = text or "the job was moved to the trash"
    first, _, rest = text.partition("\n")
    # Workers up to 0.6.0 have written only the class into the first line.
    kind = first.partition(": ")[0]
    is_builtin = isinstance(found := getattr(builtins, kind, None), type) and issubclass(found, BaseException)
    if rest and (is_builtin or ("." in kind and " " not in kind)):
        return TaskError(exception_class_path=f"builtins.{kind}" if is_builtin else kind, traceback=rest)
    is_timeout = text.rpartition("\n")[2].startswith(timeout_text(None))
    return TaskError(exception_class_path="builtins.TimeoutError" if is_timeout else "jobboard.errors.JobFailed", traceback=text)


def _time(time: datetime | None) -> datetime | None:
    return time if settings.USE_TZ or time is None else timezone.make_naive(time)


def _has_waited(job: Job) -> bool:
    return job.suspended is not None or any(step.kind != "value" for step in job.steps)


def events_of(client: Client, job: Job) -> Sequence[Event | Job]:
    if job.claims == 0 and not _has_waited(job):
        return []
    if job.claims == 1 and job.state == "CLAIMED" and not _has_waited(job):
        return [job]
    try:
        return client.history(job).events
    except NotFound:
        # A job on disk can outlast its events.
        return []


def _is_of_step(event: Event) -> bool:
    """A step's failed attempt neither ends the task's attempt nor is among its errors."""
    return event.event == "FAILED" and failure_texts.is_of_step(event.failure)


def _attempts(events: Sequence[Event | Job]) -> tuple[list[Event | Job], bool]:
    """The claims that have begun an attempt, and whether the last attempt was suspended and has not ended since."""
    claims: list[Event | Job] = []
    goes_on = False
    for each in events:
        if not isinstance(each, Event) or each.event == "CLAIMED":
            claims += [] if goes_on else [each]
        elif (each.event, each.failure) == ("ABANDONED", "unstarted"):
            claims = claims if goes_on else claims[:-1]
        elif each.event in ("SUSPENDED", "CONTINUED", *_ENDS) and not _is_of_step(each):
            goes_on = each.event not in _ENDS
    return claims, goes_on


def is_resumed(job: Job, events: Sequence[Event | Job]) -> bool:
    """For a claimed job. Without its events, only a first attempt can tell."""
    return _attempts(events)[1] or (job.claims == 1 and _has_waited(job))


def task_result(task: Task[..., Any], backend: str, job: Job, claims: Sequence[Event | Job]) -> TaskResult[..., Any]:
    """`claims`: the job's events, or the claimed job itself for the current claim."""
    try:
        record = _record(job.details) if job.state != "COMPLETE" or not isinstance(job.result, dict) else job.result
    except Reject:
        record = {}
    # Another program may have written these, and the settings may have changed since.
    with suppress(InvalidTask, TypeError, ValueError):
        run_after = record.get("run_after")
        task = task.using(
            priority=record.get("priority"),
            queue_name=record.get("queue_name"),
            run_after=datetime.fromisoformat(run_after) if run_after else None,
            backend=backend,
        )
    ends = (each for each in claims if isinstance(each, Event) and not _is_of_step(each))
    failures = [each.failure for each in ends if each.event in ("FAILED", "TRASHED")]
    if not failures and (job.state == "TRASHED" or (job.failures and not failure_texts.is_of_step(job.last_failure))):
        failures = [job.last_failure]
    claims, goes_on = _attempts(claims)
    is_waiting = job.state == "UNCLAIMED" and (goes_on or job.suspended is not None)
    starts = [_time(claim.at if isinstance(claim, Event) else claim.last_modified) for claim in claims]
    result = TaskResult(
        task=task,
        id=job.uuid,
        status=TaskResultStatus.RUNNING if is_waiting else _STATUS[job.state],
        enqueued_at=_time(job.created_on),
        started_at=starts[0] if starts else None,
        last_attempted_at=starts[-1] if starts else None,
        finished_at=_time(job.last_modified) if job.state in ("COMPLETE", "TRASHED") else None,
        args=record.get("args", []),
        kwargs=record.get("kwargs", {}),
        backend=backend,
        errors=[_error(text) for text in failures],
        # Django counts the attempts by this list, so it has an entry even for those whose events are unknown.
        worker_ids=[""] * ((job.claims or 0) + is_waiting - len(claims)) + [claim.owner or "" for claim in claims],
    )
    if job.state == "COMPLETE":
        _set_return_value(result, record.get("return_value"))
    return result


def _set_return_value(result: TaskResult[..., Any], plain: Any) -> None:
    update(result, _return_value=plain)
    # The worker has warned of a value that doesn't fit its annotation, and stored it as it is.
    with suppress(InvalidArgument):
        if (converter := _arguments.converter_of(result.task)) is not None:
            update(result, _return_value=converter.result.load(plain))


def update(result: TaskResult[..., Any], **values: Any) -> None:
    """Django's own backends change the frozen result in this way too."""
    for name, value in values.items():
        object.__setattr__(result, name, value)
