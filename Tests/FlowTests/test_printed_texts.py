"""What people see of failures, reasons and other texts that come from jobs."""

import json
import os
import pty
from contextlib import suppress

import pytest
from Harness.backups import Board
from jobboard._nodes import TIMEOUT

ESCAPES = "a\x1b]0;title\x07\x9b2J\u202e\rb"
ERROR = "TimeoutError: no answer"


def screen(node: Board, *words: str) -> str:
    """What a command prints on a terminal, on both streams."""
    ours, theirs = pty.openpty()
    process = node.spawn(words, stdout=theirs, stderr=theirs)
    os.close(theirs)
    shown = b""
    with open(ours, "rb", buffering=0) as terminal, suppress(OSError):  # How Linux reports the end.
        while piece := terminal.read(4096):
            shown += piece
    process.wait(TIMEOUT)
    return shown.decode().replace("\r\n", "\n")


def trashed(node: Board, reason: str) -> str:
    (job,) = node.ask("post", "a", "--details", json.dumps(reason, ensure_ascii=False))
    node.succeed("trash", job["uuid"], "--reason", reason, "--yes")
    return str(job["uuid"])


def test_no_text_controls_the_terminal(node: Board) -> None:
    job = trashed(node, ESCAPES)
    node.succeed("board", "pause", "--in", "--out", "--reason", ESCAPES)
    commands = [("show", job), ("wait", job), ("history", job), ("list", "state=trashed"), ("board", "show"), ("post", "b")]
    for words in commands:
        for form in ("table", "json"):
            shown = screen(node, *words, "-o", form)
            assert "title" in shown and shown.replace("\n", "").isprintable(), (words, shown)
    assert json.loads(screen(node, "show", job, "-o", "json"))["last_failure"] == ESCAPES


@pytest.mark.parametrize(
    "failure", [f"Traceback (most recent call last):\n  File 'a.py'\n{ERROR}\n  a note\n", f"{ERROR}\n    at send (a.js:7)"]
)
def test_a_failure_is_shown_by_its_type_and_message(node: Board, failure: str) -> None:
    job = trashed(node, failure)
    for words in (("list", "state=trashed"), ("history", job), ("wait", job)):
        assert node.run([*words, "-o", "table"]).stdout.endswith(f"  {ERROR}\n")
    assert node.run(["wait", job]).stderr.endswith(f"is in the trash: {ERROR}\n")
    assert f"last failure   {ERROR}\n" in node.succeed("show", job, "-o", "table").stdout
