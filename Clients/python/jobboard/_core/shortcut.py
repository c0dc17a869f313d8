"""A follower passes writes on to the leader, so a call saves a hop by going there.

An address that answers for several nodes, like a load balancer, is never a shortcut. A standalone gateway counts as the node
that it reads from.
"""

from __future__ import annotations

import time
from collections.abc import Sequence

from jobboard._core.attempts import Reply
from jobboard._core.history import Pin

#: Seconds without a new shortcut after one was taken, and after a failure. The second doubles while shortcuts keep failing.
_AFTER_MOVE, _AFTER_FAILURE, _LONGEST_REST = 2, 10, 300
_SURVEY_INTERVAL = 30
#: The node of an address that has answered for several, as a load balancer does.
_SEVERAL = ""


class Shortcut:
    """Finds the leader among the configured addresses. Races between threads cost a hop at most, so it has no lock."""

    def __init__(self, urls: Sequence[str], pin: Pin) -> None:
        self._urls, self._pin = urls, pin
        self.url: str | None = None
        #: By address: the node that has answered there since its last failure.
        self._nodes: dict[str, str] = {}
        self._leader: str | None = None
        self._rest: float = _AFTER_FAILURE
        #: By the monotonic clock.
        self._taken_at = self._rests_until = self._next_survey = 0.0

    def is_follower(self, url: str) -> bool:
        return self._nodes.get(url) not in (None, self._leader)

    def identify(self, url: str, reply: Reply) -> None:
        self._leader = reply.leader or self._leader
        if reply.node is not None and self._nodes.setdefault(url, reply.node) != reply.node:
            self._nodes[url] = _SEVERAL

    def follow(self, url: str, reply: Reply) -> list[str]:
        """Takes an answer of the client's cluster. Returns addresses to survey, since one of them may be the leader's."""
        self.identify(url, reply)
        leader = reply.leader
        # Only its own answers end a shortcut, since nodes hear of a new leader at different times.
        if url == self.url and self._nodes.get(url) != leader:
            self.url = None
        if self.url is not None or not leader or leader == reply.node or (now := time.monotonic()) < self._rests_until:
            return []
        others = [each for each in self._urls if each != url and each not in self._pin.strangers]
        for each in others:
            if self._nodes.get(each) == leader and each in self._pin.members:
                self.url, self._taken_at, self._rests_until = each, now, now + _AFTER_MOVE
                return []
        if now < self._next_survey:
            return []
        if unknown := [each for each in others if each not in self._nodes]:
            self._next_survey = now + _SURVEY_INTERVAL
        return unknown

    def expect(self, seconds: float) -> None:
        """The answers of a survey may still come within this time, so no other is needed."""
        self._next_survey = time.monotonic() + seconds

    def failed(self, url: str) -> None:
        """The address has to answer again before it becomes a shortcut."""
        now = time.monotonic()
        self._nodes.pop(url, None)
        if url == self.url:
            self.url = None
            is_early = now - self._taken_at < self._rest
            self._rest = min(2 * self._rest, _LONGEST_REST) if is_early else _AFTER_FAILURE
            self._rests_until = now + self._rest
        self._rests_until = max(self._rests_until, now + _AFTER_FAILURE)
