"""The blocking client."""

from __future__ import annotations

import copy
import threading
from collections.abc import Callable, Iterable, Iterator
from typing import Any, Concatenate, ParamSpec, TypeVar

from jobboard._core import boards as _boards
from jobboard._core import claims as _claims
from jobboard._core import endings as _endings
from jobboard._core import flow as _flow
from jobboard._core import jobs as _jobs
from jobboard._core import posts as _posts
from jobboard._core import sessions as _sessions
from jobboard._core.calls import Call, Stream
from jobboard._core.cluster import Cluster
from jobboard._core.forking import PerProcess
from jobboard._core.methods import describes
from jobboard._core.security import Credentials, File
from jobboard._core.values import Duration
from jobboard._transport import Transport
from jobboard.models import Claim, Job

_P = ParamSpec("_P")
_T = TypeVar("_T")


def _method(call: Callable[Concatenate[Cluster, _P], Call[_T]]) -> Callable[Concatenate[Client, _P], _T]:
    def method(self: Client, /, *args: _P.args, **kwargs: _P.kwargs) -> _T:
        return self._transport.run(call(self._cluster, *args, **kwargs))

    return describes(call, method)


def _iterator(stream: Callable[Concatenate[Cluster, _P], Stream[_T]]) -> Callable[Concatenate[Client, _P], Iterator[_T]]:
    def method(self: Client, /, *args: _P.args, **kwargs: _P.kwargs) -> Iterator[_T]:
        return self._transport.iterate(stream(self._cluster, *args, **kwargs))

    return describes(stream, method)


class Client:
    """A client of one cluster, for any number of threads and for forked children.

    A forked child gets its own connections and sessions, and never touches its parent's claims.

    A client stays with one node until it fails. If the leader is among its `urls`, calls other than waits and stale reads
    go there first, and fall back to that node after 1 s. With several `urls`, the first call asks each for its cluster,
    which can add 1 s to the timeout. Addresses of another cluster are skipped with a warning. After a call was interrupted,
    the next one avoids the node that didn't answer.

    An address without a scheme uses HTTPS if there is a token or a CA file. Both files are checked for changes before each
    request; while one is missing or invalid, its earlier content is used. Pass "" for a file to ignore its variable.
    A token that is limited to boards can't use `any_board`, `boards`, `sessions`, `bulk`, `bulk_operations`, or
    `expires_in` for a session's claim.

    `urls`: the nodes' HTTP addresses, as a list or separated by commas. Default: JOBBOARD_URL, or 127.0.0.1:7301.
    `board`: the board that calls go to. Default: JOBBOARD_BOARD, or "default".
    `timeout`: how long a call keeps trying before it raises `Unavailable`.
    `tls_ca`: a PEM file with the only authorities to trust. Default: JOBBOARD_TLS_CA, or the system's.
    `token`: the access token. With a token or a CA file, all URLs are https.
    `token_file`: a file with the token; instead of `token`. Default: JOBBOARD_TOKEN_FILE.
    """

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
        self._transport = Transport()

    @property
    def urls(self) -> tuple[str, ...]:
        return self._cluster.nodes.urls

    @property
    def board(self) -> str:
        return self._cluster.board

    def using(self, *, board: str | None = None, timeout: Duration | None = None) -> Client:
        """A client for another board or with another timeout, which shares this one's connections."""
        other = copy.copy(self)
        other._cluster = self._cluster.using(board, timeout)
        return other

    def session(self, who: str | None = None, *, ttl: Duration = 30, on_lost: Callable[[Job], object] | None = None) -> Session:
        """A session, which keeps its claims with heartbeats. `on_lost` is called from any thread and must not block."""
        return Session(self, who, _sessions.checked_ttl(ttl), on_lost)

    def close(self) -> None:
        """Closes idle connections. A later call opens new ones."""
        self._transport.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"Client({','.join(self.urls)!r}, {self.board!r})"

    post = _method(_posts.post)
    post_many = _method(_posts.post_many)

    get = _method(_jobs.get)
    stored = _method(_jobs.stored)
    wait = _method(_jobs.wait)
    owner = _method(_jobs.owner)
    expires_in = _method(_jobs.expires_in)
    page = _method(_jobs.page)
    jobs = _iterator(_jobs.jobs)
    parents = _iterator(_jobs.parents)
    dependants = _iterator(_jobs.dependants)
    count = _method(_jobs.count)
    history = _method(_jobs.history)
    explain = _method(_jobs.explain)
    change = _method(_jobs.change)
    cancel = _method(_jobs.cancel)
    restore = _method(_jobs.restore)
    purge = _method(_jobs.purge)
    release = _method(_jobs.release)

    claim = _method(_claims.claim)
    claim_next = _method(_claims.claim_next)
    extend = _method(_claims.extend)
    explain_claim = _method(_claims.explain_claim)

    consume = _method(_endings.consume)
    _consume_in_company = _method(_endings.consume_in_company)
    abandon = _method(_endings.abandon)
    trash = _method(_endings.trash)
    finish = _method(_endings.finish)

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

    groups = _iterator(_flow.groups)
    group_policies = _method(_flow.group_policies)
    set_group = _method(_flow.set_group)
    delete_group = _method(_flow.delete_group)
    schedules = _iterator(_flow.schedules)
    schedule = _method(_flow.schedule)
    set_schedule = _method(_flow.set_schedule)
    pause_schedule = _method(_flow.pause_schedule)
    resume_schedule = _method(_flow.resume_schedule)
    run_schedule = _method(_flow.run_schedule)
    delete_schedule = _method(_flow.delete_schedule)
    schedule_times = _method(_flow.schedule_times)


