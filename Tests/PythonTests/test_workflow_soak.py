"""A short run of workflow_soak.py."""

from dataclasses import replace

import pytest
from workflow_soak import soak

pytestmark = pytest.mark.long


@pytest.mark.proof
def test_a_short_soak_of_workflows_has_no_problem_and_would_show_each_kind(tmp_path):
    record = soak(tmp_path, seed=1, workflows=60, seconds=10).record
    assert not list(record.problems()), (tmp_path / "output").read_text()

    def shows(problem, **change):
        return any(problem in found for found in replace(record, **change).problems())

    def with_job(job, **change):
        return [replace(each, **change) if each is job else each for each in record.jobs]

    call = next(calls[-1] for (_, step), calls in record.calls.items() if step == "after")
    earlier = call._replace(fence=call.fence - 1, value="other", worker="another")
    kill = earlier._replace(event="killed", time=call.time - 1)
    assert shows("ran again after it was recorded", notes=[*record.notes, call._replace(fence=call.fence + 1, value="other")])
    assert shows("was alive and had its claim", notes=[*record.notes, earlier])
    assert shows("was alive and had its claim", notes=[*record.notes, earlier, kill._replace(time=call.time + 1)])
    assert not shows("ran again", notes=[*record.notes, earlier, kill])
    assert shows("different values", notes=[*record.notes, earlier, kill, earlier._replace(event="got")])
    assert shows("as one job", notes=[*record.notes, call._replace(event="got", uuid="another")])
    assert shows("slept for", notes=[note._replace(time=0) for note in record.notes])

    order, trashed = (next(job for job in record.jobs if job.name == name) for name in ("order", "doomed"))
    votes = order.result["votes"]
    assert shows("should give", jobs=with_job(order, result=order.result | {"votes": [*votes[:2], votes[1]]}))
    assert shows("should give", jobs=with_job(order, state="UNCLAIMED"))
    assert shows("not trashed as planned", jobs=with_job(trashed, last_failure="too many lost claims"))
    assert shows("jobs instead of", jobs=[*record.jobs, replace(order, uuid="another")])
    assert shows("exited with code", exit_codes=[1]) and shows("is left", left={1})
