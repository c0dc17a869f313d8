"""HTTP as clients and proxies speak it."""

import http.client
import json
import re
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from jobboard import Client, errors
from jobboard._nodes import TIMEOUT, free_port, is_ready, wait_for
from jobboard.testing import LocalCluster

JSON = {"Content-Type": "application/json"}


def ask(url, path, body=None, headers=None, method=None):
    with closing(http.client.HTTPConnection(url.removeprefix("http://"), timeout=TIMEOUT)) as connection:
        body = json.dumps(body).encode() if isinstance(body, dict) else body
        connection.request(method or ("POST" if body else "GET"), path, body, (JSON if body else {}) | (headers or {}))
        reply = connection.getresponse()
        reply.body = reply.read()
        return reply


@pytest.fixture
def board(client):
    return lambda path, *args, **kwargs: ask(client.urls[0], f"/v1/boards/{client.board}/{path}", *args, **kwargs)


def test_values_may_be_spelled_as_on_the_command_line(board, client):
    uuid = "0192F0C1-2F7A-4C3E-9D7B-5A1E0B6C4D21"
    assert board("jobs", {"name": "x", "uuid": uuid, "priority": "very-high", "delay_ms": 3_600_000.0}).body.endswith(b"}\n")
    board(f"jobs/{uuid.replace('-', '')}/set", {"priority": "low", "not_before": "2037-01-05 11:00:00+0200"})
    job = client.get(uuid)
    assert (job.priority, job.not_before.hour) == ("LOW", 9)
    client.trash(client.post("y"))
    for query, name in [("state=trashed", "y"), ("priority=low&fresh=True", "x"), ("uuid_prefix=0192F0C1", "x")]:
        assert [job["name"] for job in json.loads(board(f"jobs?{query}").body)["jobs"]] == [name]
    # A page examines only so far, and other tests share this node.
    events = wait_for(lambda: json.loads(board(f"events?from={job.position}&kinds=trashed").body)["events"], "the event")
    assert [event["event"] for event in events] == ["TRASHED"]
    assert json.loads(board("claim", {"who": "w", "priorities": ["high"]}).body) == {"jobs": []}
    assert b"ASCII letters, digits" in board("jobs", {"name": "x", "tags": ["a b"]}).body
    assert b"no time zone" in board("jobs", {"name": "x", "not_before": "2037-01-05 11:00"}).body


@pytest.mark.parametrize(
    ("encoding", "charset"), [("utf-8-sig", ""), ("utf-16", ""), ("latin1", "ISO-8859-1"), ("utf-8", "latin1")]
)
def test_bodies_in_other_encodings(board, encoding, charset):
    reply = board("jobs", '{"name": "é"}'.encode(encoding), {"Content-Type": f"application/json; charset={charset}"})
    assert json.loads(reply.body)["name"] == "é"


def test_an_offer_to_upgrade_is_answered_and_closes_the_connection(board):
    reply = board("count", headers={"Connection": "Upgrade, HTTP2-Settings", "Upgrade": "h2c", "HTTP2-Settings": ""})
    assert (reply.status, reply.headers["Connection"]) == (200, "close")


def test_http_1_0_gets_no_chunks(client):
    host, port = client.urls[0].removeprefix("http://").split(":")
    with socket.create_connection((host, port), timeout=TIMEOUT) as connection, connection.makefile("rb") as reply:
        connection.sendall(b"GET /v1/events HTTP/1.0\r\nAccept: application/x-ndjson\r\n\r\n")
        assert b"chunked" not in b"".join(iter(reply.readline, b"\r\n")) and json.loads(reply.readline())


@pytest.mark.parametrize("connection", ["close", "keep-alive"])
def test_a_client_that_sends_everything_first_sees_its_413(board, connection):
    assert board("jobs", b" " * (30 << 20), {"Connection": connection}).status == 413


def test_only_a_valid_traceparent_header_is_taken(board):
    valid = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
    for text in (valid, "text", valid.upper(), valid + "-x", valid.replace("b7ad6b7169203331", "0" * 16)):
        job = json.loads(board("jobs", {"name": "x"}, {"traceparent": text}).body)
        assert job["traceparent"] == (valid if text == valid else None)
    assert json.loads(board("jobs", {"name": "x", "traceparent": "text"}).body)["traceparent"] == "text"


