"""A script without steps may post, and is stopped at once. One with steps must post in a step, and may end its open ones."""

import os
import signal
import subprocess
from contextlib import suppress

import pytest
from Harness.backups import Board
from jobboard._nodes import TIMEOUT, wait_for
from test_result_commands import post, show
from test_script_rules import check, until
from test_step_commands import awaited, on_path, working

pytestmark = pytest.mark.long

MAIL = 'jobboard post mail --board "$JOBBOARD_BOARD.mail"'


def mails(node: Board) -> int:
    return len(node.ask("list", "--board", node.environment["JOBBOARD_BOARD"] + ".mail"))


def test_a_script_without_steps_posts_and_signals(node: Board) -> None:
    other, job = post(node, "other", "--delay", "1h"), post(node, "plain")
    with working(node, f"set -e; {MAIL}; jobboard signal {other} go"):
        assert node.ask("wait", job)[0]["failures"] == 0
    assert mails(node) == 1 and [each["name"] for each in show(node, other)["signals"]] == ["go"]


def test_a_first_step_after_a_post_trashes_the_job_even_if_the_script_goes_on(node: Board) -> None:
    job = post(node, "order")
    with working(node, f"{MAIL}; jobboard step run pay -- touch paid; jobboard step run more -- touch paid; exit 0"):
        trashed = until(node, job, "state", "TRASHED")
    assert "'jobboard post' before the first step, 'pay'" in trashed["last_failure"]
    assert mails(node) == 1 and not (node.folder / "paid").exists()


@pytest.mark.parametrize("mistake", [MAIL, "jobboard step sleep '' 0s"], ids=["post", "name"])
@pytest.mark.parametrize("is_first", [False, True])
def test_a_refusal_holds_the_job(node: Board, mistake: str, is_first: bool) -> None:
    script = f"set -e; jobboard step run mail -- {MAIL}; jobboard step wait approval"
    changed = f"set -e; {mistake}; {script}" if is_first else f"{script}; {mistake}"
    reason = "jobboard step run NAME -- jobboard post" if mistake == MAIL else "a step's name must have"
    job = post(node, "order")
    with working(node, script):
        awaited(node, job, "approval")
    node.succeed("signal", job, "approval")
    assert reason in check(node, changed).stdout
    with working(node, changed):
        held = until(node, job, "held")
    assert reason in held["held"]["reason"] and held["failures"] == 0 and mails(node) == 1
    with working(node, script):
        node.succeed("wait", job)


@pytest.mark.parametrize(
    "mistake",
    [
        MAIL,
        'jobboard step wait go --for ""',
        'jobboard step wait go --job "$JOBBOARD_JOB" --for ""',
        "jobboard step wiat go",
        "jobboard step call-all parts --from missing.jsonl",
    ],
    ids=["post", "option", "named job", "command", "file"],
)
def test_a_script_without_set_e_ends_at_a_refused_command(node: Board, mistake: str) -> None:
    job = post(node, "order", "--max-failures", 1)
    with working(node, f"jobboard step run order -- true; {mistake}; touch paid"):
        wait_for(lambda: "held" in (found := show(node, job)) or found["state"] in ("TRASHED", "COMPLETE"), "the run's end")
    assert show(node, job)["state"] != "COMPLETE" and not (node.folder / "paid").exists()


@pytest.mark.parametrize(("start", "is_signalled"), [(":", False), (":", True), ("jobboard step run a -- true", True)], ids="abc")
def test_a_stop_consumes_no_job(node: Board, start: str, is_signalled: bool) -> None:
    job = post(node, "order", "--max-failures", 1)
    script = f"trap 'exit 0' TERM; {start}; echo $$; sleep 1000 & wait"
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    worker = node.spawn(["work", "--who", "w", "--", "sh", "-c", script], variables=on_path(node), **streams)
    assert worker.stdout
    group = int(worker.stdout.readline())
    worker.terminate()
    # The worker may have stopped the script already.
    with suppress(ProcessLookupError):
        os.killpg(group, signal.SIGTERM if is_signalled else 0)
    log = worker.communicate(timeout=TIMEOUT)[1]
    assert start != ":" or "draining" not in log
    assert worker.returncode == 0 and [show(node, job)[key] for key in ("state", "failures")] == ["UNCLAIMED", 0]


def test_a_stopping_worker_waits_only_for_the_script_with_steps(node: Board) -> None:
    script = """
        [ $JOBBOARD_NAME = plain ] && { trap 'touch stopped; exit' TERM; touch plain; sleep 1000 & wait; }
        jobboard step run slow -- sh -c 'touch slow; until [ -e stopped ]; do sleep 0.05; done'
    """
    plain, workflow = post(node, "plain"), post(node, "workflow")
    with working(node, script):
        wait_for(lambda: (node.folder / "plain").exists() and (node.folder / "slow").exists(), "both scripts")
    assert show(node, plain)["state"] == "UNCLAIMED" and show(node, workflow)["steps"][0]["state"] == "done"
