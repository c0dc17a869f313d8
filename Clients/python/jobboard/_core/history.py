"""Tells clusters apart by their history, and decides which one a client uses. The Swift client has the same rules."""

from __future__ import annotations

import functools
import logging
import re
import threading
import time
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from jobboard._core.forking import PerProcess

HEADER = "Jobboard-Cluster"
_TEXT = re.compile(r"\.".join(["([0-9]{1,20})"] * 6) + r"(?:\.[!-~]*)?")
_log = logging.getLogger("jobboard")


class History(NamedTuple):
    #: A hash of the cluster's name.
    name: int
    #: When the cluster was created, in Unix ms, and a random number. A restore keeps both. They are 0 until a node has them.
    began: int
    mark: int
    generation: int
    #: The index of the last committed configuration, and its number of voters.
    configuration: int
    voters: int
    text: str

    @property
    def birth(self) -> int:
        return max(self.began, (self.generation >> 20) * 1000)

    @property
    def identity(self) -> tuple[int, int, int]:
        """What stays when the members change."""
        return self.name, self.mark, self.generation

    def is_related(self, other: History) -> bool:
        return self.mark == other.mark if self.mark and other.mark else self.name == other.name

    def outdates(self, other: History) -> bool:
        """Whether `other` is an old copy of a sole voter."""
        return self.voters > 1 and other.voters == 1 and other.configuration < self.configuration

    def admits(self, other: History) -> bool:
        """Whether `other` is this cluster, which may have grown since."""
        is_equal = (self.name, self.generation) == (other.name, other.generation)
        keeps_mark = bool(other.mark) or not self.mark
        return is_equal and keeps_mark and self.is_related(other) and not self.outdates(other)

    def is_same(self, other: History) -> bool:
        return self.admits(other) and other.admits(self)

    def is_restore_of(self, other: History) -> bool:
        return self.is_related(other) and self.generation > other.generation

    def may_replace(self, other: History) -> bool:
        """Whether this could be `other`, re-created."""
        are_marked = bool(self.mark and other.mark)
        if (are_marked and self.mark == other.mark) or self.voters < other.voters:
            return False
        return self.birth > other.birth or (other.voters == 1 and are_marked)


@functools.lru_cache(maxsize=64)
def parse(text: str | None) -> History | None:
    if text is None or not (match := _TEXT.fullmatch(text)):
        return None
    name, began, mark, generation, configuration, voters = map(int, match.groups())
    return History(name, began, mark, generation, configuration, voters, text)


class Sighting(NamedTuple):
    """What an address has answered."""

    url: str
    history: History
    has_leader: bool = False


class _Side(list[Sighting]):
    """The answers of one cluster."""

    @property
    def history(self) -> History:
        return max((each.history for each in self), key=lambda history: history.configuration)

    @property
    def has_majority(self) -> bool:
        return 2 * len(self) > self.history.voters

    @property
    def is_alive(self) -> bool:
        return bool(self) and (self.has_majority or any(each.has_leader for each in self))

    def rank(self, rival: _Side) -> tuple[int, ...]:
        own, other = self.history, rival.history
        if own.is_related(other) and own.generation != other.generation:
            return self.is_alive, own.voters, own.generation
        return self.has_majority and own.voters > 1, own.voters


def choose(sightings: Iterable[Sighting]) -> Sighting:
    """The first address of the best cluster, with its latest history. Of equals, the first wins."""
    sides: list[_Side] = []
    for each in sightings:
        if side := next((side for side in sides if side.history.is_same(each.history)), None):
            side.append(each)
        else:
            sides.append(_Side([each]))
    best = functools.reduce(lambda best, side: side if side.rank(best) > best.rank(side) else best, sides)
    return best[0]._replace(history=best.history)


