"""A command that can't do what was meant names one that can. Each test runs that command."""

import json
import re
import shlex
import time
from typing import Any

import pytest
from Harness.backups import Board
from jobboard._nodes import wait_for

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
    follow(node, done.stderr)
    assert has_become(node, hook, "TRASHED")
    assert "has yet to" not in node.succeed("restore", job, "--keep-steps").stderr
