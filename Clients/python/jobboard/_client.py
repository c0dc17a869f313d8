"""The blocking client."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable
from contextlib import suppress

from jobboard._core import exchange, sessions
from jobboard._core.methods import BaseClient, BaseSession, Blocking
from jobboard._core.values import Duration
from jobboard._transport import Transport
from jobboard.models import Job


class Client(BaseClient, Blocking):
    """A client of one cluster, for any number of threads and for forked children.

    A forked child gets its own connections and sessions, and never touches its parent's claims.

    A client stays with one node until it fails. If the leader is among its `urls`, calls other than waits and stale reads
    go there first, and fall back to that node after 1 s. With several `urls`, the first call asks each for its cluster,
    which can add 1 s to the timeout. Addresses of another cluster are skipped with a warning. After a call was interrupted,
    the next one avoids the node that didn't answer.

    Concurrent posts, claims, extends, steps, signals and endings share a request. Each has its own outcome, and waits at most
    10 ms for the request before it. A call with over 8 KiB or an `idempotency_key` is sent alone, as is a claim while it waits.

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

    _new_transport = Transport
    _transport: Transport

    def session(self, who: str | None = None, *, ttl: Duration = 30, on_lost: Callable[[Job], object] | None = None) -> Session:
        """A session, which keeps its claims with heartbeats. `on_lost` is called from any thread and must not block."""
        return Session(self, who, sessions.checked_ttl(ttl), on_lost)

    def close(self) -> None:
        """Closes idle connections, and the sessions that number its requests. A later call opens new ones."""
        try:
            self._transport.run(exchange.close(self._cluster))
        finally:
            self._transport.close()


class _Closed(BaseException):
    pass


class _Keeper:
    """Sends a session's heartbeats from a thread."""

    def __init__(self, state: sessions.SessionState) -> None:
        self.state, self.closed, self._started = state, threading.Event(), threading.Lock()

    def start(self, transport: Transport) -> None:
        if self._started.acquire(blocking=False):
            threading.Thread(target=self._run, args=(transport,), name="jobboard-heartbeat", daemon=True).start()

    def _run(self, transport: Transport) -> None:
        with suppress(_Closed):
            transport.run(sessions.keep(self.state), self._pause)

    def _pause(self, seconds: float) -> None:
        # A heartbeat that is being retried would otherwise go on without its pauses.
        if self.closed.wait(seconds):
            raise _Closed


class Session(BaseSession, Blocking):
    """Owns claims without leases. They last until they are ended, the session is closed, or it is silent for its `ttl`.

    It is opened by its first call, and again after it has expired. A forked child gets a new one without claims.
    """

    _new_keeper = _Keeper

    def _keep(self, jobs: Iterable[Job]) -> None:
        """For claims whose ending is tried again. Heartbeats would abandon them, as they do after any that failed."""
        if (ledger := self._keeper.get().state.ledger) is not None:
            ledger.add(jobs)

    def close(self) -> None:
        """Abandons all claims, which doesn't count as a failure, and ends waiting calls."""
        keeper = self._keeper.get()
        try:
            self._transport.run(sessions.close(keeper.state))
        finally:
            keeper.closed.set()
