"""What a running task can see and do."""

from __future__ import annotations

from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, ParamSpec

from jobboard._client import Client, Session
from jobboard._core import values
from jobboard._core.posts import NewJob
from jobboard.errors import InvalidArgument
from jobboard.models import Job

if TYPE_CHECKING:
    from jobboard._app import Task

_P = ParamSpec("_P")


class Retry(Exception):
    """Raise it in a task to run the job again after `delay`, without counting a failure."""

    delay: values.Duration = 1

    def __init__(self, delay: values.Duration = 1) -> None:
        values.milliseconds(delay, "delay")
        super().__init__(delay)
        self.delay = delay


class Reject(Exception):
    """Raise it in a task, with a reason, to move the job to the trash."""


class Failure(Exception):
    """A failure that was logged already, and is recorded with this text instead of a traceback."""


class Context:
    def __init__(self, job: Job, client: Client, session: Session) -> None:
        self.job = job
        self.follow_ups: list[NewJob] = []
        self._client, self._session = client, session

    @property
    def fence(self) -> int:
        """Increases with every claim. Pass it to the systems you write to, so that they can refuse an earlier owner."""
        return self.job.fence or 0

    @property
    def lost(self) -> bool:
        """True once the job may be running elsewhere. A long task should check it and return."""
        return not self._session.holds(self.job)

    def progress(self, value: Any) -> None:
        """Records up to 1 KiB of JSON. If this run ends early, the next one finds it in `job.last_progress`."""
        self._client.extend(self.job, progress=value)

    async def aprogress(self, value: Any) -> None:
        """`progress` for coroutines."""
        import asyncio

        await asyncio.to_thread(self.progress, value)

    def post(self, task: Task[_P, Any], /, *args: _P.args, **kwargs: _P.kwargs) -> None:
        """Posts a follow-up job to this job's board if this run succeeds, in the same step as its result."""
        if task.board is not None and task.client.board != self.job.board:
            raise InvalidArgument(f"a follow-up job must be on the board {self.job.board}, but {task.name} is on {task.board}")
        self.follow_ups.append(task.job(*args, **kwargs))


running: ContextVar[Context | None] = ContextVar("jobboard", default=None)


def current() -> Context:
    """The context of the job that this thread or coroutine is running."""
    if (context := running.get()) is None:
        raise RuntimeError("jobboard.current() only works inside a task that a worker runs")
    return context
