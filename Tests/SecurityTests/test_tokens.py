"""Tokens that are revoked, expired, wrong or passed on."""

import hashlib
import json
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from Harness.cluster import in_time
from jobboard._nodes import TIMEOUT, free_port, wait_for


def test_a_revoked_token_ends_its_connections_waits_and_streams(cluster):
    token = cluster.known_token("leaver", "--roles", "read,work")
    options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}

    def parked():
        return sum(cluster.status(node)["budgets"]["parked_requests"]["used"] for node in (1, 2, 3))

    before, refused = parked(), sum(cluster.status(node)["security"]["refused"]["unauthorized"] for node in (1, 2, 3))
    watch = cluster.spawn(["watch", "--board", "left", *cluster.acting("leaver")], **options)
    claim = cluster.spawn(
        ["claim", "--next", "--wait", "1h", "--who", "w", "--board", "left", *cluster.acting("leaver")], **options
    )
    stream = cluster.open("/v1/events", token, headers={"Accept": "text/event-stream"}).getresponse()
    poll = cluster.open("/v1/boards/left/claim", token, {"who": "w", "wait_ms": 50_000})
    bystander = cluster.open("/v1/boards/stays/claim", cluster.admin, {"who": "w", "wait_ms": 50_000})
    wait_for(lambda: parked() >= before + 4)
    cluster.revoke("leaver")
    assert "revoked" in watch.communicate(timeout=TIMEOUT)[0] and watch.returncode == 6
    # An earlier copy of the claim may have been applied, for all the client knows.
    assert "revoked" in claim.communicate(timeout=TIMEOUT)[0] and claim.returncode == 8
    assert poll.getresponse().status == 401
    stream.read()
    for board in ("left", "stays"):
        cluster.ask(f"/v1/boards/{board}/jobs", cluster.admin, {"name": "a"})
    assert len(json.load(bystander.getresponse())["jobs"]) == 1
    assert cluster.ask("/v1/boards/left/count?state=UNCLAIMED", cluster.admin).json["count"] == 1
    assert sum(cluster.status(node)["security"]["refused"]["unauthorized"] for node in (1, 2, 3)) >= refused + 3


def test_the_last_token_takes_its_sessions_claims_along_even_under_a_new_leader(cluster):
    def claim(token):
        session = cluster.ask("/v1/sessions", token, {"who": "w", "ttl_ms": 86_400_000}).json["token"]
        cluster.ask("/v1/boards/owned/jobs", cluster.admin, {"name": "a"})
        return cluster.ask("/v1/boards/owned/claim", token, {"who": "w", "session": session}).json["jobs"][0]["uuid"]

    def state(job):
        return cluster.ask(f"/v1/boards/owned/jobs/{job}", cluster.admin).json.get("state")

    def revoke_token(name, token):
        cluster.revoke(name, "--id", hashlib.sha256(token.encode()).hexdigest()[:8])

    old, only = (cluster.known_token(name, "--roles", "work") for name in ("rotated", "dismissed"))
    kept, lost = claim(old), claim(only)
    cluster.output("transfer-leader", *cluster.acting("admin"))
    cluster.known_token("rotated")
    revoke_token("rotated", old)
    revoke_token("dismissed", only)
    wait_for(lambda: state(lost) == "UNCLAIMED")
    assert state(kept) == "CLAIMED"


@pytest.mark.long
def test_a_token_expires_on_an_open_connection(cluster):
    def expires_after_connecting(seconds):
        name = f"brief-{seconds}"
        cluster.token(name, "--roles", "read", "--valid-for", f"{4 * seconds}s")
        cluster.known_token(f"after-{name}", "--roles", "read")
        output = cluster.output("watch", "--board", "brief", "--from", 1, *cluster.acting(name), status=6)
        assert "expired at" in output
        return "POSTED" in output

    cluster.ask("/v1/boards/brief/jobs", cluster.admin, {"name": "a"})
    in_time(expires_after_connecting, "a connection before the expiry")


