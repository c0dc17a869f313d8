"""Looks up host names in threads of its own, so that neither a full thread pool nor a hung resolver holds up a heartbeat."""

from __future__ import annotations

import ipaddress
import socket
import threading
import time
from concurrent.futures import Future
from typing import Any

#: Seconds that a look-up gets before the addresses of the last one are used.
GRACE = 0.1


def is_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host.partition("%")[0])
    except ValueError:
        return False
    return True


class Name:
    """For one process. Concurrent callers share a look-up."""

    def __init__(self, host: str, port: int) -> None:
        self._host, self._port = host, port
        #: The last result of `getaddrinfo`.
        self.known: list[Any] = []
        self._latest: Future[list[Any]] | None = None
        #: When each address was last silent, by the monotonic clock.
        self._silent_at: dict[object, float] = {}

    def note_silence(self, address: object) -> None:
        """A frozen node still accepts connections, so only its silence tells that another address is better."""
        known = {each[4] for each in self.known}
        self._silent_at = {each: at for each, at in self._silent_at.items() if each in known} | {address: time.monotonic()}

    def best_first(self, found: list[Any]) -> list[Any]:
        return sorted(found, key=lambda each: self._silent_at.get(each[4], 0))

    def look_up(self) -> Future[list[Any]]:
        if (future := self._latest) is None or future.done():
            future = Future()
            # So that no caller can cancel it for the others.
            future.set_running_or_notify_cancel()
            try:
                threading.Thread(target=self._run, args=(future,), name="jobboard-lookup", daemon=True).start()
            except RuntimeError:
                self._run(future)
            self._latest = future
        return future

    def _run(self, future: Future[list[Any]]) -> None:
        try:
            self.known = socket.getaddrinfo(self._host, self._port, 0, socket.SOCK_STREAM)
        except Exception as error:
            if not (self.known and isinstance(error, socket.gaierror) and error.errno == socket.EAI_AGAIN):
                self.known = []
                return future.set_exception(error)
        return future.set_result(self.known)
