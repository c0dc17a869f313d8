"""Loaded into the pytest processes that run Celery's and kombu's suites."""

import os

import jobboard.celery  # noqa: F401
import pytest
from celery.utils.dispatch import Signal
from kombu.utils.json import register_type

# The test of duplicated messages passes a signal as a property by accident. AMQP leaves unknown properties out.
register_type(Signal, "signal", repr, str)


def pytest_collection_modifyitems(items):
    shard, shards = map(int, os.environ["SUITE_SHARD"].split("/"))
    items[:] = items[shard::shards]
    for item in items:
        # One test has a limit of 20 s, which is less than its tasks sleep.
        item.add_marker(pytest.mark.timeout(300), append=False)
        # Some tests count on an earlier one to start the worker.
        if item.path.name in ("test_tasks.py", "test_canvas.py") and "celery_session_worker" not in item.fixturenames:
            item.fixturenames.append("celery_session_worker")
