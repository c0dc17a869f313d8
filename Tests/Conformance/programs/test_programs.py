"""A few generated programs for each runtime. prove.py runs many."""

from dataclasses import replace

import pytest
from Conformance.programs.prove import described, failures_of, programs_for
from Conformance.programs.settings import RUNTIMES, Setting

pytestmark = pytest.mark.long

SETTINGS = [Setting((runtime,), (runtime,)) for runtime in RUNTIMES] + [Setting(("asyncio",), ("typescript",))]


def name_of(setting):
    """So that `-k` can choose by language."""
    if len(setting.runtimes) > 1:
        return "mixed"
    return {"threads": "python-threads", "asyncio": "python-asyncio"}.get(setting.first[0], setting.first[0])


@pytest.mark.parametrize("setting", SETTINGS, ids=name_of)
def test_generated_programs_keep_the_laws_and_the_rules(node, setting):
    check(node, setting, first=1 + 30 * SETTINGS.index(setting))


@pytest.mark.parametrize("setting", SETTINGS, ids=name_of)
def test_generated_programs_keep_them_on_workers_that_are_stopped(node, setting):
    check(node, replace(setting, is_stopped=True), first=1001 + 30 * SETTINGS.index(setting))


@pytest.mark.parametrize("setting", SETTINGS, ids=name_of)
def test_generated_programs_keep_them_on_old_and_new_workers_side_by_side(node, setting):
    check(node, replace(setting, is_rolling=True), first=2001 + 30 * SETTINGS.index(setting))


def check(node, setting, first):
    failures = failures_of(node, setting, programs_for(node, setting, range(first, first + 30)))
    assert not failures, "\n".join([*map(described, failures[1:10]), described(failures[0], is_full=True)])
