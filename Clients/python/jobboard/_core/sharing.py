"""Concurrent calls of one kind share a request. A call that has no company is sent at once, as it would be without this."""

from __future__ import annotations

import copy
import time
from collections import deque
from collections.abc import Hashable
from contextlib import suppress
from typing import Any, ClassVar

from jobboard._core import calls, values
from jobboard._core.attempts import WHERE, Signal, Wait
from jobboard._core.calls import Call, Request
from jobboard._core.cluster import Cluster
from jobboard.errors import JobboardError, Moved, Overloaded, Unavailable

#: Seconds that a call waits for the request before it, so that a slow one holds up no other.
GATHERING = 0.01
#: A request stays well below the 1 MiB that proxies accept by default.
MOST_PARTS, MOST_PART_BYTES = 64, 8 << 10


class Part(Signal):
    """One call's share of a request. It must be safe to send again as `request`, whatever has become of the shared one."""

    #: Calls that wait, and the callers that are sending, by what they must have in common. Each change is a single atomic
    #: operation, since a lock could be held by the code that a signal handler interrupts.
    _lanes: ClassVar[dict[object, tuple[deque[Part], list[object]]]] = {}

    is_done = False
    #: Without either, it has to be sent alone.
    answer: Any = None
    error: JobboardError | None = None

    def __init__(self, request: Request, item: bytes) -> None:
        self.request, self.item = request, item

    def send(self, cluster: Cluster, kind: Hashable) -> Call[Any]:
        """Like `calls.send`. Only parts of the same class and `kind` are joined."""
        scope, caller = yield WHERE
        key, began = (scope, cluster.nodes, cluster.timeout, type(self), kind), time.monotonic()
        waiting, senders = lane = self._lanes.get(key) or self._lanes.setdefault(key, (deque(), []))
        timeout = None
        try:
            # A signal handler, or a greenlet whose locks aren't patched, would block the request that it waits for.
            if caller not in senders and len(self.item) <= MOST_PART_BYTES:
                if senders and (yield from self._is_taken(waiting, senders)):
                    yield from self._await(began + 2 * cluster.timeout)
                else:
                    yield from self._lead(cluster, waiting, senders, caller)
                timeout = max(began + cluster.timeout - time.monotonic(), min(cluster.timeout, 1))
        finally:
            # A caller that has woken earlier may have replaced it.
            if not waiting and not senders and self._lanes.get(key) is lane:
                self._lanes.pop(key, None)
        if self.error is not None:
            raise self.error
        return self.answer or (yield from calls.send(cluster, self.request, timeout=timeout))

    def _is_taken(self, waiting: deque[Part], senders: list[object]) -> Call[bool]:
        """Waits for the request in flight. Returns whether another caller has taken this part along."""
        is_taken = True
        waiting.append(self)
        try:
            if senders and len(waiting) < MOST_PARTS:
                yield Wait(self, GATHERING)
        finally:
            with suppress(ValueError):
                waiting.remove(self)
                is_taken = False
        return is_taken

    def _lead(self, cluster: Cluster, waiting: deque[Part], senders: list[object], caller: object) -> Call[None]:
        parts = [self]
        senders.append(caller)
        try:
            with suppress(IndexError):
                while waiting and len(parts) < MOST_PARTS:
                    parts.append(waiting.popleft())
            if len(parts) == 1:
                self.answer = yield from calls.send(cluster, self.request)
            else:
                yield from self._send_all(cluster, parts)
        finally:
            senders.remove(caller)
            # The next request first, so that it is in flight while the others go on.
            with suppress(IndexError):
                if waiting:
                    waiting[0].set()
            for part in parts[1:]:
                part.is_done = True
                part.set()

    def _await(self, end: float) -> Call[None]:
        """`end`: when the sender is given up, as it may never run again."""
        while True:
            self.is_set = False
            if self.is_done:
                return
            if (rest := end - time.monotonic()) <= 0:
                self.request.was_repeated = True
                return
            yield Wait(self, rest)

    def _send_all(self, cluster: Cluster, parts: list[Part]) -> Call[None]:
        """Posts the items as an array of jobs. A subclass may send other things."""
        shared = Request("POST", self.request.path, body=values.encode_array(part.item for part in parts))
        # It stays so if the sender is cancelled or interrupted.
        may_have_acted = True
        try:
            for part, answer in zip(parts, (yield from calls.send(cluster, shared))["jobs"], strict=True):
                part.answer = answer
            may_have_acted = shared.was_repeated
        except JobboardError as error:
            may_have_acted = error.outcome != "not_applied"
            # These have used up the timeout. Any other may be the fault of one part, so each gets its own verdict.
            if isinstance(error, Unavailable | Overloaded | Moved):
                for part in parts:
                    part.error = copy.copy(error)
        finally:
            for part in parts:
                part.request.was_repeated |= may_have_acted
