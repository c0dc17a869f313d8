"""Waiting for jobs to end. A few waits have a request each, and all further ones share their board's events.

As in `sharing`, nothing locks: each change is one atomic operation, and a signal that is missed only costs time.
"""

from __future__ import annotations

import copy
import math
import random
import time
from collections import deque
from contextlib import suppress
from typing import ClassVar

from jobboard._core import calls
from jobboard._core.attempts import WHERE, Signal, Wait
from jobboard._core.calls import Background, Call, Request
from jobboard._core.cluster import Cluster
from jobboard.errors import JobboardError, Unavailable
from jobboard.models import Job

#: Of one process or event loop: the waits with a request of their own, the reads for the others, and the boards that are watched.
MAX_ALONE, _MAX_READS, _MAX_FEEDS = 32, 16, 16
#: Seconds between two reads of a job: while its board is watched, and otherwise.
_RECHECK, _POLL = 60, 1


def has_ended(job: Job) -> bool:
    return job.state in ("COMPLETE", "TRASHED")


def wait(cluster: Cluster, board: str, uuid: str, end: float) -> Call[Job]:
    """Returns the job once it has ended, or as it is at `end`."""
    key, path = ((yield WHERE)[0], cluster.nodes, cluster.timeout), f"/v1/boards/{board}/jobs/{uuid}"
    waits, waiter = _SharedWaits.all.get(key) or _SharedWaits.all.setdefault(key, _SharedWaits()), Signal()
    waits.members.add(waiter)
    try:
        if len(waits.members) > MAX_ALONE:
            return (yield from waits.wait(cluster, board, uuid, path, waiter, end))
        while True:
            job = Job.from_json((yield from calls.send(cluster, Request("GET", path, {}, wait_until=end))))
            if has_ended(job) or time.monotonic() >= end:
                return job
    finally:
        waits.members.discard(waiter)
        if not waits.members and _SharedWaits.all.get(key) is waits:
            _SharedWaits.all.pop(key, None)


class _Feed:
    """Wakes the waiters of one board when their jobs may have ended."""

    def __init__(self) -> None:
        self.waiters: dict[Signal, str] = {}
        #: It misses no event from now on.
        self.is_live = False
        self.ended_at = math.inf

    def run(self, cluster: Cluster, board: str) -> Call[None]:
        fields = {"kinds": "CONSUMED,TRASHED,PURGED", "limit": 1000, "from": None}
        try:
            while self.waiters:
                request = Request("GET", f"/v1/boards/{board}/events", fields, wait_until=math.inf if self.is_live else None)
                page = yield from calls.send(cluster, request)
                fields["from"], is_first, self.is_live = page["cursor"], not self.is_live, True
                uuids = {event.get("uuid") or event.get("job") for event in page["events"]}
                for waiter, uuid in self.waiters.copy().items():
                    if is_first or uuid in uuids:
                        waiter.set()
        finally:
            self.is_live, self.ended_at = False, time.monotonic()
            for waiter in self.waiters.copy():
                waiter.set()


class _SharedWaits:
    all: ClassVar[dict[object, _SharedWaits]] = {}

    def __init__(self) -> None:
        self.members: set[Signal] = set()
        self._feeds: dict[str, _Feed] = {}
        self._slots = [None] * _MAX_READS
        self._queue: deque[Signal] = deque()
        #: When a read last found the cluster unavailable for a whole timeout.
        self._outage: tuple[float, JobboardError] | None = None

    def wait(self, cluster: Cluster, board: str, uuid: str, path: str, waiter: Signal, end: float) -> Call[Job]:
        feed = None
        try:
            while True:
                if feed is None or feed.ended_at < math.inf:
                    if feed is not None:
                        feed.waiters.pop(waiter, None)
                    feed = yield from self._join(cluster, board, uuid, waiter)
                    if feed is not None and not feed.is_live and feed.ended_at == math.inf:
                        # It wakes all when it has begun, and a read before that would have to be repeated.
                        yield Wait(waiter, max(min(_POLL, end - time.monotonic()), 0))
                waiter.is_set = False
                pause = _RECHECK if feed is not None and feed.is_live else _POLL
                if has_ended(job := (yield from self._read(cluster, path))) or (rest := end - time.monotonic()) <= 0:
                    return job
                yield Wait(waiter, min(pause * random.uniform(0.5, 1), rest))
        finally:
            if feed is not None:
                feed.waiters.pop(waiter, None)

    def _join(self, cluster: Cluster, board: str, uuid: str, waiter: Signal) -> Call[_Feed | None]:
        now = time.monotonic()
        # One that has failed isn't tried again at once, since a proxy may refuse the route.
        for name, each in self._feeds.copy().items():
            if now > each.ended_at + _POLL:
                self._feeds.pop(name, None)
        if board not in self._feeds and len(self._feeds) >= _MAX_FEEDS:
            return None
        feed = self._feeds.setdefault(board, new := _Feed())
        feed.waiters[waiter], waiter.is_set = uuid, False
        if feed is new and not (yield Background(feed.run(cluster, board))):
            feed.ended_at = now
        return feed

    def _read(self, cluster: Cluster, path: str) -> Call[Job]:
        queued = time.monotonic()
        yield from self._take_slot()
        try:
            # Otherwise each would wait for the timeouts of all before it.
            if (outage := self._outage) is not None and outage[0] > queued:
                raise copy.copy(outage[1])
            try:
                return Job.from_json((yield from calls.get(cluster, path)))
            except Unavailable as error:
                if not calls.is_of_archive(error):
                    self._outage = time.monotonic(), copy.copy(error)
                raise
        finally:
            self._slots.append(None)
            self._wake_next()

    def _take_slot(self) -> Call[None]:
        turn = Signal()
        turn.is_set = True
        try:
            while True:
                with suppress(IndexError):
                    return self._slots.pop()
                if turn.is_set:
                    turn.is_set = False
                    self._queue.append(turn)
                if not self._slots:
                    yield Wait(turn, 5 * _POLL)
        finally:
            # It marks a turn that is no longer wanted. One that came too late is passed on.
            turn.is_set = True
            if self._slots:
                self._wake_next()

    def _wake_next(self) -> None:
        with suppress(IndexError):
            while (turn := self._queue.popleft()).is_set:
                pass
            turn.set()
