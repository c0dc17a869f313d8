"""Attempts, recorded errors, holds and checks for scripts under `jobboard work`, on a real node."""

import json
from typing import Any

import pytest
from Harness.backups import Board
from jobboard._nodes import wait_for
from test_result_commands import post, show, table
from test_step_commands import awaited, on_path, working
from test_step_paths import text

pytestmark = pytest.mark.usefixtures("quick")


@pytest.fixture
def quick(node: Board) -> None:
    node.succeed("board", "set", node.environment["JOBBOARD_BOARD"], "--first-backoff", "10ms", "--longest-backoff", "200ms")


def until(node: Board, job: str, key: str, value: object = None) -> Any:
    """Returns the job once it has this key, or this value under it."""

    def look() -> Any:
        found = show(node, job)
        return found if key in found and value in (None, found[key]) else None

    return wait_for(look, f"{key} of job {job}")


def steps(job: Any) -> dict[str, Any]:
    return {step["name"]: step for step in job["steps"]}


def test_a_script_sees_only_the_last_error_and_a_restore_never_ships_a_refunded_order(node: Board) -> None:
    script = """
        ship='echo try >>$JOBBOARD_NAME.tries
            [ $JOBBOARD_NAME = flaky ] && ! mkdir failed 2>/dev/null && exit
            echo no van >&2; exit 4'
        error=$(jobboard step run ship --attempts 2 -- sh -c "$ship") && exit
        jobboard step run refund -- sh -c 'echo "$0" >>$JOBBOARD_NAME.refunds' "$error"
        exit 10
    """
    flaky, broken = post(node, "flaky"), post(node, "broken")
    with working(node, script):
        assert node.ask("wait", flaky)[0]["failures"] == 0
        trashed = until(node, broken, "state", "TRASHED")
    assert not (node.folder / "flaky.refunds").exists() and text(node, "broken.tries") == "try\ntry\n"
    error = {"type": "CommandFailed", "message": "exit 4: no van", "details": {"exit_code": 4}}
    assert json.loads(text(node, "broken.refunds")) == error == steps(trashed)["ship"]["value"]
    assert trashed["last_failure"] == "step 'ship' failed: exit 4: no van" and steps(trashed)["refund"]["duration_ms"] > 0
    header, ship, attempt, _ = table(node, "steps", broken).splitlines()
    assert attempt.split()[:2] == ["attempt", "1"] and attempt.endswith("CommandFailed: exit 4: no van")
    assert ship.split()[:3] == ["ship", "value", "failed"] and ship[:header.index("ATTEMPTS") + 8].endswith(" 2")
    assert "after 2 attempts" in table(node, "show", broken)
    for options in ([], ["--dry-run"]):
        node.refuse(2, "--from-step NAME, --keep-steps", "restore", broken, *options)
    for command in (["restore", "--dry-run"], ["retry", "--yes", "--wait"]):
        said = node.succeed("bulk", *command, "name=broken").stderr
        assert "after step 'ship' failed" in said and "--from-step or --keep-steps" in said
    assert show(node, broken)["state"] == "TRASHED"


@pytest.mark.parametrize("options", [[], ["--strict"]])
def test_a_declined_card_is_not_charged_after_the_invoice(node: Board, options: list[str]) -> None:
    script = """
        set -e
        jobboard step run charge --reject-on 3 -- sh -c 'mkdir $JOBBOARD_JOB && exit 3; echo card >>$JOBBOARD_JOB.paid' ||
            { [ $? = 10 ] || exit; jobboard step run invoice -- sh -c 'echo invoice >>$JOBBOARD_JOB.paid'; }
        jobboard step wait shipped
    """
    job = post(node, "order")
    with working(node, script, *options):
        node.succeed("signal", awaited(node, job, "shipped")["uuid"], "shipped")
        node.succeed("wait", job)
    assert text(node, f"{job}.paid") == "invoice\n"


def test_one_restore_gives_a_rejected_step_all_its_attempts_again(node: Board) -> None:
    script = "jobboard step run pay --reject-on 3 --backoff 1h -- sh -c 'mkdir declined && exit 3; exit 1'"
    job = post(node, "order")
    with working(node, script):
        assert list(steps(until(node, job, "state", "TRASHED"))) == ["pay"]
        node.succeed("restore", job)
        awaited(node, job, "$attempt:pay:1")
    assert "next attempt of pay" in table(node, "list") and "pay: retrying after 1 attempt, until" in table(node, "show", job)
    assert "attempt 1 of step pay has failed" in table(node, "explain", job)


