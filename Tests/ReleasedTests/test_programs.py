"""Today's libraries finish the work that a release's have begun. record_programs.py and record_languages.py made the records."""

import pytest
from Conformance.driver import LANGUAGES, Driver
from Harness.cluster import Cluster, program
from releases import SINCE_0_3, SINCE_0_4, load
from stored_languages import finish
from stored_programs import CELERY, WORKFLOWS, Programs

# These change whenever a schedule runs.
COUNTERS = {"next", "last_run", "runs", "missed", "skipped", "live"}
#: The changelog's upgrade step for a program that reads the cause of a kept error.
READ_DETAILS = (
    "return [isinstance(cause, Declined), cause.code, cause.status]",
    'return [kept["type"] == "Declined", kept["details"]["code"], kept["details"]["status"]]',
)



def each_of(releases):
    """The short tier has only the last release."""
    cases = [pytest.param(each, id=each.name, marks=[] if each == releases[-1] else [pytest.mark.long]) for each in releases]
    return pytest.mark.parametrize("release", cases)


@each_of(SINCE_0_3)
def test_a_worker_resumes_tasks_without_repeating_a_recorded_step(release):
    with Cluster.stored(program(), release / "programs/tasks.tar.xz") as cluster:
        programs = Programs(cluster.start())
        before, resumed = programs.calls(), programs.resume_tasks()
    # That step was running when the node stopped.
    assert set(before) & set(resumed["calls"]) == {"interrupted second"}
    assert {state for _, state, _ in resumed["ends"]} == {"COMPLETE"}
    assert resumed == load(release / "programs/tasks.expected.json.xz")


@each_of(SINCE_0_4)
def test_a_worker_finishes_suspended_workflows_without_repeating_a_step_or_a_child(release):
    with Cluster.stored(program(), release / "programs/workflows.tar.xz") as cluster:
        source = cluster.folder / f"{WORKFLOWS}.py"
        source.write_text(source.read_text().replace("cause = error.__cause__", "kept = error.details").replace(*READ_DETAILS))
        programs = Programs(cluster.start())
        cluster.succeed("upgrade", "finalize", "--yes")
        before, resumed = programs.calls(), programs.resume_workflows()
    assert before and not set(before) & set(resumed["calls"])
    assert resumed == load(release / "programs/workflows.expected.json.xz")


@pytest.mark.long
@pytest.mark.parametrize("language", LANGUAGES)
@each_of(SINCE_0_4)
def test_a_worker_finishes_the_workflows_that_each_library_has_suspended(release, language):
    expected = load(release / "programs/languages.expected.json.xz")
    waiting = expected["waiting"]
    assert {f"{each}: {wait}" for each in LANGUAGES for wait in ("sleep", "signal", "children")} <= waiting.keys()
    with Cluster.stored(program(), release / "programs/languages.tar.xz") as cluster:
        finished = finish(cluster.start(), lambda board: Driver(language, board), waiting)
    for name, end in finished["ends"].items():
        assert waiting[name]["run"] and (end["run"], end["failures"]) == (["ship"], 0), name
    assert finished == expected["finished"]


@pytest.mark.long
@each_of(SINCE_0_3)
def test_a_celery_worker_runs_the_stored_messages_and_schedules(release):
    with Cluster.stored(program(), release / "programs/celery.tar.xz") as cluster:
        assert Programs(cluster.start()).resume_celery() == load(release / "programs/celery.expected.json.xz")


@pytest.mark.long
@each_of(SINCE_0_3)
def test_beat_keeps_its_stored_schedules(release):
    def definitions():
        return [{key: value for key, value in each.items() if key not in COUNTERS} for each in programs.schedules()]

    with Cluster.stored(program(), release / "programs/celery.tar.xz") as cluster:
        programs = Programs(cluster.start())
        stored = definitions()
        assert len(stored) == 2
        programs.run(f"{CELERY}.py", "beat")
        assert definitions() == stored
