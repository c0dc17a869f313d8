"""A script's job never gets the outcome of other work, and never goes past a decision that the script doesn't make."""

import pytest
from Harness.backups import Board
from jobboard._nodes import wait_for
from test_result_commands import post, show
from test_script_rules import check, quick, steps, until  # noqa: F401
from test_step_commands import awaited, working
from test_step_paths import ECHO, text

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("quick")]


def charge(name: str) -> str:
    return f"jobboard step run {name} -- sh -c 'echo {name} >>$JOBBOARD_JOB'"


def waiting(node: Board, script: str) -> str:
    """Returns a job that the script has brought to its wait `end`, and that may now pass it."""
    job = post(node, "order")
    with working(node, script):
        awaited(node, job, "end")
    node.succeed("signal", job, "end")
    return job


def held(node: Board, job: str, script: str) -> str:
    with working(node, script):
        return str(until(node, job, "held")["held"]["reason"])


def finish(node: Board, job: str, script: str) -> None:
    with working(node, script):
        assert node.ask("wait", job)[0]["failures"] == 0


def test_a_rollback_past_a_version_holds_the_job_but_deleting_the_old_path_does_not(node: Board) -> None:
    end = "jobboard step wait end; jobboard step run ship -- true"
    job = waiting(node, f"if $(jobboard step version bank); then {charge('bank')}; else {charge('card')}; fi; {end}")
    assert "version 'bank'" in held(node, job, f"{charge('card')}; {end}")
    for old in ("true", "jobboard consume $JOBBOARD_JOB; touch went-on"):
        node.succeed("set", job, "--now")
        count = show(node, job).get("held", {}).get("count", 0)
        with working(node, old):
            wait_for(lambda count=count: show(node, job).get("held", {}).get("count", 0) > count + 1, "further holds")
    assert "version 'bank'" in check(node, "true").stdout
    finish(node, job, f"{charge('bank')}; {end}")
    assert text(node, job) == "bank\n" and not (node.folder / "went-on").exists()


def test_another_child_holds_the_job_until_it_is_accepted_but_a_new_argument_does_not(node: Board) -> None:
    script = ECHO + """jobboard step call label echo --details '{%s}' >label; jobboard step wait end"""
    job = waiting(node, script % '"by":"dhl"')
    assert check(node, script % '"by":"dhl","express":false').returncode == 0
    node.refuse(2, "isn't held", "accept", job)
    with working(node, script % '"by":"ups"'):
        assert "jobboard accept" in until(node, job, "held")["held"]["reason"]
        node.succeed("accept", job)
        assert node.ask("wait", job)[0]["failures"] == 0
    assert text(node, "label") == '{"by":"dhl"}\n'


def test_a_list_that_was_empty_gets_no_child_after_later_steps(node: Board) -> None:
    script = "printf '%s' | jobboard step call-all extras --from -; jobboard step wait end"
    job = waiting(node, script % "")
    assert "has called no children" in held(node, job, script % '{"name":"extra"}')


def test_the_signal_of_a_removed_wait_does_not_vanish(node: Board) -> None:
    job = waiting(node, "jobboard step wait end")
    assert "'end' has taken a signal" in held(node, job, charge("card"))
    finish(node, job, f"{charge('card')}; jobboard step wait end")
    assert text(node, job) == "card\n"


def test_a_restored_job_that_caught_an_error_inside_a_step_takes_the_new_path(node: Board) -> None:
    script = """
        jobboard step run outer -- sh -c 'jobboard step run inner --attempts 1 -- false; true'
        mkdir failed && exit 1
        jobboard step version bank >path
    """
    job = post(node, "order", "--max-failures", 1)
    with working(node, script):
        until(node, job, "state", "TRASHED")
        node.succeed("restore", job)
        node.succeed("wait", job)
    assert text(node, "path") == "true\n"


