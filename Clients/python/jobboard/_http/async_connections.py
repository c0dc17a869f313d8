"""What the asyncio client adds to aiohttp's pool: new connections on request, progress, and look-ups outside the executor."""

from __future__ import annotations

import asyncio
import socket
import time
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any
from weakref import WeakKeyDictionary

import aiohttp
from aiohttp.abc import AbstractResolver
from aiohttp.connector import Connection
from jobboard._core.flights import Flight
from jobboard._http import lookups
from jobboard._http.transfers import unacknowledged

#: That of the task which carries it out.
current: ContextVar[AsyncFlight] = ContextVar("jobboard.flight")


class AsyncFlight(Flight):
    transport: asyncio.Transport | None = None
    stop: Callable[[], object] | None = None
    _waiting: int | None = None

    def cancel(self) -> None:
        super().cancel()
        if self.result is None and self.transport is not None and not self.downloaded:
            # A plain close would first send the rest of an upload. Once an answer has begun, another request may have it.
            self.transport.abort()
        if self.stop is not None:
            self.stop()

    def measure(self) -> None:
        if (transport := self.transport) is not None and not transport.is_closing() and not self.downloaded:
            waiting = transport.get_write_buffer_size() + unacknowledged(transport.get_extra_info("socket").fileno())
            # TLS has a further buffer that can't be seen, and refills the socket's from it. So any change is progress.
            before, self._waiting = len(self.step.body or b"") if self._waiting is None else self._waiting, waiting
            self.delivered(self.uploaded + abs(before - waiting), time.monotonic())


class _Resolver(AbstractResolver):
    def __init__(self) -> None:
        self._names: dict[tuple[str, int], lookups.Name] = {}

    async def resolve(self, host: str, port: int = 0, family: socket.AddressFamily = socket.AF_UNSPEC) -> list[Any]:
        name = self._names.setdefault((host, port), lookups.Name(host, port))
        known, pending = name.known, asyncio.wrap_future(name.look_up())
        try:
            await asyncio.wait([pending], timeout=lookups.GRACE if known else None)
            found = pending.result() if pending.done() else known
        finally:
            pending.cancel()
        flags = socket.AI_NUMERICHOST | socket.AI_NUMERICSERV
        return [
            {"hostname": host, "host": _numeric(address), "port": address[1], "family": kind, "proto": proto, "flags": flags}
            for kind, _, proto, _, address in found
        ]

    async def close(self) -> None:
        """It holds nothing."""


def _numeric(address: tuple[Any, ...]) -> str:
    return f"{address[0]}%{address[3]}" if len(address) == 4 and address[3] else str(address[0])


class Connector(aiohttp.TCPConnector):
    def __init__(self) -> None:
        # Without a limit, waiting claims can't keep a heartbeat from getting a connection.
        super().__init__(limit=0, resolver=_Resolver())
        self._taken_at: WeakKeyDictionary[Any, float] = WeakKeyDictionary()
        self._distrusted_at: dict[str, float] = {}

    def distrust(self, node: str) -> None:
        """One pooled connection is silent, so the others may be too."""
        self._distrusted_at[node] = time.monotonic()

    async def connect(self, *arguments: Any, **options: Any) -> Connection:
        flight, passed = current.get(), []
        try:
            while True:
                connection = await super().connect(*arguments, **options)
                if (taken_at := self._taken_at.get(connection.protocol)) is None:
                    break
                if taken_at <= self._distrusted_at.get(flight.step.node, 0):
                    connection.close()
                elif flight.step.is_fresh:
                    passed.append(connection)
                else:
                    break
        finally:
            for each in passed:
                each.release()
        self._taken_at[connection.protocol] = now = time.monotonic()
        flight.transport, flight.is_reused = connection.transport, taken_at is not None
        flight.connected(now)
        return connection
