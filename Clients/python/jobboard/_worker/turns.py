"""How the processes of one worker take turns, so that a job that may have caused a crash is the worker's only job.

Each process shows a `TurnRequest`, and the supervisor answers with an order: `_FREE`, the number of a round in which the process
must wait, 0 if it is next, or its negated ticket if it is alone. Either side may see the other's numbers late.
"""

from __future__ import annotations

import enum
from collections.abc import Collection, Mapping
from dataclasses import dataclass

#: Not 0, so that a new process waits for its first order.
_FREE = 1


class Turn(enum.Enum):
    #: No process wants to be alone.
    SHARED = enum.auto()
    #: Start nothing new, finish what runs, and hold no other claim.
    WAIT = enum.auto()
    #: Likewise, but no other process is known to be ahead, so this one may hold its suspect.
    NEXT = enum.auto()
    #: No other process is busy, and none will be until this one has given up its turn.
    ALONE = enum.auto()


@dataclass
class TurnRequest:
    #: Odd while the process wants to be alone, and new for each request.
    ticket: int = 0
    #: The last order that it has followed without being busy.
    quiet: int = 0

    def answer(self, order: int, wants_alone: bool, is_busy: bool) -> Turn:
        self.ticket += wants_alone != self.ticket % 2
        self.quiet = 0 if is_busy else order
        if wants_alone and order <= _FREE:
            return Turn.ALONE if order == -self.ticket else Turn.NEXT
        return Turn.SHARED if order == _FREE else Turn.WAIT


class Turns:
    """The supervisor's side. It serves requests in the order in which it has seen them."""

    def __init__(self) -> None:
        self._queue: list[tuple[int, int]] = []
        self._round, self._is_granted = _FREE, False

    def orders(self, requests: Mapping[int, TurnRequest], jobless: Collection[int]) -> dict[int, int]:
        """`jobless`: processes that read an order before their first job, or have run their last."""
        asking, before = [(key, request.ticket) for key, request in requests.items() if request.ticket % 2], self._queue[:1]
        self._queue = [each for each in dict.fromkeys(self._queue + asking) if each in asking]
        if not self._queue:
            return dict.fromkeys(requests, _FREE)
        first, ticket = self._queue[0]
        if self._queue[:1] != before:
            self._round, self._is_granted = self._round + 1, False
        else:
            others = (request for key, request in requests.items() if key != first and key not in jobless)
            self._is_granted |= all(request.quiet == self._round for request in others)
        return dict.fromkeys(requests, self._round) | {first: -ticket if self._is_granted else 0}
