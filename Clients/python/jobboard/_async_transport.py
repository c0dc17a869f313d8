"""Carries out calls with aiohttp."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import suppress
from typing import Any

from jobboard._core.attempts import Attempt, NoReply, Reply, Wait, Where
from jobboard._core.calls import Background, Call, Step, Stream, T
from jobboard._core.proxies import refusal
from jobboard._core.security import tls_context

try:
    import aiohttp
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
            # Without a limit, waiting claims can't keep a heartbeat from getting a connection.
            http = aiohttp.ClientSession(connector=aiohttp.TCPConnector(limit=0), cookie_jar=aiohttp.DummyCookieJar())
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
            self._background.add(task := asyncio.create_task(self._run_quietly(step.call), name="jobboard-survey"))
            task.add_done_callback(self._background.discard)
            return True
        await asyncio.sleep(step.seconds)
        return None

    async def _run_quietly(self, call: Call[None]) -> None:
        with suppress(Exception):
            await self.run(call)

    async def _attempt(self, step: Attempt) -> Reply | NoReply:
        # In a task of its own: a timeout in the caller's task would swallow a cancel that comes at the same moment.
        task = asyncio.create_task(self._exchange(await self._connections(), step))
        try:
            await asyncio.wait([task], timeout=step.timeout)
            return task.result() if task.done() else NoReply("timed out", was_sent=True)
        finally:
            task.cancel()

    async def _exchange(self, http: aiohttp.ClientSession, step: Attempt) -> Reply | NoReply:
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
                return Reply.of(reply.status, await reply.read(), reply.headers)
        except aiohttp.ClientConnectorError as error:
            cause = error.certificate_error if isinstance(error, aiohttp.ClientConnectorCertificateError) else error.os_error
            return NoReply.of(cause, was_sent=may_repeat).through_proxy(proxy is not None)
        except aiohttp.ClientHttpProxyError as error:
            return NoReply(refusal(error.status), was_sent=may_repeat).through_proxy(True)
        except asyncio.TimeoutError as error:
            return NoReply("timed out", was_sent=not isinstance(error, aiohttp.ConnectionTimeoutError))
        except (aiohttp.ClientError, OSError):
            return NoReply("the connection closed without an HTTP answer", was_sent=True)
