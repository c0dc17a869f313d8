"""Runs commands with a terminal as their standard error."""

import os
import pty
import subprocess
from collections.abc import Callable
from contextlib import suppress

from Harness.backups import Board
from jobboard._nodes import TIMEOUT


def on_terminal(
    node: Board, *words: str, meanwhile: Callable[[subprocess.Popen[str]], None] = lambda _: None
) -> subprocess.CompletedProcess[str]:
    ours, theirs = pty.openpty()
    process = node.spawn(words, stdout=subprocess.PIPE, stderr=theirs)
    os.close(theirs)
    with open(ours, "rb", buffering=0) as screen:
        meanwhile(process)
        output, shown = process.communicate(timeout=TIMEOUT)[0], b""
        with suppress(OSError):  # How Linux reports the end.
            while piece := screen.read(4096):
                shown += piece
    return subprocess.CompletedProcess(words, process.returncode, output, shown.decode().replace("\r\n", "\n"))
