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
    ("old", "new", "answer"),
    [
        ("jobboard step run fax -- true", "jobboard step run audit -- true", False),
        ("jobboard step run '$5 fee' -- true", ":", False),
        ("jobboard step run charge -- true", "jobboard step run charge -- true", True),
    ],
    ids=["added step", "dollar sign", "no further step"],
)
def test_a_version_goes_by_the_steps_beyond_it(client, work, old, new, answer):
    work(job := client.post("order", max_failures=1), f"{old}; exit 1")
    client.restore(job)
    assert work(job, f"{new}; jobboard step version mail; jobboard step wait end")["$version:mail"]["value"] is answer


def test_an_interrupted_step_ends_by_its_own_signal(client, work):
    script = "jobboard step run a -- sh -c 'kill -INT $PPID'; jobboard step run code -- echo $?; jobboard step wait end"
    assert work(client.post("order"), script)["code"]["value"] == "130"
