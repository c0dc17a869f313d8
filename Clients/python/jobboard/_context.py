"""What a running task can see and do."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from contextvars import ContextVar
from itertools import islice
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


class Parents:
    """A job's parents, for `for` and `async for`. Each loop reads them anew."""

    def __init__(self, client: Client, job: Job) -> None:
        self._client, self._job = client, job

    def __iter__(self) -> Iterator[Job]:
        return self._client.parents(self._job)

    async def __aiter__(self) -> AsyncIterator[Job]:
        import asyncio

        # In a thread, since coroutine tasks must work without aiohttp.
        jobs = iter(self)
        while some := await asyncio.to_thread(lambda: list(islice(jobs, 100))):
            for job in some:
                yield job


class Context:
    def __init__(self, job: Job, client: Client, session: Session) -> None:
        self.job = job
        self.follow_ups: list[NewJob] = []
        self._client, self._session = client, session
        self._checkpoint = job.checkpoint

    @property
    def fence(self) -> int:
        """Increases with every claim. Pass it to the systems you write to, so that they can refuse an earlier owner."""
        return self.job.fence or 0

    @property
    def lost(self) -> bool:
        """True once the claim has ended, as by a cancel or `max_run`. A long task should check it and return."""
        return not self._session.holds(self.job)

    def progress(self, value: Any) -> None:
        """Records up to 1 KiB of JSON. If this run ends early, the next one finds it in `job.last_progress`."""
        self._client.extend(self.job, progress=value)

    async def aprogress(self, value: Any) -> None:
        """`progress` for coroutines."""
        import asyncio

        await asyncio.to_thread(self.progress, value)

    @property
    def checkpoint(self) -> Any:
        """What this or an earlier run has saved last, or None."""
        return self._checkpoint

    def save_checkpoint(self, value: Any) -> None:
        """Stores up to 64 KiB of JSON with the job until it is complete. Raises `ClaimLost` if this run no longer owns it."""
        if value is None:
            raise InvalidArgument("a checkpoint can't be None; to start over, save an empty value such as {}")
        # As a later run will see it.
        saved = values.decode(values.encode(value, "the checkpoint"))
        self._client.extend(self.job, checkpoint=saved)
        self._checkpoint = saved

    async def asave_checkpoint(self, value: Any) -> None:
        """`save_checkpoint` for coroutines."""
        import asyncio

        await asyncio.to_thread(self.save_checkpoint, value)

    def parents(self) -> Parents:
        """The jobs that this one was posted after, with state and result. A loop raises `Forgotten` rather than leave one out."""
        return Parents(self._client, self.job)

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
