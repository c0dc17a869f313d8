"""A short run of soak.py."""

from dataclasses import replace

import pytest
from soak import soak

pytestmark = pytest.mark.long


@pytest.mark.proof
def test_a_short_soak_has_no_problem_and_would_show_each_kind(tmp_path):
    record = soak(tmp_path, seed=1, jobs=200)
    assert not list(record.problems()), (tmp_path / "output").read_text()
    assert record.remembered_steps

    healthy, culprit = (next(job for job in record.jobs if job.state == state) for state in ("COMPLETE", "TRASHED"))
    step = next(note for note in record.notes if note.event == "returned:a")
    for change in [
        {"jobs": [replace(healthy, state="TRASHED")]},
        {"jobs": [replace(culprit, state="UNCLAIMED")]},
        {"jobs": [replace(culprit, last_failure="max_run exceeded")]},
        {"notes": [step, step._replace(event="ran:a")]},
        {"exit_codes": [1]},
        {"bloated": {1}},
        {"left": {1}},
    ]:
        assert list(replace(record, **change).problems()), change
