"""A pytest plugin for the tests that are expected to wait in vain, whose ids match the pattern SUITE_SHORT_WAITS.

They give up after seconds instead of minutes. They still run, so that the proof notices if they pass or fail in another way.
"""

import os
import re
import sys
from contextlib import ExitStack
from unittest import mock

import pytest

SECONDS = 15
#: What the releases' tests and fixtures pass as a timeout. Each module has imported it by name.
LIMIT = "PATIENCE"


def is_chosen(item):
    pattern = os.environ["SUITE_SHORT_WAITS"]
    return bool(pattern and re.match(pattern, item.nodeid))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    with ExitStack() as patches:
        for module in list(sys.modules.values()) if is_chosen(item) else []:
            if LIMIT in getattr(module, "__dict__", ()):
                patches.enter_context(mock.patch.object(module, LIMIT, SECONDS))
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    """From 0.3.0 on, the limit is also a default of `wait_for`. Fixtures keep that one, to start their nodes."""
    if is_chosen(item) and item.module.wait_for.__module__ == "Conformance.board":
        with mock.patch("Conformance.board.TIMEOUT", SECONDS):
            return (yield)
    if not is_chosen(item) or not (defaults := item.module.wait_for.__defaults__):
        return (yield)
    with mock.patch.object(item.module.wait_for, "__defaults__", (*defaults[:-1], SECONDS)):
        return (yield)
