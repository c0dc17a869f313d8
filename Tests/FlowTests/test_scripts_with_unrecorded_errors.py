"""Jobs whose earlier runs didn't record their errors finish under `jobboard work`, or are held before they take another path."""

import json
from typing import Any

import pytest
from Harness.backups import Board
from jobboard._nodes import wait_for
from test_at_most_once import send
from test_result_commands import claim, post, show
from test_script_rules import check, steps, until
from test_step_commands import working

pytestmark = pytest.mark.long

MARK = "$retry#unrecorded-errors"
CARD = "jobboard step run charge -- touch $JOBBOARD_JOB"
INVOICE = "jobboard step run invoice -- true"
MAIL = "jobboard step run mail -- true"
ORDER = f"set -e; {CARD} || {{ [ $? = 10 ] || exit; {INVOICE}; }}; jobboard step run ship -- true"


def begun(node: Board, *recorded: str | dict[str, Any]) -> str:
    """A job whose steps a worker has recorded over HTTP, without the key `strict`."""
    board, job = node.environment["JOBBOARD_BOARD"], post(node, "order")
    node.succeed("board", "set", board, "--first-backoff", "10ms", "--longest-backoff", "200ms")
    body = {"who": "w", "fence": claim(node, job)["fence"], "steps": [{"name": s} if isinstance(s, str) else s for s in recorded]}
    send(node, f"/v1/boards/{board}/jobs/{job}/record", body)
    node.succeed("abandon", job, "--who", "w")
    return job


def held(node: Board, job: str, script: str) -> str:
    """Returns the reason, which a check has foretold, and which the next run repeats."""
    found = check(node, script).stdout
    with working(node, script):
        now = wait_for(lambda: (now := show(node, job)).get("held", {}).get("count", 0) > 1 and now, "two holds")
    assert now["failures"] == 0 and MARK in steps(now) and found == f"{job}\torder\t{now['held']['reason']}\n"
    return now["held"]["reason"]


def finishes(node: Board, job: str, script: str) -> bool:
    with working(node, script):
        return node.ask("wait", job)[0]["failures"] == 0


@pytest.mark.parametrize("way", ["version", "--from-step", "--afresh"])
def test_no_card_after_invoice(node: Board, way: str) -> None:
    job = begun(node, "invoice")
    reason = held(node, job, ORDER)
    assert "step 'charge' is new" in reason and way in reason and not (node.folder / job).exists()
    script = ORDER
    if way == "version":
        script = f"set -e; new=$(jobboard step version card); if $new; then {CARD}; else {INVOICE}; fi"
    else:
        node.succeed("cancel", job)
        node.succeed("restore", job, *reason.split("restore it with ")[1].split(" or ")[way == "--afresh"].split())
    assert finishes(node, job, script) and (node.folder / job).exists() == (way != "version")


@pytest.mark.parametrize("new", ["sleep nap 0s", "call label label", "first reply sleep:0s"], ids=["sleep", "call", "first"])
def test_no_wait_before_a_step(node: Board, new: str) -> None:
    begun(node, "invoice")
    assert "the job has the later step 'invoice'" in check(node, f"jobboard step {new}").stdout


@pytest.mark.parametrize(
    "script",
    [
        f"{MAIL} & wait; {ORDER}",
        f"(until [ -e mailed ]; do sleep 0.05; done; {ORDER}) & {MAIL}; touch mailed; wait",
        f"printf '%s\\0' '{MAIL}' '{ORDER}' | xargs -0 -n 1 sh -c",
    ],
    ids=["in the background", "beside a slow branch", "under xargs"],
)
def test_a_step_in_another_branch_does_not_hide_the_invoice(node: Board, script: str) -> None:
    begun(node, "invoice", "mail")
    assert "the later step 'invoice'" in check(node, script).stdout


def test_a_job_with_steps_only_in_its_checkpoint_stays_recognizable(node: Board) -> None:
    job = post(node, "order")
    body = {"who": "w", "fence": claim(node, job)["fence"], "checkpoint": {"$steps": {"reserve": None}}}
    send(node, f"/v1/boards/{node.environment['JOBBOARD_BOARD']}/jobs/{job}/extend", body)
    node.succeed("abandon", job, "--who", "w")
    with working(node, "set -e; jobboard step run reserve -- false; jobboard step wait paid"):
        until(node, job, "suspended")
    assert MARK in steps(show(node, job))


def test_inner_steps_and_other_branches_cause_no_hold(node: Board) -> None:
    job = begun(node, "inner", "outer", "mail")
    script = f"""
        jobboard step run outer -- false
        {CARD} &
        jobboard step run mail -- false
        wait
    """
    assert check(node, script).returncode == 0
    with working(node, script) as log:
        node.succeed("wait", job)
    assert (node.folder / job).exists() and not [line for line in log if "held" in line]


def test_a_step_s_error_holds_the_job_until_the_script_handles_it(node: Board) -> None:
    job, script = begun(node, "reserve"), "jobboard step run reserve -- false; jobboard step run ship --attempts 2 -- false"
    with working(node, script):
        until(node, job, "held")
    assert "error of step 'ship'" in held(node, job, f"{script} || exit 1")
    assert finishes(node, job, f"{script} || jobboard step run refund -- true")


def test_a_timeout_trashes_the_job_as_it_did_before(node: Board) -> None:
    job = begun(node, "reserve")
    with working(node, "jobboard step run reserve -- false; jobboard step wait paid --for 0s"):
        assert until(node, job, "state", "TRASHED")["last_failure"] == "step 'paid' timed out"


@pytest.mark.parametrize("mistake", ["post fax", "step sleep '' 0s"], ids=["post", "name"])
def test_a_caught_refusal_holds(node: Board, mistake: str) -> None:
    job = begun(node, "reserve")
    assert held(node, job, f"jobboard {mistake}; {CARD}; exit 0")
    assert not (node.folder / job).exists() and len(node.ask("list")) == 1


def test_waits_of_one_name_are_matched_by_their_signals_unless_that_leaves_a_doubt(node: Board) -> None:
    def waiting(*signals: str) -> str:
        waits = zip(["vote", "vote#2"], signals, strict=True)
        job = begun(node, *({"name": name, "kind": "signal", "signal": each} for name, each in waits))
        for value, each in enumerate(signals):
            node.succeed("signal", job, each, "--value", value)
        return job

    assert finishes(node, waiting("a", "b"), "for each in b a; do jobboard step wait vote --signal $each; done >votes")
    assert [json.loads(line) for line in (node.folder / "votes").read_text().splitlines()] == [1, 0]
    assert "under the name 'vote'" in held(node, waiting("a", "a"), "jobboard step wait vote --signal a & wait")
