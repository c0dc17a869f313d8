from contextlib import ExitStack

import pytest
from Conformance.board import Board
from Conformance.driver import LANGUAGES, Driver
from Harness.cluster import Cluster, program


def pytest_generate_tests(metafunc):
    if "language" in metafunc.fixturenames:
        metafunc.parametrize("language", LANGUAGES)


@pytest.fixture(scope="package")
def node():
    """A cluster that no test harms."""
    with Cluster(program()) as cluster:
        yield cluster.start()


@pytest.fixture(scope="package")
def api(node):
    return Board(node).ask("/openapi.json")


@pytest.fixture(scope="package")
def _shared(node):
    drivers = {}
    with ExitStack() as stack:

        def shared(language, works):
            if (language, works) not in drivers or drivers[language, works].process.poll() is not None:
                driver = stack.enter_context(Driver(language, Board(node)))
                drivers[language, works] = driver.work() if works else driver
            driver = drivers[language, works]
            logged = len(driver.log)
            yield driver
            # pytest shows this if the test has failed.
            print(driver.log[logged:])

        yield shared


@pytest.fixture
def client(_shared, language):
    """A driver that tests share, on a board without workers."""
    yield from _shared(language, works=False)


@pytest.fixture
def worker(_shared, language):
    """A driver that tests share, and that runs the jobs of its board."""
    yield from _shared(language, works=True)
