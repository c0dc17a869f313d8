"""HTTP connections that are half closed or idle."""

import http.client
import json
import socket
from urllib.parse import urlsplit

import pytest
from jobboard._nodes import TIMEOUT, free_port, is_ready, wait_for

CLAIMS = {
    "boards/BOARD/claim": {},
    "claim": {"boards": [{"board": "BOARD"}], "wait_ms": 30000},
    "finish": {"jobs": [], "claim": {"boards": [{"board": "BOARD"}]}},
    "exchange": {"operations": [{"action": "claim_next", "board": "BOARD"}]},
}


def connect(url):
    return socket.create_connection(("127.0.0.1", urlsplit(url).port), timeout=TIMEOUT)


def request(method, path, body=None, headers=""):
    text = "" if body is None else json.dumps(body)
    head = f"Host: localhost\r\nContent-Type: application/json\r\nContent-Length: {len(text)}\r\n{headers}"
    return f"{method} /v1/{path} HTTP/1.1\r\n{head}\r\n{text}".encode()


def claim(route, board):
    body = json.loads(json.dumps(CLAIMS[route]).replace("BOARD", board))
    return request("POST", route.replace("BOARD", board), {"who": "w"} | body)


def half_closed(url, data):
    connection = connect(url)
    # Held back, so that the request and its end arrive together.
    connection.sendall(data, socket.MSG_MORE)
    connection.shutdown(socket.SHUT_WR)
    return connection


def answer(connection, status=200):
    """Returns once the node has closed the connection, and so has undone whatever it would."""
    with connection, http.client.HTTPResponse(connection) as reply:
        reply.begin()
        body = reply.read().decode()
        assert (reply.status, connection.recv(1)) == (status, b""), body
        return body


@pytest.mark.parametrize("route", CLAIMS)
def test_a_claim_holds_after_a_half_close(client, route):
    job = client.post("x")
    assert job.uuid in answer(half_closed(client.urls[0], claim(route, client.board)))
    assert (client.get(job.uuid).owner, client.get(job.uuid).claims) == ("w", 1)


def test_sessions_live_after_a_half_close(client):
    def ask(status, *parts):
        return json.loads(answer(half_closed(client.urls[0], request(*parts)), status))

    ask(200, "PUT", "sessions/" + ask(201, "POST", "sessions", {"who": "w", "ttl_ms": 60000})["token"])
    sequence = {"session": ask(201, "POST", "exchange/sessions")["session"], "number": 1, "acknowledged": 0, "retry": False}
    post = {"action": "post", "board": client.board, "job": {"name": "x"}}
    ask(200, "POST", "exchange", {"sequence": sequence, "operations": [post]})


def test_waits_go_on_after_a_half_close(client):
    job = client.post("x", delay=3600)
    paths = [f"jobs/{job.uuid}?wait_ms=30000", f"boards/{client.board}/events?from={job.position}&kinds=trashed&wait_ms=30000"]
    requests = [claim("claim", client.board), *(request("GET", path) for path in paths)]
    claiming, *reading = waiting = [half_closed(client.urls[0], data) for data in requests]
    assert all(connection.recv(1, socket.MSG_PEEK) for connection in waiting)
    client.trash(job)
    assert client.post("y").uuid in answer(claiming)
    assert all("TRASHED" in answer(connection) for connection in reading)


def test_each_of_several_requests_is_answered_after_a_half_close_and_a_stream_ends(client):
    first, _ = client.post("x"), client.post("y")
    stream = request("GET", f"boards/{client.board}/events?from={first.position}", headers="Accept: text/event-stream\r\n")
    with half_closed(client.urls[0], claim("claim", client.board) * 2 + stream) as connection, connection.makefile("rb") as file:
        text = file.read()
    assert (b"\n" + text).count(b"\nHTTP/1.1 200 OK\r\n") == 3 and text.endswith(b"\r\n0\r\n\r\n")


@pytest.mark.parametrize("route", ["finish", "exchange"])
def test_a_client_that_has_left_loses_its_claim(client, route):
    job = client.post("x")
    with connect(client.urls[0]) as connection:
        connection.sendall(claim(route, client.board), socket.MSG_MORE)
    wait_for(lambda: (now := client.get(job.uuid)).claims == 1 and now.owner is None)


def test_a_client_that_leaves_after_its_half_close_gets_no_job(client):
    with half_closed(client.urls[0], claim("claim", client.board)) as connection, connection.makefile("rb") as file:
        assert file.read(3) == b"HTT"
    job = client.post("x")
    wait_for(lambda: (now := client.get(job.uuid)).claims == 1 and now.owner is None)


def test_a_late_half_close_ends_a_wait_and_the_answer_says_so(client):
    shorter, longer = (request("POST", f"boards/{client.board}/claim", {"who": "w", "wait_ms": ms}) for ms in (3000, 30000))
    connection = connect(client.urls[0])
    connection.sendall(longer)
    assert json.loads(answer(half_closed(client.urls[0], shorter))) == {"jobs": []}
    connection.shutdown(socket.SHUT_WR)
    assert "closed its side" in answer(connection, 503)


def test_the_idle_time_of_a_node_and_of_a_gateway_can_be_set(shell):
    port = free_port()
    shell.start("gateway", "--port", port, "--idle-time", "1s")
    cluster = shell.cluster(http_idle_ms=1000).start()
    wait_for(lambda: is_ready(port))
    for connection in [connect(cluster.url()), connect(f"http://127.0.0.1:{port}")]:
        with connection:
            # Less than the default.
            connection.settimeout(60)
            assert connection.recv(1) == b""
    assert "from 1s to 1d" in shell("gateway", "--port", port, "--idle-time", "2d", status=2)
