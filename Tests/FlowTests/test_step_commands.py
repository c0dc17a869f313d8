"""Workflows in scripts under `jobboard work`, and the commands that show and steer them, on a real node."""

import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from Harness.backups import Board
from jobboard._nodes import TIMEOUT, wait_for
from test_result_commands import claim, post, show


def on_path(cluster: Board) -> dict[str, str]:
    return {"PATH": f"{Path(cluster.program).parent}:{os.environ['PATH']}"}


@contextmanager
def working(cluster: Board, script: str, *options: object) -> Iterator[list[str]]:
    """Runs the script for each job. Afterwards the list has the worker's log lines."""
    log: list[str] = []
    temporary = cluster.folder / "tmp"
    temporary.mkdir(exist_ok=True)
    variables = on_path(cluster) | {"TMPDIR": str(temporary)}
    arguments = ["work", "--who", "script", "-n", 2, *options, "--", "sh", "-c", script]
    worker = cluster.spawn(arguments, variables=variables, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
    yield log
    worker.terminate()
    log += worker.communicate(timeout=TIMEOUT)[1].splitlines()
    assert worker.returncode == 0 and not list(temporary.iterdir())


def awaited(cluster: Board, job: str, step: str) -> Any:
    wait_for(lambda: show(cluster, job).get("suspended", {}).get("step", {}).get("name") == step, step)
    return show(cluster, job)


def owning(cluster: Board, job: str) -> list[object]:
    return ["--job", job, "--who", "w", "--fence", claim(cluster, job)["fence"]]


@pytest.mark.long
def test_a_script_runs_each_step_once_and_waits_without_a_worker(node: Board) -> None:
    script = """
        set -e
        if [ "$JOBBOARD_NAME" = pack ]; then
            exec jobboard consume "$JOBBOARD_JOB" --result "$(cat)" 2>/dev/null
        fi
        charge=$(jobboard step run charge -- sh -c 'echo once >>charged; echo "ch 1"')
        jobboard step sleep nap 0s
        for _ in 1 2; do votes="$votes$(jobboard step wait vote --for 1h)"; done
        packed=$(printf '{"name":"pack","details":%s}\\n' 3 4 | jobboard step call-all pack --from -)
        echo $charge $votes $packed >result
        cp "$JOBBOARD_JOB_FILE" job.json
    """
    job = post(node, "order", "--key", "order-7", "--details", '{"n":7}')
    node.succeed("signal", "--key", "order-7", "vote", "--value", 1)
    with working(node, script) as log:
        waiting = awaited(node, job, "vote#2")
        assert (waiting["state"], waiting["claims"], waiting["failures"], waiting["lost_claims"]) == ("UNCLAIMED", 0, 0, 0)
        assert "signal vote, for" in node.succeed("list", "-o", "table").stdout
        assert "waited for vote since" in node.succeed("explain", job, "-o", "table").stdout
        history = node.succeed("history", job, "-o", "table")
        assert "(signal vote)" in history.stdout and "waits for signal vote" in history.stderr
        assert "SUSPENDED" in node.succeed("board", "list", "-o", "table").stdout
        node.succeed("signal", job[:8], "vote", "--value", 2)
        assert node.ask("wait", job)[0]["claims"] == 1
    assert not [line for line in log if job in line]
    assert [(node.folder / name).read_text() for name in ("charged", "result")] == ["once\n", "ch 1 12 3 4\n"]
    names = ["charge", "nap", "vote", "vote#2", "pack[0]", "pack[1]"]
    assert node.succeed("steps", job, "-o", "id").stdout.split() == names
    saved = json.loads((node.folder / "job.json").read_text())
    assert saved["details"] == {"n": 7} and [step["name"] for step in saved["steps"]][:-1] == names
    node.refuse(4, "complete", "signal", job, "vote")


@pytest.mark.long
def test_a_script_that_ignores_its_wait_gets_no_further_and_a_timeout_fires_its_hook(node: Board) -> None:
    script = """
        [ "$JOBBOARD_NAME" = late ] && exec jobboard step wait approval --for 0s
        [ "$JOBBOARD_NAME" = refund ] && exec cp /dev/stdin refunded
        jobboard step wait approval
        jobboard step run ship -- touch shipped
        exit 0
    """
    careless, late = post(node, "careless"), post(node, "late", "--on-trash", "refund", "--on-trash-details", "[7]")
    with working(node, script):
        assert [step["name"] for step in awaited(node, careless, "approval")["steps"]] == ["approval"]
        node.refuse(4, "in the trash", "wait", late)
        trashed = show(node, late)
        node.succeed("wait", trashed["on_trash_job"])
    assert trashed["last_failure"] == "step 'approval' timed out"
    assert (node.folder / "refunded").read_text() == "[7]" and not (node.folder / "shipped").exists()
    node.refuse(2, "--afresh, --from-step NAME, --keep-steps", "restore", late)
    assert "on_trash has fired" in node.succeed("bulk", "retry", "name=late", "--yes", "--wait").stderr
    node.succeed("restore", late, "--from-step", "approval")
    assert "steps" not in show(node, late)


def test_a_step_is_not_repeated_whatever_became_of_its_result(node: Board) -> None:
    own = owning(node, post(node, "a"))
    for _ in range(2):
        node.refuse(10, "stored", "step", "run", "big", *own, "--", "sh", "-c", "echo >>big; head -c 1100000 /dev/zero")
        node.refuse(10, "exit 3", "step", "run", "kept", *own, "--keep-error", "--", "sh", "-c", "echo >>kept; exit 3")
    assert [(node.folder / name).read_text() for name in ("big", "kept")] == ["\n", "\n"]
    assert node.succeed("step", "run", "list", *own, "--json", "--", "echo", "[ 1 ]").stdout == "[1]\n"
    node.refuse(1, "recorded as a step", "step", "wait", "list", *own)
    node.refuse(9, "waits for step 'nap'", "step", "sleep", "nap", "1h", *own)
    node.refuse(4, "not claimed", "step", "run", "late", *own, "--", "touch", "late")
    node.refuse(2, "jobboard work", "step", "sleep", "nap", "1h")


def test_without_a_worker_a_failed_attempt_ends_the_claim_and_the_last_one_is_recorded(node: Board) -> None:
    job = post(node, "a")
    own, charge = owning(node, job), ["--attempts", 2, "--backoff", "0s", "--", "false"]
    node.refuse(9, "attempt 1 of step 'charge' failed: exit 1", "step", "run", "charge", *own, *charge)
    node.refuse(4, "not claimed", "step", "run", "invoice", *own, "--", "true")
    own = owning(node, job)
    node.refuse(10, "exit 1", "step", "run", "charge", *own, *charge)
    node.refuse(10, "exit 1", "step", "run", "charge", *own, "--", "true")
    node.refuse(2, "no control characters", "step", "wait", "a\nb", *own)


@pytest.mark.long
def test_details_and_a_childs_result_may_have_a_mebibyte(node: Board) -> None:
    large = json.dumps("x" * ((1 << 20) - 2))
    job = node.succeed("post", "--from", "-", "-o", "id", stdin=f'{{"name":"a","details":{large}}}').stdout.strip()
    node.refuse(9, "waits", "step", "call", "label", "print", *owning(node, job))
    child = show(node, job)["steps"][0]["child"]["uuid"]
    claim(node, child)
    node.succeed("consume", child, "--who", "w", "--result", "-", stdin=large)
    assert node.succeed("step", "call", "label", "print", *owning(node, job)).stdout == large + "\n"


def test_children_over_a_quota_are_called_as_far_as_they_fit(node: Board) -> None:
    job, other = post(node, "a"), ["--child-board", "narrow"]
    node.succeed("board", "set", "--board", "narrow", "--max-jobs", 2)
    (node.folder / "three.jsonl").write_text('{"name":"pack"}\n' * 3)
    node.refuse(9, "waits", "step", "call-all", "pack", "--from", "three.jsonl", *other, *owning(node, job))
    assert show(node, job)["suspended"]["count"] == 2
    second = post(node, "b")
    node.refuse(9, "postponed", "step", "call", "pack", "pack", *other, *owning(node, second))
    assert [show(node, second)[key] for key in ("state", "failures", "claims")] == ["UNCLAIMED", 0, 0]


def test_a_postponed_run_is_no_attempt(node: Board) -> None:
    node.succeed("board", "set", "--board", "full", "--max-jobs", 1)
    post(node, "filler", "--board", "full")
    job = post(node, "a")
    with working(node, "jobboard step call pack pack --child-board full"):
        postponed = wait_for(lambda: (now := show(node, job))["state"] == "UNCLAIMED" and now.get("not_before") and now)
    assert (postponed["claims"], postponed["failures"]) == (0, 0)


def test_a_step_beside_a_wait_is_recorded_and_a_wait_inside_a_step_is_refused(node: Board) -> None:
    script = """
        [ "$JOBBOARD_NAME" = nested ] && exec jobboard step run outer -- jobboard step sleep nap 1h
        ended='until [ -e $JOBBOARD_RUN_FOLDER/closed ]; do sleep 0.05; done'
        jobboard step run charge -- sh -c "touch begun; $ended; jobboard step run in -- true" &
        until [ -e begun ]; do sleep 0.05; done
        jobboard step wait approval
    """
    beside, nested = post(node, "beside"), post(node, "nested")
    with working(node, script):
        assert [step["name"] for step in awaited(node, beside, "approval")["steps"]] == ["approval", "in", "charge"]
        node.refuse(4, "in the trash", "wait", nested)
    assert "'nap' can't wait inside another step" in show(node, nested)["last_failure"]


def test_a_script_honours_the_results_and_marks_in_the_checkpoint(node: Board) -> None:
    job = post(node, "a")
    own = owning(node, job)
    node.refuse(10, "exit 1", "step", "run", "kept", *own, "--keep-error", "--", "false")
    node.succeed("extend", job, *own[2:], "--checkpoint", '{"$steps":{"kept":7},"$unstored":{"big":1}}')
    assert node.succeed("step", "run", "kept", *own, "--", "false").stdout == "7\n"
    node.refuse(10, "has run before", "step", "run", "big", *own, "--", "true")
