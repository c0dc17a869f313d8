"""A command that can't do what was meant names one that can. Each test runs that command."""

import json
import re
import shlex
import time
from typing import Any

import pytest
from Harness.backups import Board
from jobboard._nodes import wait_for
from terminal import on_terminal

pytestmark = pytest.mark.long

NAME = "it's"
FILTER = f'name="{NAME}"'
POST = ["post", NAME, "-o", "id"]
DELAYED, EXPIRING = ["--delay", "30d"], ["--expires-after", "1d"]
CLAIM, CANCEL = ["claim", "ID", "--who", "w"], ["cancel", "ID"]

# The post's options, what happens next, the command, its exit code and words, and the job after the suggested command.
CASES = [
    ([], [], ["purge", "ID", "--yes"], 4, "to delete it", "gone"),
    ([], [], ["bulk", "purge", FILTER, "--yes", "--wait"], 0, "takes only trashed jobs", "gone"),
    ([], [], ["bulk", "purge", "--all", "--yes"], 0, "takes only trashed jobs", "gone"),
    ([], [], ["bulk", "purge", "--all", "--dry-run"], 0, "takes only trashed jobs", "gone"),
    ([], [], ["bulk", "purge", "state=unclaimed", "--yes"], 2, "to delete them", "gone"),
    ([], CLAIM, ["trash", "ID"], 4, "to stop it", "TRASHED"),
    ([], CLAIM, ["bulk", "trash", FILTER, "--yes", "--wait"], 0, "leaves claimed jobs running", "TRASHED"),
    ([], CANCEL, ["set", "ID", "--now"], 4, "restore it first", "claimable"),
    ([], CANCEL, CLAIM, 4, "restore it first", "claimable"),
    (DELAYED, [], CLAIM, 4, "to end its delay", "claimable"),
    (DELAYED, [], ["restore", "ID"], 4, "to end its delay", "claimable"),
    (EXPIRING, [], ["set", "ID", *DELAYED], 0, "will never run", "claimable"),
    (EXPIRING, [], ["bulk", "set", FILTER, *DELAYED, "--dry-run"], 0, "will never run", "claimable"),
    ([], [], ["consume", "ID", "--who", "w"], 4, "claim it first", "CLAIMED"),
    (DELAYED + EXPIRING, [], ["wait", "ID", "--for", "10ms"], 7, "will never run", "claimable"),
]


def follow(node: Board, errors: str, number: int = -1) -> str:
    """Runs a suggested command, confirms it, and returns its output."""
    output = ""
    for command in re.findall(r"(?<=: )jobboard [^;\n]*", errors)[number].split(" && "):
        words = shlex.split(command)[1:]
        output = node.succeed(*words, *(["--yes"] if words[0] in ("bulk", "purge") else [])).stdout
    return output


def has_become(node: Board, job: str, fate: str) -> Any:
    if fate == "claimable":
        return node.run(["claim", job, "--who", "w"]).returncode == 0
    shown = node.run(["show", job, "-o", "json"])
    return shown.returncode == 3 if fate == "gone" else json.loads(shown.stdout)["state"] == fate


@pytest.mark.parametrize("case", range(len(CASES)))
def test_the_way(node: Board, case: int) -> None:
    options, before, command, status, text, fate = CASES[case]
    job = node.succeed(*POST, *options).stdout.strip()
    if before:
        node.succeed(*(job if word == "ID" else word for word in before))
    done = node.run([job if word == "ID" else word for word in command])
    assert (done.returncode, bool(done.stdout), done.stderr.count(text)) == (status, status == 0, 1), done
    assert "jobboard " not in done.stdout and "--board" in done.stderr
    follow(node, done.stderr)
    wait_for(lambda: has_become(node, job, fate), fate)


@pytest.mark.parametrize("delay", [DELAYED, ["--not-before", time.strftime("%FT%TZ", time.gmtime(time.time() + 30 * 86400))]])
def test_expiry(node: Board, delay: list[str]) -> None:
    done = node.succeed(*POST, *delay, *EXPIRING)
    follow(node, done.stderr)
    assert has_become(node, done.stdout.strip(), "claimable")


def test_a_file_gets_one_warning(node: Board) -> None:
    errors = node.succeed("post", "--from", "-", *DELAYED, *EXPIRING, stdin='{"name":"a"}\n' * 3).stderr
    assert errors.count("warning:") == 1 and "3 jobs will expire" in errors


def test_routine_commands_stay_quiet(node: Board) -> None:
    assert not node.succeed(*POST, "--delay", "1h", *EXPIRING).stderr
    for words in (["purge", "name=other"], ["purge", "state=trashed"], ["retry", "--all"]):
        assert not node.succeed("bulk", *words, "--yes", "--wait").stderr


def test_foreign_words(node: Board) -> None:
    job = node.succeed(*POST).stdout.strip()
    node.succeed("cancel", job)
    done = node.run(["list", f"state=dead {FILTER}", "-o", "id"])
    assert (done.returncode, follow(node, done.stderr).strip()) == (2, job)
    for typed, meant in [("publish", "'post'"), ("flush", "'bulk trash'"), ("board delete", "'bulk purge --all'")]:
        done = node.run(typed.split())
        assert done.returncode == 2 and meant in done.stderr


