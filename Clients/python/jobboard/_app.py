"""Functions as jobs."""

from __future__ import annotations

import copy
import functools
import inspect
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import TYPE_CHECKING, Any, ClassVar, Generic, ParamSpec, TypeVar, overload

from jobboard._client import Client
from jobboard._context import Context, Reject, running
from jobboard._core.flow import ScheduleOptions
from jobboard._core.jobs import Handle
from jobboard._core.posts import JobOptions, NewJob, option_fields
from jobboard._core.security import Credentials, File
from jobboard._core.values import Duration, board_name
from jobboard.errors import Forgotten, InvalidArgument, JobCancelled, JobFailed, NotFound
from jobboard.models import Job, Schedule

if TYPE_CHECKING:
    from jobboard._async_client import AsyncClient
    from typing_extensions import Unpack

_P = ParamSpec("_P")
_R = TypeVar("_R")
Middleware = Callable[[Context], AbstractContextManager[Any]]
_M = TypeVar("_M", bound=Middleware)


class App:
    """A set of tasks. The arguments are those of `Client`; the environment and files are read when the client is first used."""

    #: Set by `jobboard.testing`: every app and task then uses this client and its board.
    _redirect: ClassVar[Client | None] = None
    #: Added to the log line for a job whose name is unknown.
    _unknown_advice = ""

    def __init__(
        self,
        board: str | None = None,
        *,
        urls: str | Iterable[str] | None = None,
        timeout: Duration = 10,
        tls_ca: File | None = None,
        token: str | None = None,
        token_file: File | None = None,
    ) -> None:
        self.tasks: dict[str, Task[..., Any]] = {}
        self._middleware: list[Middleware] = []
        self._urls, self._board, self._timeout = urls, None if board is None else board_name(board), timeout
        self._credentials = Credentials(tls_ca, token, token_file)
        self._client: Client | None = None
        self._async_client: AsyncClient | None = None

    @property
    def client(self) -> Client:
        if self._redirect is not None:
            return self._redirect
        if self._client is None:
            self._client = Client(self._urls, self._board, timeout=self._timeout, **vars(self._credentials))
        return self._client

    @property
    def async_client(self) -> AsyncClient:
        from jobboard._async_client import AsyncClient

        if self._async_client is None:
            self._async_client = AsyncClient(self.client.urls, tls_ca="", token_file="")
        self._async_client._cluster = self.client._cluster
        return self._async_client

    @property
    def boards(self) -> list[str]:
        """The boards that a worker serves by default."""
        return list(dict.fromkeys([self.client.board, *(task.client.board for task in self.tasks.values())]))

    def _client_for(self, board: str | None) -> Client:
        return self.client if board is None or self._redirect is not None else self.client.using(board=board)

    @overload
    def task(self, function: Callable[_P, _R], /) -> Task[_P, _R]: ...

    @overload
    def task(
        self, /, *, name: str | None = None, board: str | None = None, **options: Unpack[JobOptions]
    ) -> Callable[[Callable[_P, _R]], Task[_P, _R]]: ...

    def task(
        self, function: Any = None, /, *, name: str | None = None, board: str | None = None, **options: Unpack[JobOptions]
    ) -> Any:
        """Registers a function under its name. The options are defaults for its jobs; `max_failures` is 20 unless set."""

        def register(function: Callable[_P, _R]) -> Task[_P, _R]:
            task = Task(self, function, name).using(board=board, max_failures=20).using(**options)
            if (other := self.tasks.get(task.name)) is not None and other.origin != task.origin:
                raise InvalidArgument(f"{task.origin} and {other.origin} are both named {task.name!r}; set name= on one")
            self.tasks[task.name] = task
            return task

        return register if function is None else register(function)

    def middleware(self, middleware: _M) -> _M:
        """Registers a function that returns a context manager, which every job then runs in. The first is the outermost."""
        self._middleware.append(middleware)
        return middleware

    def handler(self, job: Job) -> Callable[[], Any] | None:
        """What to call for a job, or None if its name is unknown."""
        if (task := self.tasks.get(job.name)) is None:
            return None
        if not isinstance(job.details, dict | None):
            raise Reject(f"the details of {job.name} must be a JSON object, not {type(job.details).__name__}")
        return functools.partial(task.function, **(job.details or {}))


