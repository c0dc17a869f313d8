"""Scripts under `jobboard work` through deployments, restores and interruptions."""

import json
import os
from pathlib import Path

import pytest
from Harness.cluster import program


@pytest.fixture
def work(shell):
    """Runs a script until no job is ready, and returns the steps of the unfinished job by name."""

    def run(job, script):
        path = f"{Path(program()).parent}:{os.environ['PATH']}"
        shell("work", "--who", "w", "--until-idle", "100ms", "--", "sh", "-c", script, variables={"PATH": path})
        return {step["name"]: step for step in json.loads(shell("show", job.uuid, "-o", "jsonl")).get("steps", [])}

    return run


@pytest.mark.parametrize(
    ("ending", "state"),
    [
        ("exit 1", "reopened"),
        ("exit 10", "reopened"),
        ("jobboard step run mail -- false", "failed"),
        ("jobboard step sleep nap 0s; exit 1", "failed"),
    ],
)
def test_a_restore_calls_a_failed_child_again_if_the_script_has_only_reported_that(client, work, ending, state):
    script = f"""
        [ "$JOBBOARD_NAME" = label ] && exit 1
        jobboard step call label label --max-failures 1 || [ $? = 10 ] || exit
        jobboard step run tell -- true
        {ending}
    """
    work(job := client.post("ship", max_failures=1), script)
    client.restore(job)
    assert next(iter(client.steps(job))).state == state


def test_a_passed_wait_keeps_its_outcome_after_its_signal_is_renamed(client, work):
    script = "set -e; for n in 1 2; do jobboard step wait vote --signal {}; jobboard step wait next$n >/dev/null; done >votes"
    client.signal(job := client.post("order"), "ok", 1)
    work(job, script.format("ok"))
    client.signal(job, "approved", 2)
    client.signal(job, "next1")
    assert "next2" in work(job, script.format("approved"))
    client.signal(job, "next2")
    steps = work(job, script.format("approved") + "; jobboard step run all -- xargs -a votes; jobboard step wait end")
    assert steps["all"]["value"] == "1 2"


def test_a_wait_from_an_error_s_handler_is_not_taken_for_a_renamed_one(client, work):
    script = """
        set -e
        if ! jobboard step run charge -- false; then
            jobboard step wait customer --signal card
            jobboard step run charge -- true
        fi
        jobboard step wait packed
        jobboard step wait customer --signal confirm
        jobboard step wait end
    """
    client.signal(job := client.post("order"), "card", "4242")
    work(job, script)
    client.signal(job, "packed")
    client.signal(job, "confirm", "ann")
    assert work(job, script)["customer#2"]["value"] == "ann"


@pytest.mark.parametrize(
    ("old", "new", "answer"),
    [
        ("jobboard step run fax -- true", "jobboard step run audit -- true", False),
        ("jobboard step run '$5 fee' -- true", ":", False),
        (
            "jobboard step run charge -- false || jobboard step sleep retry 0s",
            "jobboard step run charge -- true",
            True,
        ),
    ],
    ids=["added step", "dollar sign", "retry loop"],
)
def test_a_version_goes_by_the_steps_beyond_it(client, work, old, new, answer):
    work(job := client.post("order", max_failures=1), f"{old}; exit 1")
    client.restore(job)
    assert work(job, f"{new}; jobboard step version mail; jobboard step wait end")["$version:mail"]["value"] is answer


def test_an_interrupted_step_ends_by_its_own_signal(client, work):
    script = "jobboard step run a -- sh -c 'kill -INT $PPID'; jobboard step run code -- echo $?; jobboard step wait end"
    assert work(client.post("order"), script)["code"]["value"] == "130"
