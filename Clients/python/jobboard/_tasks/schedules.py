"""A task's schedules."""

from __future__ import annotations

from typing import Generic, ParamSpec, Protocol

from jobboard import _integrations
from jobboard._client import Client
from jobboard._core import values
from jobboard._core.flow import ScheduleOptions, schedule_fields
from jobboard._core.running import running
from jobboard._tasks.follow_ups import Postable
from jobboard.errors import InvalidArgument, NotFound
from jobboard.models import Schedule

_P = ParamSpec("_P")


class _App(Protocol):
    _unnamed_schedules: dict[tuple[str, str], object]


class TaskSchedule(Generic[_P]):
    """What `Task.schedule` returns. It keeps the schedule's options apart from the task's arguments."""

    def __init__(self, app: _App, task: Postable[_P], name: str | None, options: ScheduleOptions) -> None:
        self._app, self._task, self._name, self._options = app, task, name, options

    def set(self, /, *args: _P.args, **kwargs: _P.kwargs) -> Schedule:
        """Creates or replaces the schedule, whose jobs call the function with these arguments.

        The cluster keeps posting them until you call `Client.delete_schedule`, even if the task no longer exists.
        """
        client, job, name = self._task.client, self._task.job(*args, **kwargs), self._name
        if job.fields.get("traceparent") == current_trace():
            # The runs are not part of the trace of the caller.
            job.fields.pop("traceparent", None)
        if name is not None:
            return client.set_schedule(name, job, **self._options)
        name, known = job.fields["name"], self._app._unnamed_schedules
        content = values.decode(job.encode()), schedule_fields(self._options)
        if known.get((client.board, name), content) != content and _exists(client, name):
            advice = f"to keep both, give each a name, and to replace it, use schedule({name!r}, ...)"
            raise InvalidArgument(f"this process has already scheduled {name} with another timing or job; {advice}")
        schedule = client.set_schedule(name, job, **self._options)
        known[client.board, name] = content
        return schedule


def _exists(client: Client, name: str) -> bool:
    try:
        client.schedule(name)
    except NotFound:
        return False
    return True


def current_trace() -> str | None:
    context = running.get()
    return _integrations.traceparent() or (None if context is None or len(context.jobs) > 1 else context.job.traceparent)
