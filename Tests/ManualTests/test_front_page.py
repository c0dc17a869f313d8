"""Saves the programs of the README and the manual's front page, and types their commands."""

import os
import re
import sys
from pathlib import Path

from Conformance import driver
from Harness.backups import Board


def typed(program: str, commands: list[str]) -> list[str]:
    with Board().start() as node:
        (node.folder / "tasks.py").write_text(program)
        script = "\n".join([f"cd '{node.folder}'", *commands, "kill $!", "wait"])
        variables = driver.addresses(node) | {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
        return node.succeed("-c", script, program="sh", variables=variables).stdout.splitlines()


def test_the_example_prints_what_the_page_shows() -> None:
    blocks = dict(re.findall(r"(?s)```(\w+)\n(.*?)```", (driver.ROOT / "Docs/README.md").read_text()))
    commands, shown = re.findall(r"(?m)^\$ (.*)", blocks["sh"]), re.findall(r"(?m)^[^$\n].*", blocks["sh"])
    assert shown and typed(blocks["python"], commands) == shown


def test_the_readmes_workflow_prints_what_it_says() -> None:
    page = (driver.ROOT / "README.md").read_text().partition("### Python")[2]
    program, shown, commands = re.search(r"(?s)```python\n(.*?)```.*?prints `(.*?)`.*?```sh\n(.*?)```", page).groups()
    # The first command installs the package, which this Python has already.
    assert typed(program, commands.splitlines()[1:]) == [shown]
