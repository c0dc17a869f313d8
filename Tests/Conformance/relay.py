"""An HTTP proxy in front of a node, where a test decides what becomes of each request."""

import http.client
import select
import socket
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from functools import cached_property
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, NamedTuple

import pytest
from Conformance.board import TIMEOUT
from Conformance.differences import differs
from Conformance.driver import Driver
from Harness.cluster import Cluster

#: A slow transfer moves this many bytes in each tick of this many seconds.
PIECE, TICK = 16 << 10, 0.02


class Answer(NamedTuple):
    status: int
    headers: dict[str, str]
    body: bytes


class Request(BaseHTTPRequestHandler):
    """Its methods raise `ConnectionError` once the client has hung up, which ends the test's function."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "Relay"

    @property
    def is_claim(self) -> bool:
        """One that has a request of its own, unlike those in exchanges."""
        return self.path.endswith("/claim")

    @property
    def is_heartbeat(self) -> bool:
        return self.command == "PUT" and self.path.startswith("/v1/sessions/")

    @cached_property
    def body(self) -> bytes:
        return self.read()

    def read(self, *, slowly: bool = False) -> bytes:
        if "Expect" in self.headers:
            self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        size, body = int(self.headers.get("Content-Length", 0)), b""
        while len(body) < size:
            if not (piece := self.rfile.read(min(size - len(body), PIECE if slowly else size))):
                raise ConnectionError
            body += piece
            if slowly:
                self.server.is_closed.wait(TICK)
        self.body = body
        return body

    def ask_node(self) -> Answer:
        headers = {name: value for name, value in self.headers.items() if name != "Expect"}
        with closing(http.client.HTTPConnection("127.0.0.1", self.server.node_port, timeout=TIMEOUT)) as node:
            node.request(self.command, self.path, self.body or None, headers)
            reply = node.getresponse()
            kept = {name: value for name, value in reply.getheaders() if name.startswith(("Jobboard-", "Idempotency-"))}
            return Answer(reply.status, kept, reply.read())

    def answer(self, answer: Answer) -> None:
        self._send_head(answer.status, answer.headers | {"Content-Length": str(len(answer.body))})
        self.wfile.write(answer.body)

    def pass_on(self) -> None:
        self.answer(self.ask_node())

    def answer_slowly(self, answer: Answer, until: Callable[[], object], begun: Callable[[], object] = lambda: None) -> None:
        """Spaces flow before the body. `begun` is called once the client must have read some, since no buffer takes them all."""
        self._send_head(answer.status, answer.headers | {"Transfer-Encoding": "chunked"})
        self._send_chunk(b" " * (32 * PIECE))
        begun()
        while not until():
            self.wait(TICK)
            self._send_chunk(b" " * (PIECE // 4))
        self._send_chunk(answer.body)
        self._send_chunk(b"")

    def wait(self, seconds: float) -> None:
        _ = self.body
        # A client sends nothing while it is owed an answer.
        if select.select([self.connection], [], [], seconds)[0] or self.server.is_closed.is_set():
            raise ConnectionError

    def wait_for(self, condition: Callable[[], object]) -> None:
        while not condition():
            self.wait(TICK)

    def stay_silent(self) -> None:
        self.wait_for(lambda: False)

    def _send_head(self, status: int, headers: dict[str, str]) -> None:
        self.send_response_only(status)
        for header in headers.items():
            self.send_header(*header)
        self.end_headers()

    def _send_chunk(self, data: bytes) -> None:
        self.wfile.write(b"%x\r\n%s\r\n" % (len(data), data))

    def handle_expect_100(self) -> bool:
        """`read` asks for the body, so that a silent node doesn't."""
        return True

    def _serve(self) -> None:
        # One object serves all requests of a connection.
        vars(self).pop("body", None)
        self.server.serve(self)

    do_GET = do_POST = do_PUT = do_DELETE = _serve


class Relay(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, cluster: Cluster, serve: Callable[[Request], object]) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        self.serve, self.node_port = serve, cluster.nodes[1]["http_port"]
        self.url, self.is_closed = f"http://127.0.0.1:{self.server_port}", threading.Event()
        threading.Thread(target=self.serve_forever, args=(TICK,), daemon=True).start()

    def server_bind(self) -> None:
        for buffer in socket.SO_RCVBUF, socket.SO_SNDBUF:
            self.socket.setsockopt(socket.SOL_SOCKET, buffer, 4 * PIECE)
        super().server_bind()

    def __exit__(self, *_: object) -> None:
        self.is_closed.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, request: object, address: object) -> None:
        """Clients hang up on purpose."""
        if not isinstance(sys.exc_info()[1], OSError):
            super().handle_error(request, address)


def skip_without_http(start: Any) -> None:
    if differs(start.language, "speaks no HTTP"):
        pytest.skip("the relay speaks only HTTP")


@contextmanager
def through(start: Any, cluster: Cluster, serve: Callable[[Request], object], **options: object) -> Iterator[Driver]:
    """A driver whose only address is a relay. `start` is that of `together`."""
    skip_without_http(start)
    with Relay(cluster, serve) as relay:
        yield start(cluster, JOBBOARD_URL=relay.url, **options)
