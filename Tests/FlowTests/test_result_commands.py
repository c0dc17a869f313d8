"""The commands for parents, cancelling, time limits and checkpoints, and their warnings, on a real node."""

import json
from typing import Any

from Harness.backups import Board
from jobboard._nodes import wait_for

UNKNOWN = "00000000-0000-4000-8000-000000000001"


def post(node: Board, *arguments: object) -> str:
    return node.succeed("post", *arguments, "-o", "id").stdout.strip()


def claim(node: Board, job: str) -> Any:
    return node.ask("claim", job, "--who", "w", "--lease", "1h")[0]


def finish(node: Board, job: str, result: int) -> None:
    claim(node, job)
    node.succeed("consume", job, "--who", "w", "--result", result)


def show(node: Board, job: str) -> Any:
    return node.ask("show", job)[0]


def table(node: Board, *arguments: object) -> str:
    return node.succeed(*arguments, "-o", "table").stdout


def test_cancel_takes_waiting_and_running_jobs(node: Board) -> None:
    waiting, running, done = (post(node, name) for name in "abc")
    claim(node, running)
    finish(node, done, 1)
    for job in (waiting, running, running):
        (cancelled,) = node.ask("cancel", job)
        assert (cancelled["state"], cancelled["last_failure"]) == ("TRASHED", "cancelled")
    node.refuse(4, "not_claimed", "consume", running, "--who", "w")
    node.refuse(4, "unclaimable", "cancel", done)
    node.refuse(3, "not_found", "cancel", UNKNOWN)
    node.refuse(2, "invalid", "cancel", "nonsense")


def test_show_reads_the_details_of_a_complete_job_from_disk(node: Board) -> None:
    job = post(node, "a", "--details", '{"n": 1}')
    claim(node, job)
    node.succeed("extend", job, "--who", "w", "--checkpoint", "[2]")
    node.succeed("consume", job, "--who", "w", "--result", 3)
    (stored,) = node.ask("show", job[:8], "--stored")
    assert (stored["details"], stored["checkpoint"], stored["result"]) == ({"n": 1}, [2], 3)
    node.refuse(3, "not_found", "show", UNKNOWN, "--stored")


def test_after_takes_the_first_digits_of_ids(node: Board) -> None:
    jobs = [post(node, name) for name in "abc"]
    last = post(node, "last", "--after", jobs[0][:8], "--after", jobs[1], f"--after={jobs[2][:8].upper()}")
    assert show(node, last)["after"] == jobs
    node.refuse(3, "no job id starts with", "post", "x", "--after", UNKNOWN[:8])


def test_parents_and_dependants_are_listed(node: Board) -> None:
    first, part = post(node, "first"), post(node, "part", "--group", "g")
    total = post(node, "sum", "--after", first, "--after-group", "g")
    finish(node, first, 41)
    finish(node, part, 42)
    assert [(job["uuid"], job["result"]) for job in node.ask("parents", total)] == [(first, 41), (part, 42)]
    assert table(node, "parents", total[:8]).splitlines()[2].split() == [part, "part", "COMPLETE", "42"]
    assert [job["uuid"] for job in node.ask("dependants", part)] == [total]
    assert node.succeed("parents", first, "-o", "json").stdout == "[]\n"
    node.refuse(3, "not_found", "dependants", UNKNOWN)
    wait_for(lambda: "node 1: finished jobs on disk since " in table(node, "status"), "the reach of the finished jobs")
    node.succeed("purge", part, "--yes")
    node.refuse(3, "forgotten", "parents", total)


def test_max_run_ends_a_claim(node: Board) -> None:
    job = post(node, "slow", "--max-run", "50ms")
    claim(node, job)
    wait_for(lambda: show(node, job)["last_failure"] == "max_run exceeded", "the end of the claim")
    node.refuse(2, "greater than 0", "post", "slow", "--max-run", "0s")