@pytest.mark.long
def test_a_time_limit_stops_a_step_and_its_descendants(node: Board) -> None:
    script = """
        set -e
        [ $JOBBOARD_NAME = deaf ] &&
            exec jobboard step run a --attempts 2 --max-run 1s --grace 0s -- env --ignore-signal=TERM sleep 1000
        [ $JOBBOARD_NAME = idle ] && exec sleep 1000
        jobboard step run late -- sh -c 'trap "echo done; exit 0" TERM; sleep 1000 & wait'
        jobboard step run slow --attempts 1 -- sh -c 'sleep 1000; true'
    """
    job, idle = post(node, "slow"), post(node, "idle", "--max-failures", 1)
    with working(node, script, "--max-run", "5s"):
        trashed = steps(until(node, job, "state", "TRASHED"))
        assert until(node, idle, "state", "TRASHED")["last_failure"] == "ran longer than 5s"
        deaf = until(node, post(node, "deaf"), "state", "TRASHED")
    assert list(steps(deaf)) == ["$attempt:a:1", "a"] and "outcome unknown" in deaf["last_failure"]
    assert (trashed["late"]["value"], trashed["slow"]["value"]["type"]) == ("done", "Timeout")


def test_a_stopping_worker_lets_a_step_end_and_begins_no_other(node: Board) -> None:
    script = """
        set -e
        closed='until [ -e $JOBBOARD_RUN_FOLDER/closed ]; do sleep 0.05; done'
        jobboard step run first -- sh -c "touch begun; $closed"
        jobboard step run second -- true
    """
    job = post(node, "chain")
    with working(node, script):
        wait_for((node.folder / "begun").exists, "the first step")
    left = show(node, job)
    assert (left["state"], left["claims"], left["failures"], list(steps(left))) == ("UNCLAIMED", 0, 0, ["first"])


def test_a_step_in_the_background_outlasts_a_script_that_has_to_wait(node: Board) -> None:
    script = """
        jobboard step run slow -- sh -c 'touch open; until [ -e $JOBBOARD_RUN_FOLDER/closed ]; do sleep 0.05; done' &
        until [ -e open ]; do sleep 0.05; done
        jobboard step wait approval
    """
    job = post(node, "order")
    with working(node, script):
        assert steps(awaited(node, job, "approval"))["slow"]["state"] == "done"


def test_a_child_is_compensated_before_its_next_try(node: Board) -> None:
    script = """
        case $JOBBOARD_NAME in
        book) exec jobboard step run book --attempts 1 -- sh -c 'echo book >>log; ! mkdir full' ;;
        undo) until [ -e go ]; do sleep 0.05; done; echo undo >>log; exit ;;
        esac
        jobboard step call first book --on-trash undo || jobboard step call second book
    """
    job = post(node, "trip")
    with working(node, script):
        assert "on_trash" in until(node, job, "held")["held"]["reason"]
        (node.folder / "go").touch()
        node.succeed("wait", job)
    assert text(node, "log").split() == ["book", "undo", "book"]


def test_on_trash_sees_the_result_of_a_child_that_finished_despite_the_cancel(node: Board) -> None:
    script = """
        case $JOBBOARD_NAME in
        charge)
            trap 'jobboard consume $JOBBOARD_JOB --fence $JOBBOARD_FENCE --result 42; exit' TERM
            touch charging
            while :; do sleep 0.05; done ;;
        order) jobboard step call charge charge ;;
        esac
    """
    job = post(node, "order", "--on-trash", "refund")
    with working(node, script, "--lease", "8s"):
        wait_for((node.folder / "charging").exists, "the child")
        node.succeed("cancel", job)
        node.succeed("wait", until(node, job, "on_trash_job")["on_trash_job"])
    charge = steps(show(node, job))["charge"]
    assert (charge["state"], charge["value"], charge["late"]) == ("done", 42, True)


OLD = """
    set -e
    [ $JOBBOARD_NAME = part ] && exit
    jobboard step run charge -- sh -c 'echo $JOBBOARD_JOB >>charged'
    printf '{"name":"part"}\\n{"name":"part"}\\n' | jobboard step call-all parts --from -
    jobboard step first vote sleep:0s signal:no >vote
    jobboard step wait approval
    jobboard step first reply signal:yes sleep:1d
"""
MISFITS = {
    "recorded as a step, but the code now has a call": ("run charge -- sh -c", "call charge charge #"),
    "has called 2 children, but the code now calls 3": ("""'{"name":"part"}""", """'{"name":"part"}\\n{"name":"part"}"""),
    "recorded as a race, but the code now has a single step": ("first vote sleep:0s signal:no", "sleep vote 0s"),
    "'vote[0]' has won, but first no longer has such a wait": ("vote sleep:0s", "vote signal:yes"),
    "the signal 'approval', but the code now waits for 'ok'": ("wait approval", "wait approval --signal ok"),
    "waits in step 'approval', but the code now waits in 'ok'": ("wait approval", "wait ok"),
}


def check(node: Board, script: str, *options: object) -> Any:
    return node.run(["work", "--check", *options, "--", "sh", "-c", script], variables=on_path(node))


