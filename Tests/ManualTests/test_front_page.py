"""Saves the program on the manual's front page, and types its commands."""

import os
import re
import sys
from pathlib import Path

from Conformance import driver
from Harness.backups import Board


def test_the_example_prints_what_the_page_shows() -> None:
    blocks = dict(re.findall(r"(?s)```(\w+)\n(.*?)```", (driver.ROOT / "Docs/README.md").read_text()))
    commands, shown = re.findall(r"(?m)^\$ (.*)", blocks["sh"]), re.findall(r"(?m)^[^$\n].*", blocks["sh"])
    with Board().start() as node:
        (node.folder / "tasks.py").write_text(blocks["python"])
        script = "\n".join([f"cd '{node.folder}'", *commands, "kill $!", "wait"])
        variables = driver.addresses(node) | {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
        printed = node.succeed("-c", script, program="sh", variables=variables).stdout
    assert shown and printed.splitlines() == shown
