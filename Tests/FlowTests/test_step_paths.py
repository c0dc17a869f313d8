"""Scripts under `jobboard work` take the same path in each run, through races, loops, changes, cancels and restores."""

import hashlib
import json
from typing import Any

import pytest
from Harness.backups import Board
from jobboard._nodes import wait_for
from test_result_commands import post, show
from test_step_commands import awaited, owning, working

ECHO = '[ "$JOBBOARD_NAME" = echo ] && exec jobboard consume "$JOBBOARD_JOB" --result "$(cat)" 2>/dev/null\n'


def states(job: Any) -> dict[str, str]:
    return {step["name"]: step["state"] for step in job["steps"]}


def text(node: Board, name: str) -> str:
    return (node.folder / name).read_text()


@pytest.mark.long
def test_a_race_has_one_winner_and_its_losers_take_nothing(node: Board) -> None:
    script = f"""{ECHO}
        [ "$JOBBOARD_NAME" = slow ] && exec jobboard step sleep nap 1d
        set -e
        {{
            jobboard step first reply signal:yes signal:no sleep:1d call:slow
            jobboard step first reply signal:yes signal:no
            jobboard step sleep reply 0s
            jobboard step first reply signal:never 'call:{{"name":"echo","details":[7]}}'
            jobboard step first late signal:never sleep:-5s
        }} >winners
    """
    job = post(node, "order")
    with working(node, script):
        slow = awaited(node, job, "reply[0]")["steps"][-1]["child"]["uuid"]
        node.succeed("signal", job, "no", "--value", 1)
        node.succeed("signal", job, "yes", "--value", 2)
        node.succeed("wait", job)
        node.refuse(4, "cancelled", "wait", slow)
    winners = [json.loads(line) for line in text(node, "winners").splitlines()]
    assert [(each["index"], each["value"]) for each in winners] == [(1, 1), (0, 2), (1, [7]), (1, None)]
    assert {"reply#2[0]", "reply#3", "reply#4[1]"} <= set(node.succeed("steps", job, "-o", "id").stdout.split())


def test_a_loop_keeps_its_signals_and_a_lost_one_is_logged(node: Board) -> None:
    script = """
        set -e
        balance=$(cat)
        [ "$balance" = 6 ] && exit 0
        amount=$(jobboard step wait deposit)
        jobboard step continue-with --details $((balance + amount)) || true
        jobboard step run after -- touch went-on
    """
    job = post(node, "account", "--details", 0)
    for amount in (1, 2, 3, 4):
        node.succeed("signal", job, "deposit", "--value", amount)
    with working(node, script) as log:
        done = node.ask("wait", job)[0]
    assert (done["claims"], done["failures"]) == (1, 0) and not (node.folder / "went-on").exists()
    (line,) = [line for line in log if job in line]
    assert "not received" in line and "continue-with" in line


def test_a_loop_keeps_the_signal_of_a_wait_that_began_beside_its_continue_with(node: Board) -> None:
    # Without the note, the wait goes on as if it had begun just before that was written.
    script = """
        [ "$(cat)" = 1 ] && exit 0
        unset JOBBOARD_RUN_WORKER
        jobboard step continue-with --details 1
        mv "$JOBBOARD_RUN_FOLDER/continued" note
        jobboard step wait deposit
        JOBBOARD_RUN_FOLDER= jobboard signal "$JOBBOARD_JOB" deposit
        mv note "$JOBBOARD_RUN_FOLDER/continued"
    """
    job = post(node, "account", "--details", 0)
    with working(node, script) as log:
        node.ask("wait", job)
    assert any("not received" in line for line in log)


@pytest.mark.long
def test_a_version_is_false_only_for_a_job_that_had_passed_it(node: Board) -> None:
    start = "set -e; jobboard step run outer -- jobboard step run inner -- true; jobboard step wait begin\n"
    old = start + "jobboard step run fax -- true; jobboard step wait end"
    new = f"""{start}
        jobboard step version mail >/dev/null
        by_mail=$(jobboard step version mail)
        if $by_mail; then jobboard step run mail -- true; else jobboard step run fax -- true; fi
        jobboard step wait end
        jobboard step wait again
    """
    passed, behind = post(node, "passed"), post(node, "behind")
    node.succeed("signal", passed, "begin")
    with working(node, old):
        awaited(node, passed, "end")
        awaited(node, behind, "begin")
    for job, name in ((behind, "begin"), (behind, "end"), (passed, "end")):
        node.succeed("signal", job, name)
    with working(node, new):
        paths = [states(awaited(node, job, "again")).keys() & {"fax", "mail"} for job in (passed, behind)]
    assert paths == [{"fax"}, {"mail"}]


