"""Functions as jobs."""

from __future__ import annotations

import contextlib
import copy
import functools
import inspect
from collections.abc import Callable, Coroutine, Iterable
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from typing import TYPE_CHECKING, Any, ClassVar, Generic, ParamSpec, TypeVar, cast, overload
from uuid import UUID

from jobboard import _convert
from jobboard._client import Client
from jobboard._core.cluster import default_board
from jobboard._core.default_limit import MAX_FAILURES
from jobboard._core.flow import ScheduleOptions
from jobboard._core.posts import JobOptions, NewJob, Post
from jobboard._core.security import Credentials, File
from jobboard._core.values import Duration, board_name
from jobboard._handle import JobHandle
from jobboard._rules import DEFAULT, Rules, RunOptions, TaskOptions, checked, refuse_false, warn_once, with_hook
from jobboard._tasks import keys, signatures
from jobboard._tasks.arguments import bind_details, by_name, item_of
from jobboard._tasks.conversations import PostsWithSignals, async_client
from jobboard._tasks.definitions import redefine
from jobboard._tasks.new_jobs import make_job
from jobboard._tasks.run_state import in_thread
from jobboard._tasks.schedules import TaskSchedule
from jobboard._workflows.context import Context
from jobboard.errors import Forgotten, InvalidArgument, NotFound
from jobboard.models import Job

if TYPE_CHECKING:
    from jobboard._async_client import AsyncClient
    from typing_extensions import Unpack

_P = ParamSpec("_P")
_R = TypeVar("_R")
_T = TypeVar("_T")
_I = TypeVar("_I")
Middleware = Callable[[Context], AbstractContextManager[Any] | AbstractAsyncContextManager[Any]]
_M = TypeVar("_M", bound=Middleware)
_H = TypeVar("_H", bound=Callable[[Post], object])


