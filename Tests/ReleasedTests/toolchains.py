"""Runs the tools of Go and TypeScript that Scripts/toolchain provides."""

import functools
import os
import subprocess
from pathlib import Path

from releases import ROOT

TOOLS = ROOT / ".build-tools"
# As Scripts/check-go sets them.
GO_SETTINGS = {"GOTOOLCHAIN": "local", "GOPROXY": "off", "GOWORK": "off", "GOFLAGS": "-buildvcs=false", "CGO_ENABLED": "0"}


@functools.cache
def _path() -> str:
    folder = subprocess.check_output([ROOT / "Scripts/toolchain", "go", "typescript"], text=True).strip()
    return os.pathsep.join([folder, os.environ["PATH"]])


def attempt(*command: object, folder: Path = ROOT, stdin: str = "", **variables: str) -> subprocess.CompletedProcess[str]:
    environment = os.environ | GO_SETTINGS | {"PATH": _path()} | variables
    words = list(map(str, command))
    return subprocess.run(words, cwd=folder, env=environment, input=stdin, capture_output=True, text=True, errors="replace")


def output(*command: object, folder: Path = ROOT, stdin: str = "") -> str:
    done = attempt(*command, folder=folder, stdin=stdin)
    assert done.returncode == 0, f"{' '.join(done.args)} failed:\n{done.stdout}{done.stderr}"
    return done.stdout


def share_tools(tree: Path) -> None:
    """Gives a release's files our tools, for which its settings look in .build-tools."""
    _path()
    if not (tree / TOOLS.name).exists():
        (tree / TOOLS.name).symlink_to(TOOLS)
    # The release's own script would install its versions of the tools among ours.
    (tree / "Scripts/toolchain").write_text(f'#!/bin/sh\nexec "{ROOT}/Scripts/toolchain" "$@"\n')
