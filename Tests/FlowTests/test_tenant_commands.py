"""Many customers on one board: the commands for shared limits, pauses, inheritance, versions and views, on a real node."""

import json
import re
import subprocess
from typing import Any

import pytest
from Harness.backups import Board
from jobboard._nodes import wait_for
from test_result_commands import claim, finish, post, show, table
from test_step_commands import working

DEBOUNCED = ["--key", "k", "--on-conflict", "replace", "--key-until", "claimed"]


def post_all(node: Board, *jobs: dict[str, Any]) -> list[str]:
    lines = "".join(json.dumps({"name": "a"} | job) + "\n" for job in jobs)
    return node.succeed("post", "--from", "-", "-o", "id", stdin=lines).stdout.split()


def claim_all(node: Board) -> list[str]:
    done = node.run(["claim", "--next", "--who", "w", "--count", 100, "--lease", "1h", "-o", "id"])
    assert done.returncode in (0, 7), done
    return done.stdout.split()


def listed(node: Board, *arguments: object) -> set[str]:
    return set(node.succeed(*arguments, "-o", "id").stdout.split())


def test_groups_share_a_running_limit_besides_their_own_and_take_turns(node: Board) -> None:
    node.succeed("group", "set", "tenant:*", "--running", 2)
    (limit,) = node.ask("group", "set", "tenant:*", "--together", "--running", 3)
    assert (limit["running"], limit["together"]) == (3, True)
    assert node.ask("group", "show", "tenant:*", "--together") == [limit] != node.ask("group", "show", "tenant:*")
    *large, small, other = post_all(node, *({"group": group} for group in [*["tenant:1"] * 4, "tenant:2", "other"]))
    assert set(claim_all(node)) == {*large[:2], small, other}
    late = post(node, "a", "--group", "tenant:3")
    assert "shared_limit: groups 'tenant:*' are together at their limit with 3 running" in table(node, "explain", late)
    node.refuse(4, "the shared limit of groups 'tenant:*'", "claim", late, "--who", "w")
    node.succeed("consume", small, "--who", "w")
    assert claim_all(node) == [late]
    node.refuse(3, "no shared limit", "group", "delete", "tenant:3", "--together", "--yes")
    node.succeed("group", "delete", "tenant:*", "--together", "--yes")
    freed = post(node, "a", "--group", "tenant:4")
    assert claim_all(node) == [freed]


def test_a_shared_rate_for_the_board_binds_jobs_without_a_group_too(node: Board) -> None:
    node.succeed("group", "set", "*", "--together", "--rate", "2/1h", "--burst", 2)
    jobs = post_all(node, {}, {"group": "a"}, {"group": "b"}, {})
    claimed = claim_all(node)
    assert len(claimed) == 2
    node.succeed("consume", claimed[0], "--who", "w")
    assert claim_all(node) == []
    for job in set(jobs) - set(claimed):
        assert "shared_rate: groups '*' have used up the rate that they share until" in table(node, "explain", job)


def test_a_child_inherits_what_it_does_not_name(node: Board) -> None:
    script = """
        set -e
        [ "$JOBBOARD_NAME" = caller ] || exit 0
        jobboard step call plain plain
        jobboard step call own own --priority normal --group own --tag mine
        jobboard step call stranger stranger --no-inherit
    """
    # The caller is the group's oldest job and fills it, and yet its child is neither refused nor stuck.
    node.succeed("group", "set", "tenant:7", "--running", 1, "--order", "fifo", "--max-jobs", 1)
    caller = post(node, "caller", "--priority", "high", "--group", "tenant:7", "--tag", "eu", "--max-failures", 1)
    with working(node, script):
        node.succeed("wait", caller)
    found = {
        job["name"]: (job["priority"], job.get("tags", []), job.get("group"), job.get("group_inherited"))
        for job in node.ask("list", "--state", "complete")
    }
    assert found == {
        "caller": ("HIGH", ["eu"], "tenant:7", None),
        "plain": ("HIGH", ["eu"], "tenant:7", True),
        "own": ("NORMAL", ["eu", "mine"], "own", None),
        "stranger": ("NORMAL", [], None, None),
    }
    assert node.ask("group", "show", "tenant:7")[0]["complete"] == 2


