"""The blocking client's HTTP/1.1.

It is our own because posts are a sixth faster than with `http.client`, the fastest library (see Benchmarks/python.md). And
unlike a library's, a request that falls silent can go on in another thread, while its caller sends copies.
"""

from __future__ import annotations

import math
import re
import select
import socket
import threading
import time
import weakref
from concurrent import futures
from contextlib import ExitStack, suppress
from urllib.parse import quote, urlsplit

from jobboard._core.attempts import Attempt, NoReply, Reply
from jobboard._core.flights import SLOWEST, TICK, Flight
from jobboard._core.proxies import Proxy, refusal
from jobboard._core.security import tls_context
from jobboard._http import lookups
from jobboard._http.transfers import Transfer

#: Idle connections that are kept per node. More can be in use.
_MAX_IDLE = 256
_MAX_HEAD_BYTES, _MAX_BYTES = 64 << 10, 256 << 20

_UNSAFE = re.compile(r'[^!"$-~]')
_STATUS = re.compile(r"HTTP/1\.([01])[ \t]+([1-9][0-9][0-9])\s")
_NAMES = "content-length|transfer-encoding|connection|date|location|idempotency-replayed|jobboard-(?:cluster|node|leader|sick)"
_FIELDS = re.compile(rf"\n({_NAMES}):[ \t]*((?:[^\r\n]*[^ \t\r\n])?)", re.ASCII | re.IGNORECASE)
#: The head of a node's answer to a write. Reading any other one takes several times as long.
_USUAL_HEAD = re.compile(
    r"HTTP/1\.1 (200|201) [a-zA-Z]+\r\nDate: ([A-Z][ -~]+ GMT)\r\nContent-Type: application/json\r\nCache-Control: no-store\r\n"
    r"X-Content-Type-Options: nosniff\r\nX-Request-Id: [!-~]+\r\nServer-Timing: [!-~]+\r\nContent-Length: ([0-9]{1,5})\r\n"
    r"Jobboard-Node: ([0-9]+)\r\nJobboard-Term: [0-9]+\r\nJobboard-Leader: ([0-9]+)\r\nJobboard-Cluster: ([!-~]+)\r\n\r\n"
)
_CHUNK = re.compile(r"([0-9a-fA-F]{1,16})[ \t]*(?:;|\r?\n)")
_END_OF_HEAD, _END_OF_LINE = re.compile(rb"\n\r?\n"), re.compile(rb"\n")


class _NotHTTP(OSError):
    def __init__(self, reason: str = "the connection closed without an HTTP answer") -> None:
        super().__init__(reason)


class _Reader:
    """Reads one answer."""

    def __init__(self, connection: socket.socket | Transfer, timeout: float) -> None:
        self._connection, self._end = connection, time.monotonic() + timeout
        self._first = connection.recv(65536)
        self._data, self._start = bytearray(self._first), 0

    def answer(self) -> tuple[Reply, bool]:
        """Also returns whether the connection can take another request."""
        if usual := _USUAL_HEAD.match(self._first.decode("latin-1")):
            code, date, size, node, leader, history = usual.groups()
            if len(body := self._first[usual.end() :]) == int(size):
                return Reply(int(code), body, date, history, node, leader), True
        if not b"HTTP/".startswith(self._data[:5]):
            raise _NotHTTP
        status = 100
        while status < 200:
            head = self._through(_END_OF_HEAD)
            if not (match := _STATUS.match(head)) or (status := int(match[2])) == 101:
                raise _NotHTTP
        found = _FIELDS.findall(head)
        fields = {name.lower(): value for name, value in found}
        if len(fields) < len(found):
            fields = {key: ",".join({value: 0 for name, value in found if name.lower() == key}) for key in fields}
        stays_open = match is not None and match[1] == "1" and "close" not in fields.get("connection", "").lower()
        if status in (204, 304):
            body = b""
        elif (coding := fields.get("transfer-encoding")) is not None:
            if coding.lower() != "chunked":
                raise _NotHTTP("the answer has an unknown transfer encoding")
            body = self._chunks()
        elif (length := fields.get("content-length")) is not None:
            if not length.isdecimal() or len(length) > 18:
                raise _NotHTTP("the answer has an invalid length")
            body = self._take(int(length))
        else:
            while self._receive():
                pass
            body, stays_open = bytes(self._data[self._start :]), False
        return Reply.of(status, body, fields), stays_open and self._start == len(self._data)

    def expect_tunnel(self) -> None:
        if not (match := _STATUS.match(self._through(_END_OF_HEAD))):
            raise _NotHTTP
        if not match[2].startswith("2"):
            raise _NotHTTP(refusal(int(match[2])))

    def _chunks(self) -> bytes:
        body = bytearray()
        while match := _CHUNK.match(self._through(_END_OF_LINE)):
            if not (size := int(match[1], 16)):
                # Trailers end like a head, and the last line break may be part of that end.
                self._start -= 1
                self._through(_END_OF_HEAD)
                return bytes(body)
            body += self._take(size)
            # A chunk that lacks a byte has taken the carriage return for it.
            if (end := self._through(_END_OF_LINE)) != "\r\n" and (end != "\n" or body.endswith(b"\r")):
                break
        raise _NotHTTP("the answer has an invalid chunk")

    def _through(self, end: re.Pattern[bytes]) -> str:
        start = searched = self._start
        while not (match := end.search(self._data, searched, start + _MAX_HEAD_BYTES)):
            searched = max(len(self._data) - 2, start)
            if len(self._data) - start >= _MAX_HEAD_BYTES:
                raise _NotHTTP("the answer's headers are too large")
            if not self._receive():
                raise _NotHTTP
        self._start = match.end()
        return self._data[start : self._start].decode("latin-1")

    def _take(self, count: int) -> bytes:
        start, self._start = self._start, self._start + count
        if self._start > _MAX_BYTES:
            raise _NotHTTP("the answer is too large")
        while len(self._data) < self._start:
            if not self._receive():
                raise _NotHTTP
        return bytes(self._data[start : self._start])

    def _receive(self) -> bool:
        if len(self._data) > _MAX_BYTES:
            raise _NotHTTP("the answer is too large")
        if time.monotonic() > self._end + len(self._data) / SLOWEST:
            raise TimeoutError
        self._data += (more := self._connection.recv(65536))
        return bool(more)


