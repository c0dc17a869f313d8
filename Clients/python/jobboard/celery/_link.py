"""An open connection. It delivers messages only in the thread that drains it or runs its event loop."""

from __future__ import annotations

import atexit
import os
import socket
import threading
import time
from contextlib import suppress
from typing import Any
from weakref import WeakSet

from jobboard.celery import _celery
from jobboard.celery._channel import Channel
from jobboard.celery._claims import Claims, Delivery
from jobboard.celery._intake import Consumer, tag_of
from jobboard.celery._routes import Routes
from jobboard.celery._settings import Settings
from jobboard.errors import SessionExpired
from jobboard.models import Job
from kombu.exceptions import ConnectionError as Disconnected

#: Seconds for which one call delivers. The solo pool runs tasks within it, and acknowledges them afterwards.
_TURN = 0.05
_open: WeakSet[Link] = WeakSet()


@atexit.register
def _close_all() -> None:
    """Acknowledgements may still be on their way."""
    for link in list(_open):
        link.close()
        if not link.is_inherited:
            # One that has failed keeps the claims of running tasks.
            link.claims.close()


class _Waker:
    """Wakes an event loop."""

    def __init__(self, link: Link, hub: Any) -> None:
        self._link, self._hub, self._is_pending = link, hub, False
        self._reader, self._writer = socket.socketpair()
        self._reader.setblocking(False)
        hub.add_reader(self._reader, self._answer)
        # Before the loop looks at its pool, which would start a task whose claim was lost while the process was frozen.
        # Only there, since the loop has then passed on the acknowledgements of the tasks that have ended.
        hub.on_tick.add(link.check)

    def wake(self) -> None:
        if not self._is_pending:
            self._is_pending = True
            self._writer.send(b"!")

    def _answer(self) -> None:
        with self._link.lock, suppress(BlockingIOError):
            self._is_pending = False
            self._reader.recv(16)
        self._link.deliver()

    def close(self) -> None:
        self._hub.on_tick.discard(self._link.check)
        if self._reader.fileno() in self._hub.readers:
            self._hub.remove(self._reader)
        self._reader.close()
        self._writer.close()


