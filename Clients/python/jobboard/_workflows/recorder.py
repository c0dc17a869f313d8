"""Sends the results of a process's steps. Those that are ready at the same moment share an exchange, also across jobs.

Calls of a client share requests too, but each needs a thread, and costs several times as much.
"""

from __future__ import annotations

import contextvars
import functools
import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING, NamedTuple
from weakref import WeakKeyDictionary

from jobboard._client import Client
from jobboard._core import workflows
from jobboard._core.cluster import Nodes
from jobboard._core.forking import PerProcess
from jobboard._core.sharing import MAX_ITEMS, MAX_PART_BYTES
from jobboard._core.steps import NewStep
from jobboard.models import Job

if TYPE_CHECKING:
    import asyncio

_MAX_BYTES = 256 << 10
#: Seconds until an idle thread ends.
_LINGER = 1


class _Entry(NamedTuple):
    job: Job
    step: NewStep
    #: Gets whether the step is recorded; in `loop`, if there is one.
    done: Callable[[bool], object]
    loop: asyncio.AbstractEventLoop | None


def is_shared(step: NewStep) -> bool:
    """A large one would hold up the others."""
    return len(step._item) <= MAX_PART_BYTES


def record(client: Client, job: Job, step: NewStep) -> bool:
    """Tries once. After False, the caller sends the step alone, to retry or to learn the error."""
    outcome, lock = [False], threading.Lock()

    def done(is_recorded: bool) -> None:
        outcome[0] = is_recorded
        lock.release()

    lock.acquire()
    (recorder := _recorder(client)).queue.append(_Entry(job, step, done, None))
    recorder.wake(client)
    lock.acquire()
    return outcome[0]


def record_later(client: Client, job: Job, step: NewStep, done: Callable[[bool], object]) -> None:
    """`record` for an event loop, whose other coroutines first get their turn."""
    import asyncio

    loop = asyncio.get_running_loop()
    (recorder := _recorder(client)).queue.append(_Entry(job, step, done, loop))
    loop.call_soon(recorder.wake, client)


class _Recorder:
    """For one cluster. It has one request in flight, and the next one gathers meanwhile."""

    def __init__(self) -> None:
        self.queue: deque[_Entry] = deque()
        self._changed = threading.Condition(threading.Lock())
        self._has_thread = self._is_sending = False

    def wake(self, client: Client) -> None:
        if self._is_sending:
            return
        with self._changed:
            if self._has_thread:
                self._changed.notify()
            elif self.queue:
                self._start(client)

    def _start(self, client: Client) -> None:
        try:
            threading.Thread(target=self._run, args=(client,), name="jobboard-steps", daemon=True).start()
            self._has_thread = True
        except RuntimeError:
            # The process may have no more threads.
            while batch := self._take():
                _answer(batch, [False] * len(batch))

    def _take(self) -> list[_Entry]:
        batch: list[_Entry] = []
        size = 0
        while self.queue and len(batch) < MAX_ITEMS and size < _MAX_BYTES:
            batch.append(entry := self.queue.popleft())
            size += len(entry.step._item)
        return batch

    def _run(self, client: Client) -> None:
        while True:
            with self._changed:
                self._is_sending = False
                if not self._changed.wait_for(lambda: self.queue, _LINGER):
                    self._has_thread = False
                    return
                self._is_sending = True
            batch = self._take()
            outcomes = [False] * len(batch)
            with suppress(Exception):
                outcomes = client._transport.run(workflows.record_each(client._cluster, [each[:2] for each in batch]))
            _answer(batch, outcomes)


def _answer(batch: list[_Entry], outcomes: list[bool]) -> None:
    later: dict[asyncio.AbstractEventLoop, list[Callable[[], object]]] = {}
    for entry, is_recorded in zip(batch, outcomes, strict=True):
        if entry.loop is None:
            entry.done(is_recorded)
        else:
            later.setdefault(entry.loop, []).append(functools.partial(entry.done, is_recorded))
    for loop, calls in later.items():
        # A task may have closed its own event loop.
        with suppress(RuntimeError):
            loop.call_soon_threadsafe(_call_all, calls, context=contextvars.Context())


def _call_all(calls: list[Callable[[], object]]) -> None:
    for call in calls:
        call()


_recorders: PerProcess[WeakKeyDictionary[Nodes, _Recorder]] = PerProcess(WeakKeyDictionary)


def _recorder(client: Client) -> _Recorder:
    recorders, nodes = _recorders.get(), client._cluster.nodes
    return recorders.get(nodes) or recorders.setdefault(nodes, _Recorder())
