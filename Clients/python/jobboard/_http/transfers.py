"""The blocking client's attempts. Each begins in its caller's thread, and gets a thread of its own only if it falls silent."""

from __future__ import annotations

import socket
import struct
import sys
import time
from contextlib import suppress

from jobboard._core.attempts import Attempt
from jobboard._core.flights import Flight
from jobboard._core.security import is_of_tls

_PIECE = 64 << 10


def unacknowledged(descriptor: int) -> int:
    """The bytes in a socket's send buffer. That takes an upload at once, so only its draining shows progress."""
    if sys.platform == "linux":
        import fcntl
        import termios

        with suppress(OSError, ValueError):
            return int.from_bytes(fcntl.ioctl(descriptor, termios.TIOCOUTQ, bytes(4)), sys.byteorder)
    return 0


class Transfer(Flight):
    """It keeps what was sent and received, so that it can go on after a timeout of its socket."""

    connection: socket.socket | None = None
    #: False if the server has stopped reading.
    is_whole = True
    _sent = _replayed = 0

    def __init__(self, step: Attempt, message: bytes) -> None:
        super().__init__(step, time.monotonic())
        self._message = message
        self._pieces: list[bytes] = []

    def send(self, connection: socket.socket) -> None:
        """Sends the rest of the request, and lets `recv` begin again with the first byte of the answer."""
        self._replayed, message = 0, self._message
        try:
            while self._sent < len(message) and self.is_whole and not self.is_cancelled:
                self._sent += connection.send(message[self._sent : self._sent + _PIECE])
                if len(message) > _PIECE:
                    self.measure()
        except OSError as error:
            if not (isinstance(error, ConnectionError) or is_of_tls(error, "SSLEOFError")):
                raise
            # A server may refuse a request without reading all of it.
            self.is_whole = False

    def recv(self, most: int) -> bytes:
        if self._replayed == len(self._pieces):
            if self.is_cancelled or self.connection is None or (self._pieces and self.is_expired(time.monotonic())):
                raise TimeoutError
            self._pieces.append(piece := self.connection.recv(most))
            self.received(len(piece), time.monotonic())
        self._replayed += 1
        return self._pieces[self._replayed - 1]

    def measure(self) -> None:
        if self.connection is not None and not self.downloaded:
            self.delivered(self._sent - unacknowledged(self.connection.fileno()), time.monotonic())

    def drop(self) -> None:
        if (connection := self.connection) is not None:
            self.connection = None
            if self.is_cancelled and sys.platform != "win32":
                # With a reset, the rest of an upload isn't sent, and a node doesn't take it for a half-closed connection.
                with suppress(OSError):
                    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            connection.close()