@pytest.mark.parametrize(
    "wait",
    [
        "jobboard step wait approval",
        "answer=$(jobboard step wait approval)",
        "jobboard step wait approval | (cat; touch paid)",
        "jobboard step wait approval | cat | jobboard step run pay -- sh -c 'cat; touch paid'",
        # New readers of the wait's output appear all the time.
        "jobboard step wait approval | while true; do (cat; touch paid) <&0 & sleep 0.005; [ $((++n)) -lt 200 ] || wait; done",
        "jobboard step wait approval & jobboard step wait review & wait",
        "trap 'touch paid' TERM; timeout 600 sh -c 'jobboard step wait approval; touch paid'",
        "jobboard step run outer -- sh -c 'jobboard step run approval --backoff 1h -- false; touch paid'",
    ],
    ids=["plain", "substituted", "in a pipe", "before a step", "forking", "two at once", "wrapped", "inside a step"],
)
def test_a_pending_wait_ends_a_script_without_set_e(node: Board, wait: str) -> None:
    for name in ("cleaned", "paid"):
        (node.folder / name).unlink(missing_ok=True)
    (node.folder / "order.sh").write_text(f"trap 'touch cleaned' EXIT; {wait}; touch paid")
    job = post(node, "order")
    with working(node, "bash order.sh; touch paid"):
        assert until(node, job, "suspended")["failures"] == 0
    assert not (node.folder / "paid").exists() and (node.folder / "cleaned").exists()


def test_a_wait_does_not_cut_off_the_input_of_an_open_step(node: Board) -> None:
    script = """
        dump() { echo first; until [ -e $JOBBOARD_RUN_FOLDER/closed ]; do sleep 0.05; done; echo last; }
        dump | jobboard step run upload -- sh -c 'touch $JOBBOARD_JOB; cat' &
        until [ -e $JOBBOARD_JOB ]; do sleep 0.05; done
        jobboard step wait approval
    """
    job = post(node, "order")
    with working(node, script):
        assert steps(awaited(node, job, "approval"))["upload"]["value"] == "first\nlast"


def test_a_step_sees_its_daemon_end_and_fails_if_its_work_is_killed(node: Board) -> None:
    script = """
        jobboard step run daemon -- sh -c '(true & echo $! >pid); while kill -0 $(cat pid); do sleep 0.05; done'
        deaf='trap "exit 0" TERM; env --ignore-signal=TERM sleep 1000 & wait'
        jobboard step run tool --attempts 1 --max-run 2s --grace 0s -- sh -c "$deaf"
    """
    job = post(node, "order")
    with working(node, script):
        assert "step 'tool' failed: outcome unknown" in until(node, job, "state", "TRASHED")["last_failure"]


@pytest.mark.parametrize("ending", ["wait", "exit 1"])
def test_a_step_that_fails_ends_with_its_last_process(node: Board, ending: str) -> None:
    (node.folder / "tool").write_text(
        "trap 'sleep 1; echo tool >>$JOBBOARD_JOB; exit' TERM; touch $JOBBOARD_JOB; while :; do sleep 0.05; done"
    )
    script = f"""
        start='sh tool >file 2>&1 & until [ -e $JOBBOARD_JOB ]; do sleep 0.05; done'
        jobboard step run slow --attempts 1 --max-run 3s -- sh -c "$start; {ending}"
        jobboard step run next -- sh -c 'echo next >>$JOBBOARD_JOB'
    """
    job = post(node, "order")
    finish(node, job, script)
    assert text(node, job).split() == ["tool", "next"]


def test_a_stale_run_s_result_does_not_win(node: Board) -> None:
    job = post(node, "order")
    stale = node.ask("claim", job, "--who", "w")[0]["fence"]
    node.succeed("abandon", job, "--who", "w")
    node.succeed("claim", job, "--who", "w")
    variables = {"JOBBOARD_JOB": job, "JOBBOARD_WHO": "w", "JOBBOARD_FENCE": str(stale)}
    for command in ("consume", "extend", "abandon"):
        assert "stale_fence" in node.run([command, job], variables=variables).stderr
    other = post(node, "other")
    node.succeed("claim", other, "--who", "w")
    assert node.run(["consume", other], variables=variables).returncode == 0


def test_a_check_reports_a_job_whose_child_was_purged_and_goes_on(node: Board) -> None:
    script = """
        [ $JOBBOARD_NAME = large ] && exec jobboard consume $JOBBOARD_JOB --result "[$(seq -s , 5000)]"
        jobboard step call large large >/dev/null
        jobboard step wait end
    """
    first, second = post(node, "order"), post(node, "order")
    with working(node, script):
        child = awaited(node, first, "end")["steps"][0]["child"]["uuid"]
        awaited(node, second, "end")
    node.succeed("purge", child, "--yes")
    found = dict(line.split("\torder\t") for line in check(node, script.replace("wait end", "sleep end 1s")).stdout.splitlines())
    assert "can't be checked" in found[first] and "recorded as a wait" in found[second]
