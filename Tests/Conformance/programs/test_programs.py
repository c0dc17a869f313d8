"""A few generated programs for each runtime. prove.py runs many."""

from dataclasses import replace

import pytest
from Conformance.programs.prove import described, failures_of, programs_for
from Conformance.programs.settings import RUNTIMES, Setting

SETTINGS = [Setting((runtime,), (runtime,)) for runtime in RUNTIMES] + [Setting(("asyncio",), ("typescript",))]


def name_of(setting):
    """So that `-k` can choose by language."""
    if len(setting.runtimes) > 1:
        return "mixed"
    return {"threads": "python-threads", "asyncio": "python-asyncio"}.get(setting.first[0], setting.first[0])


@pytest.mark.parametrize("setting", SETTINGS, ids=name_of)
def test_generated_programs_keep_the_laws(node, setting):
    check(node, setting, first=1 + 30 * SETTINGS.index(setting))


@pytest.mark.long
@pytest.mark.parametrize("is_stopped", [False, True], ids=["killed", "stopped"])
@pytest.mark.parametrize("setting", SETTINGS, ids=name_of)
def test_strict_programs_keep_the_laws_and_the_rules(node, setting, is_stopped):
    check(node, replace(setting, is_strict=True, is_stopped=is_stopped), first=1 + 60 * SETTINGS.index(setting) + 30 * is_stopped)


def check(node, setting, first):
    if setting.supported(node) != setting:
        pytest.skip("an interpreter doesn't know strict")
    failures = failures_of(node, setting, programs_for(node, setting, range(first, first + 30)))
    assert not failures, "\n".join([*map(described, failures[1:10]), described(failures[0], is_full=True)])
