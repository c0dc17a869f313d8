"""Claims jobs for a channel's consumers, in threads, and keeps them until they are delivered and acknowledged.

A task whose group has a rate never enters Celery's prefetch buffer. It waits here for a free slot, and those behind it wait too.
If none is free in time, it goes back to the cluster, and for a while the worker claims only what it can start in time.
"""

from __future__ import annotations

import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Protocol

from jobboard._core.calls import DENIED, TRANSIENT, WAIT_SLICE, log
from jobboard._core.endings import Abandon, Ending
from jobboard.celery import _celery
from jobboard.celery._claims import MAX_PER_CLAIM, Claims, Delivery
from jobboard.celery._messages import Address
from jobboard.celery._rates import Pace, Rates
from jobboard.celery._routes import Routes
from jobboard.celery._settings import Settings
from jobboard.errors import SessionExpired
from jobboard.models import Job

_BOARDS_PER_CLAIM = 16
#: Seconds that a task with a rate may wait for a slot. Short tasks ahead of it end within that, and keep their prefetch.
_LONGEST_WAIT = 0.05
#: Tasks that are then claimed only if they can start in time. Not a time, which could pass before the group's next turn.
_REST = 1000
#: Seconds between two looks at the slots. Celery doesn't tell its broker when a task ends that was acknowledged early.
_FIRST_LOOK, _LAST_LOOK = 0.001, 0.1
#: What one thread claims from, and whether that needs no acknowledgements.
_Source = tuple[tuple[Address, ...], bool]


class Shared(Protocol):
    """What a channel sees of its `Link`."""

    lock: threading.RLock
    settings: Settings
    routes: Routes
    claims: Claims
    channels: list[Any]

    @property
    def is_inherited(self) -> bool: ...
    @property
    def is_deserted(self) -> bool: ...
    @property
    def has_claims(self) -> bool: ...
    def wake(self) -> None: ...
    def fail(self, error: Exception) -> None: ...
    def on_lost(self, job: Job) -> None: ...


@dataclass(frozen=True)
class Consumer:
    queue: str
    address: Address
    no_ack: bool
    callback: Callable[[Any], object] | None


def tag_of(job: Job) -> str:
    return f"{job.uuid}.{job.fence}"