@pytest.mark.long
def test_wrong_tokens_are_slowed_down_and_lock_out_no_valid_one(cluster):
    def ask(token):
        start = time.monotonic()
        return cluster.ask("/v1/whoami", token, node=3).status, time.monotonic() - start

    def is_slowed():
        with ThreadPoolExecutor(8) as threads:
            statuses, times = zip(*threads.map(ask, [f"jbt_{number}" for number in range(45)]), strict=True)
        assert set(statuses) == {401} and ask(cluster.admin)[0] == 200
        metrics = cluster.ask("/metrics", cluster.admin, node=3).text
        return max(times) >= 0.5 and re.search(r'refused_total{.*budget="http_failed_logins"} [1-9]', metrics)

    wait_for(is_slowed)


def test_the_login_cookie_changes_things_only_from_the_console(cluster):
    assert cluster.ask("/v1/login", body={"token": "wrong"}).status == 401
    cookie, *attributes = cluster.ask("/v1/login", body={"token": cluster.admin}).headers["Set-Cookie"].split("; ")
    assert {"HttpOnly", "Secure", "SameSite=Strict"} <= set(attributes)
    assert cluster.ask("/v1/whoami", headers={"Cookie": f"a=b; {cookie}"}).json["principal"] == "admin"
    own = f"https://127.0.0.1:{cluster.nodes[1]['http_port']}"
    cases = [({}, 403), ({"Sec-Fetch-Site": "same-site"}, 403), ({"Sec-Fetch-Site": "same-origin"}, 201), ({"Origin": own}, 201)]
    for fields, status in cases:
        assert cluster.ask("/v1/boards/c/jobs", body={"name": "a"}, headers={"Cookie": cookie, **fields}).status == status


def test_work_passes_its_credentials_on(cluster):
    cluster.known_token("chain", "--roles", "post,work", "--boards", "chain")
    options = ["--config", "cluster.json", "--token-file", "chain.token", "--board", "chain"]
    cluster.output("post", "first", *options)
    script = "cd / && /proc/$PPID/exe post second -o id"
    cluster.output("work", "--who", "w", "--name", "first", "--until-idle", "1s", *options, "--", "sh", "-c", script)
    assert [job["name"] for job in cluster.ask("/v1/boards/chain/jobs", cluster.admin).json["jobs"]] == ["second"]


def test_work_passes_on_a_token_from_a_pipe(cluster):
    token = cluster.known_token("piped", "--roles", "post,work", "--boards", "piped")
    options = ["--config", "cluster.json", "--board", "piped", "--token-file"]
    cluster.output("post", "first", *options, "piped.token")
    work = ["work", "--who", "w", "--name", "first", "--until-idle", "100ms", *options, "/dev/stdin"]
    worker = cluster.spawn([*work, "--", "sh", "-c", "/proc/$PPID/exe post second -o id"], stdin=subprocess.PIPE)
    worker.communicate(token, timeout=60)
    assert [job["name"] for job in cluster.ask("/v1/boards/piped/jobs", cluster.admin).json["jobs"]] == ["second"]


@pytest.mark.long
def test_a_standalone_gateway_passes_its_callers_on(cluster):
    port = free_port()
    poster = cluster.known_token("poster", "--roles", "post")
    cluster.output("certs", "gateway", "--dir", "pki", "--host", "127.0.0.1")
    options = ["gateway", "--port", port, "--tls-cert", "pki/gateway.pem", "--tls-key", "pki/gateway.key"]
    assert "act as a gateway" in cluster.output(*options, *cluster.acting("poster"), status=6)
    cluster.known_token("relay", "--roles", "read")
    gateway = cluster.spawn([*options, *cluster.acting("relay")], stderr=subprocess.PIPE)
    assert any("HTTP ready" in line for line in gateway.stderr)
    assert cluster.ask("/v1/boards/g/jobs", poster, {"name": "a"}, port=port).status == 201
    assert [cluster.ask("/v1/boards/g/pause", token, {}, port=port).status for token in (poster, None)] == [403, 401]
    cluster.revoke("relay")
    wait_for(lambda: cluster.ask("/v1/boards", cluster.admin, port=port).status == 503)


def test_the_tokens_above_are_not_logged(cluster):
    assert "jbt_" not in "".join(map(cluster.log, (1, 2, 3)))
