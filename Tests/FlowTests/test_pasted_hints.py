"""A hint that is pasted into a shell names exactly the bytes that it is about, and runs nothing else."""

import json
import subprocess
import uuid

import pytest
from Harness.backups import Board
from jobboard._nodes import TIMEOUT
from terminal import on_terminal
from test_step_commands import on_path

NAMES = [
    "'\u0301;touch x;#",
    "\u0600';touch x;#",
    '"\u0301 \\\u0301 $(touch x) `touch x` !!',
    "\u0301a",
    "-n",
    "-\u202e'%s\\n\u00a0\u2028$(touch x)!",
]

pytestmark = [pytest.mark.long, pytest.mark.parametrize("shell", ["sh", "bash"])]


@pytest.fixture
def node(shared: Board) -> Board:
    """The board's name begins with a dash too."""
    shared.environment["JOBBOARD_BOARD"] = f"-{uuid.uuid4()}"
    return shared


def paste(node: Board, shell: str, command: str) -> None:
    variables = node.environment | on_path(node) | {"JOBBOARD_NODES": node.addresses}
    subprocess.run([shell], input=command.encode(), cwd=node.folder, env=variables, timeout=TIMEOUT, check=True)
    assert not (node.folder / "x").exists()


def post(node: Board, name: str) -> str:
    return node.succeed("post", "-o", "id", "--", name).stdout.strip()


def paused(node: Board) -> list[str]:
    return [pause["name"] for pause in node.ask("board", "show")[0]["pauses"]]


@pytest.mark.parametrize("name", NAMES, ids=range(len(NAMES)))
def test_the_hint_of_wait_resumes_the_name(node: Board, shell: str, name: str) -> None:
    job = post(node, name)
    node.succeed("board", "pause", "--out", f"--name={name}")
    assert paused(node) == [name]
    paste(node, shell, on_terminal(node, "wait", job, "--for", "10ms").stderr.split("to resume: ")[1].splitlines()[0])
    assert paused(node) == []


def test_the_hint_names_the_pause_if_that_spells_an_accent_differently(node: Board, shell: str) -> None:
    job = post(node, "\u00e9")
    node.succeed("board", "pause", "--out", "--name", "e\u0301")
    paste(node, shell, on_terminal(node, "wait", job, "--for", "10ms").stderr.split("to resume: ")[1].splitlines()[0])
    assert paused(node) == []


@pytest.mark.parametrize("name", NAMES, ids=range(len(NAMES)))
def test_a_filter_in_a_hint_selects_the_same_jobs(node: Board, shell: str, name: str) -> None:
    job, other = post(node, name), post(node, "other")
    for each in (job, other):
        node.succeed("claim", each, "--who", "w")
    written = name.replace("\\", "\\\\").replace('"', '\\"')
    said = node.succeed("bulk", "trash", f'name="{written}"', "--yes", "--wait").stderr
    paste(node, shell, said.split("to stop those: ")[1].splitlines()[0] + " --yes --wait")
    assert node.succeed("list", "--state", "trashed", "-o", "id").stdout.split() == [job]


def test_a_retyped_command_keeps_its_line_ends(node: Board, shell: str) -> None:
    node.succeed("post", "a", "--key", "k", "--details", "1")
    said = on_terminal(node, "post", "a", "--key", "k", "--details", '{\r\n\t"a": "\u200b%"\n}\n\n').stderr
    paste(node, shell, said.split("to replace them: ")[1].splitlines()[0])
    assert [job["details"] for job in node.ask("list")] == [{"a": "\u200b%"}]


def test_the_rest_of_a_file_is_posted_under_its_name(node: Board, shell: str) -> None:
    file = node.folder / "-'\u0301\x1b\r\n"
    file.write_text('{"details": 1}\n{"details": 2, "priority": "none"}\n')
    said = node.run(["post", f"--from={file.name}", "--batch", 1, "--", "-n"]).stderr
    file.write_text('{"details": 1}\n' + json.dumps({"details": 2}) + "\n")
    paste(node, shell, said.split("line 2: ")[-1].split(" (with the same options)")[0])
    assert [(job["name"], job["details"]) for job in node.ask("list")] == [("-n", 1), ("-n", 2)]