def test_a_checkpoint_reaches_the_next_owner(node: Board) -> None:
    job = post(node, "long", "--max-run", "1h")
    claim(node, job)
    extend = ("extend", job, "--who", "w", "--checkpoint")
    node.succeed(*extend, '{"row":7}')
    node.refuse(2, "not JSON", *extend, "{")
    node.refuse(2, "checkpoint", *extend, json.dumps("x" * 65_536))
    node.refuse(2, "standard input", *extend, "-", "--progress", "-")
    node.succeed("abandon", job, "--who", "w")

    listing = node.succeed("list", "-o", "jsonl").stdout
    copied = node.succeed("post", "--from", "-", "--board", "copies", "-o", "jsonl", stdin=listing)
    assert json.loads(copied.stdout)["max_run_ms"] == 3_600_000
    assert node.ask("show", job, "--board", "copies")[0]["checkpoint"] == node.ask("show", job)[0]["checkpoint"]

    node.succeed("work", "--who", "w", "--until-idle", "200ms", "--", "sh", "-c", 'echo "$JOBBOARD_CHECKPOINT" > seen')
    assert json.loads((node.folder / "seen").read_text()) == {"row": 7}


def test_bulk_cancels_and_restores_a_workflow(node: Board) -> None:
    root = post(node, "root")
    child = post(node, "child", "--after", root)
    claim(node, root)
    for undo in (("bulk", "restore"), ("bulk", "retry"), ("restore", "--where")):
        assert node.ask("bulk", "cancel-jobs", "name=root", "--yes", "--wait")[0]["changed"] == 1
        wait_for(lambda: show(node, child)["state"] == "TRASHED", "the dependant to follow")
        node.succeed(*undo, "name=root failure~cancelled", "--with-dependants", "--yes", "--wait")
        wait_for(lambda: show(node, child)["state"] == "UNCLAIMED", "the dependant to return")
    node.refuse(2, "specify a filter", "bulk", "cancel-jobs", "", "--yes")
    node.refuse(2, "takes only", "bulk", "cancel-jobs", "state=complete", "--yes")


def test_a_schedule_shows_its_last_outcome(node: Board) -> None:
    setting = ("schedule", "set", "yearly", "--cron", "@yearly", "--overlap", "skip", "--max-run", "1h")
    assert "--catch-up all" in node.succeed(*setting, "--catch-up", "all", "--dry-run").stderr
    assert node.succeed(*setting).stderr == ""
    (job,) = node.ask("schedule", "run", "yearly")
    assert job["max_run_ms"] == 3_600_000
    finish(node, job["uuid"], 1)
    card = table(node, "schedule", "show", "yearly")
    assert "complete at " in card and job["uuid"] in card and "last success" in card
    assert "complete" in table(node, "schedule", "list")


def test_a_schedule_shows_that_its_jobs_pile_up(node: Board) -> None:
    node.succeed("schedule", "set", "piled", "--cron", "0 0 29 2 *")
    jobs = [node.ask("schedule", "run", "piled")[0] for _ in range(4)]
    assert "4, piling up" in table(node, "schedule", "list") and "piling up" in table(node, "schedule", "show", "piled")
    finish(node, jobs[0]["uuid"], 1)
    listed = table(node, "schedule", "list")
    assert "UNFINISHED" in listed and "piling up" not in listed


def test_mistakes_get_warnings(node: Board) -> None:
    def warning(*arguments: object) -> str:
        return node.succeed(*arguments).stderr

    assert "no job is known in group typo" in warning("post", "j", "--after-group", "typo")
    assert "such as typo" in node.succeed("post", "--from", "-", stdin='{"name":"j","after_group":"typo"}').stderr
    post(node, "j", "--group", "a")
    assert warning("post", "j", "--group", "b", "--after-group", "a") == ""
    assert warning("post", "j", "--group", "c", "--after-group", "b") == ""
    assert "wait forever" in warning("post", "j", "--group", "a", "--after-group", "c")

    keeping = ("board", "set", "kept", "--yes", "--keep-complete-for")
    assert warning(*keeping, "7d") == ""
    assert "journal_days" in warning(*keeping, "90d")
    assert "no effect" in warning(*keeping, "7d", "--keep-complete", 0)
