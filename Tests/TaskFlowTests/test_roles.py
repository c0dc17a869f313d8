"""The board and conductors on a secure node, each with the least roles."""

import threading
import uuid
from pathlib import Path

import pytest
from jobboard import errors
from jobboard._nodes import TIMEOUT
from jobboard.testing import LocalCluster
from taskflow import engines, exceptions
from taskflow.conductors import backends
from taskflow.patterns import linear_flow
from taskflow.persistence.backends import impl_memory
from taskflow.utils import persistence_utils

pytestmark = pytest.mark.long


def empty_flow():
    return linear_flow.Flow("flow")


@pytest.fixture(scope="module")
def nodes():
    with LocalCluster(secure=True) as nodes:
        yield nodes


@pytest.fixture
def board_for(nodes, open_board):
    name, persistence = uuid.uuid4().hex, impl_memory.MemoryBackend()

    def board_for(roles):
        token_file = nodes.add_token(uuid.uuid4().hex, roles, boards=name, who_prefix="test")
        hosts = nodes.urls[0].removeprefix("https://")
        return open_board(persistence, hosts=hosts, path=name, tls_ca=nodes.tls_ca, token_file=token_file)

    return board_for


@pytest.mark.parametrize(("kind", "roles"), [("jobboard", "work"), ("blocking", "work,read")])
def test_a_conductor_runs_a_posted_job(board_for, kind, roles):
    poster, reader = board_for("post"), board_for("read")
    book, flow = persistence_utils.temporary_flow_detail(poster._persistence)
    engines.save_factory_details(flow, empty_flow, [], {}, backend=poster._persistence)
    poster.post("job", book)
    (job,) = reader.iterjobs()
    conductor = backends.fetch(kind, "test-conductor", board_for(roles), persistence=poster._persistence)
    threading.Thread(target=conductor.run, daemon=True).start()
    try:
        assert job.wait(TIMEOUT) and reader._client.get(job.uuid).state == "COMPLETE"
    finally:
        conductor.stop()
        assert conductor.wait(TIMEOUT)


def test_claims_need_only_work(board_for):
    job, board = board_for("post").post("job"), board_for("work")
    board.claim(job, "test-1")
    board.abandon(job, "test-1")
    job = board.claim_next("test-1")
    assert job.expires_in() == 30
    board.trash(job, "test-1")


def test_a_refusal_ends_the_conductor(board_for):
    conductor = backends.fetch("jobboard", "another-name", board_for("work"))
    with pytest.raises(exceptions.JobFailure) as raised:
        conductor.run()
    assert isinstance(raised.value.cause, errors.Forbidden)


def test_connecting_checks_the_token(nodes, open_board):
    conf = {"hosts": nodes.urls, "tls_ca": nodes.tls_ca}
    assert open_board(token=Path(nodes.token_file).read_text(), **conf).job_count == 0
    with pytest.raises(exceptions.JobFailure) as raised:
        open_board(token="jbt_wrong", **conf)
    assert isinstance(raised.value.cause, errors.Unauthorized) and "jbt_" not in str(raised.value)


def test_a_connected_board_follows_its_token_file(nodes, open_board, tmp_path):
    file = tmp_path / "token"
    file.write_text(Path(nodes.add_token(uuid.uuid4().hex, "read")).read_text())
    board = open_board(hosts=nodes.urls, tls_ca=nodes.tls_ca, token_file=file)
    with pytest.raises(exceptions.JobFailure):
        board.post("job")
    file.write_text(Path(nodes.token_file).read_text())
    assert board.post("job").state == "UNCLAIMED"