def test_a_pending_refund(node: Board) -> None:
    job = node.succeed(*POST, "--on-trash", "refund").stdout.strip()
    node.succeed("cancel", job)
    hook = node.succeed("list", "name=refund", "-o", "id").stdout.strip()
    for options, status in [([], 2), (["--keep-steps", "--dry-run"], 0)]:
        done = node.run(["restore", job, *options])
        assert done.returncode == status and f"{hook} has yet to run" in done.stderr and f"jobboard wait {hook}" in done.stderr
    piped = node.succeed("restore", "-", "--keep-steps", stdin=job).stderr
    assert f"{hook} has yet to run" in piped
    follow(node, done.stderr)
    assert has_become(node, hook, "TRASHED")
    node.succeed("cancel", job)
    for waiting in node.ask("list", "name=refund"):
        node.succeed("cancel", waiting["uuid"])
    assert "has yet to" not in node.succeed("restore", job, "--keep-steps").stderr


NEXT, WAIT = ["claim", "--next", "--who", "w"], ["wait", "ID", "--for", "10ms"]
PAUSE, STOP = ["board", "pause", "--out"], ["group", "set", "g", "--running", "0"]

# The post's options, what happens next, the command, its exit code and words, and the job after the suggested command.
ON_TERMINALS = [
    ([], PAUSE, NEXT, 7, "to resume", "claimable"),
    ([], PAUSE, WAIT, 7, "to resume", "claimable"),
    ([], [*PAUSE, "--name", NAME], WAIT, 7, "to resume", "claimable"),
    (DELAYED, [], NEXT, 7, "to end all delays", "claimable"),
    (["--group", "g"], STOP, NEXT, 7, "group_limit", "UNCLAIMED"),
    (["--group", "g"], STOP, WAIT, 7, "group_limit", "UNCLAIMED"),
    (EXPIRING, [], ["bulk", "set", FILTER, *DELAYED, "--yes", "--wait"], 0, "will never run", "claimable"),
]


@pytest.mark.parametrize("case", range(len(ON_TERMINALS)))
def test_only_terminals_are_told(node: Board, case: int) -> None:
    options, before, command, status, text, fate = ON_TERMINALS[case]
    job = node.succeed(*POST, *options).stdout.strip()
    if before:
        node.succeed(*before)
    words = [job if word == "ID" else word for word in command]
    quiet, done = node.run(words), on_terminal(node, *words)
    assert (quiet.returncode, done.returncode, text in quiet.stderr, done.stderr.count(text)) == (status, status, False, 1), done
    follow(node, done.stderr)
    wait_for(lambda: has_become(node, job, fate), fate)


def test_a_purge_that_takes_only_some(node: Board) -> None:
    waiting, trashed = (node.succeed(*POST).stdout.strip() for _ in range(2))
    node.succeed("cancel", trashed)
    follow(node, on_terminal(node, "bulk", "purge", "--all", "--yes", "--wait").stderr)
    wait_for(lambda: has_become(node, waiting, "gone"))


def test_a_paused_board(node: Board) -> None:
    node.succeed("board", "pause", "--in")
    done = node.run(POST)
    assert done.returncode == 4
    follow(node, done.stderr)
    node.succeed(*POST)


@pytest.mark.parametrize("selection", [["--where", FILTER], [f"--where={FILTER}"], ["--all"]], ids=["apart", "joined", "all"])
def test_cancelling_many(node: Board, selection: list[str]) -> None:
    job = node.succeed(*POST).stdout.strip()
    done = node.run(["cancel", *selection])
    assert done.returncode == 2
    follow(node, done.stderr)
    wait_for(lambda: has_become(node, job, "TRASHED"))


def test_cancelling_too_late(node: Board) -> None:
    job = node.succeed(*POST).stdout.strip()
    node.succeed(*NEXT)
    node.succeed("consume", job, "--who", "w", "--result", "4711")
    done = node.run(["cancel", job])
    assert (done.returncode, json.loads(follow(node, done.stderr))["result"]) == (4, 4711)


def test_a_merged_post(node: Board) -> None:
    post = [*POST, "--key", "k", "--details"]
    for words in (['{"n":1}'], ['{ "n": 1 }'], ["2", "--on-conflict", "same"]):
        done = on_terminal(node, *post, *words)
        assert done.returncode == 0 and "other details" not in done.stderr
    assert not node.succeed(*post, "2").stderr
    follow(node, on_terminal(node, *post, "2", "--idempotency-key", "merged").stderr)
    assert [job["details"] for job in node.ask("list")] == [2]


def test_foreign_patterns(node: Board) -> None:
    setting = ["group", "set", "--running", "1", "-o", "id"]
    for typed, meant in [("^eu", "eu*"), ("a:.*", "a:*"), ("a.#", "a.*"), ("b:%", "b:*"), ("c:", "c:*")]:
        assert follow(node, node.succeed(*setting, typed).stderr).strip() == meant
    for ours in ("eu.*", "c#", "a:*", "*", "100%"):
        assert not node.succeed(*setting, ours).stderr


def test_a_search_in_the_wrong_state(node: Board) -> None:
    complete, trashed = (node.succeed(*POST, "--details", '{"n":1}').stdout.strip() for _ in range(2))
    node.succeed("cancel", trashed)
    node.succeed(*NEXT)
    node.succeed("consume", complete, "--who", "w")
    search = ["list", "details.n=1", "-o", "id"]
    assert not node.succeed(*search).stderr
    shown = on_terminal(node, *search).stderr
    assert follow(node, shown, 0).strip() == trashed
    wait_for(lambda: follow(node, shown, 1).strip() == complete)