class Connections:
    """Those to one node, for any number of threads. `authorities`: the ones that they trust."""

    def __init__(self, node: str, authorities: str | None, proxy: Proxy | None = None) -> None:
        url = urlsplit(node)
        self.authorities, self._is_secure = authorities, url.scheme == "https"
        self._prefix, usual_port = quote(url.path, safe="/%!$&'()*+,;=:@"), 443 if self._is_secure else 80
        self._host, self._port = (url.hostname or "").replace("%25", "%", 1), usual_port if url.port is None else url.port
        # An IPv6 zone and a final dot are only for the resolver.
        self._name = self._host.partition("%")[0].rstrip(".")
        host = f"[{self._name}]" if ":" in self._name else self._name
        port = "" if self._port == usual_port else f":{self._port}"
        self._common = f"HTTP/1.1\r\nHost: {host}{port}\r\nUser-Agent: jobboard-python\r\nAccept-Encoding: identity\r\n"
        self._tunnel, self._has_proxy = b"", proxy is not None
        if proxy is not None:
            login = "".join(f"{name}: {value}\r\n" for name, value in proxy.headers.items())
            if self._is_secure:
                self._tunnel = f"CONNECT {host}:{self._port} HTTP/1.1\r\nHost: {host}:{self._port}\r\n{login}\r\n".encode()
            else:
                self._prefix, self._common = f"http://{host}{port}{self._prefix}", self._common + login
            self._host, self._port = proxy.host, proxy.port
        self._lookup = None if lookups.is_address(self._host) else lookups.Name(self._host, self._port)
        self._idle: list[socket.socket] = []
        #: Most requests repeat the head before them. This has what it was made of, and its bytes without the length.
        self._last_head: tuple[object, bytes] = None, b""
        self._is_closed = False
        weakref.finalize(self, _close_all, self._idle)

    def close(self) -> None:
        """Requests in flight keep their connections until they end."""
        self._is_closed = True
        _close_all(self._idle)

    def attempt(self, step: Attempt) -> Reply | NoReply | Flight:
        transfer = Transfer(step, self._message(step))
        if step.prompt is None or step.prompt >= step.connect_timeout:
            return self._complete(transfer, step.wait + min(step.connect_timeout, 1))
        if step.prompt and (result := self._advance(transfer, step.prompt, step.wait + step.prompt)) is not None:
            return result
        try:
            threading.Thread(target=self._fly, args=(transfer,), name="jobboard-request", daemon=True).start()
        except RuntimeError:
            # The interpreter is exiting, or the process may have no more threads.
            return self._complete(transfer, TICK) if step.prompt else NoReply("no thread for a copy", was_sent=False)
        return transfer

    def _fly(self, transfer: Transfer) -> None:
        result: Reply | NoReply = NoReply("the connection closed without an HTTP answer", was_sent=True)
        try:
            result = self._complete(transfer, TICK)
        finally:
            transfer.end(result)

    def _complete(self, transfer: Transfer, silence: float) -> Reply | NoReply:
        while not transfer.is_cancelled and not transfer.is_expired(now := time.monotonic()):
            connecting = transfer.began + transfer.step.connect_timeout - now
            if (result := self._advance(transfer, connecting, silence)) is not None:
                return result
            silence = TICK
        # The answer may have come while another thread kept the GIL.
        if transfer.was_sent and (result := self._advance(transfer, 0, 0.001)) is not None:
            return result
        transfer.cancel()
        transfer.drop()
        return NoReply("timed out", transfer.was_sent).through_proxy(self._has_proxy and not transfer.was_sent)

    def _advance(self, transfer: Transfer, connecting: float, silence: float) -> Reply | NoReply | None:
        """Returns None if the peer is silent for these seconds. The next call then goes on."""
        if (connection := transfer.connection) is None:
            try:
                transfer.is_reused = (connection := None if transfer.step.is_fresh else self._reuse()) is not None
                connection = transfer.connection = connection or self._connect(connecting)
            except (OSError, UnicodeError) as error:
                return None if is_timeout(error) else NoReply.of(error, was_sent=False).through_proxy(self._has_proxy)
            transfer.connected(time.monotonic())
        is_kept = False
        try:
            if connection.gettimeout() != silence:
                connection.settimeout(silence)
            transfer.send(connection)
            reply, stays_open = _Reader(transfer, math.inf).answer()
            if is_kept := transfer.is_whole and stays_open and not self._is_closed and len(self._idle) < _MAX_IDLE:
                self._idle.append(connection)
            return reply
        except OSError as error:
            if not (is_kept := is_timeout(error)):
                return NoReply.of(error, was_sent=True)
            transfer.measure()
            if transfer.is_silent(time.monotonic()):
                self._distrust(transfer, connection)
            return None
        finally:
            if not is_kept:
                transfer.drop()

    def _distrust(self, transfer: Transfer, connection: socket.socket) -> None:
        if self._lookup is not None:
            with suppress(OSError):
                self._lookup.note_silence(connection.getpeername())
        if transfer.is_reused:
            # The pool's other connections may lead to the same silent node.
            transfer.is_reused = False
            _close_all(self._idle)

    def _message(self, step: Attempt) -> bytes:
        known, head = self._last_head
        if (parts := (step.method, step.target, step.security.headers(step.headers))) != known:
            self._last_head = parts, (head := self._head(*parts))
        if (body := step.body or b"") or step.method in ("POST", "PUT"):
            return b"%sContent-Length: %d\r\n\r\n%s" % (head, len(body), body)
        return head + b"\r\n"

    def _head(self, method: str, target: str, headers: dict[str, str]) -> bytes:
        target = _UNSAFE.sub(lambda match: quote(match[0], errors="surrogatepass"), target)
        # The values have been checked where they come from.
        fields = "".join([f"{name}: {value}\r\n" for name, value in headers.items()])
        return f"{method} {self._prefix}{target} {self._common}{fields}".encode()

    def _reuse(self) -> socket.socket | None:
        while connection := _pop(self._idle):
            # One that has something to read was closed by the other side.
            if not wait_for_read(connection, 0):
                return connection
            connection.close()
        return None

    def _open(self, timeout: float) -> socket.socket:
        if (name := self._lookup) is None:
            return socket.create_connection((self._host, self._port), timeout)
        found = name.known
        with suppress(futures.TimeoutError):
            found = name.look_up().result(min(lookups.GRACE, timeout) if found else timeout)
        failure: OSError = TimeoutError()
        for family, kind, protocol, _, address in name.best_first(found):
            try:
                with ExitStack() as unless_connected:
                    connection = unless_connected.enter_context(socket.socket(family, kind, protocol))
                    connection.settimeout(timeout)
                    connection.connect(address)
                    unless_connected.pop_all()
                    return connection
            except OSError as error:
                if is_timeout(error):
                    name.note_silence(address)
                failure = error
        raise failure

    def _connect(self, timeout: float) -> socket.socket:
        connection = self._open(timeout)
        try:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if self._tunnel:
                connection.sendall(self._tunnel)
                _Reader(connection, timeout).expect_tunnel()
            if self._is_secure:
                return tls_context(self.authorities).wrap_socket(connection, server_hostname=self._name)
            return connection
        except BaseException:
            connection.close()
            raise


def is_timeout(error: Exception) -> bool:
    """That of a socket's own timer. The system's timeout has a number, and ends the connection."""
    return isinstance(error, TimeoutError) and error.errno is None


def wait_for_read(connection: socket.socket, seconds: float) -> bool:
    # Eventlet and Windows have no `poll`. Elsewhere, `select` fails for descriptors above 1023.
    if not hasattr(select, "poll"):
        return bool(select.select([connection], [], [], seconds)[0])
    poller = select.poll()
    poller.register(connection, select.POLLIN)
    return bool(poller.poll(1000 * seconds))


def _pop(idle: list[socket.socket]) -> socket.socket | None:
    try:
        return idle.pop()
    except IndexError:
        return None


def _close_all(idle: list[socket.socket]) -> None:
    while connection := _pop(idle):
        with suppress(OSError):
            connection.close()
