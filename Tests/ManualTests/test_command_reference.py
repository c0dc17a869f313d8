"""Docs/CommandReference.md and Docs/Commands are made from the program's help, which is short. `UPDATE_DOCS=1` rewrites them."""

import json
import os
import shutil
import subprocess
import sys
import textwrap
from functools import cache
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
DOCS = ROOT / "Docs"
#: In a terminal of 80 columns. The first keeps all that precedes the options on one screen.
DESCRIPTION_LINES, OPTION_LINES = 16, 5


def generate(docs):
    script = ROOT / "Scripts/command-reference"
    return subprocess.run([sys.executable, script, os.environ["JOBBOARD"], docs], capture_output=True, text=True)


def pages(docs):
    return {page.name: page.read_text(encoding="utf-8") for page in [docs / "CommandReference.md", *docs.glob("Commands/*.md")]}


@cache
def described():
    return json.loads(subprocess.check_output([os.environ["JOBBOARD"], "--experimental-dump-help"]))["command"]


def commands(command):
    yield command
    for each in command.get("subcommands", []):
        yield from commands(each)


def height(text, columns):
    return sum(len(textwrap.wrap(line, columns)) or 1 for line in text.splitlines())


@pytest.fixture
def copy(tmp_path):
    return shutil.copytree(DOCS, tmp_path / "Docs")


def test_the_command_reference_says_what_the_help_says(copy):
    written = DOCS if os.environ.get("UPDATE_DOCS") == "1" else copy
    done = generate(written)
    assert done.returncode == 0, done.stderr
    assert pages(DOCS) == pages(written), "run 'UPDATE_DOCS=1 Scripts/check-python -k reference'"


@pytest.mark.long
@pytest.mark.parametrize(
    ("page", "old", "new", "message"),
    [
        ("Jobs.md", "## Events", "## News", "names Docs/Jobs.md#events, but there is no such heading"),
        ("Commands/Nodes.md", "## jobboard status", "## jobboard state", "notes on commands that are not its own"),
    ],
)
def test_neither_a_dead_link_in_the_help_nor_the_loss_of_notes_goes_unnoticed(copy, page, old, new, message):
    (copy / page).write_text((copy / page).read_text(encoding="utf-8").replace(old, new), encoding="utf-8")
    done = generate(copy)
    assert done.returncode == 1 and message in done.stderr


def test_help_is_short():
    too_long = []
    for command in commands(described()):
        name = " ".join([*command.get("superCommands", []), command["commandName"]])
        if height(f"{command['abstract']}\n\n{command.get('discussion', '')}", 80) > DESCRIPTION_LINES:
            too_long.append(name)
        # The options' names take the first 26 columns.
        options = [each for each in command.get("arguments", []) if height(each.get("abstract", ""), 54) > OPTION_LINES]
        too_long += [f"{name}: {each['valueName']}" for each in options]
    assert too_long == [], "move the details into the manual"


def test_examples_fit_the_terminal():
    """A longer one is wrapped like prose, and can't be pasted."""
    lines = [line for command in commands(described()) for line in command.get("discussion", "").splitlines()]
    assert [line for line in lines if line.startswith("  ") and len(line) >= 80] == []
