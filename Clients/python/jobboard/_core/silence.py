"""Remembers which addresses owe an answer, so that a caller that gave up on one goes elsewhere with its next try.

That try may have a new client, or run in another child of the same parent. So the record is in memory that forks share. It is
written before each request, since a caller may also be killed, or leave the request behind in a thread. It has no lock: a race,
or two addresses with one hash, only affects which node is tried first.
"""

from __future__ import annotations

import mmap
import time
from collections.abc import Generator

from jobboard._core.attempts import Attempt, NoReply, Reply

#: Seconds without an answer until an address is avoided: while a request is in flight, and once it has been given up.
_IN_FLIGHT, _GIVEN_UP = 0.5, 0.05
_MASK = 0xFFFE
#: For each address: from when it counts as silent, by the monotonic clock, or 0. The slot after its own is for requests that
#: wait at the server. Those are often given up at healthy nodes, and must not divert others.
_times = memoryview(mmap.mmap(-1, 8 * (_MASK + 2))).cast("d")


def overdue(url: str, now: float) -> float:
    """For how long the address has owed an answer; 0 if it owes none."""
    return now - due if 0 < (due := _times[hash(url) & _MASK]) < now else 0


def last_miss(url: str, wait: float, now: float) -> float:
    """When the address last failed to answer a request like this one; 0 if it has answered since."""
    slot = hash(url) & _MASK
    prompt, parked = _times[slot], _times[slot + 1] if wait else 0
    return max(prompt if prompt <= now else 0, parked if parked <= now else 0)


def expect(url: str, wait: float, now: float) -> None:
    slot = (hash(url) & _MASK) + (wait > 0)
    _times[slot] = max(_times[slot], now) if _times[slot] else now + wait + _IN_FLIGHT


def settle(url: str, wait: float, began: float, *, is_answered: bool) -> None:
    first = hash(url) & _MASK
    if is_answered:
        _times[first] = _times[first + 1] = 0
        return
    slot, end = first + (wait > 0), time.monotonic()
    if end - began > _GIVEN_UP:
        _times[slot] = end
    elif _times[slot] > end:
        # The attempt was too short to count as a silence. One that is already on record stays.
        _times[slot] = 0


def exchange(step: Attempt, now: float) -> Generator[Attempt, Reply | NoReply, Reply | NoReply]:
    reply = None
    expect(step.node, step.wait, now)
    try:
        reply = yield step
        return reply
    finally:
        settle(step.node, step.wait, now, is_answered=isinstance(reply, Reply))
