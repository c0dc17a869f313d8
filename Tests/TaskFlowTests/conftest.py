import contextlib
import os
import threading
import uuid

import pytest
from jobboard._nodes import TIMEOUT
from jobboard.testing import LocalCluster
from taskflow.jobs import backends


@pytest.fixture(scope="module", autouse=True)
def cluster():
    """Three nodes at JOBBOARD_URL. With KILL_LEADER_EVERY, their leader is killed at that interval in seconds."""
    done, kills = threading.Event(), []

    def kill_leaders(interval):
        while not done.wait(interval):
            kills.append(nodes.kill_leader())

    with LocalCluster(3) as nodes, pytest.MonkeyPatch.context() as patch:
        patch.setenv("JOBBOARD_URL", ",".join(nodes.urls))
        if "KILL_LEADER_EVERY" not in os.environ:
            yield nodes
            return
        killer = threading.Thread(target=kill_leaders, args=(float(os.environ["KILL_LEADER_EVERY"]),))
        killer.start()
        yield nodes
        assert killer.is_alive()
        done.set()
        killer.join()
        assert len(kills) >= 2


@pytest.fixture
def open_board():
    """Opens board objects on one new board."""
    path = f"/test/{uuid.uuid4()}"
    with contextlib.ExitStack() as stack:

        def open_board(persistence=None, **conf):
            conf = {"board": "jobboard", "path": path, "timeout": TIMEOUT, **conf}
            return stack.enter_context(backends.backend("test", conf, persistence=persistence))

        yield open_board
