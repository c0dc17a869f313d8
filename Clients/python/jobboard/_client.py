"""The blocking client."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable
from contextlib import suppress

from jobboard._core import exchange_sessions, sessions
from jobboard._core.methods import BaseClient, BaseSession, Blocking
from jobboard._core.values import Duration
from jobboard._http.transport import Transport
from jobboard.models import Job


class Client(BaseClient, Blocking):
    """A client of one cluster, for any number of threads and for forked children.

    A forked child gets its own connections and sessions, and never touches its parent's claims.

    `urls`: the nodes' HTTP addresses, as a list or separated by commas. Default: JOBBOARD_URL, or 127.0.0.1:7301.
    `board`: the board that calls go to. Default: JOBBOARD_BOARD, or "default".
    `timeout`: how long a call keeps trying before it raises `Unavailable`.
    `tls_ca`: a PEM file with the only authorities to trust. Default: JOBBOARD_TLS_CA, or the system's.
    `token`: the access token. With a token or a CA file, all URLs are https.
    `token_file`: a file with the token; instead of `token`. Default: JOBBOARD_TOKEN_FILE.

    Failover:
    - A client stays with one node until it fails. If the leader is among its `urls`, calls other than waits and stale reads go
      there first.
    - After 0.3 s of silence, a request stays open while copies go to the other addresses, or over new connections to the only
      one. The first answer counts. If the whole cluster is slow, or `timeout` is very short, copies come later or not at all.
    - A node that says that it is sick is avoided for 10 s, unless the others fail.
    - A transfer is not cut off while it moves at 16 KiB/s or more, even after the `timeout`.
    - A tunnel can hide a slow link. So until a request of 256 KiB or more has been answered quickly, each node gets 8 s per MiB
      for one, up to half of what is left of the `timeout`. Leaving a frozen node then takes 5 s for 900 KB. On a slow link, raise
      the `timeout`.
    - A request that a proxy refuses with 413 raises `TooLarge`, with the reason `proxy`. A job whose result, step, checkpoint or
      child is refused in this way runs again, so a proxy should accept bodies of 5 MiB.
    - Waits are made in slices of 4 s, so a proxy needs a read timeout of 5 s. A session's claims and `events` use 0.5 s.
    - With several `urls`, the first call asks each for its cluster, which can add 1 s to the timeout. Addresses of another
      cluster are skipped with a warning.
    - You can give up before the timeout, with `asyncio.wait_for` or a signal. The next call then avoids the node that didn't
      answer, also in another client or a forked process. If that was the leader, calls succeed once the others have elected a new
      one, which takes about a second.

    Shared requests:
    - Concurrent posts, claims, extends, steps, signals and endings share a request, called an exchange. A lone call is sent at
      once, and the others wait at most 10 ms for the request before them.
    - Each call has its own outcome, and one that is cancelled or interrupted doesn't affect the rest.
    - A call with over 8 KiB or an `idempotency_key` is sent alone, as is a claim while it waits.
    - Beyond 32 concurrent waits for jobs to end, further ones share a watch of their board's events.
    - If a proxy refuses the route of exchanges, only posts share requests. The client checks again every minute.

    Lost answers:
    The client's own retries have no second effect, and get the first answer. For that, a busy client numbers its exchanges in a
    session. Other clients give each an idempotency key, as do all for a post with a `key`. There are two exceptions:

    - A claim that is waiting for several `boards` can't be repeated. If its answer is lost, the jobs stay claimed until their
      lease ends. A session abandons such jobs at once, or else after two heartbeats.
    - The same can happen if you cancel a claim that has been sent, unless another call shares its request.

    There are three more without exchanges, or while the cluster has no room for sessions and idempotency keys:

    - The cluster recognises a repeated post only while it remembers the job. If thousands of jobs finish per second, raise
      `keep_complete` to cover the timeout, or pass an `idempotency_key` to `post_many`.
    - If a post finds its `key` taken and its answer is lost, the retry can post a new job once the key is free; see `post_many`.
    - No claim with a lease and several `boards` can be repeated, whether or not it waits.

    Credentials:
    - An address without a scheme uses HTTPS if there is a token or a CA file. The host name is always verified.
    - Both files are checked for changes before each request. While one is missing or invalid, its earlier content is used. Pass
      "" for a file to ignore its variable.
    - A token that is limited to boards can't use `any_board`, `boards`, `sessions`, `bulk`, `bulk_operations`, or `expires_in`
      for a session's claim.

    Proxies:
    Clients and workers connect directly. With `JOBBOARD_USE_PROXY=1`, they follow `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY` as
    `urllib` does. The proxy's URL must be like `http://host:3128` or `http://user:password@host:3128`. HTTPS goes through a
    tunnel, so the proxy sees no token, and must allow `CONNECT` to the nodes' ports.
    """

    _new_transport = Transport
    _transport: Transport

    def session(self, who: str | None = None, *, ttl: Duration = 30, on_lost: Callable[[Job], object] | None = None) -> Session:
        """A session, which keeps its claims with heartbeats. `on_lost` is called from any thread and must not block."""
        return Session(self, who, sessions.checked_ttl(ttl), on_lost)

    def close(self) -> None:
        """Closes idle connections, and the sessions that number its requests. A later call opens new ones."""
        try:
            self._transport.run(exchange_sessions.close(self._cluster))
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
