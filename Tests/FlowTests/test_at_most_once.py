"""At most once and boards in order, with `jobboard work` and over HTTP, on real nodes."""

import json
import signal
import subprocess
import urllib.request
from typing import Any

import pytest
from Harness.backups import Board
from jobboard._nodes import TIMEOUT, wait_for
from test_result_commands import claim, post, show
from test_step_commands import on_path, working

# It runs until the test lets it end, or removes its folder.
SCRIPT = "echo start >>$JOBBOARD_JOB; while [ -e $JOBBOARD_JOB ] && [ ! -e $JOBBOARD_JOB.go ]; do sleep 0.05; done"


def starts(node: Board, job: str) -> int:
    file = node.folder / job
    return len(file.read_text().splitlines()) if file.exists() else 0


def ended(node: Board, job: str) -> Any:
    wait_for(lambda: show(node, job)["state"] in ("COMPLETE", "TRASHED"), f"the end of job {job}")
    return show(node, job)


def begin(node: Board, job: str, lease: str) -> Any:
    arguments = ["work", "--who", "first", "--at-most-once", "--lease", lease, "--", "sh", "-c", SCRIPT]
    worker = node.spawn(arguments, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    wait_for(lambda: starts(node, job), "the script's start")
    return worker


def send(node: Board, path: str, body: object) -> Any:
    request = urllib.request.Request(node.url() + path, json.dumps(body).encode(), {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
        return json.load(response)


@pytest.fixture
def node(shared: Board, request: pytest.FixtureRequest) -> Board:
    """A board's name can't have the brackets of a test's parameters."""
    shared.environment["JOBBOARD_BOARD"] = request.node.name.replace("[", "-").rstrip("]")
    return shared


@pytest.mark.parametrize("how", ["SIGKILL", "SIGTERM", "SIGSTOP"])
def test_a_lost_worker(node: Board, how: str) -> None:
    job = post(node, "charge")
    worker = begin(node, job, "1h" if how == "SIGTERM" else "5s")
    worker.send_signal(getattr(signal, how))
    try:
        reason = "abandoned" if how == "SIGTERM" else "session expired"
        assert ended(node, job)["last_failure"] == f"outcome unknown: {reason}"
    finally:
        worker.kill()
        worker.wait(TIMEOUT)
    assert starts(node, job) == 1
    (node.folder / f"{job}.go").touch()
    node.succeed("restore", job)
    with working(node, SCRIPT, "--at-most-once"):
        assert ended(node, job)["state"] == "COMPLETE"
    assert starts(node, job) == 2


def test_a_failure_is_final(node: Board) -> None:
    job = post(node, "charge")
    with working(node, "echo start >>$JOBBOARD_JOB; exit 3", "--at-most-once"):
        trashed = ended(node, job)
    assert (trashed["state"], trashed["last_failure"], starts(node, job)) == ("TRASHED", "exit 3", 1)


def test_a_step_gets_one_attempt(node: Board) -> None:
    job = post(node, "charge")
    script = "jobboard step run pay --attempts 3 -- false; [ $? = 10 ]"
    with working(node, script, "--at-most-once"):
        assert ended(node, job)["state"] == "COMPLETE"


def test_a_draining_worker_lets_further_steps_begin(node: Board) -> None:
    job = post(node, "charge")
    script = SCRIPT + "; jobboard step run pay -- true"
    arguments = ["work", "--who", "w", "--at-most-once", "--drain", "1h", "--", "sh", "-c", script]
    worker = node.spawn(arguments, variables=on_path(node), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
    wait_for(lambda: starts(node, job), "the script's start")
    worker.terminate()
    assert worker.stderr
    next(line for line in worker.stderr if "draining" in line)
    (node.folder / f"{job}.go").touch()
    worker.communicate(timeout=TIMEOUT)
    assert ended(node, job)["state"] == "COMPLETE"


def test_a_copy_of_a_running_job_is_trashed(node: Board) -> None:
    job, board = post(node, "charge"), node.environment["JOBBOARD_BOARD"]
    mark = {"who": "w", "fence": claim(node, job)["fence"], "at_most_once": True, "lease_ms": 3_600_000}
    send(node, f"/v1/boards/{board}/jobs/{job}/extend", mark)
    with Board().start() as target:
        target.environment["JOBBOARD_BOARD"] = board
        target.succeed("board", "copy", "--from-nodes", node.addresses, "--yes")
        copy = show(target, job)
    assert (copy["state"], copy["last_failure"]) == ("TRASHED", "outcome unknown: copied while it ran")


def test_the_mark_outlasts_its_leader() -> None:
    with Board(3) as cluster:
        cluster.start()
        job = post(cluster, "charge")
        worker = begin(cluster, job, "5s")
        cluster.kill(cluster.leader())
        worker.kill()
        worker.wait(TIMEOUT)
        assert ended(cluster, job)["last_failure"] == "outcome unknown: session expired" and starts(cluster, job) == 1


@pytest.mark.parametrize("by", ["route", "exchange"])
def test_over_http(node: Board, by: str) -> None:
    job, board = post(node, "charge"), node.environment["JOBBOARD_BOARD"]
    mark = {"who": "w", "fence": claim(node, job)["fence"], "at_most_once": True}
    for lease in (3_600_000, 1000):
        body = mark | {"lease_ms": lease}
        if by == "route":
            answer = send(node, f"/v1/boards/{board}/jobs/{job}/extend", body)
        else:
            operation = body | {"action": "extend", "board": board, "uuid": job}
            (answer,) = send(node, "/v1/exchange", {"operations": [operation]})["outcomes"]
        assert answer["state"] == "CLAIMED"
    assert ended(node, job)["last_failure"] == "outcome unknown: lease expired"


def test_boards_in_order(node: Board) -> None:
    for board in ["a-bulk", "z-urgent"] * 5:
        post(node, "mail", "--board", board)
    options = ["--who", "w", "--in-order", "--board", "z-urgent", "--board", "a-bulk", "--until-idle", "200ms"]
    node.succeed("work", *options, "--", "sh", "-c", "echo $JOBBOARD_BOARD >>order")
    assert (node.folder / "order").read_text().split() == ["z-urgent"] * 5 + ["a-bulk"] * 5
