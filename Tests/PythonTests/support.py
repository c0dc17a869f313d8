"""A proxy that loses answers, and an adapter that lets one suite drive both clients."""

import asyncio
import contextlib
import functools
import http.client
import inspect
import json
import os
import re
import signal
import socket
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest import mock
from urllib.parse import urlsplit

import jobboard
from jobboard._core import silence
from jobboard._core.calls import Request
from jobboard._nodes import TIMEOUT

#: Seconds that no test outlasts, for sessions, leases and delays whose end is not the subject.
HOUR = 3600


@contextlib.contextmanager
def refusing_url():
    """The URL of a port that is ours and refuses connections."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{reserved.getsockname()[1]}"


@contextlib.contextmanager
def frozen(cluster, node):
    (process := cluster.processes[node]).send_signal(signal.SIGSTOP)
    try:
        # Its threads don't stop at once.
        os.waitid(os.P_PID, process.pid, os.WSTOPPED)
        yield
    finally:
        process.send_signal(signal.SIGCONT)


class Interrupted(BaseException):
    pass


@contextlib.contextmanager
def deadline(seconds, once=lambda: True):
    """Interrupts the block from a signal handler, as Airflow does with a publish. `once`: a condition to wait for first."""

    def interrupt(*_):
        if once():
            raise Interrupted
        signal.setitimer(signal.ITIMER_REAL, 0.05)

    handler = signal.signal(signal.SIGALRM, interrupt)
    timer = signal.setitimer(signal.ITIMER_REAL, seconds)
    try:
        yield
    finally:
        # pytest's own timeout uses the same timer.
        signal.setitimer(signal.ITIMER_REAL, *timer)
        signal.signal(signal.SIGALRM, handler)


def once_unanswered(client, url):
    """Sends the client's next call to this address, and interrupts it there. A busy machine may take a while to get so far.

    A node that was late for the client's survey would not get the call otherwise.
    """
    client._cluster.nodes.current = url
    silence.settle(url, 0, 0, is_answered=True)
    return deadline(0.05, once=lambda: silence.overdue(url, time.monotonic()))


@contextlib.contextmanager
def working(app, **options):
    worker = jobboard.Worker(app, ttl=HOUR, **options)
    with ThreadPoolExecutor(1) as thread:
        running = thread.submit(worker.run)
        try:
            yield worker
        finally:
            worker.stop()
            running.result(TIMEOUT)


class Proxy(ThreadingHTTPServer):
    """`drops(method, path, body, answer)` decides whether an answer is lost, after the node has acted. It may also block."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, node, pki=None):
        """`pki`: the folder of a secure cluster, whose first certificate the proxy then uses."""
        super().__init__(("127.0.0.1", 0), _Forward)
        self.connect = functools.partial(http.client.HTTPConnection, urlsplit(node).netloc)
        if pki:
            trust = ssl.create_default_context(cafile=pki / "ca.pem")
            self.connect = functools.partial(http.client.HTTPSConnection, urlsplit(node).netloc, context=trust)
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(pki / "node-1.pem", pki / "node-1.key")
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"{'https' if pki else 'http'}://127.0.0.1:{self.server_port}"
        self.drops = lambda *_: False
        #: Answers in place of the node if it returns a status and a body.
        self.answers = lambda *_: None
        #: The same, by the request's body.
        self.refuses = lambda _: None
        #: A header that is not passed on to the node.
        self.omitted = ""
        self.requests, self.dropped = [], 0
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def __enter__(self):
        # Tests count requests and hold answers, so a client in this process must not repeat a request that is merely slow.
        def patiently(request, node, security, wait, limit, attempt=Request.attempt):
            return attempt(request, node, security, wait, TIMEOUT if node == self.url else limit)

        self._patch = mock.patch.object(Request, "attempt", patiently)
        self._patch.start()
        return self

    def __exit__(self, *_):
        self._patch.stop()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """Clients hang up on purpose."""

    def lack_exchanges(self):
        """Like a proxy that passes on only the routes that it was told of."""
        refusal = b'{"error":{"code":"not_found","message":"not passed on","outcome":"not_applied"}}'
        self.answers = lambda _, path: (404, refusal) if path.startswith("/v1/exchange") else None

    def drop_every_first_answer(self):
        pending = set()

        def drops(method, path, body, _):
            request = re.sub(r'wait_ms\W+\d+|"retry":\w+', "", f"{method} {path} {body}")
            pending.symmetric_difference_update({request})
            return request in pending

        self.drops = drops


def operations(proxy):
    """Those of all exchanges so far."""
    return [each for _, path, _, body in proxy.requests if path == "/v1/exchange" for each in json.loads(body)["operations"]]


class _Forward(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.command, self.path, dict(self.headers), body))
        del self.headers[self.server.omitted]
        headers = []
        if (own := self.server.answers(self.command, self.path) or self.server.refuses(body)) is not None:
            status, answer = own
        else:
            with contextlib.closing(self.server.connect(timeout=TIMEOUT)) as node:
                node.request(self.command, self.path, body or None, dict(self.headers))
                reply = node.getresponse()
                status, answer = reply.status, reply.read()
                headers = [(name, value) for name, value in reply.getheaders() if name.lower().startswith("jobboard-")]
        if self.server.drops(self.command, self.path, body, answer):
            self.server.dropped += 1
            self.close_connection = True
            return
        self.send_response(status)
        for header in [*headers, ("Content-Length", str(len(answer)))]:
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(answer)

    do_GET = do_POST = do_PUT = do_DELETE = forward

    def log_message(self, *_):
        pass


class Blocking:
    """Gives an AsyncClient or AsyncSession the interface of its blocking twin."""

    def __init__(self, target, loop):
        self._target, self._loop = target, loop

    def _wait(self, awaitable):
        async def run():
            return await awaitable

        return asyncio.run_coroutine_threadsafe(run(), self._loop).result()

    def _iterate(self, items):
        while (item := self._wait(anext(items, None))) is not None:
            yield item

    def __getattr__(self, name):
        if not callable(member := getattr(self._target, name)):
            return member

        def call(*args, **kwargs):
            result = member(*args, **kwargs)
            if inspect.isawaitable(result):
                return self._wait(result)
            if inspect.isasyncgen(result):
                return self._iterate(result)
            return Blocking(result, self._loop) if hasattr(result, "__aenter__") else result

        return call

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
