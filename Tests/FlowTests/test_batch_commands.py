"""`jobboard work --batch`, on a real node."""

import json
from typing import Any

import pytest
from Harness.backups import Board
from jobboard._nodes import wait_for
from test_result_commands import UNKNOWN, post, show
from test_step_commands import working

FULL = ["--batch", 2, "--batch-wait", "1h"]


def ended(node: Board, job: str) -> Any:
    """The job once it is complete, or has failed."""
    return wait_for(lambda: (found := show(node, job)) and (found["state"] == "COMPLETE" or found["failures"]) and found, job)


def writing(*lines: object) -> str:
    texts = (line if isinstance(line, str) else json.dumps(line) for line in lines)
    return 'cat >>"$JOBBOARD_OUTCOMES" <<END\n' + "\n".join(texts) + "\nEND\n"


def test_a_batch_has_jobs_of_one_name_as_json_lines(node: Board) -> None:
    jobs = [post(node, name, "--details", f"[\n{number}]") for number, name in enumerate("abab")]
    with working(node, 'cat >>"batch-$JOBBOARD_NAME"; echo >>"batch-$JOBBOARD_NAME"', *FULL):
        assert [ended(node, job)["state"] for job in jobs] == ["COMPLETE"] * 4
    for name, numbers in (("a", (0, 2)), ("b", (1, 3))):
        *lines, end = (node.folder / f"batch-{name}").read_text().splitlines()
        assert [(job["uuid"], job["details"]) for job in map(json.loads, lines)] == [(jobs[n], [n]) for n in numbers]
        assert end == ""


def test_lines_give_single_jobs_an_outcome(node: Board) -> None:
    good, bad, silent = (post(node, "a") for _ in range(3))
    script = writing({"uuid": good, "result": {"n": 1}, "error": None}, "", {"uuid": bad, "error": "boom"})
    with working(node, script, "--batch", 3, "--batch-wait", "1h") as log:
        assert ended(node, good)["result"] == {"n": 1}
        assert ended(node, silent)["state"] == "COMPLETE"
        assert ended(node, bad)["failures"]
    assert any("job failed" in line and bad in line and "boom" in line for line in log)


@pytest.mark.parametrize(
    ("script", "failure"),
    [
        (writing({"uuid": "FIRST", "result": 1}) + "echo oh >&2; exit 10", "exit 10: oh"),
        (writing({"uuid": "FIRST"}, "done"), "line 2 of JOBBOARD_OUTCOMES: this is not one JSON object"),
        (writing({"uuid": UNKNOWN, "error": "boom"}), "is not in the batch"),
        (writing({"uuid": "FIRST", "eror": "boom"}), "the keys can only be"),
        (writing({"uuid": "FIRST", "error": "boom"}, {"uuid": "FIRST"}), "has an earlier line"),
        (writing({"uuid": "FIRST", "error": "boom", "result": 1}), "can't have both"),
        ('rm "$JOBBOARD_OUTCOMES"', "can't read the file"),
        ("jobboard step sleep nap 0s; true", "a batch has no steps"),
    ],
    ids=["exit", "text", "stranger", "typo", "twice", "both", "removed", "step"],
)
def test_all_fail(node: Board, script: str, failure: str) -> None:
    jobs = [post(node, "a") for _ in range(2)]
    # Only for the whole batch, so that the failures stay when the jobs run again alone.
    script = '[ "$(wc -l)" = 2 ] || exec sleep 600\n' + script.replace("FIRST", jobs[0])
    with working(node, script, *FULL):
        for job in jobs:
            found = ended(node, job)
            assert found["failures"] == 1 and failure in found["last_failure"]


def test_an_idle_worker_runs_what_it_has_gathered(node: Board) -> None:
    job = post(node, "a")
    node.succeed("work", "--who", "w", *FULL, "--until-idle", "200ms", "--", "true")
    assert show(node, job)["state"] == "COMPLETE"


def test_a_stopping_worker_gives_all_back_without_a_failure(node: Board) -> None:
    jobs = [post(node, "a") for _ in range(3)]
    with working(node, "touch begun; exec sleep 600", *FULL):
        wait_for(lambda: (node.folder / "begun").exists() and show(node, jobs[2])["state"] == "CLAIMED", "the batch")
    found = [show(node, job) for job in jobs]
    assert [(job["state"], job["claims"], job["failures"]) for job in found] == [("UNCLAIMED", claims, 0) for claims in (1, 1, 0)]


@pytest.mark.parametrize("options", ["--batch 1", "--batch 1001", "--batch-wait 1s", "--batch 2 --at-most-once"])
def test_options_that_cannot_work(node: Board, options: str) -> None:
    node.refuse(2, "--batch", "work", "--who", "w", *options.split(), "--", "true")