@pytest.mark.long
def test_a_check_finds_each_misfit_and_writes_nothing(node: Board) -> None:
    job = post(node, "order")
    with working(node, OLD):
        before = awaited(node, job, "approval")
    (node.folder / "jobs.json").write_text(node.succeed("list", "--with-steps", "-o", "json").stdout)
    for reason, change in MISFITS.items():
        done = check(node, OLD.replace(*change), "--from", "jobs.json")
        assert done.returncode == 1 and done.stdout.startswith(f"{job}\torder\t") and reason in done.stdout, done
    for first in ("jobboard step run new -- touch new", "jobboard step call new part"):
        done = check(node, f"{first}; {OLD}")
        assert (done.returncode, done.stdout) == (0, "") and "checked 1 job" in done.stderr, done
    for first in ("jobboard cancel $JOBBOARD_JOB || exit", "exit 3"):
        done = check(node, f"{first}; {OLD}")
        assert done.returncode == 1 and "it can't be checked" in done.stdout, done
    assert check(node, OLD.replace("vote sleep:0s", "vote signal:maybe sleep:0s")).returncode == 0
    assert json.loads(text(node, "vote"))["index"] == 1
    assert show(node, job) == before and not (node.folder / "new").exists()
    (node.folder / "jobs.json").write_text(node.succeed("list", "-o", "json").stdout)
    assert "--with-steps" in check(node, OLD, "--from", "jobs.json").stderr


@pytest.mark.long
def test_a_misfit_that_is_deployed_anyway_holds_its_jobs_until_it_is_rolled_back(node: Board) -> None:
    new = OLD.replace("set -e", "").replace("signal:yes", "signal:yes signal:cancel") + "jobboard step run after -- touch after"
    job = post(node, "order", "--on-trash", "refund")
    node.succeed("signal", job, "approval")
    with working(node, OLD):
        awaited(node, job, "reply[0]")
    assert "race 'reply'" in check(node, new).stdout
    node.succeed("signal", job, "yes")

    def held_after_a_stop() -> Any:
        """A worker that stops while it tries the job again gives it back without a hold."""
        with working(node, new):
            until(node, job, "held")
        return "held" in (found := show(node, job)) and found

    held = wait_for(held_after_a_stop, "a hold")
    assert (held["failures"], held["strict"]) == (0, "required") and not (node.folder / "after").exists()
    for command in (["show", job], ["list"], ["explain", job]):
        assert "race 'reply'" in table(node, *command)
    assert "1 jobs that workers" in table(node, "board", "show", held["board"])
    with working(node, OLD):
        assert "on_trash_job" not in node.ask("wait", job)[0]
    assert text(node, "charged").split().count(job) == 1


def test_a_race_that_a_job_has_passed_keeps_its_winner(node: Board) -> None:
    script = "set -e; jobboard step first vote {} signal:yes >vote; jobboard step wait end"
    job = post(node, "order")
    node.succeed("signal", job, "yes")
    with working(node, script.format("")):
        awaited(node, job, "end")
    node.succeed("signal", job, "end")
    with working(node, script.format("sleep:0s")):
        node.succeed("wait", job)
    assert json.loads(text(node, "vote"))["index"] == 1


def test_a_new_wait_does_not_replace_the_one_that_the_job_is_in(node: Board) -> None:
    unpaid, paid = post(node, "order"), post(node, "order")
    node.succeed("signal", paid, "payment")
    with working(node, "jobboard step wait deposit"):
        for job in (unpaid, paid):
            awaited(node, job, "deposit")
    for job in (unpaid, paid):
        node.succeed("signal", job, "deposit")
    with working(node, "set -e; jobboard step run audit -- true; jobboard step wait payment"):
        for job in (unpaid, paid):
            assert "'deposit'" in until(node, job, "held")["held"]["reason"]


def test_an_inner_step_is_tried_again_although_a_wrapper_changes_its_exit_code(node: Board) -> None:
    once = "sh -c '[ -e ok ] || { touch ok; exit 1; }'"
    (node.folder / "in.sh").write_text(f"jobboard step run in --backoff 1s -- {once} || exit 1")
    job = post(node, "order")
    with working(node, "jobboard step run outer --attempts 1 -- sh in.sh"):
        node.succeed("wait", job)


@pytest.mark.long
@pytest.mark.parametrize("way", ["copy", "file"])
def test_copies_keep_attempts_handled_errors_and_holds(node: Board, way: str) -> None:
    script = """
        jobboard step run ship --attempts 2 -- false
        [ $JOBBOARD_NAME = held ] && jobboard step first vote signal:a
        jobboard step run refund --backoff 1h -- false
    """
    waiting, held = post(node, "waiting"), post(node, "held")
    with working(node, script):
        awaited(node, waiting, "$attempt:refund:1")
        awaited(node, held, "vote[0]")
    node.succeed("signal", held, "a")
    with working(node, script.replace("signal:a", "signal:b")):
        until(node, held, "held")

    def essence(job: Any) -> Any:
        keys = ("name", "state", "value", "attempt_of", "handled", "duration_ms")
        return job["strict"], job.get("held", {}).get("reason"), "suspended" in job, [[*map(s.get, keys)] for s in job["steps"]]

    with Board().start() as target:
        target.environment["JOBBOARD_BOARD"] = node.environment["JOBBOARD_BOARD"]
        if way == "copy":
            target.succeed("board", "copy", "--from-nodes", node.addresses, "--yes")
        else:
            target.succeed("post", "--from", "-", "--keep-state", stdin=node.succeed("list", "--with-steps").stdout)
        for job in (waiting, held):
            assert essence(show(target, job)) == essence(show(node, job))
        assert steps(show(target, waiting))["ship"]["handled"]