class Intake:
    """The link's lock guards it. A finalizer can cancel a consumer at any point, so loops run over copies."""

    def __init__(self, link: Shared) -> None:
        self._link = link
        self._has_room = threading.Condition(link.lock)
        self.prefetch_count = 0
        self._consumers: dict[str, Consumer] = {}
        self._by_address: dict[Address, list[Consumer]] = {}
        #: None if the consumers have changed since the threads were started.
        self._wanted: set[_Source] | None = set()
        self._claiming: set[_Source] = set()
        #: Claimed and not yet delivered, by `no_ack`. As in AMQP, the prefetch count doesn't hold those back.
        self._waiting: dict[bool, deque[tuple[Delivery, Address]]] = {False: deque(), True: deque()}
        #: By delivery tag.
        self.unacked: dict[str, Delivery] = {}
        #: From `take` until Celery has counted the task.
        self.is_delivering = False
        self._rates, self._pace = Rates(link.settings.client), Pace()
        #: Whether a task with a rate may be waiting, and what is left of `_REST`.
        self._has_rated, self._rest = False, 0

    def add(self, tag: str, consumer: Consumer) -> None:
        with self._link.lock:
            self._consumers[tag] = consumer
            self._reset()

    def cancel(self, tag: str | None = None) -> None:
        """Cancels one consumer, or all. Delivered messages can still be acknowledged."""
        with self._link.lock:
            self._consumers = {key: each for key, each in self._consumers.copy().items() if tag not in (None, key)}
            self._reset()
            for delivery, address in self._take_waiting():
                self._accept(delivery, address)

    def _take_waiting(self) -> list[tuple[Delivery, Address]]:
        taken = []
        for waiting in self._waiting.values():
            while waiting:
                taken.append(waiting.popleft())
        return taken

    def _reset(self) -> None:
        by_address: dict[Address, list[Consumer]] = {}
        for consumer in self._consumers.copy().values():
            by_address.setdefault(consumer.address, []).append(consumer)
        self._by_address, self._wanted = by_address, None
        self._has_room.notify_all()
        self._link.wake()

    def set_prefetch_count(self, count: int) -> None:
        with self._link.lock:
            self.prefetch_count = count
            self._made_room()

    def _made_room(self) -> None:
        self._has_room.notify_all()
        if self._waiting[False]:
            self._link.wake()

    def _accept(self, delivery: Delivery, address: Address) -> None:
        if consumers := self._by_address.get(address):
            self._waiting[consumers[0].no_ack].append((delivery, address))
            self._has_rated |= delivery.start_by is not None
        else:
            self._link.claims.end(delivery, Abandon(delivery.job, unstarted=True))

    def _may_deliver(self, no_ack: bool) -> bool:
        if not (waiting := self._waiting[no_ack]) or (not no_ack and 0 < self.prefetch_count <= len(self.unacked)):
            return False
        return waiting[0][0].start_by is None or self._free_slots() > 0

    def _free_slots(self) -> int:
        slots = _celery.slots(self)
        return MAX_PER_CLAIM if slots is None else slots - self.is_delivering - _celery.taken_slots()

    @property
    def is_due(self) -> bool:
        """Whether `take` has something to do."""
        return self._wanted is None or self._may_deliver(True) or self._may_deliver(False)

    def take(self, no_ack: bool) -> tuple[Delivery, Consumer] | None:
        """The next job to deliver."""
        if self._wanted is None:
            self._start_threads()
        while self._may_deliver(no_ack):
            delivery, address = self._waiting[no_ack].popleft()
            consumers = self._by_address.get(address)
            if no_ack or not self.prefetch_count or delivery.is_lost:
                self._has_room.notify_all()
            if delivery.is_lost:
                self._link.claims.drop(delivery)
            elif not consumers:
                self._accept(delivery, address)
            else:
                # Consumers of one queue take turns.
                consumers.append(consumer := consumers.pop(0))
                self.unacked[tag_of(delivery.job)], self.is_delivering = delivery, True
                return delivery, consumer
        return None

    def settle(self, tag: str, ending: Callable[[Job], Ending] | None) -> bool:
        """Returns whether the message was unacknowledged. Without `ending`, its claim is lost."""
        with self._link.lock:
            if (delivery := self.unacked.pop(tag, None)) is None:
                return False
            if ending is None:
                self._link.claims.drop(delivery)
            else:
                self._link.claims.end(delivery, ending(delivery.job))
            self._made_room()
            return True

    def _start_threads(self) -> None:
        """Not until the connection is drained, since consumers are added one by one and a waiting claim can't be changed."""
        wanted: set[_Source] = set()
        self._wanted = wanted
        kinds = {address: consumers[0].no_ack for address, consumers in self._by_address.items()}
        for no_ack in (False, True):
            wanted.update(((each,), no_ack) for each in kinds if each.name is not None and kinds[each] == no_ack)
            boards = [each for each in kinds if each.name is None and kinds[each] == no_ack]
            wanted.update((tuple(boards[at : at + _BOARDS_PER_CLAIM]), no_ack) for at in range(0, len(boards), _BOARDS_PER_CLAIM))
        for source in wanted - self._claiming:
            threading.Thread(target=self._claim, args=(source,), name="jobboard-claims", daemon=True).start()
            self._claiming.add(source)

    def _room(self, source: _Source) -> int:
        """Waits for room. Returns 0 once the thread is not needed.

        A waiting claim reserves nothing, or an empty queue would starve the others. `take` holds back any excess.
        """
        no_ack, began = source[1], time.monotonic()
        with self._link.lock:
            while source in (self._wanted or ()):
                if self._link.is_deserted:
                    # Until the connection is drained again.
                    self._wanted = None
                    for delivery, _ in self._take_waiting():
                        self._link.claims.end(delivery, Abandon(delivery.job, unstarted=True))
                    break
                limit = MAX_PER_CLAIM if no_ack or not self.prefetch_count else self.prefetch_count - len(self.unacked)
                room, pause = limit - len(self._waiting[no_ack]), float(WAIT_SLICE)
                if not no_ack and (self._has_rated or self._rest):
                    room = min(room, self._room_under_rates())
                    pause = min(max((time.monotonic() - began) / 20, _FIRST_LOOK), _LAST_LOOK)
                if room > 0:
                    return min(room, MAX_PER_CLAIM)
                self._has_room.wait(pause)
            self._claiming.discard(source)
            return 0

    def _room_under_rates(self) -> int:
        """There is none until the waiting tasks with a rate have started or gone back."""
        waiting = self._waiting[False]
        deadlines = [delivery.start_by for delivery, _ in waiting.copy() if delivery.start_by is not None]
        if not deadlines:
            self._has_rated = False
            if not self._rest:
                return MAX_PER_CLAIM
            ahead = int(self._pace.per_second(_celery.started_tasks(), time.monotonic()) * _LONGEST_WAIT / 2)
            return self._free_slots() + ahead - len(waiting)
        if self._may_deliver(False):
            self._link.wake()
        elif time.monotonic() >= min(deadlines):
            self._give_back_rated()
        return 0

    def _give_back_rated(self) -> None:
        self._rest = _REST
        for delivery, address in self._take_waiting():
            if delivery.start_by is None:
                self._accept(delivery, address)
            else:
                self._link.claims.end(delivery, Abandon(delivery.job, unstarted=True))
        self._link.wake()
        # Or the next claim could overtake them in a fifo group.
        self._link.claims.flush()

    def _mark_rated(self, claimed: list[Delivery]) -> None:
        start_by = time.monotonic() + _LONGEST_WAIT
        for delivery in claimed:
            if delivery.job.group is not None and _celery.slots(self) is not None and self._rates.apply_to(delivery.job):
                delivery.start_by = start_by

    def _notice_losses(self, claimed: list[Delivery]) -> None:
        """A job that was released can come back before a heartbeat reports it, and then both copies would run."""
        if again := {delivery.job.uuid for delivery in claimed if delivery.job.claims > 1}:
            for delivery in list(self.unacked.values()):
                if delivery.job.uuid in again:
                    self._link.on_lost(delivery.job)

    def _claim(self, source: _Source) -> None:
        addresses = {address.board: address for address in source[0]}
        # A green pool takes commands on a connection of their own, which Celery doesn't open again if it alone fails.
        is_for_commands = ".pidbox#" in (source[0][0].name or "")
        while count := self._room(source):
            try:
                claimed = self._link.claims.claim(source[0], count, WAIT_SLICE)
            except Exception as error:
                if self._link.claims.is_closed:
                    return
                # A new connection would give up the claims, which outlast a short outage.
                may_wait = isinstance(error, (*TRANSIENT, SessionExpired)) and (is_for_commands or self._link.has_claims)
                # One forbidden queue, or a token that is being replaced, must not end all workers.
                if may_wait or (isinstance(error, DENIED) and _celery.is_worker()):
                    log.warning("can't claim jobs: %s", error)
                else:
                    self._link.fail(error)
                time.sleep(1)
                continue
            if claimed:
                if not source[1]:
                    self._mark_rated(claimed)
                with self._link.lock:
                    self._rest = max(self._rest - len(claimed), 0)
                    self._notice_losses(claimed)
                    for delivery in claimed:
                        self._accept(delivery, addresses[delivery.job.board])
                    self._link.wake()