def test_a_fan_in_has_only_its_parts_as_parents_although_they_call_children(node: Board) -> None:
    *parts, total = post_all(node, *[{"name": "part", "group": "parts"}] * 2, {"name": "sum", "after_group": "parts"})
    with working(node, '[ "$JOBBOARD_NAME" != part ] || jobboard step call help helper'):
        node.succeed("wait", total)
    assert listed(node, "parents", total) == set(parts)
    assert len(listed(node, "list", "state=complete name=helper group=parts")) == 2


def test_a_paused_group_takes_posts_and_keeps_its_limits(node: Board) -> None:
    node.succeed("group", "set", "endpoint:*", "--running", 1, "--order", "fifo")
    claim(node, running := post(node, "a", "--group", "endpoint:7"))
    (group,) = node.ask("group", "pause", "endpoint:7", "--reason", "answers 503")
    assert (group["limited_by"], group["limited_until"], group["pause_reason"]) == ("group_paused", None, "answers 503")
    first, _, other = post_all(node, *({"group": f"endpoint:{number}"} for number in (7, 7, 8)))
    node.succeed("consume", running, "--who", "w")
    assert claim_all(node) == [other]
    assert "group_paused: group endpoint:7 is paused: answers 503" in table(node, "explain", first)
    node.refuse(4, "group endpoint:7 is paused", "claim", first, "--who", "w")
    node.succeed("group", "resume", "endpoint:7")
    assert claim_all(node) == [first]


def test_a_group_without_jobs_is_paused_for_a_time(node: Board) -> None:
    node.succeed("group", "pause", "g", "--for", "1h")
    assert listed(node, "group", "list") == {"g"}
    job = post(node, "a", "--group", "g")
    assert re.search(r"group_paused: group g is paused until \d{4}-", table(node, "explain", job))
    node.succeed("group", "pause", "g", "--for", "100ms")
    assert wait_for(lambda: claim_all(node), "the end of the pause") == [job]


def test_no_policy_takes_fifo_from_a_group_unless_it_states_an_order(node: Board) -> None:
    node.succeed("group", "set", "early:*", "--order", "fifo")
    node.succeed("group", "set", "late:7", "--running", 1)
    before = node.ask("group", "list", "--policies")
    node.refuse(2, "'early:7' would take the order fifo of 'early:*'", "group", "set", "early:7", "--running", 1)
    node.refuse(2, "'late:7' would take the order fifo of 'late:*'", "group", "set", "late:*", "--order", "fifo")
    node.refuse(2, "'early:*' would end its order fifo", "group", "set", "early:*", "--reset", "--running", 1)
    assert node.ask("group", "list", "--policies") == before
    node.succeed("group", "set", "early:7", "--running", 1, "--order", "fifo")
    node.succeed("group", "set", "late:7", "--order", "ready")
    node.succeed("group", "set", "late:*", "--order", "fifo")
    node.succeed("group", "set", "late:8", "--together", "--running", 1)


@pytest.mark.parametrize("fails_first", [True, False], ids=["in_backoff", "running"])
def test_no_version_follows_a_newer_one(node: Board, fails_first: bool) -> None:
    claim(node, old := post(node, "save", *DEBOUNCED, "--details", 1))
    failing = ["abandon", old, "--who", "w", "--failure", "boom", "--delay"]
    if fails_first:
        node.succeed(*failing, "1h")
    new = post(node, "save", *DEBOUNCED, "--details", 2)
    if not fails_first:
        assert claim_all(node) == [] and re.search(f"older_version: it waits for .*{old}", table(node, "explain", new))
        assert post(node, "save", *DEBOUNCED, "--details", 3) == new and claim_all(node) == []
        node.succeed(*failing, "0s")
    assert wait_for(lambda: claim_all(node), "the newer version") == [new]
    node.succeed("consume", new, "--who", "w")
    node.refuse(4, f"has superseded job {old}", "restore", old)
    node.succeed("bulk", "retry", "--all", "--yes", "--wait")
    assert [show(node, old)[key] for key in ("state", "last_failure")] == ["TRASHED", "superseded"]