class App:
    """A set of tasks. The environment and files are read when its client is first used.

    `convert`: the default for the tasks' option of that name.
    `strict`: has no effect, and can't be false.

    The other arguments are those of `Client`.
    """

    #: Set by `jobboard.testing`: every app then uses this client, and the test's stand-in for each board.
    _redirect: ClassVar[Client | None] = None
    _stand_in: ClassVar[Callable[[str | None], str] | None] = None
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
        convert: bool = False,
        strict: bool = True,
    ) -> None:
        refuse_false(strict)
        self.tasks: dict[str, Task[..., Any]] = {}
        self._middleware: list[Middleware] = []
        self._post_hooks: list[Callable[[Post], object]] = []
        #: One function can be registered for several boards.
        self._task_boards: dict[str | None, None] = {}
        #: What this process has set without naming the schedule, by board and task.
        self._unnamed_schedules: dict[tuple[str, str], object] = {}
        self._urls, self._board, self._timeout = urls, None if board is None else board_name(board), timeout
        self._credentials, self._convert = Credentials(tls_ca, token, token_file), convert
        self._client: Client | None = None
        self._async_client: AsyncClient | None = None

    @property
    def client(self) -> Client:
        """A client for the app's board."""
        return self._connection() if self._redirect is None else self._client_for(None)

    @property
    def async_client(self) -> AsyncClient:
        """`client` for coroutines."""
        client = self._async_connection()
        return client if self._redirect is None else client.using(board=self.client.board)

    @property
    def boards(self) -> list[str]:
        """The boards that a worker serves by default."""
        boards = [None, *self._task_boards, *(task.board for task in self.tasks.values())]
        return list(dict.fromkeys(self._client_for(board).board for board in dict.fromkeys(boards)))

    def _connection(self) -> Client:
        """For calls that name their board."""
        if self._redirect is not None:
            return self._redirect
        if type(self).client is not App.client:
            return self.client
        if self._client is None:
            self._client = Client(self._urls, self._board, timeout=self._timeout, **vars(self._credentials))
        return self._client

    def _async_connection(self) -> AsyncClient:
        if self._async_client is None:
            from jobboard._async_client import AsyncClient

            self._async_client = AsyncClient(self._connection().urls, tls_ca="", token_file="")
        self._async_client._cluster = self._connection()._cluster
        return self._async_client

    def _client_for(self, board: str | None) -> Client:
        if (redirect := self._redirect) is None:
            return self.client if board is None else self.client.using(board=board)
        stand_in = redirect.board if App._stand_in is None else App._stand_in(board or self._board)
        return redirect if stand_in == redirect.board else redirect.using(board=stand_in)

    @overload
    def task(self, function: Callable[_P, _R], /) -> Task[_P, _R]: ...

    @overload
    def task(
        self, /, *, name: str | None = None, board: str | None = None, **options: Unpack[TaskOptions]
    ) -> Callable[[Callable[_P, _R]], Task[_P, _R]]: ...

    @overload
    def task(
        self,
        /,
        *,
        batch: int,
        batch_wait: Duration | None = None,
        name: str | None = None,
        board: str | None = None,
        **options: Unpack[TaskOptions],
    ) -> Callable[[Callable[[list[_I]], Any]], BatchTask[_I]]: ...

    def task(
        self,
        function: Any = None,
        /,
        *,
        name: str | None = None,
        board: str | None = None,
        batch: int | None = None,
        batch_wait: Duration | None = None,
        **options: Unpack[TaskOptions],
    ) -> Any:
        """Registers a function as a task. `help(jobboard.TaskOptions)` describes the options.

        `name`: the name of its jobs. Set it if one function makes several tasks. Default: the function's.
        `board`: where its jobs are posted. Default: the app's.
        `batch`: the function takes a list with the items of up to this many jobs, from 2 to 1,000.
        `batch_wait`: how long the first job of a batch waits for the others. Default: 1 s.
        """
        job_options = {"max_failures": MAX_FAILURES, **options}
        if unknown := job_options.keys() - TaskOptions.__annotations__.keys():
            known = ", ".join([*RunOptions.__annotations__, "batch", "batch_wait", *JobOptions.__annotations__])
            raise TypeError(f"unknown job option {unknown.pop()!r}; the options of a task are {known}")
        rules = Rules.take(job_options, self._convert).with_batch(batch, batch_wait, job_options)

        def register(function: Callable[_P, _R]) -> Task[_P, _R]:
            kind: type[Task[_P, Any]] = cast(Any, BatchTask) if rules.batch else Task
            task = kind(self, function, name, rules).using(board=board, **cast(JobOptions, job_options))
            task._own_key = options.get("key")
            if (earlier := self.tasks.get(task.name)) is not None:
                redefine(earlier, task)
            self.tasks[task.name], self._task_boards[task.board] = task, None
            return task

        return register if function is None else register(function)

    def middleware(self, middleware: _M) -> _M:
        """Registers a function that returns a context manager, which every job then runs in. The first is the outermost.

        It can also be a generator. Plain and async middleware both apply to threads and to coroutines.
        """
        function: Callable[[Context], Any] = middleware
        if inspect.iscoroutinefunction(function):
            raise TypeError("a middleware must return a context manager; use yield and @contextlib.asynccontextmanager")
        if inspect.isgeneratorfunction(function):
            function = contextlib.contextmanager(function)
        elif inspect.isasyncgenfunction(function):
            function = contextlib.asynccontextmanager(function)
        self._middleware.append(function)
        return middleware

    def on_post(self, hook: _H) -> _H:
        """Registers a function that gets a `Post` for each job of the app's tasks, before it is sent.

        For a schedule, it is called once, when the schedule is set.
        """
        if inspect.iscoroutinefunction(hook):
            raise TypeError("a hook for posts must be a plain function")
        self._post_hooks.append(hook)
        return hook

    def handle(self, uuid: str | UUID, *, board: str | None = None) -> JobHandle[Any]:
        """Reads a job from the app's boards, or from the given one. Raises `NotFound` if there is none."""
        boards = self.boards if board is None else [self._client_for(board).board]
        for each in boards:
            try:
                return JobHandle(self, self._connection().using(board=each).get(uuid))
            except Forgotten:
                raise
            except NotFound:
                continue
        raise NotFound(f"there is no job {uuid} on {' or '.join(boards)}")

    async def ahandle(self, uuid: str | UUID, *, board: str | None = None) -> JobHandle[Any]:
        """`handle` for coroutines."""
        return await in_thread(self.handle, uuid, board=board)

    def handler(self, job: Job) -> Callable[[], Any] | None:
        """What to call for a job. None if its name is unknown: the worker then returns the job without a failure."""
        if (task := self.tasks.get(job.name)) is None:
            return None
        if task._rules.batch:
            return lambda: task.function([item_of(job, task._converter)])
        return bind_details(job, task.function, task._converter, task._signature)

    def _rules_for(self, job: Job) -> Rules:
        return DEFAULT if (task := self.tasks.get(job.name)) is None else task._rules

    def _middleware_for(self, job: Job) -> list[Middleware]:
        return self._middleware

    def _result_type(self, job: Job) -> _convert.Type | None:
        """None without `convert`, and for a Django task, whose handler converts the result."""
        task = self.tasks.get(job.name)
        return None if task is None or task._converter is None else task._converter.result

    def _new_job(self, name: str, board: str | None, details: Any, options: JobOptions, rules: Rules) -> NewJob:
        """Every job of a task is made here, however it is posted."""
        shown = self._client_for(board).board if self._post_hooks else ""
        job, options = make_job(name, shown, details, options, self._post_hooks, rules.convert)
        job._board = board if board is None or self._redirect is None else self._client_for(board).board
        job._is_diverted = board is not None and name in self.tasks and self.tasks[name].board != board
        job._home = self._board or ""
        undo = options.get("on_trash")
        if isinstance(undo, NewJob) and (undo._board is not None or undo._home not in (None, job._home)):
            self._check_move(undo, job._board or self.client.board, f"on_trash of {name}")
        return job

    def _check_move(self, job: NewJob, board: str, role: str) -> None:
        """For a job that the cluster posts to the board of another."""
        if (usual := self._board_of(job)) not in (None, board):
            fact = f"as {role}, {job.fields['name']} runs on the board {board}, not on {usual}"
            if not self._has_task(job.fields["name"]):
                advice = f"register it here too, or pass using(board={board!r}) if a worker of that board has it"
                raise InvalidArgument(f"{fact}, but this app lacks that task; {advice}")
            warn_once(fact)

    def _has_task(self, name: str) -> bool:
        return name in self.tasks

    def _task_of(self, job: Job) -> Any:
        return self.tasks.get(job.name)

    def _board_of(self, child: NewJob) -> str | None:
        """A task's job goes where `post` would send it. None stands for the parent's board."""
        if child._board is not None or child._home is None:
            return child._board
        return self._client_for(None if child._home == (self._board or "") else child._home or default_board()).board

    def _result_of(self, child: NewJob, plain: Any) -> Any:
        task = self.tasks.get(child.fields["name"])
        return plain if task is None or task._converter is None else task._converter.result.load(plain)


