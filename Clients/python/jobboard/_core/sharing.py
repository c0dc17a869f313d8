"""Concurrent calls of one kind share a request. A call that has no company is sent at once, as it would be without this."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Hashable
from contextlib import suppress
from typing import Any, ClassVar

from jobboard._core.attempts import WHERE, Signal, Wait
from jobboard._core.calls import Call
from jobboard._core.cluster import Cluster

#: Seconds that a call waits for the request before it, so that a slow one holds up no other.
GATHERING = 0.01
#: A larger part is sent alone, and none waits for it.
MAX_PART_BYTES = 8 << 10
#: A request takes no further part beyond these. So it stays within the cluster's limits, and the 1 MiB that proxies accept.
MAX_ITEMS, _MAX_BYTES = 256, 256 << 10


class Part(Signal):
    """One call's share of a request. The first caller sends for all, and a subclass says how."""

    #: By what they must have in common: calls that wait, and whom they wait for. That is the callers that are sending, and the
    #: parts that have their answer but have not resumed. Each change is a single atomic operation, since a lock could be held
    #: by the code that a signal handler interrupts.
    _lanes: ClassVar[dict[object, tuple[deque[Part], list[object]]]] = {}

    #: Its sender has returned, or was interrupted.
    is_done = False
    #: Its caller no longer waits for a sender.
    _has_resumed = False

    def __init__(self, items: list[bytes]) -> None:
        self.items, self.size = items, sum(map(len, items))

    def _send_all(self, cluster: Cluster, parts: list[Any]) -> Call[None]:
        raise NotImplementedError

    def share(self, cluster: Cluster, kind: Hashable = None) -> Call[bool]:
        """Joins parts of the same class, `kind` and timeout. Returns False if it gave up on a sender that may still act."""
        scope, caller = yield WHERE
        key = scope, cluster.nodes, cluster.timeout, type(self), kind
        waiting, senders = lane = self._lanes.get(key) or self._lanes.setdefault(key, (deque(), []))
        try:
            # A signal handler, or a greenlet whose locks aren't patched, would block the request that it waits for.
            if caller in senders or self.size > MAX_PART_BYTES:
                yield from self._send_all(cluster, [self])
            elif senders and (yield from self._is_taken(waiting, senders)):
                return self.is_done or (yield from self._await(time.monotonic() + 2 * cluster.timeout))
            else:
                yield from self._lead(cluster, waiting, senders, caller)
            return True
        finally:
            self._has_resumed = True
            if senders:
                self._make_way(waiting, senders)
            # A caller that has woken earlier may have replaced it.
            if not waiting and not senders and self._lanes.get(key) is lane:
                self._lanes.pop(key, None)

    def _is_taken(self, waiting: deque[Part], senders: list[object]) -> Call[bool]:
        """Waits for the request in flight. Returns whether another caller has taken this part along."""
        is_taken = True
        waiting.append(self)
        try:
            if senders and len(waiting) < MAX_ITEMS:
                yield Wait(self, GATHERING)
        finally:
            if not self.is_done:
                with suppress(ValueError):
                    waiting.remove(self)
                    is_taken = False
        return is_taken

    def _lead(self, cluster: Cluster, waiting: deque[Part], senders: list[object], caller: object) -> Call[None]:
        parts, count, size = [self], len(self.items), self.size
        senders.append(caller)
        try:
            while waiting and count < MAX_ITEMS and size < _MAX_BYTES:
                with suppress(IndexError):
                    parts.append(part := waiting.popleft())
                    count, size = count + len(part.items), size + part.size
            yield from self._send_all(cluster, parts)
        finally:
            # Callers often call again at once. If the next request didn't wait for that, they would split into two halves.
            senders += parts[1:]
            senders.remove(caller)
            for part in parts[1:]:
                part.is_done = True
                part.set()
                if part._has_resumed:
                    part._make_way(waiting, senders)
            if len(parts) == 1 and waiting:
                with suppress(IndexError):
                    waiting[0].set()

    def _make_way(self, waiting: deque[Part], senders: list[object]) -> None:
        """The last part of a request to resume starts the next one."""
        try:
            senders.remove(self)
            if waiting and not any(isinstance(each, Part) for each in senders):
                waiting[0].set()
        except (ValueError, IndexError):
            return

    def _await(self, end: float) -> Call[bool]:
        """`end`: when the sender is given up, as it may never run again."""
        while True:
            self.is_set = False
            if self.is_done or (rest := end - time.monotonic()) <= 0:
                return self.is_done
            yield Wait(self, rest)