def test_a_superseding_job_waits_for_the_old_run_and_its_compensation(node: Board) -> None:
    # The old run outlasts its cancel until the file exists, and so does the compensation.
    script = """
        trap '' TERM
        echo "$JOBBOARD_NAME $(cat) begins" >>runs
        until [ -e "$JOBBOARD_NAME.end" ]; do sleep 0.05; done
        echo "$JOBBOARD_NAME ends" >>runs
    """
    (runs := node.folder / "runs").touch()
    old = post(node, "deploy", "--key", "k", "--details", 1, "--on-trash", "undo", "--on-trash-details", 1)
    with working(node, script, "--lease", "2s"):
        wait_for(lambda: "deploy 1" in runs.read_text(), "the old run")
        new = post(node, "deploy", "--key", "k", "--details", 2, "--on-conflict", "supersede")
        found = show(node, old)
        assert (found["state"], found["last_failure"], found["superseded"]) == ("TRASHED", "superseded", True)
        for name in ("deploy", "undo"):
            wait_for(lambda name=name: f"{name} 1" in runs.read_text(), name)
            assert "older_version" in table(node, "explain", new)
            (node.folder / f"{name}.end").touch()
        node.succeed("wait", new)
    ends = ["deploy 1 begins", "deploy ends", "undo 1 begins", "undo ends", "deploy 2 begins", "deploy ends"]
    assert runs.read_text().splitlines() == ends


@pytest.mark.parametrize("condition", ["group=tenant:7", "tag=eu"], ids=["group", "tag"])
def test_a_watch_shows_one_customer(node: Board, condition: str) -> None:
    _, job = post_all(node, {"group": "tenant:70", "tags": ["us"]}, {"group": "tenant:7", "tags": ["vip", "eu"]})
    finish(node, job, 1)
    watch = node.spawn(["watch", condition, "--from", 0], stdout=subprocess.PIPE)
    events = [json.loads(watch.stdout.readline()) for _ in range(3)]
    watch.terminate()
    assert [event["event"] for event in events] == ["POSTED", "CLAIMED", "CONSUMED"]
    assert all((event["uuid"], event["group"], event["tags"]) == (job, "tenant:7", ["vip", "eu"]) for event in events)


def test_lists_filter_by_the_times_of_posts_and_ends() -> None:
    with Board() as node:
        node.launch(1, "--test-clock")
        early, late, cancelled, waiting = post_all(node.start(), *[{}] * 4)
        finish(node, early, 1)
        node.succeed("clock", "advance", "2h", "--no-wait")
        finish(node, late, 2)
        node.succeed("cancel", cancelled)
        new = post(node, "a")
        for condition, jobs in {
            "finished<1h": {late, cancelled},
            "finished<1h state=complete": {late},
            "finished>=1h": {early},
            "age<1h": {new},
            "age<3h": {new, waiting},
        }.items():
            assert listed(node, "list", condition) == jobs, condition


@pytest.mark.parametrize(
    ("status", "cause", "command"),
    [
        (2, "only running and rates", "group set t:* --together --order fifo"),
        (2, "at least one limit", "group set t:* --together"),
        (3, "no shared limit for groups 't:*'", "group show t:* --together"),
        (2, "only single groups can be paused", "group pause t:*"),
        (2, "can't be used together", "group pause g --for 1h --until 2099-01-01T00:00:00Z"),
        (2, "must be in the future", "group pause g --until 2001-01-01T00:00:00Z"),
        (2, "key", "post a --on-conflict supersede"),
        (2, "soon", "list finished<soon"),
        (2, "the name of one group", "list group=t:*"),
        (2, "applies only to lists", "watch finished<1h"),
    ],
    ids=range(10),
)
def test_bad_input(node: Board, status: int, cause: str, command: str) -> None:
    node.refuse(status, cause, *command.split())