def _session_method(
    call: Callable[Concatenate[_sessions.SessionState, _P], Call[_T]],
) -> Callable[Concatenate[Session, _P], _T]:
    def method(self: Session, /, *args: _P.args, **kwargs: _P.kwargs) -> _T:
        keeper = self._keeper.get()
        keeper.start()
        return keeper.transport.run(call(keeper.state, *args, **kwargs))

    return describes(call, method)


class _Keeper:
    """Sends a session's heartbeats from a thread."""

    def __init__(self, state: _sessions.SessionState, transport: Transport) -> None:
        self.state, self.transport = state, transport
        self.closed = threading.Event()
        self._started = threading.Lock()

    def start(self) -> None:
        if self._started.acquire(blocking=False):
            arguments: tuple[Any, ...] = (_sessions.keep(self.state), self.closed.wait)
            threading.Thread(target=self.transport.run, args=arguments, name="jobboard-heartbeat", daemon=True).start()


class Session:
    """Owns claims without leases. They last until they are ended, the session is closed, or it is silent for its `ttl`.

    It is opened by its first call, and again after it has expired. A forked child gets a new one without claims.
    """

    def __init__(self, client: Client, who: str | None, ttl: float, on_lost: Callable[[Job], object] | None) -> None:
        self._keeper = PerProcess(lambda: _Keeper(_sessions.SessionState(client._cluster, who, ttl, on_lost), client._transport))

    def holds(self, claim: Claim | Job) -> bool:
        """Whether the claim still lasts, as of the last heartbeat. It makes no request."""
        return self._keeper.get().state.holds(claim)

    def _keep(self, jobs: Iterable[Job]) -> None:
        """For claims whose ending is tried again. Heartbeats would abandon them, as they do after any that failed."""
        if (ledger := self._keeper.get().state.ledger) is not None:
            ledger.add(jobs)

    def close(self) -> None:
        """Abandons all claims, which doesn't count as a failure, and ends waiting calls."""
        keeper = self._keeper.get()
        try:
            keeper.transport.run(_sessions.close(keeper.state))
        finally:
            keeper.closed.set()

    def __enter__(self) -> Session:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    claim = _session_method(_sessions.claim)
    claim_next = _session_method(_sessions.claim_next)
    finish = _session_method(_sessions.finish)
    register = _session_method(_sessions.register)
    _check_claims = _session_method(_sessions.check_claims)
