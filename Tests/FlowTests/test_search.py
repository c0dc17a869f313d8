"""Finding jobs by their details, and piping them into commands, on a real node."""

import json
import select
import signal
import subprocess
from typing import Any
from urllib.parse import urlencode

import pytest
from Harness.backups import Board
from jobboard._nodes import TIMEOUT, wait_for
from terminal import on_terminal

pytestmark = pytest.mark.long

UNKNOWN = "00000000-0000-4000-8000-000000000001"


def fill(node: Board, count: int, padding: int = 0, *options: str) -> None:
    jobs = ({"name": "a", "details": {"pad": "x" * padding, "n": n, "tenth": n % 10 == 0}} for n in range(count))
    node.succeed("post", "--from", "-", *options, stdin="".join(json.dumps(job) + "\n" for job in jobs))


def numbers(jobs: list[Any]) -> list[int]:
    return [job["details"]["n"] for job in jobs]


@pytest.mark.parametrize("padding", [0, 8000])
def test_pages_have_each_match_once(node: Board, padding: int) -> None:
    board = f"padded{padding}"
    fill(node, 400, padding, "--board", board)
    assert numbers(node.ask("list", "details.tenth=true", "--board", board)) == list(range(0, 400, 10))
    assert numbers(node.ask("list", "details~399", "--limit", 1, "--board", board)) == [399]
    assert node.succeed("count", "details.tenth=true", "--board", board).stdout == "40\n"
    query, pages = {"filter": "details.tenth=true", "limit": "3"}, []
    while not pages or pages[-1].get("cursor"):
        pages.append(json.loads(node.get(1, f"/v1/boards/{board}/jobs?{urlencode(query)}")[1]))
        query["cursor"] = pages[-1].get("cursor")
    assert numbers([job for page in pages for job in page["jobs"]]) == list(range(0, 400, 10))
    assert sum(page["scanned"] for page in pages) == 400
    assert all(len(page["jobs"]) <= 3 and "unreadable" not in page for page in pages)
    assert "scanned" not in json.loads(node.get(1, f"/v1/boards/{board}/jobs?limit=1")[1])


def test_complete_jobs_need_stored(node: Board) -> None:
    fill(node, 3, 2000)
    for job in node.ask("claim", "--next", "--who", "w", "--count", 3):
        node.succeed("consume", job["uuid"], "--who", "w")
    wait_for(lambda: numbers(node.ask("list", "--stored", "details.n=1")) == [1])
    done = node.succeed("list", "state=complete details.n=1")
    assert not done.stdout and "3 jobs" in done.stderr and "--stored" in done.stderr


def test_only_lists_take_details(node: Board) -> None:
    fill(node, 2)
    for command in (["watch"], ["bulk", "cancel-jobs", "--yes"], ["trash", "--yes", "--where"]):
        node.refuse(2, "| jobboard cancel -", *command, "details.n=1")
    status, text = node.get(1, "/v1/events?filter=details.n%3D1")
    assert status == 400 and "jobboard cancel -" in text
    assert len(node.ask("list")) == 2


@pytest.mark.parametrize("form", ["id", "jsonl", "json"])
def test_a_list_of_another_board_can_be_piped(node: Board, form: str) -> None:
    fill(node, 700, 0, "--board", form)
    listed = node.succeed("list", "details.tenth=true", "--board", form, "-o", form).stdout
    text = "\ufeff" + listed.replace("\n", "\r\n\r\n")
    assert [job["state"] for job in node.ask("cancel", "-", stdin=text)] == ["TRASHED"] * 70
    node.succeed("restore", "-", "--dry-run", stdin=text)
    assert [job["state"] for job in node.ask("restore", "-", stdin=text)] == ["UNCLAIMED"] * 70
    assert [job["state"] for job in node.ask("set", "-", "--now", stdin=text)] == ["UNCLAIMED"] * 70


def test_a_pipe_goes_on_after_a_refusal_but_not_after_other_text(node: Board) -> None:
    fill(node, 2)
    first, second = (job["uuid"] for job in node.ask("list"))
    done = node.run(["cancel", "-", "-o", "id"], stdin=f"{UNKNOWN}\n{first}\n")
    assert (done.returncode, done.stdout.split()) == (3, [first]) and UNKNOWN in done.stderr
    done = node.run(["cancel", "-"], stdin=f"\nID NAME\n{second}\n")
    assert done.returncode == 2 and "line 2" in done.stderr
    assert "no jobs" in node.succeed("cancel", "-").stderr
    node.refuse(2, "standard input", "purge", "-")
    assert numbers(node.ask("list")) == [1]


def test_a_spreadsheet_can_be_piped(node: Board) -> None:
    fill(node, 2)
    first, second = ids = [job["uuid"] for job in node.ask("list")]
    text = f'\ufeff"UUID";;\r\n"{first}";;\r\n;;\r\n{second.upper()},\r\n'
    assert node.succeed("cancel", "-", "-o", "id", stdin=text).stdout.split() == ids
    assert node.run(["restore", "-"], stdin=f"{first};{second}").returncode == 2


def test_a_long_search_on_a_terminal(node: Board) -> None:
    fill(node, 2500, 200)
    done = on_terminal(node, "list", "details.tenth=true", "-o", "table")
    assert (done.stdout.count("UUID"), done.stdout.count("\n")) == (1, 251)
    assert "2,500 jobs scanned, 250 found" in done.stderr and done.stderr.endswith("\r\x1b[K")

    def interrupt(search: subprocess.Popen[str]) -> None:
        # The first page doesn't fit into the pipe, and the stopped node sends no other.
        select.select([search.stdout], [], [], TIMEOUT)
        node.running[1].send_signal(signal.SIGSTOP)
        search.send_signal(signal.SIGINT)

    try:
        done = on_terminal(node, "list", "details~x", "-o", "json", meanwhile=interrupt)
    finally:
        node.running[1].send_signal(signal.SIGCONT)
    assert done.returncode == 1 and done.stderr.endswith("interrupted\n") and 0 < len(json.loads(done.stdout)) < 2500


def test_searching_needs_the_role_read() -> None:
    with Board() as node:
        node.secure()
        poster, reader = (node.add_token(role, "--roles", role) for role in ("post", "read"))
        node.start()
        node.environment["JOBBOARD_TLS_CA"] = "pki/ca.pem"
        fill(node, 2, 0, "--token-file", str(poster))
        assert numbers(node.ask("list", "details.n=1", "--token-file", reader)) == [1]
        node.refuse(6, "forbidden", "list", "details.n=1", "--token-file", poster)
