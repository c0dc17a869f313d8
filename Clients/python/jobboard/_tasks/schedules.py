"""A task's schedules."""

from __future__ import annotations

from typing import Generic, ParamSpec, Protocol

from jobboard import _integrations
from jobboard._core.calls import log
from jobboard._core.flow import ScheduleOptions
from jobboard._core.running import running
from jobboard._tasks.follow_ups import Postable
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
        if name is None:
            name, content = job.fields["name"], (job.encode(), self._options)
            if self._app._unnamed_schedules.setdefault((client.board, name), content) != content:
                log.warning("the schedule %r replaces one that this process has set; to keep both, give each a name", name)
        return client.set_schedule(name, job, **self._options)


def current_trace() -> str | None:
    context = running.get()
    return _integrations.traceparent() or (None if context is None else context.job.traceparent)
