"""TaskFlow's own suites, from its installed package. Only the parts that set up or reach into ZooKeeper are replaced."""

import uuid
from unittest import mock

import pytest
from taskflow import states, test
from taskflow.conductors import backends as conductors
from taskflow.jobs import backends
from taskflow.persistence.backends import impl_memory
from taskflow.tests import utils
from taskflow.tests.unit.jobs import base

# Otherwise the suites look for a ZooKeeper, and skip themselves.
with mock.patch.object(utils, "zookeeper_available", return_value=True):
    from taskflow.tests.unit import test_conductors, test_listeners

pytestmark = pytest.mark.long


def new_board(case, persistence=None):
    board = backends.fetch("test", {"board": "jobboard", "path": f"/suite/{uuid.uuid4()}"}, persistence=persistence)
    case.addCleanup(board.close)
    return board


class TestBoard(test.TestCase, base.BoardTestMixin):
    def create_board(self, persistence=None):
        return None, new_board(self, persistence)

    def setUp(self):
        super().setUp()
        self.client, self.board = self.create_board()


class TestClaimListener(test_listeners.TestClaimListener):
    def setUp(self):
        test.TestCase.setUp(self)
        self.board = new_board(self)
        self.board.connect()

    def _post_claim_job(self, job_name, book=None, details=None):
        self.job = self.board.post(job_name, book, details)
        self.board.claim(self.job, self.board.name)
        return self.job

    def _destroy_locks(self):
        if self.job.state != states.CLAIMED:
            return 0
        self.board.force_release(self.job, "test")
        return 1

    def _change_owner(self, new_owner):
        altered = self._destroy_locks()
        self.board.claim(self.job, new_owner)
        return altered


class Conductors:
    scenarios = None

    def make_components(self):
        persistence = impl_memory.MemoryBackend()
        board = new_board(self, persistence)
        conductor = conductors.fetch(self.kind, "testing", board, persistence=persistence, **self.conductor_kwargs)
        # Older versions also close a client, and ask whether it is connected.
        parts = {"board": board, "persistence": persistence, "conductor": conductor, "client": board}
        return test_conductors.ComponentBundle(*(parts[name] for name in test_conductors.ComponentBundle._fields))


# pytest doesn't expand testscenarios.
for name, scenario in test_conductors.ManyConductorTest.scenarios:
    globals()[f"TestConductor_{name}"] = type(name, (Conductors, test_conductors.ManyConductorTest), scenario)


class TestJobboardConductor(Conductors, test_conductors.ManyConductorTest):
    kind = "jobboard"
    conductor_kwargs = {"wait_timeout": 0.1}  # noqa: RUF012
    # It makes the list of jobs fail, which this conductor never reads. test_conductor.py has its counterpart.
    test_run_survives_transient_jobboard_failure = None
