"""Carries out calls with urllib3."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from typing import Any
from urllib.parse import urlsplit

import urllib3
from jobboard._core.calls import Attempt, Call, Items, NoReply, Pause, Reply, Stream, T
from jobboard._core.forking import PerProcess
from urllib3 import exceptions

#: Idle connections that are kept per node. More can be in use.
_POOL_SIZE = 256


class Transport:
    def __init__(self) -> None:
        self._pools: PerProcess[dict[str, tuple[urllib3.HTTPConnectionPool, str]]] = PerProcess(dict)

    def run(self, call: Call[T], sleep: Callable[[float], object] | None = None) -> T:
        with closing(call):
            try:
                step = next(call)
                while True:
                    step = call.send(self._perform(step, sleep))
            except StopIteration as end:
                result: T = end.value
                return result

    def iterate(self, stream: Stream[T]) -> Iterator[T]:
        reply = None
        with closing(stream):
            while True:
                try:
                    step = stream.send(reply)
                except StopIteration:
                    return
                if isinstance(step, Items):
                    yield from step.items
                else:
                    reply = self._perform(step, None)

    def close(self) -> None:
        pools = self._pools.get()
        for node in list(pools):
            if entry := pools.pop(node, None):
                entry[0].close()

    def _perform(self, step: Attempt | Pause, sleep: Callable[[float], object] | None) -> Reply | NoReply | None:
        if isinstance(step, Pause):
            (sleep or time.sleep)(step.seconds)
            return None
        pools = self._pools.get()
        if (entry := pools.get(step.node)) is None:
            entry = pools[step.node] = urllib3.connection_from_url(step.node, maxsize=_POOL_SIZE), urlsplit(step.node).path
        pool, prefix = entry
        timeout = urllib3.Timeout(connect=step.connect_timeout, read=step.timeout)
        try:
            reply = pool.urlopen(step.method, prefix + step.target, step.body, step.headers, False, False, timeout=timeout)
        except (exceptions.HTTPError, OSError) as error:
            was_sent = not isinstance(error, exceptions.ConnectTimeoutError | exceptions.ClosedPoolError)
            return NoReply(_reason(error), was_sent)
        return Reply(reply.status, reply.data, reply.headers.get("Date"))


def _reason(error: BaseException) -> str:
    """The innermost error says it best, and without the URL, which may hold a session's token."""
    cause: Any = error
    while isinstance(cause, exceptions.HTTPError) and (inner := cause.__cause__ or cause.__context__) is not None:
        cause = inner
    if isinstance(cause, TimeoutError | exceptions.TimeoutError):
        return "timed out"
    if isinstance(cause, ConnectionError) and cause.errno:
        return os.strerror(cause.errno).lower()
    return str(cause) if isinstance(cause, OSError) else "the connection closed without an HTTP answer"
