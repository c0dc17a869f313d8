"""Carries out calls with aiohttp."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncGenerator, AsyncIterator, Coroutine
from contextlib import suppress
from typing import Any

from jobboard._core.attempts import Attempt, NoReply, Reply, Signal, Wait, Where
from jobboard._core.calls import Background, Call, Step, Stream, T
from jobboard._core.flights import TICK, Flight
from jobboard._core.proxies import refusal
from jobboard._core.security import tls_context

try:
    import aiohttp
    from jobboard._http.async_connections import AsyncFlight, Connector, current
    from yarl import URL
except ImportError as error:
    raise ImportError("the asyncio interface needs aiohttp: pip install aiohttp") from error


async def _wait(step: Wait) -> bool:
    def wake() -> None:
        # An unfinished sender may be collected after its event loop was closed.
        if not woken.done() and not loop.is_closed():
            woken.set_result(None)

    if not step.signal.is_set:
        loop = asyncio.get_running_loop()
        woken, timer = loop.create_future(), loop.call_later(step.seconds, wake)
        step.signal.wake = wake
        try:
            await woken
        finally:
            timer.cancel()
    return step.signal.is_set


class AsyncTransport:
    def __init__(self) -> None:
        # A forked child has its own event loop, so it never uses its parent's connections.
        self._open: dict[asyncio.AbstractEventLoop, tuple[aiohttp.ClientSession, AsyncGenerator[None, None]]] = {}
        self._background: set[asyncio.Task[None]] = set()

    async def run(self, call: Call[T]) -> T:
        try:
            step = next(call)
            while True:
                step = call.send(await self._perform(step))
        except StopIteration as end:
            result: T = end.value
            return result
        finally:
            call.close()

    async def iterate(self, stream: Stream[T]) -> AsyncIterator[T]:
        for call in stream:
            for item in await self.run(call):
                yield item

    async def close(self) -> None:
        if entry := self._open.pop(asyncio.get_running_loop(), None):
            await entry[1].aclose()

    async def _connections(self) -> aiohttp.ClientSession:
        loop = asyncio.get_running_loop()
        if (entry := self._open.get(loop)) is None:
            http = aiohttp.ClientSession(connector=Connector(), cookie_jar=aiohttp.DummyCookieJar())
            entry = self._open[loop] = http, self._lifetime(loop, http)
            await anext(entry[1])
        return entry[0]

    async def _lifetime(self, loop: asyncio.AbstractEventLoop, http: aiohttp.ClientSession) -> AsyncGenerator[None, None]:
        """An event loop closes its asynchronous generators before it ends."""
        try:
            yield
        finally:
            self._open.pop(loop, None)
            # They would open new connections.
            for task in self._background.copy():
                if task.get_loop() is loop:
                    task.cancel()
            await http.close()

    async def _perform(self, step: Step) -> object:
        if isinstance(step, Attempt):
            return await self._attempt(step)
        if isinstance(step, Where):
            return asyncio.get_running_loop(), asyncio.current_task()
        if isinstance(step, Wait):
            return await _wait(step)
        if isinstance(step, Background):
            self._start(self._run_quietly(step.call), "jobboard-survey")
            return True
        await asyncio.sleep(step.seconds)
        return None

    def _start(self, work: Coroutine[Any, Any, None], name: str) -> None:
        self._background.add(task := asyncio.create_task(work, name=name))
        task.add_done_callback(self._background.discard)

    async def _run_quietly(self, call: Call[None]) -> None:
        with suppress(Exception):
            await self.run(call)

    async def _attempt(self, step: Attempt) -> Reply | NoReply | Flight:
        async def exchange() -> Reply | NoReply:
            try:
                return await self._exchange(http, flight)
            finally:
                # `asyncio.wait` would notice it one turn of the event loop later.
                ended.set()

        http, flight, ended = await self._connections(), AsyncFlight(step, time.monotonic()), Signal()
        # In a task of its own: a timeout in the caller's task would swallow a cancel that comes at the same moment.
        task = asyncio.create_task(exchange())
        flight.stop = task.cancel
        try:
            if step.prompt is None or step.prompt >= step.connect_timeout:
                return await self._complete(http, flight, task)
            if step.prompt:
                await _wait(Wait(ended, step.prompt))
                if step.wait and flight.was_sent and not task.done():
                    await _wait(Wait(ended, step.wait))
                if task.done():
                    return task.result()
        except BaseException:
            task.cancel()
            raise
        self._look(http, flight)
        self._start(self._fly(http, flight, task), "jobboard-request")
        return flight

    async def _fly(self, http: aiohttp.ClientSession, flight: AsyncFlight, task: asyncio.Task[Reply | NoReply]) -> None:
        result: Reply | NoReply = NoReply("the connection closed without an HTTP answer", was_sent=True)
        try:
            with suppress(Exception):
                result = await self._complete(http, flight, task)
        finally:
            task.cancel()
            flight.end(result)

    async def _complete(
        self, http: aiohttp.ClientSession, flight: AsyncFlight, task: asyncio.Task[Reply | NoReply]
    ) -> Reply | NoReply:
        while not task.done() and not flight.is_expired(now := time.monotonic()):
            await asyncio.wait([task], timeout=max(flight.owed_since - now, TICK) if flight.step.wait else TICK)
            self._look(http, flight)
        if task.done() and not task.cancelled():
            return task.result()
        flight.cancel()
        has_proxy = flight.step.security.proxies.get(flight.step.node) is not None
        return NoReply("timed out", flight.was_sent).through_proxy(has_proxy and not flight.was_sent)

    def _look(self, http: aiohttp.ClientSession, flight: AsyncFlight) -> None:
        flight.measure()
        if flight.is_reused and flight.is_silent(time.monotonic()) and isinstance(http.connector, Connector):
            flight.is_reused = False
            http.connector.distrust(flight.step.node)

    async def _exchange(self, http: aiohttp.ClientSession, flight: AsyncFlight) -> Reply | NoReply:
        current.set(flight)
        step = flight.step
        url = URL(step.node + step.target, encoded=True)
        timeout = aiohttp.ClientTimeout(total=None, connect=step.connect_timeout * 0.99, ceil_threshold=step.timeout + 1)
        tls = tls_context(step.security.authorities) if url.scheme == "https" else True
        headers = step.security.headers(step.headers)
        route: dict[str, Any] = {}
        if proxy := step.security.proxies.get(step.node):
            route = {"proxy": URL.build(scheme="http", host=proxy.host, port=proxy.port), "proxy_headers": dict(proxy.headers)}
            # Without a tunnel, the request itself goes to the proxy.
            headers = headers if url.scheme == "https" else headers | proxy.headers
        # aiohttp repeats a PUT or DELETE whose connection breaks, so an earlier copy may have been sent.
        may_repeat = step.method in ("PUT", "DELETE")
        try:
            async with http.request(
                step.method, url, data=step.body, headers=headers, timeout=timeout, allow_redirects=False, ssl=tls, **route
            ) as reply:
                # The head counts as a byte.
                flight.received(1, time.monotonic())
                pieces = []
                while piece := await reply.content.readany():
                    pieces.append(piece)
                    flight.received(len(piece), time.monotonic())
                return Reply.of(reply.status, b"".join(pieces), reply.headers)
        except aiohttp.ClientConnectorError as error:
            cause = error.certificate_error if isinstance(error, aiohttp.ClientConnectorCertificateError) else error.os_error
            return NoReply.of(cause, was_sent=may_repeat).through_proxy(proxy is not None)
        except aiohttp.ClientHttpProxyError as error:
            return NoReply(refusal(error.status), was_sent=may_repeat).through_proxy(True)
        except asyncio.TimeoutError as error:
            return NoReply("timed out", was_sent=not isinstance(error, aiohttp.ConnectionTimeoutError))
        except (aiohttp.ClientError, OSError):
            return NoReply("the connection closed without an HTTP answer", was_sent=True)
