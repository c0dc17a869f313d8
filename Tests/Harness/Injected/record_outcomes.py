"""A pytest plugin that appends each test's outcome to the file SUITE_OUTCOMES, for `Harness.suites`."""

import json
import os

import pytest


def _record(test, outcome, detail):
    # In one write, since the processes of xdist share the file.
    with open(os.environ["SUITE_OUTCOMES"], "ab", buffering=0) as file:
        file.write(f"{json.dumps([test, outcome, detail])}\n".encode())


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    for item in items:
        _record(item.nodeid, None, "")


def pytest_collectreport(report):
    if not report.passed:
        _record(report.nodeid, report.outcome, report.longreprtext)


def pytest_runtest_logreport(report):
    if report.when == "call" or not report.passed:
        _record(report.nodeid, report.outcome, report.longreprtext)