class Task(PostsWithSignals, Generic[_P, _R]):
    """A function that can be posted. Its job has its name, and the arguments as details.

    A result that is not JSON, or is over 1 MiB, trashes the job, so that the work is not repeated.
    """

    def __init__(self, app: App, function: Callable[_P, _R], name: str | None, rules: Rules = DEFAULT) -> None:
        if not callable(function):
            raise TypeError(f"a task must be a function; to name it, write @app.task(name={function!r})")
        functools.update_wrapper(self, function, updated=())
        self.app, self.function = app, function
        self.board: str | None = None
        self.name: str = function.__name__ if name is None else name
        self.origin = f"{function.__module__}.{getattr(function, '__qualname__', self.name)}"
        self._options: JobOptions = {}
        self._own_key: object = None
        self._rules = rules
        self._read_parameters()

    def _read_parameters(self) -> None:
        self._converter = _convert.Converter(self.function) if self._rules.convert else None
        self._signature = signatures.for_binding(self.function)
        for parameter in self._signature.parameters.values():
            if parameter.kind in (parameter.POSITIONAL_ONLY, parameter.VAR_POSITIONAL):
                raise TypeError(f"the parameter {parameter} of {self.name} can't be passed by keyword, as a job's details are")

    def __call__(self, /, *args: _P.args, **kwargs: _P.kwargs) -> _R:
        return self.function(*args, **kwargs)

    @property
    def client(self) -> Client:
        """The app's client, for the task's board."""
        return self.app._client_for(self.board)

    def using(self, *, board: str | None = None, **options: Unpack[JobOptions]) -> Task[_P, _R]:
        """The same task with another board or other `JobOptions` for its jobs."""
        other = copy.copy(self)
        other._orders = self._orders
        other.board = self.board if board is None else board_name(board)
        other._options = self._options | checked(self.name, options, self._signature)
        return other

    def job(self, /, *args: _P.args, **kwargs: _P.kwargs) -> NewJob:
        """The job that `post` would post, for `Client.post_many`. It carries the span that is current at this call."""
        try:
            given, by_keyword, plain = self._arguments(args, kwargs)
            options = with_hook(self._options, given, by_keyword)
        except (InvalidArgument, TypeError) as error:
            raise (TypeError if isinstance(error, TypeError) else InvalidArgument)(f"{self.name}(): {error}") from None
        if "key" in options:
            options = keys.with_key(self.name, options, self._signature, given, by_keyword)
        job = self.app._new_job(self.name, self.board, plain, options, self._rules)
        keys.mark_constant(job, self._own_key, self._signature)
        return job

    def _arguments(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> tuple[tuple[Any, ...], dict[str, Any], Any]:
        """As a key's function and `on_trash` get them, and the details."""
        details = by_name(self._signature, self._orders, args, kwargs)
        return (), details, details if self._converter is None else self._converter.dump((), details)[1]

    @functools.cached_property
    def _orders(self) -> dict[tuple[object, ...], tuple[str, ...]]:
        """By the number of positional arguments and the keywords of a valid call: its names, in the order of the parameters."""
        return {}

    @overload
    def post(self: Task[_P, Coroutine[Any, Any, _T]], /, *args: _P.args, **kwargs: _P.kwargs) -> JobHandle[_T]: ...

    @overload
    def post(self, /, *args: _P.args, **kwargs: _P.kwargs) -> JobHandle[_R]: ...

    def post(self, /, *args: Any, **kwargs: Any) -> JobHandle[Any]:
        """Posts a job that calls the function with these arguments."""
        return JobHandle(self.app, self.client.post_many([self.job(*args, **kwargs)])[0])

    @overload
    async def apost(self: Task[_P, Coroutine[Any, Any, _T]], /, *args: _P.args, **kwargs: _P.kwargs) -> JobHandle[_T]: ...

    @overload
    async def apost(self, /, *args: _P.args, **kwargs: _P.kwargs) -> JobHandle[_R]: ...

    async def apost(self, /, *args: Any, **kwargs: Any) -> JobHandle[Any]:
        """`post` for coroutines."""
        return JobHandle(self.app, (await async_client(self).post_many([self.job(*args, **kwargs)]))[0])

    def schedule(self, name: str | None = None, **options: Unpack[ScheduleOptions]) -> TaskSchedule[_P]:
        """As in `task.schedule(every=60).set(arguments)`. It takes `ScheduleOptions`; the name defaults to the task's.

        Without a name, a process can set only one schedule for a task on each board. A later process replaces it.
        Its jobs get the task's job options. A delay or dependencies are refused, and `uuid` and `traceparent` are ignored.
        """
        return TaskSchedule(self.app, self, name, options)

    def __repr__(self) -> str:
        return f"<Task {self.name}>"


class BatchTask(Task[[_I], Any], Generic[_I]):
    """A task that is called with a list of items, and posted with one."""

    def _read_parameters(self) -> None:
        if not signatures.accepts(self.function, []):
            raise TypeError(f"{self.name} has batch, so it must take one argument: the list of items")
        self._converter = _convert.ItemConverter(self.function) if self._rules.convert else None
        self._signature = signatures.ITEM

    def _arguments(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> tuple[tuple[Any, ...], dict[str, Any], Any]:
        if kwargs or len(args) != 1:
            raise TypeError("a job of a task with batch takes one item, without a keyword")
        # A hook may change the details.
        return args, {}, copy.copy(args[0]) if self._converter is None else self._converter.dump(args, {})[0][0]

    if TYPE_CHECKING:

        def __call__(self, items: list[_I], /) -> Any: ...  # type: ignore[override]
