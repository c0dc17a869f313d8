"""Sends what a run emits. One request is in flight, and the next one gathers meanwhile."""

from __future__ import annotations

import threading
import time
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from typing import NamedTuple

from jobboard._client import Client
from jobboard._core import calls, output
from jobboard._replay.emitted import Emitted
from jobboard._rules import warn_once
from jobboard.errors import ClaimLost, JobboardError, NotFound, Unsupported
from jobboard.models import Job

_BUFFER_BYTES = 4 << 20
#: Of one request.
_MAX_VALUES = 4096
_MAX_BYTES = 256 << 10
#: With this much more than its JSON, a value has at least the size that the cluster counts.
_OVERHEAD = 12
#: Seconds until a request that has failed or was beyond the job's rate is repeated.
_PAUSE = 0.1


class _Value(NamedTuple):
    item: bytes
    #: Outside steps: its topic, and how many values that has up to this one.
    counted: tuple[str, int] | None


class Output:
    """For one run, which gets it with its first value. It has a thread only while there is something to send."""

    def __init__(self, job: Job, client: Client, is_lost: Callable[[], bool]) -> None:
        self._job = job
        self._client = client
        self._is_lost = is_lost
        #: A finalizer or a signal handler may log while its thread has this.
        self._lock = threading.RLock()
        self._emitted = Emitted(job)
        self._buffer: deque[_Value] = deque()
        self._bytes = 0
        #: How many values the run has emitted.
        self.total = 0
        #: The counts up to the last value that has left the buffer, and whether the cluster lacks them.
        self._counts = self._emitted.counts.copy()
        self._has_new_counts = False
        #: It has emitted values outside steps since its last `finalize`, and since its last `take_mark`.
        self.has_open_values = self._is_unmarked = False
        self._wants_final = self._is_sending = self._is_closed = False
        #: Each is called when the cluster has that many values.
        self._waiting: deque[tuple[int, Callable[[], object]]] = deque()

    def add(self, topic: str, text: bytes, step: str | None, is_current: Callable[[], bool] = lambda: True) -> None:
        """For a step's value, or a log line. `is_current` is asked under the lock, so that no value follows its step's record."""
        with self._lock:
            if is_current():
                self._append(_Value(output.item(topic, text, step), None))
        self._wake()

    def add_outside_steps(self, topic: str, text: bytes) -> None:
        with self._lock:
            if self._emitted.count(topic):
                self.has_open_values = self._is_unmarked = True
                self._append(_Value(output.item(topic, text, None), (topic, self._emitted.counts[topic])))
        self._wake()

    def _append(self, value: _Value) -> None:
        if not self._is_closed:
            self._buffer.append(value)
            self.total += 1
            self._bytes += len(value.item) + _OVERHEAD
            while self._bytes > _BUFFER_BYTES:
                self._pop()

    def _pop(self) -> bytes:
        item, count = self._buffer.popleft()
        self._bytes -= len(item) + _OVERHEAD
        if count is not None:
            self._counts[count[0]], self._has_new_counts = count[1], True
        return item

    def take_mark(self) -> dict[str, int] | None:
        """The value of the mark that the cluster will add to the job's next step, if that is a new one."""
        with self._lock:
            is_due, self._is_unmarked = self._is_unmarked, False
            return self._emitted.counts.copy() if is_due else None

    def after_sending(self, call: Callable[[], object]) -> None:
        """Calls it, in any thread, when the cluster has all values so far or will never get them."""
        with self._lock:
            if is_busy := bool(self._is_sending or self._buffer or self._wants_final):
                self._waiting.append((self.total, call))
        self._wake() if is_busy else call()

    def flush(self) -> None:
        self.after_sending((is_sent := threading.Event()).set)
        is_sent.wait()

    def after_sending_in_loop(self, call: Callable[[], object]) -> None:
        import asyncio

        def pass_on() -> None:
            # A task may have closed its own event loop.
            with suppress(RuntimeError):
                loop.call_soon_threadsafe(call)

        loop = asyncio.get_running_loop()
        self.after_sending(pass_on)

    def finalize(self) -> None:
        """Before a checkpoint, from which the next run goes on without emitting these values again."""
        if not self._emitted.counts:
            return
        self.flush()
        with self._lock:
            self._emitted.start_again()
            # Another thread may have emitted meanwhile.
            self._buffer = deque(value._replace(counted=None) for value in self._buffer)
            self._counts, self._wants_final = {}, True
            self.has_open_values = self._is_unmarked = self._has_new_counts = False
        self.flush()

    def end(self) -> None:
        """Before the claim ends. What a leftover thread emits later is dropped."""
        self._is_closed = True
        self.flush()

    async def aend(self) -> None:
        import asyncio

        self._is_closed = True
        self.after_sending_in_loop((is_sent := asyncio.Event()).set)
        await is_sent.wait()

    def _wake(self) -> None:
        with self._lock:
            if self._is_sending or not (self._buffer or self._wants_final):
                return
            self._is_sending = True
        try:
            threading.Thread(target=self._drain, name="jobboard-output", daemon=True).start()
        except RuntimeError:
            # The process may have no more threads.
            self._drain()

    def _take(self) -> calls.Request:
        first, items, size = self.total - len(self._buffer), list[bytes](), 0
        while self._buffer and len(items) < _MAX_VALUES and (size := size + len(self._buffer[0].item) + _OVERHEAD) <= _MAX_BYTES:
            items.append(self._pop())
        counts, final = self._counts.copy() if self._has_new_counts else None, self._wants_final or None
        self._has_new_counts = self._wants_final = False
        request = output.emit_request(self._client._cluster, self._job, first, items, counts=counts, final=final)
        request.is_paced = True
        return request

    def _drain(self) -> None:
        while True:
            with self._lock:
                sent, due = self.total - len(self._buffer), []
                while self._waiting and self._waiting[0][0] <= sent and not self._wants_final:
                    due.append(self._waiting.popleft()[1])
                request = self._take() if self._buffer or self._wants_final else None
                self._is_sending = request is not None
            for call in due:
                call()
            if request is None:
                return
            if not self._send(request):
                with self._lock:
                    self._is_closed, self._bytes = True, 0
                    self._buffer.clear()

    def _send(self, request: calls.Request) -> bool:
        """Outlasts an outage for as long as the claim does. Returns whether later values can still arrive."""
        while True:
            try:
                self._client._transport.run(calls.send(self._client._cluster, request))
                return True
            except calls.TRANSIENT:
                if self._is_lost():
                    return False
                time.sleep(_PAUSE)
            except (ClaimLost, NotFound):
                return False
            except Exception as error:
                warn_once(f"emitted values and log lines are dropped: {error}")
                return isinstance(error, JobboardError) and not isinstance(error, Unsupported)
