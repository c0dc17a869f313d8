"""A connection's claims: the sessions that own them, and the thread that ends them in bulk."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from jobboard._client import Session
from jobboard._core.calls import DENIED, TRANSIENT, log
from jobboard._core.endings import Consume, Ending
from jobboard._core.outbox import Outbox
from jobboard.celery._messages import Address
from jobboard.celery._settings import Settings
from jobboard.errors import JobboardError, SessionExpired
from jobboard.models import Job

MAX_PER_CLAIM = 100
_MAX_PER_SESSION = 1000
#: Seconds between two reports, which lets acknowledgements gather.
_PACE = 0.005
#: Seconds until unused sessions are closed. Not all programs close their connections.
_IDLE = 10


@dataclass(eq=False)
class Delivery:
    """A claimed job, from its claim until its message is acknowledged or returned."""

    job: Job
    session: Session
    #: What a Celery worker has made of the message.
    request: object = None
    #: If its group has a rate: until when it may wait for a slot, by the monotonic clock.
    start_by: float | None = None

    @property
    def is_lost(self) -> bool:
        return not self.session.holds(self.job)


class Claims:
    def __init__(self, settings: Settings, lock: threading.RLock, on_lost: Callable[[Job], object]) -> None:
        self._settings, self._on_lost = settings, on_lost
        # The link's lock. With two, a finalizer that cancels a consumer could take them in the wrong order.
        self._changed = threading.Condition(lock)
        #: Each session's claims, including those that a request may bring.
        self._loads: dict[Session, int] = {}
        self._outbox = Outbox("acknowledge messages", (*TRANSIENT, *DENIED))
        self._endings: dict[Ending, Delivery] = {}
        self._has_thread = self.is_closed = False

    @property
    def are_ending(self) -> bool:
        return bool(self._endings)

    def claim(self, addresses: Sequence[Address], count: int, wait: float) -> list[Delivery]:
        session, jobs = self._reserve(count), []
        try:
            jobs = session.claim_next(count, wait=wait, boards=[each.board for each in addresses], name=addresses[0].name)
        finally:
            self._release(session, count - len(jobs))
        return [Delivery(job, session) for job in jobs]

    def _reserve(self, count: int) -> Session:
        with self._changed:
            self._changed.wait_for(lambda: len(self._endings) < _MAX_PER_SESSION or self.is_closed)
            if self.is_closed:
                raise SessionExpired("the connection is closed")
            session = next((each for each, load in self._loads.items() if load + count <= _MAX_PER_SESSION), None)
            session = session or self._settings.client.session(ttl=self._settings.ttl, on_lost=self._on_lost)
            self._loads[session] = self._loads.get(session, 0) + count
            if not self._has_thread:
                threading.Thread(target=self._run, name="jobboard-acks", daemon=True).start()
                self._has_thread = True
            return session

    def _release(self, session: Session, count: int) -> None:
        with self._changed:
            if session in self._loads:
                self._loads[session] -= count

    def drop(self, delivery: Delivery) -> None:
        """For a claim that is lost."""
        self._release(delivery.session, 1)

    def end(self, delivery: Delivery, ending: Ending) -> None:
        with self._changed:
            if not self.is_closed:
                self._endings[ending] = delivery
                self._outbox.waiting.append(ending)
                self._changed.notify_all()

    def flush(self) -> None:
        with self._changed:
            self._changed.wait_for(lambda: not self._endings, self._settings.client._cluster.timeout)

    def close(self) -> None:
        """Sends what is left to send, and abandons all other claims."""
        self.flush()
        with self._changed:
            self.is_closed = True
            sessions, self._loads, unsent, self._endings = self._loads, {}, self._endings, {}
            self._changed.notify_all()
        for ending in unsent:
            _report(ending, "the cluster did not answer before the connection was closed")
        for session in sessions:
            session.close()

    def _run(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._endings or self.is_closed, _IDLE)
                if self.is_closed or not (self._endings or any(self._loads.values())):
                    sessions, self._loads, self._has_thread = self._loads, {}, False
                    break
                batch = {ending: self._endings[ending] for ending in self._outbox.take()}
            if batch:
                self._send(batch)
                time.sleep(self._outbox.pause or _PACE)
        for session in sessions:
            session.close()

    def _send(self, batch: dict[Ending, Delivery]) -> None:
        try:
            errors = self._settings.client.finish(batch)
        except Exception as error:
            log.exception("can't acknowledge messages")
            errors = dict.fromkeys(batch, JobboardError(str(error)))
        with self._changed:
            again = self._outbox.settle(errors)
            for ending, delivery in batch.items():
                if ending in again:
                    delivery.session._keep([delivery.job])
                elif self._endings.pop(ending, None) is not None:
                    self.drop(delivery)
            self._changed.notify_all()
        for ending in errors.keys() - again:
            _report(ending, errors[ending])


def _report(ending: Ending, reason: object) -> None:
    if isinstance(ending, Consume):
        log.warning("can't acknowledge %r, so it may be delivered again: %s", ending.claim, reason)