def test_weights_in_accept_and_weak_tags(board, client):
    job = client.post("x")
    assert (
        board("events", headers={"Accept": "text/event-stream;q=0.1, application/json"}).headers["Content-Type"]
        == JSON["Content-Type"]
    )
    tag = board(f"jobs/{job.uuid}").headers["ETag"]
    assert board(f"jobs/{job.uuid}", headers={"If-None-Match": f'"other", W/{tag}'}).status == 304


def test_a_cursor_beyond_the_log_is_an_error(client):
    with pytest.raises(errors.InvalidArgument, match="in the future"):
        client.events("a0.5000000000")


def test_a_key_of_a_sessions_claim_is_refused_for_a_lease(board, client):
    token = json.loads(ask(client.urls[0], "/v1/sessions", {"who": "w", "ttl_ms": 60000}).body)["token"]
    for path in ("claim", f"jobs/{client.post('x', delay=0).uuid}/claim"):
        client.post("first", priority="high")
        key = {"Idempotency-Key": client.board + path}
        assert board(path, {"who": "w", "session": token}, key).status == 200
        assert board(path, {"who": "w"}, key).status == 422


def test_the_17th_entity_is_not_told_to_retry(client):
    with client.session() as session, pytest.raises(errors.TooLarge, match="at most 16"):
        for number in range(17):
            session.register("worker", str(number))


@pytest.fixture
def own_client():
    """The shared node may have more boards than the metrics list."""
    with LocalCluster() as cluster, Client(cluster.urls) as client:
        yield client


def test_metrics_and_addresses(own_client):
    client = own_client

    def metric(name):
        return re.search(rf"^{name}.* (\S+)$", ask(client.urls[0], "/metrics").body.decode(), re.MULTILINE)

    client.post("a")
    client.pause()
    wait_for(lambda: (found := metric(f'jobboard_board_paused.*"{client.board}",what="claims"')) and found[1] == "1")
    assert len({metric("process_start_time_seconds")[1] for _ in range(20)}) == 1
    (node,) = json.loads(ask(client.urls[0], "/v1/cluster/nodes").body)["nodes"]
    assert f"http://{node['http_address']}" == client.urls[0]


def test_an_origin_is_allowed_however_the_cluster_file_writes_it(shell):
    cluster = shell.cluster(http_origins=["https://Tools.example.com:443/"], http_hosts=["http://board.example:80/"])
    url, headers = cluster.start().url(), {"Origin": "https://tools.example.com", "Host": "board.example"}
    assert ask(url, "/v1/boards/b/jobs", {"name": "x"}, headers).status == 201
    assert "traceparent" in ask(url, "/v1/boards/b/jobs", None, headers, "OPTIONS").headers["Access-Control-Allow-Headers"]
    assert ask(url, "/v1/boards/b/jobs", {"name": "x"}, headers | {"Origin": "http://tools.example.com"}).status == 403


def test_a_variable_adds_host_names_and_a_refusal_names_it(shell):
    cluster, gateway = shell.cluster(http_hosts=["filed"]), free_port()
    shell.start(*cluster.serve_arguments(1), variables={"JOBBOARD_HTTP_HOSTS": "queue, Jobs.example,"})
    shell.start("gateway", "--port", gateway)
    wait_for(lambda: is_ready(cluster.nodes[1]["http_port"]) and is_ready(gateway))
    for host in ("filed", "queue:7301", "jobs.example"):
        assert ask(cluster.url(), "/v1/version", headers={"Host": host}).status == 200
    for url, variable in [(cluster.url(), b"JOBBOARD_HTTP_HOSTS"), (f"127.0.0.1:{gateway}", b"JOBBOARD_GATEWAY_ALLOW_HOST")]:
        reply = ask(url, "/v1/version", headers={"Host": "other"})
        assert reply.status == 421 and variable in reply.body


@pytest.mark.long
def test_without_a_majority_histories_share_one_deadline_and_streams_ask_for_a_retry():
    with LocalCluster(3) as cluster, ThreadPoolExecutor(65) as threads:
        cluster.kill(2)
        cluster.kill(3)
        stream = threads.submit(ask, cluster.urls[0], "/v1/events?from=a0.500", None, {"Accept": "text/event-stream"})
        path = "/v1/boards/b/jobs/0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21/history"
        replies = list(threads.map(lambda _: ask(cluster.urls[0], path), range(64)))
        assert {reply.status for reply in replies} == {503}
        # The deadline is 10 s. One for each turn would make it 40 s.
        assert max(float(reply.headers["Server-Timing"].partition("=")[2]) for reply in replies) < 25_000
        assert stream.result().status == 200 and b"\nretry: " in stream.result().body
