"""The connection between a worker process and the process of an isolated run."""

from __future__ import annotations

import pickle
import socket
import threading
from contextlib import suppress
from typing import Any


class Channel:
    """Messages between two processes of one program, so pickle is safe here."""

    def __init__(self, connection: socket.socket) -> None:
        self.socket, self._received, self._sending = connection, bytearray(), threading.Lock()
        connection.settimeout(0.1)

    def send(self, message: object) -> None:
        data = pickle.dumps(message)
        left = memoryview(len(data).to_bytes(8, "big") + data)
        with self._sending:
            while left:
                with suppress(TimeoutError):
                    left = left[self.socket.send(left) :]

    def receive(self) -> Any:
        """Returns None if nothing has come after a moment. Raises OSError once the other side is gone."""
        data = self._received
        while len(data) < (end := 8 + int.from_bytes(data[:8], "big")):
            try:
                more = self.socket.recv(1 << 16)
            except TimeoutError:
                return None
            if not more:
                raise ConnectionResetError
            data += more
        message = pickle.loads(data[8:end])
        del data[:end]
        return message

    def has_more(self) -> bool:
        """Safe in a signal handler, also under gevent."""
        import fcntl
        import termios

        return bool(self._received) or any(fcntl.ioctl(self.socket, termios.FIONREAD, bytes(4)))
