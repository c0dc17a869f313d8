import contextlib
import threading
from unittest import mock

import pytest
from Harness.idling import unchanged_log
from jobboard._core import calls
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster
from taskflow import engines, exceptions, task
from taskflow.conductors import backends
from taskflow.patterns import linear_flow
from taskflow.persistence.backends import impl_memory
from taskflow.utils import persistence_utils
from taskflow_jobboard.conductor import JobboardConductor

steps, release = [], threading.Event()


class Step(task.Task):
    def execute(self):
        steps.append(self.name)
        release.wait(TIMEOUT)


def two_steps():
    return linear_flow.Flow("flow").add(Step("first"), Step("second"))


@pytest.fixture
def board(open_board):
    steps.clear()
    release.clear()
    return open_board(impl_memory.MemoryBackend(), ttl=3600)


def post(board):
    book, flow = persistence_utils.temporary_flow_detail(board._persistence)
    engines.save_factory_details(flow, two_steps, [], {}, backend=board._persistence)
    return board.post("job", book)


@contextlib.contextmanager
def conducting(board, **options):
    conductor = backends.fetch("jobboard", "conductor", board, persistence=board._persistence, **options)
    thread = threading.Thread(target=conductor.run, daemon=True)
    thread.start()
    try:
        yield conductor
    finally:
        release.set()
        conductor.stop()
        assert conductor.wait(TIMEOUT)


def test_a_lost_claim_suspends_the_engine_and_the_next_owner_resumes(board, heartbeats):
    job = post(board)
    with conducting(board, max_simultaneous_jobs=1) as conductor:
        (future,) = wait_for(lambda: steps and list(conductor._dispatched))
        board._client.release(job.uuid, "stuck", trash=True)
        heartbeats.set()
        wait_for(lambda: future.job.claim_lost)
        release.set()
        assert future.result(TIMEOUT) is False and steps == ["first"]
        board._client.restore(job.uuid)
        assert job.wait(TIMEOUT) and steps == ["first", "second"]


def test_an_idle_conductor_only_sends_heartbeats(open_board, heartbeats, monkeypatch):
    def methods(perform):
        return [call.args[0].method for call in perform.call_args_list if isinstance(call.args[0], calls.Attempt)]

    monkeypatch.setattr(calls, "WAIT_SLICE", 50)
    heartbeats.set()
    # The last claim outlives the node, and keeps trying until its timeout.
    conf = {"ttl": 3600, "timeout": 10}
    with LocalCluster() as node, conducting(board := open_board(impl_memory.MemoryBackend(), hosts=node.urls, **conf)):
        client = board._client
        wait_for(lambda: client.explain_claim().waiting_claims)
        with unchanged_log(client), mock.patch.object(client._transport, "_perform", wraps=client._transport._perform) as perform:
            wait_for(lambda: len(methods(perform)) >= 3)
        assert set(methods(perform)) == {"PUT"}


def test_a_job_that_arrives_after_stop_is_not_left_claimed(board):
    earlier = set(threading.enumerate())
    with conducting(board):
        wait_for(lambda: board._client.explain_claim().waiting_claims)
    job = post(board)
    # The node also shows no waiting claim while that is being committed, and between its slices.
    wait_for(lambda: all(thread.name != "jobboard-claim" for thread in set(threading.enumerate()) - earlier))
    wait_for(lambda: board._client.explain_claim().waiting_claims == 0 and job.state == "UNCLAIMED")
    assert steps == [] and board._client.get(job.uuid).claims == 0


def test_a_failure_of_the_board_does_not_end_the_conductor(board):
    claim_next = board.claim_next

    def fail_once(*args, **kwargs):
        board.claim_next = claim_next
        raise exceptions.JobFailure("no leader")

    board.claim_next = fail_once
    release.set()
    with conducting(board, wait_timeout=0.01):
        assert post(board).wait(TIMEOUT) and steps == ["first", "second"]


def test_a_job_that_is_abandoned_after_a_failure_is_delayed(board):
    job = post(board)
    with mock.patch.object(JobboardConductor, "_dispatch_job", return_value=False), conducting(board, wait_timeout=600):
        assert wait_for(lambda: board._client.get(job.uuid).not_before) and board._client.get(job.uuid).claims == 1
