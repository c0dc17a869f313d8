"""The blocking client's own HTTP, against servers that answer with fixed bytes."""

import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from types import SimpleNamespace

import pytest
from jobboard._core.calls import Request
from jobboard._core.security import Credentials, Security
from jobboard._http import connections
from jobboard._nodes import TIMEOUT, wait_for

OK = b"HTTP/1.1 200 OK\r\n"
PLAIN = OK + b"Content-Length: 2\r\n\r\n{}"
CHUNKED = OK + b"Transfer-Encoding: Chunked\r\n\r\n"


@contextmanager
def serving(answer, *, closes=False):
    """Yields a function that makes an attempt, and the requests of each connection."""

    def serve():
        with suppress(OSError):
            while True:
                with listener.accept()[0] as connection:
                    seen.append([])
                    while request := connection.recv(65536):
                        seen[-1].append(request)
                        connection.sendall(answer)
                        if closes or is_over.is_set():
                            break
                if is_over.is_set():
                    return

    def attempt(path="/", body=None):
        return pool.attempt(Request("POST", path, body=body).attempt(url, Security(Credentials("", None, "")), 0, TIMEOUT))

    seen, is_over = [], threading.Event()
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as thread:
        url = f"http://127.0.0.1:{listener.getsockname()[1]}/prefix"
        thread.submit(serve)
        try:
            with closing(pool := connections.Connections(url, None)):
                attempt.pool = pool
                yield attempt, seen
        finally:
            is_over.set()
            socket.create_connection(listener.getsockname()).close()


@pytest.mark.parametrize(
    ("answer", "count"),
    [
        (PLAIN, 1),
        (b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Hints\r\nContent-Length: 9\r\n\r\n" + PLAIN, 1),
        (b"HTTP/1.1 200\nX-Content-Length: 1\ncontent-length:2 \n\n{}", 1),
        (CHUNKED + b"1;a=b\r\n{\r\n01\r\n}\r\n0\r\n\r\n", 1),
        (CHUNKED + b"2\r\n{}\r\n0\r\nTrailer: x\r\n\r\n", 1),
        (PLAIN.replace(OK, OK + b"Connection: Close\r\n"), 2),
        (PLAIN.replace(b"1.1", b"1.0"), 2),
    ],
)
@pytest.mark.parametrize("piece", [1, 65536])
def test_answers_of_proxies(answer, count, piece, monkeypatch):
    def reader(connection, timeout, read=connections._Reader):
        return read(SimpleNamespace(recv=lambda _: connection.recv(piece)), timeout)

    monkeypatch.setattr(connections, "_Reader", reader)
    with serving(answer) as (attempt, seen):
        assert [(reply.status, reply.body) for reply in (attempt(), attempt())] == [(200, b"{}")] * 2
        assert len(seen) == count


@pytest.mark.parametrize("answer", [PLAIN, OK + b"\r\n{}"])
def test_a_connection_that_the_server_has_closed_is_not_used_again(answer):
    with serving(answer, closes=True) as (attempt, _):
        assert attempt().body == b"{}"
        wait_for(lambda: all(connections.wait_for_read(each, 0) for each in attempt.pool._idle))
        assert attempt().body == b"{}"


def test_a_path_can_not_add_headers_and_surplus_bytes_are_not_the_next_answer():
    with serving(PLAIN + b"HTTP/1.1 204 No\r\n\r\n") as (attempt, seen):
        assert [attempt("/é #\r\nA: b").status, attempt().status] == [200, 200]
        assert seen[0][0].startswith(b"POST /prefix/%C3%A9%20%23%0D%0AA:%20b HTTP/1.1\r\nHost: 127.0.0.1:")


def test_each_request_has_its_own_head():
    with serving(PLAIN) as (attempt, seen):
        for path, body in ("/a", b"1"), ("/a", b"22"), ("/b", b"22"), ("/b", None):
            attempt(path, body)
            head, _, sent = seen[0][-1].partition(b"\r\n\r\n")
            assert head.startswith(f"POST /prefix{path} ".encode()) and head.endswith(b"Content-Length: %d" % len(sent))
            assert (sent, b"Content-Type" in head) == (body or b"", body is not None)


def test_a_refusal_is_read_although_the_body_was_not():
    with serving(b"HTTP/1.1 413 Large\r\nContent-Length: 0\r\n\r\n", closes=True) as (attempt, _):
        assert attempt(body=bytes(32 << 20)).status == 413


@pytest.mark.parametrize(
    ("answer", "reason"),
    [
        pytest.param(b"SSH-2.0\r\n", "without an HTTP answer", id="another protocol"),
        pytest.param(PLAIN[:-1], "without an HTTP answer", id="cut off"),
        pytest.param(OK + b"X: y\r\n" * 20_000, "headers are too large", id="long head"),
        pytest.param(OK + b"Content-Length: 999999999999\r\n\r\n", "too large", id="long body"),
        pytest.param(OK + b"\r\n" + bytes(400_000), "too large", id="endless body"),
        pytest.param(OK + b"Content-Length: -1\r\n\r\n", "invalid length", id="negative length"),
        pytest.param(PLAIN.replace(OK, OK + b"Content-Length: 1\r\n"), "invalid length", id="two lengths"),
        pytest.param(CHUNKED + b"-2\r\n", "invalid chunk", id="negative chunk"),
        pytest.param(CHUNKED + b"1\r\n{}\r\n0\r\n\r\n", "invalid chunk", id="long chunk"),
    ],
)
def test_broken_answers(answer, reason, monkeypatch):
    monkeypatch.setattr(connections, "_MAX_BYTES", 200_000)
    with serving(answer, closes=True) as (attempt, _):
        assert reason in (reply := attempt()).reason and reply.was_sent


def test_an_answer_that_trickles_forever_times_out(monkeypatch):
    monkeypatch.setattr(connections, "time", SimpleNamespace(monotonic=iter(range(100)).__next__))
    with pytest.raises(TimeoutError):
        connections._Reader(SimpleNamespace(recv=lambda _: b"HTTP/1.1 102 Processing\r\n\r\n"), 10).answer()
