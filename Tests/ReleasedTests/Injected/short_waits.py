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
    # Not at the top: the proof checks that the suite itself imports our package.
    from jobboard._nodes import wait_for

    # The tests have imported the function by name, so replacing it would not reach them.
    with mock.patch.object(wait_for, "__defaults__", (*wait_for.__defaults__[:-1], SECONDS)):
        return (yield)
