"""Carries out calls with urllib3."""

from __future__ import annotations

import os
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import urllib3
from jobboard._core.calls import Attempt, Call, Items, NoReply, Pause, Reply, Step, Stream, Survey, T
from jobboard._core.forking import PerProcess
from jobboard._core.security import tls_context, tls_reason
from urllib3 import exceptions

# The module that defines it has moved within 1.26, but this one has always imported it.
from urllib3.connection import CertificateError  # type: ignore[attr-defined]

#: Idle connections that are kept per node. More can be in use.
_POOL_SIZE = 256
#: urllib3 1.26 hides IP addresses from `ssl`. It checks the host itself if the context doesn't.
_CONTEXT_CHECKS_HOST = not urllib3.__version__.startswith("1.")  # type: ignore[attr-defined]


class _Pool(NamedTuple):
    connections: urllib3.HTTPConnectionPool
    #: The path of the node's URL.
    prefix: str
    #: Those that its connections trust.
    authorities: str | None


class Transport:
    def __init__(self) -> None:
        self._pools: PerProcess[dict[str, _Pool]] = PerProcess(dict)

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
            if pool := pools.pop(node, None):
                pool.connections.close()

    def _perform(self, step: Step, sleep: Callable[[float], object] | None) -> object:
        if isinstance(step, Pause):
            (sleep or time.sleep)(step.seconds)
            return None
        return self._survey(step) if isinstance(step, Survey) else self._attempt(step)

    def _survey(self, survey: Survey) -> dict[str, Reply]:
        def ask(step: Attempt) -> None:
            # A request to this node raises the error again.
            with suppress(Exception):
                if isinstance(reply := self._attempt(step), Reply):
                    replies[step.node] = reply

        replies: dict[str, Reply] = {}
        threads, end = [], time.monotonic() + survey.seconds
        for step in survey.attempts:
            thread = threading.Thread(target=ask, args=(step,), name="jobboard-survey", daemon=True)
            try:
                thread.start()
                threads.append(thread)
            except RuntimeError:
                # The interpreter is exiting, or the process may have no more threads.
                ask(step)
        for thread in threads:
            thread.join(max(end - time.monotonic(), 0))
        return replies.copy()

    def _attempt(self, step: Attempt) -> Reply | NoReply:
        pools = self._pools.get()
        entry = old = pools.get(step.node)
        if entry is None or entry.authorities != step.security.authorities:
            entry = pools[step.node] = _pool(step.node, step.security.authorities)
            if old is not None:
                # Requests in flight keep their connections.
                old.connections.close()
        pool, prefix, _ = entry
        timeout = urllib3.Timeout(connect=step.connect_timeout, read=step.timeout)
        try:
            reply = pool.urlopen(
                step.method, prefix + step.target, step.body, step.security.headers(step.headers), False, False, timeout=timeout
            )
        except (exceptions.HTTPError, OSError) as error:
            return _no_reply(error)
        return Reply.of(reply.status, reply.data, reply.headers)


def _pool(node: str, authorities: str | None) -> _Pool:
    options: dict[str, Any] = {"maxsize": _POOL_SIZE}
    if node.startswith("https://"):
        options["ssl_context"] = tls_context(authorities, _CONTEXT_CHECKS_HOST)
    return _Pool(urllib3.connection_from_url(node, **options), urlsplit(node).path, authorities)


def _no_reply(error: BaseException) -> NoReply:
    """The innermost error says it best, and without the URL, which may hold a session's token."""
    cause: Any = error
    while isinstance(cause, exceptions.HTTPError) and (inner := cause.__cause__ or cause.__context__) is not None:
        cause = inner
    if isinstance(cause, ssl.SSLCertVerificationError | CertificateError):
        return NoReply(_reason(cause), was_sent=False, is_bad_certificate=True)
    return NoReply(_reason(cause), was_sent=not isinstance(error, exceptions.ConnectTimeoutError | exceptions.ClosedPoolError))


def _reason(cause: BaseException) -> str:
    if isinstance(cause, ssl.SSLError):
        return tls_reason(cause)
    if isinstance(cause, TimeoutError | exceptions.TimeoutError):
        return "timed out"
    if isinstance(cause, ConnectionError) and cause.errno:
        return os.strerror(cause.errno).lower()
    return str(cause) if isinstance(cause, OSError | CertificateError) else "the connection closed without an HTTP answer"