@pytest.mark.parametrize(("ending", "steps"), [("exit 0", ["charge"]), ("exit 1", [])])
def test_compensation_waits_for_a_cancelled_command_and_sees_it_if_it_succeeded(node: Board, ending: str, steps: Any) -> None:
    script = f"""
        [ "$JOBBOARD_NAME" = refund ] && exec jobboard steps "$(cat order)" -o id >seen
        echo "$JOBBOARD_JOB" >order
        jobboard step run charge --keep-error -- sh -c 'trap "{ending}" TERM; touch $JOBBOARD_JOB; while :; do sleep 0.05; done'
    """
    job = post(node, "order", "--on-trash", "refund")
    with working(node, script):
        wait_for((node.folder / job).exists, "the charge")
        node.succeed("cancel", job)
        hook = show(node, job)["on_trash_job"]
        # Less than the time after which it would start anyway.
        node.succeed("wait", hook, "--for", "50s")
    assert text(node, "seen").split() == steps


def test_a_command_that_cleans_up_at_a_stop_of_the_worker_is_not_recorded(node: Board) -> None:
    job = post(node, "order")
    script = "jobboard step run charge -- sh -c 'trap \"exit 0\" TERM; touch $JOBBOARD_JOB; sleep 600 & wait'"
    with working(node, script, "--drain", "0s"):
        wait_for((node.folder / job).exists, "the charge")
    assert "steps" not in show(node, job)


def test_a_command_that_ends_before_its_worker_hears_of_the_cancel_is_recorded(node: Board) -> None:
    job = post(node, "order")
    with working(node, 'jobboard step run charge -- sh -c \'trap "" TERM; jobboard cancel "$JOBBOARD_JOB" >/dev/null\''):
        wait_for(lambda: show(node, job).get("steps"), "the late step")
    assert states(show(node, job)) == {"charge": "done"}


@pytest.mark.long
def test_a_restore_reopens_the_timeout_that_ended_the_script_but_not_a_handled_one(node: Board) -> None:
    script = """
        set -e
        jobboard step wait hint --for -1s || [ $? = 10 ]
        jobboard step sleep nap -5ms
        [ -e "$JOBBOARD_JOB" ] && limit=1d || limit=0s
        jobboard step wait approval --for $limit
    """
    job = post(node, "order")
    with working(node, script):
        node.refuse(4, "in the trash", "wait", job)
        (node.folder / job).touch()
        node.succeed("restore", job)
        assert states(awaited(node, job, "approval")) == {"hint": "timed_out", "nap": "done", "approval": "pending"}


@pytest.mark.long
def test_children_are_recognised_in_any_order(node: Board) -> None:
    script = f"""{ECHO}
        set -e
        [ -e "$JOBBOARD_JOB" ] && numbers="3 2 1" || numbers="1 2 3"
        printf '{{"name":"echo","details":%s}}\\n' $numbers | jobboard step call-all part --from - >parts
        jobboard step wait end
    """
    job = post(node, "order")
    with working(node, script):
        awaited(node, job, "end")
        (node.folder / job).touch()
        node.succeed("signal", job, "end")
        node.succeed("wait", job)
    assert text(node, "parts").split() == ["3", "2", "1"]


def test_a_child_has_the_digest_that_all_libraries_give_it(node: Board) -> None:
    job, details = post(node, "a"), '{"é": [1.0, 0.5], "b": "\\u00e9\\/\\n"}'
    node.refuse(9, "waits", "step", "call", "c", "pack", "--details", details, *owning(node, job))
    canonical = 'pack\n{"b":"é/\\n","é":[1,0.5]}'
    assert show(node, job)["steps"][0]["digest"] == hashlib.sha256(canonical.encode()).hexdigest()[:16]


def test_the_new_commands_refuse_bad_waits_and_claims_without_a_worker(node: Board) -> None:
    job = post(node, "a")
    own = owning(node, job)
    for wait in ("approval", "sleep:soon", "signal:", "until:noon"):
        node.refuse(2, "is not signal:NAME", "step", "first", "reply", wait, *own)
    for words in (["first", "reply", "signal:yes"], ["continue-with", "--details", "-1"], ["version", "mail"]):
        node.refuse(2, "in a command of 'jobboard work'", "step", *words, *own)
    assert "steps" not in show(node, job)
