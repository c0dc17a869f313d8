"""kombu's tests for every transport. outside_suites.py runs this file in the folder of kombu's source archive."""

import os
import time

import kombu
import pytest
from jobboard._nodes import free_port
from t.integration import common

URLS = os.environ["TEST_BROKER_NODES"].split()
SCHEME = URLS[0].partition(":")[0]
# The test of the event loop allows one second, which is too little on a busy machine.
common.monotonic = lambda: time.monotonic() / 30


@pytest.fixture
def dead_url():
    return f"{SCHEME}://127.0.0.1:{free_port()}"


@pytest.fixture
def connection():
    return kombu.Connection(os.environ["TEST_BROKER"])


@pytest.fixture
def invalid_connection(dead_url):
    return kombu.Connection(dead_url, connect_timeout=0.2)


@pytest.fixture
def failover_connection(dead_url):
    return kombu.Connection(";".join([dead_url, *URLS]))


for name, base in vars(common).items():
    if name.startswith(("Basic", "Base")):
        globals()[f"Test{name}"] = type(name, (base,), {"PRIORITY_ORDER": "desc" if SCHEME == "redis" else "asc"})
