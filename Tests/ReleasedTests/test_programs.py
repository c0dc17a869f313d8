"""Today's Python package finishes the work that a release's package has begun. record_programs.py describes the records."""

import pytest
from Harness.cluster import Cluster, program
from releases import SINCE_0_3, load
from stored_programs import CELERY, Programs

pytestmark = pytest.mark.parametrize("release", SINCE_0_3, ids=lambda release: release.name)
# These change whenever a schedule runs.
COUNTERS = {"next", "last_run", "runs", "missed", "skipped", "live"}


def test_a_worker_resumes_tasks_without_repeating_a_recorded_step(release):
    with Cluster.stored(program(), release / "programs/tasks.tar.xz") as cluster:
        programs = Programs(cluster.start())
        before, resumed = programs.calls(), programs.resume_tasks()
    # That step was running when the node stopped.
    assert set(before) & set(resumed["calls"]) == {"interrupted second"}
    assert {state for _, state, _ in resumed["ends"]} == {"COMPLETE"}
    assert resumed == load(release / "programs/tasks.expected.json.xz")


@pytest.mark.long
def test_a_celery_worker_runs_the_stored_messages_and_schedules(release):
    with Cluster.stored(program(), release / "programs/celery.tar.xz") as cluster:
        assert Programs(cluster.start()).resume_celery() == load(release / "programs/celery.expected.json.xz")


@pytest.mark.long
def test_beat_keeps_its_stored_schedules(release):
    def definitions():
        return [{key: value for key, value in each.items() if key not in COUNTERS} for each in programs.schedules()]

    with Cluster.stored(program(), release / "programs/celery.tar.xz") as cluster:
        programs = Programs(cluster.start())
        stored = definitions()
        assert len(stored) == 2
        programs.run(f"{CELERY}.py", "beat")
        assert definitions() == stored
