"""Fixtures that give each test its own board on a real node."""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest
from jobboard.testing import LocalCluster, TestBoard, find_program


@pytest.fixture(scope="session")
def jobboard_node() -> Iterator[LocalCluster | str]:
    """One node for all tests; where the server isn't installed, the cluster at JOBBOARD_URL."""
    if find_program() is not None:
        with LocalCluster() as cluster:
            yield cluster
    elif url := os.environ.get("JOBBOARD_URL"):
        yield url
    else:
        pytest.fail("no jobboard server: put the program on PATH, or set JOBBOARD_PROGRAM or JOBBOARD_URL", pytrace=False)


@pytest.fixture
def job_board(jobboard_node: LocalCluster | str) -> Iterator[TestBoard]:
    """An empty board that all apps use during the test."""
    with TestBoard(jobboard_node) as board:
        yield board


@pytest.fixture
def replicated_job_board() -> Iterator[TestBoard]:
    """Like `job_board`, on three nodes of its own, with `kill_leader()`."""
    if find_program() is None:
        pytest.skip("three nodes need the server: put the jobboard program on PATH, or set JOBBOARD_PROGRAM")
    with LocalCluster(3) as cluster, TestBoard(cluster) as board:
        yield board


@pytest.fixture
def timed_job_board() -> Iterator[TestBoard]:
    """Like `job_board`, on a node of its own with a test clock, for `advance()` and `now()`."""
    if find_program() is None:
        pytest.skip("a test clock needs the server: put the jobboard program on PATH, or set JOBBOARD_PROGRAM")
    with LocalCluster(test_clock=True) as cluster, TestBoard(cluster) as board:
        yield board
