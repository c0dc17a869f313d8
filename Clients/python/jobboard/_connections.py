"""The blocking client's HTTP/1.1. A library's way of sending and reading costs more than all the rest of a call."""

from __future__ import annotations

import re
import select
import socket
import ssl
import time
import weakref
from contextlib import suppress
from urllib.parse import quote, urlsplit

from jobboard._core.attempts import Attempt, NoReply, Reply
from jobboard._core.proxies import Proxy, refusal
from jobboard._core.security import tls_context

#: Idle connections that are kept per node. More can be in use.
_MOST_IDLE = 256
_MOST_HEAD_BYTES, _MOST_BYTES = 64 << 10, 256 << 20
#: Bytes per second. An answer may outlast its timeout only while it arrives faster.
_SLOWEST = 16 << 10

_UNSAFE = re.compile(r'[^!"$-~]')
_STATUS = re.compile(r"HTTP/1\.([01])[ \t]+([1-9][0-9][0-9])\s")
_NAMES = "content-length|transfer-encoding|connection|date|jobboard-(?:cluster|node|leader)"
_FIELDS = re.compile(rf"\n({_NAMES}):[ \t]*((?:[^\r\n]*[^ \t\r\n])?)", re.ASCII | re.IGNORECASE)
_CHUNK = re.compile(r"([0-9a-fA-F]{1,16})[ \t]*(?:;|\r?\n)")
_END_OF_HEAD, _END_OF_LINE = re.compile(rb"\n\r?\n"), re.compile(rb"\n")


class _NotHTTP(OSError):
    def __init__(self, reason: str = "the connection closed without an HTTP answer") -> None:
        super().__init__(reason)


class _Reader:
    """Reads one answer."""

    def __init__(self, connection: socket.socket, timeout: float) -> None:
        self._connection, self._end = connection, time.monotonic() + timeout
        self._data = bytearray(connection.recv(65536))
        self._start = 0

    def answer(self) -> tuple[Reply, bool]:
        """Also returns whether the connection can take another request."""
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
        while not (match := end.search(self._data, searched, start + _MOST_HEAD_BYTES)):
            searched = max(len(self._data) - 2, start)
            if len(self._data) - start >= _MOST_HEAD_BYTES:
                raise _NotHTTP("the answer's headers are too large")
            if not self._receive():
                raise _NotHTTP
        self._start = match.end()
        return self._data[start : self._start].decode("latin-1")

    def _take(self, count: int) -> bytes:
        start, self._start = self._start, self._start + count
        if self._start > _MOST_BYTES:
            raise _NotHTTP("the answer is too large")
        while len(self._data) < self._start:
            if not self._receive():
                raise _NotHTTP
        return bytes(self._data[start : self._start])

    def _receive(self) -> bool:
        if len(self._data) > _MOST_BYTES:
            raise _NotHTTP("the answer is too large")
        if time.monotonic() > self._end + len(self._data) / _SLOWEST:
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
        self._idle: list[socket.socket] = []
        self._is_closed = False
        weakref.finalize(self, _close_all, self._idle)

    def close(self) -> None:
        """Requests in flight keep their connections until they end."""
        self._is_closed = True
        _close_all(self._idle)

    def attempt(self, step: Attempt) -> Reply | NoReply:
        message = self._message(step)
        try:
            connection = self._reuse() or self._connect(step.connect_timeout)
        except (OSError, UnicodeError) as error:
            return NoReply.of(error, was_sent=False).through_proxy(self._has_proxy)
        is_kept = False
        try:
            if connection.gettimeout() != step.timeout:
                connection.settimeout(step.timeout)
            is_whole = True
            try:
                connection.sendall(message)
            except (ConnectionError, ssl.SSLEOFError):
                # A server may refuse a request without reading all of it.
                is_whole = False
            reply, stays_open = _Reader(connection, step.timeout).answer()
            is_kept = is_whole and stays_open and not self._is_closed and len(self._idle) < _MOST_IDLE
            return reply
        except OSError as error:
            return NoReply.of(error, was_sent=True)
        finally:
            if is_kept:
                self._idle.append(connection)
            else:
                connection.close()

    def _message(self, step: Attempt) -> bytes:
        target = _UNSAFE.sub(lambda match: quote(match[0], errors="surrogatepass"), step.target)
        head = f"{step.method} {self._prefix}{target} {self._common}"
        # The values have been checked where they come from.
        for name, value in step.security.headers(step.headers).items():
            head += f"{name}: {value}\r\n"
        body = step.body or b""
        if body or step.method in ("POST", "PUT"):
            head += f"Content-Length: {len(body)}\r\n"
        return f"{head}\r\n".encode() + body

    def _reuse(self) -> socket.socket | None:
        while connection := _pop(self._idle):
            # One that has something to read was closed by the other side.
            if not wait_for_read(connection, 0):
                return connection
            connection.close()
        return None

    def _connect(self, timeout: float) -> socket.socket:
        connection = socket.create_connection((self._host, self._port), timeout)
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
