"""`convert` between two versions of a program, and values that JSON would alter."""

import enum
from dataclasses import dataclass
from datetime import datetime, timezone
from decimal import Decimal
from typing import Annotated, Any, Literal
from zoneinfo import ZoneInfo

import jobboard
import pytest
from jobboard import _rules, current
from jobboard._tasks import run_state
from pydantic import BaseModel, Field

Old, New = enum.Enum("Old", {"A": "a"}), enum.Enum("New", {"A": "a", "B": "b"})


class Strict(BaseModel, extra="forbid"):
    a: int


class Wider(Strict):
    b: int = 0


@pytest.fixture(autouse=True)
def fresh_warnings():
    _rules.warn_once.cache_clear()


def version(annotation, received=None):
    def take(value):
        received.append(value)
        return value

    take.__annotations__ = {"value": annotation, "return": annotation}
    return jobboard.App(convert=True).task(take, max_failures=1, retry_on=OSError)


def waits(job_board, app, job):
    """Runs the job, checks that it is only delayed, and ends the delay."""
    job_board.run_until_idle(app)
    job = job_board.client.get(job)
    assert (job.state, job.claims, job.failures) == ("UNCLAIMED", 1, 0)
    job_board.client.change(job, not_before=datetime(2020, 1, 1, tzinfo=timezone.utc))


@pytest.mark.parametrize(
    ("old", "new", "value"),
    [
        (Old, New, New.B),
        (Literal["a"], Literal["a", "b"], "b"),
        (Strict, Wider, Wider(a=1, b=2)),
        (int, int | None, None),
        (Annotated[int, Field(lt=5)], int, 7),
    ],
)
def test_a_value_that_only_new_code_knows_waits_for_a_new_worker(job_board, caplog, old, new, value):
    task = version(new, [])
    handle = task.post(value)
    waits(job_board, version(old).app, handle)
    assert "the details don't fit take" in caplog.text
    job_board.run_until_idle(task.app)
    assert handle.result(0) == value


@pytest.mark.parametrize("details", [{"value": "a", "optional": 1}, {"value": "b"}])
def test_an_unknown_name_from_any_program_waits_but_not_forever(job_board, direct, monkeypatch, details):
    monkeypatch.setattr(run_state, "_MAX_DELAYS", 2)
    app, job = version(Old).app, direct.post("take", details)
    waits(job_board, app, job)
    job_board.run_until_idle(app)
    assert direct.get(job).state == "TRASHED" and "the details don't fit take" in direct.get(job).last_failure


def test_a_step_that_new_code_has_stored_waits_for_a_new_worker(job_board, direct):
    old, new = jobboard.App(), jobboard.App()
    old.task(name="t")(lambda: current().step("pick", pytest.fail, returns=Old))
    new.task(name="t")(lambda: current().step("pick", pytest.fail, returns=New).name)
    job = direct.post("t")
    direct.extend(claim := direct.claim(job), checkpoint={"$steps": {"pick": "b"}})
    direct.abandon(claim)
    job_board.run_until_idle(old)
    assert (direct.get(job).state, "'pick'" in direct.get(job).held.reason, direct.get(job).failures) == ("UNCLAIMED", True, 0)
    direct.change(job, not_before=datetime(2020, 1, 1, tzinfo=timezone.utc))
    job_board.run_until_idle(new)
    assert direct.get(job).result == "B"


def test_a_django_task_with_a_new_argument_waits_for_a_new_worker(project, job_board):
    pytest.importorskip("django.tasks", reason="Django 6 needs Python 3.12")
    project.write(
        "script.py",
        """
        import os, django
        from django.conf import settings
        settings.configure(TASKS={"default": {"BACKEND": "jobboard.django.JobboardBackend", "OPTIONS": {"CONVERT": True}}})
        django.setup()
        from django.tasks import task
        from jobboard.testing import TestBoard

        with TestBoard(os.environ["JOBBOARD_URL"]) as board:
            @task
            def send(to: str, copies: int = 1):
                return copies

            new, results = send, [send.enqueue("a", 2), send.enqueue("a", copies=2)]

            @task
            def send(to: str): ...

            for send, expected in (send, ("UNCLAIMED", 0)), (new, ("COMPLETE", 0)):
                board.run_until_idle(send.app)
                for job in [board.client.get(result.id) for result in results]:
                    assert (job.state, job.failures) == expected, job
                    if send is not new:
                        board.client.change(job, not_before="2020-01-01T00:00:00Z")
            assert [send.get_result(result.id).return_value for result in results] == [2, 2]
        """,
    )
    status, output = project.run("script.py")
    assert status == 0, output


class Hiding(BaseModel):
    hidden: int = Field(0, exclude=True)
    _private: int = 0


@dataclass
class Array:
    """It can't be compared, like numpy's."""

    size: int

    def __eq__(self, other):
        raise ValueError


def with_private():
    model = Hiding(hidden=0)
    model._private = 1
    return model


@pytest.mark.parametrize(
    ("annotation", "value", "warning"),
    [
        (Hiding, Hiding(hidden=1), "type int arrives changed"),
        (Hiding, with_private(), "type Hiding arrives changed"),
        (datetime, datetime(2027, 1, 5, tzinfo=ZoneInfo("Europe/Berlin")), "time zone arrives as a fixed offset"),
        (dict[str, Any], {"a": {1}}, "type set arrives changed"),
        (list[Any], [b"a"], "type bytes arrives changed"),
        (Any, enum.IntEnum("Level", "LOW").LOW, "type Level arrives changed"),
        (datetime, datetime(2027, 1, 5, tzinfo=timezone.utc), ""),
        (list[Array], [Array(1)], ""),
        (tuple[Decimal, float, Old, set[int]], ["1.10", 1, "a", [2]], ""),
    ],
)
def test_a_post_says_what_would_arrive_changed(caplog, annotation, value, warning):
    version(annotation).job(value)
    assert warning in caplog.text and len(caplog.records) == bool(warning)
