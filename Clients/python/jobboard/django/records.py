"""How Django's tasks and results are stored in jobs."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from datetime import datetime
from importlib import import_module
from typing import Any

from django.apps import apps
from django.conf import settings
from django.tasks.base import Task, TaskError, TaskResult, TaskResultStatus
from django.utils import timezone
from django.utils.json import normalize_json
from jobboard.models import Event, Job

_STATUS = {
    "UNCLAIMED": TaskResultStatus.READY,
    "CLAIMED": TaskResultStatus.RUNNING,
    "COMPLETE": TaskResultStatus.SUCCESSFUL,
    "TRASHED": TaskResultStatus.FAILED,
}


def priority(number: int) -> str:
    """Any priority other than 0 has an effect."""
    if number == 0:
        return "NORMAL"
    return ("VERY_" if abs(number) > 50 else "") + ("HIGH" if number > 0 else "LOW")


def details(task: Task[..., Any], args: Sequence[Any], kwargs: dict[str, Any]) -> dict[str, Any]:
    return {
        "args": normalize_json(args),
        "kwargs": normalize_json(kwargs),
        "queue_name": task.queue_name,
        "priority": task.priority,
        "run_after": task.run_after and task.run_after.isoformat(),
    }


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


def failure_text(error: TaskError) -> str:
    return f"{error.exception_class_path}\n{error.traceback}"


def _error(job: Job) -> TaskError:
    text = job.last_failure or "the job was moved to the trash"
    first, _, rest = text.partition("\n")
    if rest and "." in first and " " not in first:
        return TaskError(exception_class_path=first, traceback=rest)
    return TaskError(exception_class_path="jobboard.errors.JobFailed", traceback=text)


def _time(time: datetime) -> datetime:
    return time if settings.USE_TZ else timezone.make_naive(time)


def task_result(task: Task[..., Any], backend: str, job: Job, claims: Sequence[Event | Job]) -> TaskResult[..., Any]:
    """`claims`: the job's CLAIMED events, or the claimed job itself for the current one."""
    # A complete job in memory has no details, so its result repeats them.
    record = job.result if job.state == "COMPLETE" else job.details
    record = record if isinstance(record, dict) else {}
    run_after = record.get("run_after")
    task = task.using(
        priority=record.get("priority"),
        queue_name=record.get("queue_name"),
        run_after=datetime.fromisoformat(run_after) if run_after else None,
        backend=backend,
    )
    starts = [_time(claim.at if isinstance(claim, Event) else claim.last_modified) for claim in claims]
    result = TaskResult(
        task=task,
        id=job.uuid,
        status=_STATUS[job.state],
        enqueued_at=_time(job.created_on),
        started_at=starts[0] if starts else None,
        last_attempted_at=starts[-1] if starts else None,
        finished_at=_time(job.last_modified) if job.state in ("COMPLETE", "TRASHED") else None,
        args=record.get("args", []),
        kwargs=record.get("kwargs", {}),
        backend=backend,
        errors=[_error(job)] if job.state == "TRASHED" else [],
        worker_ids=[claim.owner or "" for claim in claims],
    )
    update(result, _return_value=record.get("return_value") if job.state == "COMPLETE" else None)
    return result


def update(result: TaskResult[..., Any], **values: Any) -> None:
    """Django's own backends change the frozen result in this way too."""
    for name, value in values.items():
        object.__setattr__(result, name, value)