def is_settled(sightings: Sequence[Sighting], missing: int) -> bool:
    """Whether all answers are of one living cluster with several voters, which the missing ones can't outrank."""
    side = _Side(sightings)
    if not (side.is_alive and side.history.voters > 1 and all(each.history.is_same(side.history) for each in side)):
        return False
    # The missing ones may be the majority of another cluster, but only of a smaller one.
    return not missing or (side.has_majority and 2 * missing <= side.history.voters)


class Pin:
    """The cluster that a client stays with."""

    _lock = PerProcess(lambda: threading.RLock())

    def __init__(self) -> None:
        self.history: History | None = None
        #: Addresses that have answered for it.
        self.members: set[str] = set()
        #: Addresses whose latest answer was for another cluster.
        self.strangers: dict[str, History] = {}
        self._rehearsals: set[tuple[int, int, int]] = set()
        self._reported: set[tuple[int, int, int]] = set()

    def meet(self, url: str, text: str | None) -> History | None:
        """Records an answer's header, and returns its history if that is another cluster's. The first one is pinned."""
        if (pinned := self.history) is not None and text == pinned.text and url in self.members and url not in self.strangers:
            return None
        if (history := parse(text)) is None:
            return None
        with self._lock.get():
            pinned = self.history or history
            if not pinned.admits(history):
                self.strangers[url] = history
                return history
            self.history = history if history.configuration >= pinned.configuration else pinned
            self.members.add(url)
            self.strangers.pop(url, None)
        return None

    def may_follow(self, url: str, history: History) -> bool:
        """Whether the client would move to this other cluster if its own no longer answered."""
        if (pinned := self.history) is None:
            return True
        if history.is_restore_of(pinned):
            return url in self.members or history.identity not in self._rehearsals
        return url in self.members and history.may_replace(pinned)

    def decide(self, sightings: Sequence[Sighting], asked_for: History | None) -> str | None:
        """Takes the answers of all addresses, and returns one to use, if there is any.

        `asked_for`: the pin before they were asked. If another call has changed it since, they are too old to move it.
        """
        with self._lock.get():
            before = self.history
            left = _Side(each for each in sightings if before is not None and before.admits(each.history))
            candidates = [each for each in sightings if self.may_follow(each.url, each.history)]
            if before is not None and left:
                # A restore with one voter stops no node, and may well be a rehearsal.
                candidates = [each for each in candidates if each.history.is_restore_of(before) and each.history.voters > 1]
            best = choose(candidates) if candidates and not left.is_alive and before == asked_for else None
            if best is not None:
                self.history, self.members = best.history, set()
            own = [each.url for each in sightings if self.meet(each.url, each.history.text) is None]
            others = [each for each in sightings if each.url not in own]
            if _Side(each for each in sightings if each.url in own).is_alive:
                self._rehearsals.update(each.history.identity for each in others if each.url not in self.members)
        # Outside the lock, since a log handler may use a client.
        if best is not None and before is not None:
            how = "restored" if best.history.is_restore_of(before) else "re-created"
            _log.warning("the cluster was %s; continuing with it at %s", how, best.url)
        for each in others:
            self.report(each.url, each.history)
        return next(iter(own), None)

    def report(self, url: str, history: History) -> None:
        """Warns once for each cluster."""
        own = self.history
        if own is not None and not history.mark and history.admits(own) and time.time() * 1000 < own.began + 1000:
            # The node may be about to get the entry with the mark.
            return
        if own is not None and url in self.members and history.name == own.name and not (history.birth or history.configuration):
            # One of our nodes was emptied, and has no history yet.
            return
        with self._lock.get():
            is_new = history.identity not in self._reported
            self._reported.add(history.identity)
        if is_new:
            _log.warning("%s belongs to another cluster and is not used (%s)", url, self._contrast(history))

    def describe_strangers(self) -> str:
        """For the end of an error message."""
        strangers = self.strangers.copy().items()
        return "".join(f"; {url} has answered for another cluster ({self._contrast(history)})" for url, history in strangers)

    def _contrast(self, history: History) -> str:
        return f"its history is {history.text}, ours is {self.history and self.history.text}"
