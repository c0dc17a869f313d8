"""The client for asyncio."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from jobboard._core import exchange_sessions, sessions
from jobboard._core.methods import Async, BaseClient, BaseSession
from jobboard._core.values import Duration
from jobboard._http.async_transport import AsyncTransport
from jobboard.models import Job


class AsyncClient(BaseClient, Async):
    """`Client` for asyncio, with the same arguments and methods. Each event loop gets its own connections."""

    _new_transport = AsyncTransport
    _transport: AsyncTransport

    def session(
        self, who: str | None = None, *, ttl: Duration = 30, on_lost: Callable[[Job], object] | None = None
    ) -> AsyncSession:
        """A session, which keeps its claims with heartbeats as long as the event loop isn't blocked."""
        return AsyncSession(self, who, sessions.checked_ttl(ttl), on_lost)

    async def close(self) -> None:
        """Closes this event loop's connections. `asyncio.run` also does that when it ends."""
        try:
            await self._transport.run(exchange_sessions.close(self._cluster))
        finally:
            await self._transport.close()


class _Keeper:
    """Sends a session's heartbeats from a task."""

    def __init__(self, state: sessions.SessionState) -> None:
        self.state = state
        self.task: asyncio.Task[None] | None = None

    def start(self, transport: AsyncTransport) -> None:
        if self.task is None or self.task.done():
            self.task = asyncio.create_task(transport.run(sessions.keep(self.state)), name="jobboard-heartbeat")


class AsyncSession(BaseSession, Async):
    """`Session` for asyncio."""

    _new_keeper = _Keeper

    async def close(self) -> None:
        """Abandons all claims, which doesn't count as a failure, and ends waiting calls."""
        keeper = self._keeper.get()
        if keeper.task is not None:
            keeper.task.cancel()
        await self._transport.run(sessions.close(keeper.state))
