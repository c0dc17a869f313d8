"""The sessions in which a busy client numbers its exchanges. They cost the cluster less than an idempotency key for each.

A session carries one exchange at a time, so each number acknowledges all before it. Times are by the monotonic clock. Nothing
here locks, since a signal handler may make a call; a race costs a key or a session.
"""

from __future__ import annotations

from dataclasses import dataclass
from weakref import WeakSet

#: A client is busy after this many exchanges with an effect and without a session, within `_WINDOW` seconds.
BUSY, _WINDOW = 16, 60
_MAX_SESSIONS = 4
#: Seconds until a client that was refused a session asks again.
_REST = 60
#: Seconds for which a new session is used unless it has an effect: half of what the cluster gives it.
_TRIAL = 30


@dataclass(eq=False)
class Sequence:
    token: str
    ttl: float
    #: Well before it ends at the cluster, where a retry could no longer be recognised.
    usable_until: float
    number: int = 0


class Numbering:
    """One process's sessions."""

    def __init__(self) -> None:
        self._idle: list[Sequence] = []
        self._open: WeakSet[Sequence] = WeakSet()
        self._count, self._counted_since = 0, 0.0
        self.refused_until = 0.0

    def take(self, now: float) -> Sequence | None:
        """A session for the caller alone, until it gives it back."""
        try:
            while (sequence := self._idle.pop()).usable_until <= now:
                pass
        except IndexError:
            return None
        return sequence

    def give_back(self, sequence: Sequence) -> None:
        self._idle.append(sequence)

    def had_effect(self, sequence: Sequence | None, sent: float) -> None:
        if sequence is not None:
            sequence.usable_until = sent + sequence.ttl / 2
        elif sent > self._counted_since + _WINDOW:
            self._count, self._counted_since = 1, sent
        else:
            self._count += 1

    def should_open(self, now: float) -> bool:
        """True for only one of several callers."""
        is_busy = self._count >= BUSY and now < self._counted_since + _WINDOW
        if not is_busy or now < self.refused_until or len(self._open) >= _MAX_SESSIONS:
            return False
        self._count = 0
        return True

    def opened(self, token: str, ttl: float, sent: float) -> Sequence:
        self._open.add(sequence := Sequence(token, ttl, sent + _TRIAL))
        return sequence

    def refused(self, now: float) -> None:
        self.refused_until = now + _REST
