"""Conductors outlive a node that is down for longer than the board's timeout."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

import pytest
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster
from taskflow import engines, exceptions
from taskflow.conductors import backends
from taskflow.patterns import linear_flow
from taskflow.persistence.backends import impl_memory
from taskflow.utils import persistence_utils

pytestmark = pytest.mark.long

#: A kind of conductor, and the call of its board before which the node goes down.
OUTAGES = [
    ("blocking", "register_entity"),
    ("blocking", "iterjobs"),
    ("blocking", "claim"),
    ("nonblocking", "iterjobs"),
    ("jobboard", "register_entity"),
    ("jobboard", "claim_next"),
]


def empty_flow():
    return linear_flow.Flow("flow")


@pytest.fixture(scope="module")
def cluster():
    with LocalCluster() as node:
        yield node


@pytest.fixture
def board(cluster, open_board):
    cluster.start()
    return open_board(impl_memory.MemoryBackend(), hosts=cluster.urls, ttl=3600)


@pytest.fixture
def job(board):
    book, flow = persistence_utils.temporary_flow_detail(board._persistence)
    engines.save_factory_details(flow, empty_flow, [], {}, backend=board._persistence)
    return board.post("job", book)


def begin_outage(cluster, board):
    cluster.kill(1)
    board._client._cluster.timeout = 0.05


@contextlib.contextmanager
def conducting_in_an_outage(cluster, board, kind, call, caplog):
    """The block begins once the conductor has failed twice. At its end the conductor must stop without an error."""
    original = getattr(board, call)

    def fail(*args, **kwargs):
        setattr(board, call, original)
        begin_outage(cluster, board)
        return original(*args, **kwargs)

    setattr(board, call, fail)
    conductor = backends.fetch(kind, "conductor", board, persistence=board._persistence, wait_timeout=0.05)
    with ThreadPoolExecutor(1) as thread:
        run = thread.submit(conductor.run)
        try:
            wait_for(lambda: run.done() or caplog.text.count("connection refused") >= 2)
            assert not run.done(), run.exception()
            yield
        finally:
            conductor.stop()
        run.result(TIMEOUT)


@pytest.mark.parametrize(("kind", "call"), OUTAGES)
def test_a_conductor_continues_after_an_outage(cluster, board, job, kind, call, caplog):
    with conducting_in_an_outage(cluster, board, kind, call, caplog):
        board._client._cluster.timeout = TIMEOUT
        cluster.start()
        assert job.wait(TIMEOUT) and board._client.get(job.uuid).state == "COMPLETE"
        assert [entity.kind for entity in board._client.entities()] == ["conductor"]


@pytest.mark.parametrize(("kind", "call"), OUTAGES[:3])
def test_a_conductor_can_be_stopped_during_an_outage(cluster, board, job, kind, call, caplog):
    with conducting_in_an_outage(cluster, board, kind, call, caplog):
        pass
    board._client._cluster.timeout = TIMEOUT
    cluster.start()
    assert job.state == "UNCLAIMED"


def test_other_callers_get_the_failure_also_in_a_conductors_thread(cluster, board, job):
    failures = []

    def list_and_claim(*_, **__):
        for call in (lambda: list(board.iterjobs()), lambda: board.claim(job, "other")):
            try:
                call()
            except exceptions.JobFailure as failure:
                failures.append(failure)

    conductor = backends.fetch("blocking", "conductor", board, persistence=board._persistence)
    conductor.notifier.register("running_start", lambda *_, **__: begin_outage(cluster, board))
    conductor.notifier.register("running_end", list_and_claim)
    conductor.notifier.register("running_end", lambda *_, **__: conductor.stop())
    conductor.run()
    list_and_claim()
    assert len(failures) == 4
