from collections.abc import Iterator

import pytest
from Harness.backups import Board


@pytest.fixture(scope="module")
def shared() -> Iterator[Board]:
    with Board() as cluster:
        cluster.start()
        yield cluster


@pytest.fixture
def node(shared: Board, request: pytest.FixtureRequest) -> Board:
    """Each test has a board of its own."""
    shared.environment["JOBBOARD_BOARD"] = request.node.name.replace("[", "-").replace("]", "")[:40]
    return shared
