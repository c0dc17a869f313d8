"""kombu's suite and a part of Celery's, on three nodes. `Scripts/check-python celery` runs all, and compares with Redis."""

import outside_suites
import pytest

pytestmark = pytest.mark.long

# Short tests of different features, which the oldest Celery has too. Those of `inspect` allow a reply only a second.
PART = {
    "test_tasks.py::test_class_based_tasks": "class_based_task_retried",
    "test_tasks.py::test_tasks": "basic_task eta revoked revoked_by_headers_simple_canvas task_retried_once_with_expires "
    "task_retried_priority task_retried_headers unicode_task properties",
    "test_canvas.py::test_chain": "complex_chain parent_ids",
    "test_canvas.py::test_group": "nested_group",
    "test_canvas.py::test_chord": "priority_chain",
    "test_canvas.py::test_stamping_mechanism": "task_received_has_access_to_stamps",
}


def check(package, arguments):
    outcomes = outside_suites.run(package, "jobboard", arguments)
    problems = [
        f"{test} {outcome}\n{detail}"
        for test, (outcome, detail) in outcomes.items()
        if outcome != "passed" and not outside_suites.explanation(test, "jobboard")
    ]
    assert not problems, "\n".join(problems)
    return outcomes


@pytest.mark.proof
def test_kombus_suite():
    assert len(check("kombu", outside_suites.KOMBU)) >= 38


@pytest.mark.proof
def test_a_part_of_celerys_suite():
    check("celery", [f"t/integration/{place}::test_{name}" for place, names in PART.items() for name in names.split()])
