"""TLS and tokens."""

import pytest
from Conformance.board import job, new_uuid, wait_for
from Conformance.driver import RUNTIME
from Conformance.together import together
from SecurityTests.secure import Cluster

pytestmark = pytest.mark.long
ROLES = ("--roles", "post,read,work,signal")


@pytest.fixture(scope="module")
def secure():
    with Cluster(1) as cluster:
        cluster.output("certs", "ca", "--dir", "other")
        tokens = {"user": ROLES, "old": ROLES, "doomed": ROLES, "reader": ("--roles", "read")}
        cluster.tokens = {name: cluster.token(name, *roles) for name, roles in tokens.items()}
        yield cluster.start()


def files(cluster, token, authority="pki"):
    """The token is in a file of its own, which a test may replace."""
    (path := cluster.folder / new_uuid()).write_text(token + "\n")
    return {"JOBBOARD_TLS_CA": cluster.folder / authority / "ca.pem", "JOBBOARD_TOKEN_FILE": path}


def revoke(cluster, name):
    cluster.revoke(name)
    wait_for(lambda: cluster.ask("/v1/whoami", cluster.tokens[name]).status == 401, "the revocation")


@together
def test_posts_work_and_watches_over_tls(start, secure):
    worker = start(secure, **files(secure, secure.tokens["user"])).work()
    assert worker.board.result(uuid := worker.post(job("echo", value=7))) == 7
    assert worker.ask("watch", count=2, **{"from": "0"})[1]["uuid"] == uuid


@together
def test_a_node_of_another_authority_gets_nothing(start, secure):
    # On a slow machine, the first timeouts may be over before the certificate has arrived.
    for timeout_ms in (1000, 4000, 16_000, 64_000):
        client = start(secure, timeout_ms=timeout_ms, **files(secure, secure.tokens["user"], authority="other"))
        error = client.refusal("post", jobs=[job("echo")])
        assert (error.code, error.outcome, client.board.posts()) == ("unavailable", "not_applied", [])
        if "certificate" in error.message.lower():
            return
    pytest.fail(f"the error doesn't name the certificate: {error.message}")


@together
def test_a_token_is_not_sent_without_tls(start, secure, node):
    client = start(node, timeout_ms=1000, **files(secure, secure.tokens["user"]))
    # If an attempt times out, Bun can't tell whether its handshake had ended.
    outcomes = ("not_applied", "unknown") if (start.language, RUNTIME) == ("typescript", "bun") else ("not_applied",)
    assert client.refusal("post", jobs=[job("echo")]).outcome in outcomes
    assert client.board.posts() == []


@together
def test_refused_tokens_fail_calls_end_the_worker_and_stay_secret(start, secure):
    known = secure.tokens["user"]
    unknown = known[:-8] + known[-8:][::-1].swapcase()
    for token, code in ((unknown, "unauthorized"), (secure.tokens["reader"], "forbidden")):
        driver = start(secure, **files(secure, token))
        error = driver.refusal("post", jobs=[job("echo")])
        assert (error.code, error.outcome) == (code, "not_applied")
        assert (failure := driver.failure_of_work())["code"] == code
        assert token not in error.message + failure["message"] + driver.log


@together
def test_a_replaced_token_is_used_without_a_restart(start, secure):
    variables = files(secure, secure.tokens["old"])
    worker = start(secure, **variables).work()
    board = worker.board
    assert board.result(worker.post(job("echo", value=1))) == 1
    files(secure, secure.tokens["user"])["JOBBOARD_TOKEN_FILE"].replace(variables["JOBBOARD_TOKEN_FILE"])
    yield lambda: revoke(secure, "old")
    assert board.result(worker.post(job("echo", value=2))) == 2


@together
def test_a_revoked_token_ends_the_worker(start, secure):
    worker = start(secure, **files(secure, secure.tokens["doomed"])).work(ttl_ms=3000)
    worker.board.complete(worker.post(job("echo", {"max_lost_claims": 0})))
    yield lambda: revoke(secure, "doomed")
    # This ends a claim that was waiting.
    worker.board.post(job("echo"))
    assert worker.failure()["code"] == "unauthorized"
