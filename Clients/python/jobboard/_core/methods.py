"""What the blocking classes and those for asyncio have in common. Each call is listed once, and becomes a method of both."""

from __future__ import annotations

import copy
import inspect
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Iterator
from typing import Any, ClassVar, Concatenate, Generic, ParamSpec, TypeVar, overload

from jobboard._core import boards as _boards
from jobboard._core import claims, endings, flow, posts, sessions, signals, workflows
from jobboard._core import jobs as _jobs
from jobboard._core import output as _output
from jobboard._core.calls import Call, Stream, T
from jobboard._core.cluster import Cluster
from jobboard._core.forking import PerProcess
from jobboard._core.security import Credentials, File
from jobboard._core.values import Duration
from jobboard.models import Claim, Job

_P = ParamSpec("_P")
_Awaited = TypeVar("_Awaited")
_C = TypeVar("_C", bound="BaseClient")


class _Method(Generic[_P, T, _Awaited]):
    """Stands for a call until a class that is `Blocking` or `Async` gets a function for it. It tells type checkers which."""

    def __init__(self, call: Callable[..., Any]) -> None:
        self.call = call

    @overload
    def __get__(self, instance: Blocking, _: Any) -> Callable[_P, T]: ...
    @overload
    def __get__(self, instance: Async, _: Any) -> Callable[_P, _Awaited]: ...
    @overload
    def __get__(self, instance: None, _: Any) -> Callable[..., Any]: ...
    def __get__(self, instance: Any, _: Any) -> Any:
        return self


class _Generated:
    """A subclass gets a function in place of each `_Method`."""

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        for name in dir(cls):
            if isinstance(member := getattr(cls, name, None), _Method):
                setattr(cls, name, _function(member.call, issubclass(cls, Async)))


class Blocking(_Generated):
    def __enter__(self: T) -> T:
        return self

    def __exit__(self: Any, *_: object) -> None:
        self.close()


class Async(_Generated):
    async def __aenter__(self: T) -> T:
        return self

    async def __aexit__(self: Any, *_: object) -> None:
        await self.close()


def _method(call: Callable[Concatenate[Any, _P], Call[T]]) -> _Method[_P, T, Coroutine[Any, Any, T]]:
    return _Method(call)


def _iterator(stream: Callable[Concatenate[Any, _P], Stream[T]]) -> _Method[_P, Iterator[T], AsyncIterator[T]]:
    return _Method(stream)


def _function(call: Callable[..., Any], is_async: bool) -> Callable[..., Any]:
    """It has the call's name, docstring and signature, for `help`. `_subject` gives the call's first argument."""

    def run(self: Any, /, *args: Any, **kwargs: Any) -> Any:
        return self._transport.run(call(self._subject(), *args, **kwargs))

    async def run_async(self: Any, /, *args: Any, **kwargs: Any) -> Any:
        return await self._transport.run(call(self._subject(), *args, **kwargs))

    def iterate(self: Any, /, *args: Any, **kwargs: Any) -> Any:
        return self._transport.iterate(call(self._subject(), *args, **kwargs))

    signature = inspect.signature(call)
    _, *parameters = signature.parameters.values()
    kind, _, result = signature.return_annotation.partition("[")
    function = iterate if kind == "Stream" else run_async if is_async else run
    function.__name__ = function.__qualname__ = call.__name__
    function.__doc__ = call.__doc__
    function.__dict__["__signature__"] = inspect.Signature(
        [inspect.Parameter("self", inspect.Parameter.POSITIONAL_ONLY), *parameters],
        return_annotation=f"Iterator[{result}" if kind == "Stream" else result[:-1],
    )
    return function


