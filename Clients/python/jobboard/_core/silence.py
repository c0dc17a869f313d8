"""Remembers which addresses owe an answer, so that a caller that gave up on one goes elsewhere with its next try.

That try may have a new client, or run in another child of the same parent. So the record is in memory that forks share. It is
written before each request, since a caller may also be killed, or leave the request behind in a thread. It has no lock: a race,
or two addresses with one hash, only affects which node is tried first.
"""

from __future__ import annotations

import mmap
import time
from collections.abc import Generator
from typing import Any

from jobboard._core.attempts import Attempt, NoReply, Reply

#: Seconds without an answer until an address is avoided: while a request is in flight, and once it has been given up.
_IN_FLIGHT, _GIVEN_UP = 0.5, 0.05
_MASK = 0xFFFE


def _table(kind: Any) -> Any:
    return memoryview(mmap.mmap(-1, 8 * (_MASK + 2))).cast(kind)


#: For each address: from when it counts as silent, by the monotonic clock, or 0; and its tries since its last answer. The slot
#: after its own is for requests that wait at the server. Those are often given up at healthy nodes, and must not divert others.
_times: list[float] = _table("d")
_tries: list[int] = _table("q")


def overdue(url: str, now: float) -> float:
    """For how long the address has owed an answer; 0 if it owes none."""
    return now - due if 0 < (due := _times[hash(url) & _MASK]) < now else 0


def misses(url: str, wait: float, now: float) -> int:
    """How often in a row the address has failed to answer a request like this one."""
    slot = hash(url) & _MASK
    count = _tries[slot] if 0 < _times[slot] <= now else 0
    return count + _tries[slot + 1] if wait and 0 < _times[slot + 1] <= now else count


def exchange(step: Attempt, wait: float, now: float) -> Generator[Attempt, Reply | NoReply, Reply | NoReply]:
    first = hash(step.node) & _MASK
    slot, reply = first + (wait > 0), None
    if not (due := _times[slot]):
        _times[slot], _tries[slot] = now + wait + _IN_FLIGHT, 1
    elif due <= now:
        _tries[slot] += 1
    try:
        reply = yield step
        return reply
    finally:
        if isinstance(reply, Reply):
            _times[first] = _times[first + 1] = 0
        else:
            _times[slot] = end if (end := time.monotonic()) - now > _GIVEN_UP else 0
