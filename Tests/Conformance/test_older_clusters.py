"""A cluster that is older than format 6, as played by a proxy. The tokens can't read, so a library can't ask for the format."""

import pytest
from Conformance.board import job
from Conformance.differences import differs
from Conformance.together import together
from PythonTests.support import Proxy
from SecurityTests.secure import Cluster

TOO_OLD = "this cluster is older than format 6; upgrade its nodes to 0.6.0 and run 'jobboard upgrade finalize'"
NO_ROUTE = 404, rb'{"error":{"code":"not_found","message":"no such route: \"/v1/exchange\"","outcome":"not_applied"}}'


@pytest.fixture(scope="module")
def secure():
    with Cluster(1) as cluster:
        for role in ("post", "work"):
            cluster.token(role, "--roles", role)
        yield cluster.start()


@pytest.fixture
def older(secure):
    """It hands out jobs as to a worker that knows only the first rules for steps."""
    with Proxy(f"https://127.0.0.1:{secure.nodes[1]['http_port']}", secure.folder / "pki") as proxy:
        proxy.omitted = "Jobboard-Steps-Version"
        yield proxy


@pytest.fixture
def oldest(older):
    older.answers = lambda _, path: NO_ROUTE if path.startswith("/v1/exchange") else None
    return older


def start_with(start, secure, proxy, role):
    if differs(start.language, "speaks no HTTP"):
        pytest.skip("the proxy speaks only HTTP")
    files = {"JOBBOARD_TLS_CA": secure.folder / "pki/ca.pem", "JOBBOARD_TOKEN_FILE": secure.folder / f"{role}.token"}
    return start(secure, JOBBOARD_URL=proxy.url, **files)


def returned_job(worker):
    """Posts a job, and returns it once the worker has stopped without starting it."""
    uuid = worker.board.post(job("echo"))
    error = worker.failure_of_work()
    assert error["code"] == "unsupported" and error["message"].endswith(TOO_OLD) and "\n" not in error["message"]
    found = worker.board.get(uuid)
    assert (found["state"], found["failures"], found["lost_claims"], worker.printed("started", uuid)) == ("UNCLAIMED", 0, 0, [])
    return found


@together
def test_a_worker_gives_back_a_job_without_the_rules_and_stops(start, secure, older):
    assert returned_job(start_with(start, secure, older, "work"))["claims"] == 0


@together
def test_a_worker_stops_without_exchanges(start, secure, oldest):
    """A claim may count, since the worker can then give it back only by closing its session."""
    assert returned_job(start_with(start, secure, oldest, "work"))["claims"] <= 1


@together
def test_a_post_is_refused_without_exchanges(start, secure, oldest):
    client = start_with(start, secure, oldest, "post")
    error = client.refusal("post", jobs=[job("echo")])
    assert (error.code, error.outcome, client.board.posts()) == ("unsupported", "not_applied", [])
    assert error.message.endswith(TOO_OLD) and "\n" not in error.message
