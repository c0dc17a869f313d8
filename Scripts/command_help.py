"""Reads the help of a built program, for Scripts/man-pages and Scripts/command-reference."""

import json
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

#: A command or an argument, as ArgumentParser dumps it.
Description = dict[str, Any]


def read(program: str) -> Description:
    root: Description = json.loads(subprocess.check_output([program, "--experimental-dump-help"]))["command"]
    return root


def subcommands(command: Description) -> list[Description]:
    return [each for each in command.get("subcommands", []) if each.get("shouldDisplay", True) and each["commandName"] != "help"]


def walk(command: Description) -> Iterator[Description]:
    """The command and all below it."""
    yield command
    for each in subcommands(command):
        yield from walk(each)


def words(command: Description) -> list[str]:
    """What is typed, starting with the program's name."""
    return [*command.get("superCommands", []), command["commandName"]]


def arguments(command: Description) -> list[Description]:
    return [each for each in command.get("arguments", []) if each["shouldDisplay"]]


def names(argument: Description) -> list[str]:
    return [("--" if name["kind"] == "long" else "-") + name["name"] for name in argument.get("names", [])]


def paragraphs(command: Description) -> Iterator[tuple[list[str], list[str]]]:
    """The prose and the examples of each paragraph. Examples are the indented lines."""
    for paragraph in filter(None, command.get("discussion", "").split("\n\n")):
        lines = paragraph.splitlines()
        yield [line for line in lines if not line.startswith("  ")], [line[2:] for line in lines if line.startswith("  ")]


def usage(command: Description, show: Callable[[Description], str], placeholder: Callable[[str], str], dashes: str) -> str:
    """What follows the command's name: the required options, a placeholder for the others, and the positional arguments."""
    parts = [show(each) for each in arguments(command) if each["kind"] != "positional" and not each["isOptional"]]
    parts.append(f"[{placeholder('options')}]")
    for each in arguments(command):
        if each["kind"] == "positional":
            shown = (f"{dashes} " if each["parsingStrategy"] == "postTerminator" else "") + show(each)
            parts.append(f"[{shown}]" if each["isOptional"] else shown)
    if subcommands(command):
        parts.append(placeholder("command"))
    return " ".join(parts)
