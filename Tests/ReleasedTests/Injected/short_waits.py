"""A pytest plugin for the tests that are expected to wait in vain, whose ids match the pattern SUITE_SHORT_WAITS.

They give up after seconds instead of minutes. They still run, so that the proof notices if they pass or fail in another way.
"""

import os
import re
from unittest import mock

import pytest

SECONDS = 15


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    pattern = os.environ["SUITE_SHORT_WAITS"]
    if not pattern or not re.match(pattern, item.nodeid):
        return (yield)
    # Changed in place, since the suite's helpers have imported it by name too.
    wait_for = item.module.wait_for
    if wait_for.__defaults__:
        shortened = mock.patch.object(wait_for, "__defaults__", (*wait_for.__defaults__[:-1], SECONDS))
    else:
        # That of 0.2.0.
        shortened = mock.patch.dict(wait_for.__globals__, PATIENCE=SECONDS)
    with shortened:
        return (yield)