class Task(Generic[_P, _R]):
    """A function that can be posted. Its job has its name, and the arguments as details."""

    def __init__(self, app: App, function: Callable[_P, _R], name: str | None) -> None:
        if not callable(function):
            raise TypeError(f"a task must be a function; to name it, write @app.task(name={function!r})")
        functools.update_wrapper(self, function, updated=())
        self.app, self.function = app, function
        self.board: str | None = None
        self.name: str = function.__name__ if name is None else name
        self.origin = f"{function.__module__}.{getattr(function, '__qualname__', self.name)}"
        self._options: JobOptions = {}
        self._signature = inspect.signature(function)
        self._rest: str | None = None
        for parameter in self._signature.parameters.values():
            if parameter.kind in (parameter.POSITIONAL_ONLY, parameter.VAR_POSITIONAL):
                raise TypeError(f"the parameter {parameter} of {self.name} can't be passed by keyword, as a job's details are")
            if parameter.kind == parameter.VAR_KEYWORD:
                self._rest = parameter.name

    def __call__(self, /, *args: _P.args, **kwargs: _P.kwargs) -> _R:
        return self.function(*args, **kwargs)

    @property
    def client(self) -> Client:
        return self.app._client_for(self.board)

    def using(self, *, board: str | None = None, **options: Unpack[JobOptions]) -> Task[_P, _R]:
        """The same task with other options for its jobs."""
        fields = option_fields(options)
        # These may have come from an iterator.
        if "tags" in fields:
            options["tags"] = fields["tags"]
        if "after" in fields:
            options["after"] = fields["after"]
        other = copy.copy(self)
        other.board = self.board if board is None else board_name(board)
        other._options = self._options | options
        return other

    def job(self, /, *args: _P.args, **kwargs: _P.kwargs) -> NewJob:
        """The job that `post` would post, for `Client.post_many`."""
        try:
            # This reports a misspelled argument as unexpected, rather than the intended one as missing.
            self._signature.bind_partial(*args, **kwargs)
            details = self._signature.bind(*args, **kwargs).arguments
        except TypeError as error:
            raise TypeError(f"{self.name}(): {error}") from None
        if self._rest is not None:
            details.update(details.pop(self._rest, {}))
        options = self._options.copy()
        if (context := running.get()) is not None:
            options.setdefault("traceparent", context.job.traceparent)
        return NewJob(self.name, details, **options)

    def post(self, /, *args: _P.args, **kwargs: _P.kwargs) -> JobHandle:
        """Posts a job that calls the function with these arguments."""
        return JobHandle(self.app, self.client.post_many([self.job(*args, **kwargs)])[0])

    async def apost(self, /, *args: _P.args, **kwargs: _P.kwargs) -> JobHandle:
        """`post` for coroutines."""
        client = self.app.async_client.using(board=self.client.board)
        return JobHandle(self.app, (await client.post_many([self.job(*args, **kwargs)]))[0])

    def schedule(self, name: str | None = None, **options: Unpack[ScheduleOptions]) -> TaskSchedule[_P]:
        """As in `task.schedule(every=60).set(arguments)`. The schedule's name defaults to the task's."""
        return TaskSchedule(self, self.name if name is None else name, options)

    def __repr__(self) -> str:
        return f"<Task {self.name}>"


class TaskSchedule(Generic[_P]):
    """A step of its own, so that the options of a schedule can't clash with the task's parameters."""

    def __init__(self, task: Task[_P, Any], name: str, options: ScheduleOptions) -> None:
        self._task, self._name, self._options = task, name, options

    def set(self, /, *args: _P.args, **kwargs: _P.kwargs) -> Schedule:
        """Creates or replaces the schedule, whose jobs call the function with these arguments."""
        job = self._task.job(*args, **kwargs)
        # The runs are not part of the trace of whoever sets the schedule.
        job.fields.pop("traceparent", None)
        return self._task.client.set_schedule(self._name, job, **self._options)


class JobHandle(Handle):
    """A posted job. `job` is its state when it was last read."""

    def __init__(self, app: App, job: Job) -> None:
        self.job = job
        self.uuid = job.uuid
        self._app = app
        # Without the role read, the answer to a repeated post hides the result.
        self._has_result = job.result is not None and not job.duplicate

    def result(self, timeout: Duration | None = None) -> Any:
        """Waits for the task's return value.

        Raises `JobFailed` if the job is trashed (`JobCancelled` if by a cancel), `Forgotten` or `TimeoutError`.
        """
        if not self._has_result:
            with self._known_to_exist():
                self.job = self._app.client.wait(self.job, timeout)
        return self._result()

    async def aresult(self, timeout: Duration | None = None) -> Any:
        """`result` for coroutines."""
        if not self._has_result:
            with self._known_to_exist():
                self.job = await self._app.async_client.wait(self.job, timeout)
        return self._result()

    def cancel(self) -> None:
        """Moves the job to the trash, whether it is waiting or running. Raises `Unclaimable` if it is complete."""
        self.job = self._app.client.cancel(self.job)

    async def acancel(self) -> None:
        """`cancel` for coroutines."""
        self.job = await self._app.async_client.cancel(self.job)

    @contextmanager
    def _known_to_exist(self) -> Iterator[None]:
        """The cluster can't always tell a forgotten job from one that never existed."""
        try:
            yield
        except Forgotten:
            raise
        except NotFound as error:
            text = f"{self.job.name} {self.uuid} is forgotten: it was purged, or is no longer kept ({error})"
            raise Forgotten(text, details=error.details | {"reason": "forgotten"}) from None

    def _result(self) -> Any:
        job = self.job
        if job.state == "COMPLETE":
            self._has_result = True
            return job.result
        if job.state == "TRASHED" and job.last_failure == "cancelled":
            raise JobCancelled(f"{job.name} {job.uuid} was cancelled", details={"failure": job.last_failure})
        failure = "".join(f": {line}" for line in (job.last_failure or "").strip().splitlines()[-1:])
        if job.state == "TRASHED":
            raise JobFailed(f"{job.name} {job.uuid} is in the trash{failure}", details={"failure": job.last_failure})
        if job.failures:
            raise TimeoutError(f"{job.name} {job.uuid} is not finished (failures: {job.failures}){failure}")
        advice = f"; is a worker running on the board {job.board}?" if job.state == "UNCLAIMED" else ""
        raise TimeoutError(f"{job.name} {job.uuid} is still {job.state}{advice}")

    def __repr__(self) -> str:
        return f"<JobHandle {self.job.name} {self.uuid}>"