class Link:
    def __init__(self, connection: Any, settings: Settings) -> None:
        #: kombu's connection, under the name that kombu expects.
        self.client = connection
        self.lock = threading.RLock()
        self.settings, self.routes, self.claims = settings, Routes(settings), Claims(settings, self.lock, self.on_lost)
        self.channels: list[Channel] = []
        self._arrival = threading.Condition(self.lock)
        self._waker: _Waker | None = None
        self._failure: Exception | None = None
        self._drainer: threading.Thread | None = None
        self._pid, self._is_closed = os.getpid(), False
        _open.add(self)

    @property
    def is_inherited(self) -> bool:
        return self._pid != os.getpid()

    @property
    def is_open(self) -> bool:
        return not self._is_closed and not self.is_inherited

    @property
    def has_claims(self) -> bool:
        return self.claims.are_ending or any(channel.intake.unacked for channel in list(self.channels))

    @property
    def is_deserted(self) -> bool:
        """Celery leaves an ended thread's consumer of `rpc://` results open, and a later thread gets the same queue."""
        try:
            return self._waker is None and self._drainer is not None and not self._drainer.is_alive()
        except RuntimeError:
            # From Python 3.13 on, an ended thread that `threading` didn't start says it this way.
            return True

    def attach(self, hub: Any) -> None:
        with self.lock:
            self.detach()
            self._waker = _Waker(self, hub)
            self.wake()

    def detach(self) -> None:
        with self.lock:
            if (waker := self._waker) is not None:
                self._waker = None
                waker.close()

    def wake(self) -> None:
        """The caller holds the lock."""
        self._arrival.notify_all()
        if self._waker is not None:
            self._waker.wake()

    def fail(self, error: Exception) -> None:
        """From any thread. The one that drains the connection raises the error."""
        with self.lock:
            self._failure = self._failure or error
            self.wake()

    def on_lost(self, job: Job) -> None:
        """Celery drops the tasks that it has prefetched only when its connection fails."""
        tag = tag_of(job)
        with self.lock:
            if self._is_closed or not any(channel.intake.settle(tag, None) for channel in list(self.channels)):
                return
            if tag not in _celery.running_tags():
                self.fail(SessionExpired(f"the claim of {job!r} is lost"))

    def check(self) -> None:
        if self._failure is None:
            with self.lock:
                oldest = [next(iter(channel.intake.unacked.values())) for channel in self.channels if channel.intake.unacked]
            # The heartbeats' thread may not have had its turn yet.
            if any(delivery.is_lost for delivery in oldest):
                for delivery in [each for channel in list(self.channels) for each in channel.intake.unacked.copy().values()]:
                    if delivery.is_lost:
                        self.on_lost(delivery.job)
        if self._failure is not None:
            self._give_up()
            raise self._failure

    def _is_due(self) -> bool:
        return any(channel.intake.is_due for channel in self.channels)

    def _take(self, kinds: tuple[bool, ...]) -> tuple[Channel, Delivery, Consumer] | None:
        with self.lock:
            for no_ack in kinds if self._failure is None else ():
                for channel in list(self.channels):
                    if taken := channel.intake.take(no_ack):
                        # Channels take turns. Not `sort`, during which other threads would see an empty list.
                        self.channels = [*(other for other in self.channels if other is not channel), channel]
                        return channel, *taken
        return None

    def deliver(self) -> bool:
        """Returns whether there was anything. Replies and events come one at a time, since their readers count the calls."""
        end, taken = time.monotonic() + _TURN, self._take((True, False))
        if taken is None:
            return False
        try:
            while taken is not None:
                channel, delivery, consumer = taken
                channel.deliver(delivery, consumer)
                # A green pool waits for a slot within the delivery, and a shutdown may have begun meanwhile.
                is_over = consumer.no_ack or time.monotonic() >= end or _celery.is_stopping()
                taken = None if is_over else self._take((False,))
        finally:
            with self.lock:
                if self._is_due():
                    self.wake()
        return True

    def drain(self, timeout: float | None) -> None:
        end = None if timeout is None else time.monotonic() + timeout
        self._drainer = threading.current_thread()
        while True:
            if self._is_closed and self._failure is None:
                raise Disconnected("the connection is closed")
            self.check()
            if self.deliver():
                return
            with self.lock:
                if self._failure is None and not self._is_closed and not self._is_due():
                    if end is not None and time.monotonic() >= end:
                        raise TimeoutError
                    self._arrival.wait(None if end is None else end - time.monotonic())

    def _give_up(self) -> None:
        """Tasks that are running keep their claims while the worker reconnects, so they don't run twice."""
        if not self._shut():
            return
        running, channels = _celery.surviving_tags(), list(self.channels)
        for channel in channels:
            channel.shut(keep=running)

        def finish() -> None:
            for channel in channels:
                self.routes.release(channel)
            was_running = True
            # In a warm shutdown, Celery acknowledges nothing until its last task has ended.
            while any(channel.intake.unacked for channel in channels) and (was_running or _celery.is_stopping()):
                was_running = any(_celery.running_tags() & channel.intake.unacked.copy().keys() for channel in channels)
                # The acknowledgement comes just after a task's end.
                time.sleep(1)
            self.claims.close()

        threading.Thread(target=finish, name="jobboard-closing", daemon=True).start()

    def _shut(self) -> bool:
        with self.lock:
            was_open, self._is_closed = not self._is_closed, True
            self.wake()
            self.detach()
            return was_open

    def close(self) -> None:
        # The sessions are the parent's, and so is the event loop's poller.
        if not self.is_inherited and self._shut():
            for channel in list(self.channels):
                channel.close()
            self.claims.close()
