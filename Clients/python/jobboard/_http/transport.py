"""Carries out calls in the caller's thread."""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress

from jobboard._core.attempts import Attempt, NoReply, Reply, Wait, Where
from jobboard._core.calls import Background, Call, Step, Stream, T
from jobboard._core.flights import Flight
from jobboard._core.forking import PerProcess
from jobboard._http.connections import Connections


class Transport:
    def __init__(self) -> None:
        self._pools: PerProcess[dict[str, Connections]] = PerProcess(dict)

    def run(self, call: Call[T], sleep: Callable[[float], object] | None = None) -> T:
        try:
            step = next(call)
            while True:
                step = call.send(self._perform(step, sleep))
        except StopIteration as end:
            result: T = end.value
            return result
        finally:
            call.close()

    def iterate(self, stream: Stream[T]) -> Iterator[T]:
        for call in stream:
            yield from self.run(call)

    def close(self) -> None:
        pools = self._pools.get()
        for node in list(pools):
            if pool := pools.pop(node, None):
                pool.close()

    def _perform(self, step: Step, sleep: Callable[[float], object] | None) -> object:
        if isinstance(step, Attempt):
            return self._attempt(step)
        if isinstance(step, Where):
            return os.getpid(), threading.get_ident()
        if isinstance(step, Wait):
            return _wait(step)
        if isinstance(step, Background):
            try:
                threading.Thread(target=self._run_quietly, args=(step.call,), name="jobboard-survey", daemon=True).start()
            except RuntimeError:
                # The interpreter is exiting, or the process may have no more threads.
                return False
            return True
        return (sleep or time.sleep)(step.seconds)

    def _run_quietly(self, call: Call[None]) -> None:
        with suppress(Exception):
            self.run(call)

    def _attempt(self, step: Attempt) -> Reply | NoReply | Flight:
        pools = self._pools.get()
        pool = old = pools.get(step.node)
        if pool is None or pool.authorities != step.security.authorities:
            pool = pools[step.node] = Connections(step.node, step.security.authorities, step.security.proxies.get(step.node))
            if old is not None:
                old.close()
        return pool.attempt(step)


def _wait(step: Wait) -> bool:
    def wake() -> None:
        # It may be woken twice.
        with suppress(RuntimeError):
            lock.release()

    lock = threading.Lock()
    lock.acquire()
    step.signal.wake = wake
    return step.signal.is_set or lock.acquire(timeout=min(step.seconds, threading.TIMEOUT_MAX))