class BaseClient:
    _new_transport: ClassVar[type]

    def __init__(
        self,
        urls: str | Iterable[str] | None = None,
        board: str | None = None,
        *,
        timeout: Duration = 10,
        tls_ca: File | None = None,
        token: str | None = None,
        token_file: File | None = None,
    ) -> None:
        self._cluster = Cluster(urls, board, timeout, Credentials(tls_ca, token, token_file))
        self._transport = self._new_transport()

    @property
    def urls(self) -> tuple[str, ...]:
        """The nodes' addresses."""
        return self._cluster.nodes.urls

    @property
    def board(self) -> str:
        """The board that calls go to."""
        return self._cluster.board

    def using(self: _C, *, board: str | None = None, timeout: Duration | None = None) -> _C:
        """A client for another board or with another timeout, which shares this one's connections."""
        other = copy.copy(self)
        other._cluster = self._cluster.using(board, timeout)
        return other

    def _subject(self) -> Cluster:
        return self._cluster

    def __repr__(self) -> str:
        return f"{type(self).__name__}({','.join(self.urls)!r}, {self.board!r})"

    post = _method(posts.post)
    post_many = _method(posts.post_many)

    get = _method(_jobs.get)
    stored = _method(_jobs.stored)
    wait = _method(_jobs.wait)
    owner = _method(_jobs.owner)
    expires_in = _method(_jobs.expires_in)
    page = _method(_jobs.page)
    jobs = _iterator(_jobs.jobs)
    parents = _iterator(_jobs.parents)
    dependants = _iterator(_jobs.dependants)
    all_stored = _iterator(_jobs.all_stored)
    count = _method(_jobs.count)
    history = _method(_jobs.history)
    explain = _method(_jobs.explain)
    change = _method(_jobs.change)
    cancel = _method(_jobs.cancel)
    restore = _method(_jobs.restore)
    purge = _method(_jobs.purge)
    release = _method(_jobs.release)

    claim = _method(claims.claim)
    claim_next = _method(claims.claim_next)
    extend = _method(claims.extend)
    explain_claim = _method(claims.explain_claim)

    consume = _method(endings.consume)
    _consume_without_answer = _method(endings.consume_without_answer)
    abandon = _method(endings.abandon)
    trash = _method(endings.trash)
    finish = _method(endings.finish)

    record = _method(workflows.record)
    steps = _iterator(workflows.steps)

    signal = _method(signals.signal)
    signal_by_key = _method(signals.signal_by_key)
    post_with_signal = _method(signals.post_with_signal)
    ask = _method(signals.ask)
    ask_by_key = _method(signals.ask_by_key)
    post_and_ask = _method(signals.post_and_ask)
    answer = _method(signals.answer)

    emit = _method(_output.emit)
    output = _method(_output.output)
    follow = _iterator(_output.follow)
    logs = _iterator(_output.logs)

    status = _method(_boards.status)
    pause = _method(_boards.pause)
    resume = _method(_boards.resume)
    configure = _method(_boards.configure)
    boards = _iterator(_boards.boards)
    sessions = _iterator(_boards.sessions)
    entities = _iterator(_boards.entities)
    start_bulk = _method(_boards.start_bulk)
    preview_bulk = _method(_boards.preview_bulk)
    bulk = _method(_boards.bulk)
    bulk_operations = _method(_boards.bulk_operations)
    cancel_bulk = _method(_boards.cancel_bulk)
    events = _method(_boards.events)
    watch = _iterator(_boards.watch)

    groups = _iterator(flow.groups)
    group_policies = _method(flow.group_policies)
    set_group = _method(flow.set_group)
    delete_group = _method(flow.delete_group)
    pause_group = _method(flow.pause_group)
    resume_group = _method(flow.resume_group)
    schedules = _iterator(flow.schedules)
    schedule = _method(flow.schedule)
    set_schedule = _method(flow.set_schedule)
    pause_schedule = _method(flow.pause_schedule)
    resume_schedule = _method(flow.resume_schedule)
    run_schedule = _method(flow.run_schedule)
    delete_schedule = _method(flow.delete_schedule)
    schedule_times = _method(flow.schedule_times)


class BaseSession:
    #: Makes what holds a process's `state`, and sends its heartbeats once it is started.
    _new_keeper: ClassVar[type]

    def __init__(self, client: BaseClient, who: str | None, ttl: float, on_lost: Callable[[Job], object] | None) -> None:
        self._transport, new_keeper = client._transport, self._new_keeper
        self._keeper = PerProcess(lambda: new_keeper(sessions.SessionState(client._cluster, who, ttl, on_lost)))

    def holds(self, claim: Claim | Job) -> bool:
        """Whether the claim still lasts, as of the last heartbeat. It makes no request."""
        return (ledger := self._keeper.get().state.ledger) is not None and bool(ledger.holds(claim))

    def _subject(self) -> Any:
        (keeper := self._keeper.get()).start(self._transport)
        return keeper.state

    claim = _method(sessions.claim)
    claim_next = _method(sessions.claim_next)
    finish = _method(sessions.finish)
    register = _method(sessions.register)
    _check_claims = _method(sessions.check_claims)
