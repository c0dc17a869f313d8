"""Loaded into the pytest processes that run Celery's and kombu's suites."""

import json
import os

import jobboard.celery  # noqa: F401


def pytest_collection_modifyitems(items):
    shard, shards = map(int, os.environ["SUITE_SHARD"].split("/"))
    items[:] = items[shard::shards]
    for item in items:
        # Some tests count on an earlier one to start the worker.
        if item.path.name in ("test_tasks.py", "test_canvas.py") and "celery_session_worker" not in item.fixturenames:
            item.fixturenames.append("celery_session_worker")
        # It stays so if the process dies first.
        _record(item.nodeid, "failed", "did not run")


def _record(test, outcome, detail):
    with open(os.environ["SUITE_OUTCOMES"], "a") as file:
        print(json.dumps([test, outcome, detail]), file=file)


def pytest_runtest_logreport(report):
    if report.when == "call" or not report.passed:
        _record(report.nodeid, report.outcome, report.longreprtext if report.failed else "")
