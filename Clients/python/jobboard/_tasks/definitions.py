"""Tells a task that is defined again from a second task with the same name."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable
from typing import Any, Protocol

from jobboard._rules import Rules
from jobboard.errors import InvalidArgument


class _Task(Protocol):
    name: str
    origin: str
    function: Callable[..., Any]
    _rules: Rules


def redefine(earlier: _Task, later: _Task) -> None:
    """One function can be registered again, as for another board. But no job may run another function than its own."""
    if earlier.origin != later.origin:
        raise InvalidArgument(f"{later.origin} and {earlier.origin} are both named {later.name!r}; set name= on one")
    if earlier.function is not later.function:
        advice = "set name= on each, or to define it again, first delete it from app.tasks"
        raise InvalidArgument(f"{later.origin} has made two tasks named {later.name!r}; {advice}")
    if _comparable(earlier._rules) != _comparable(later._rules):
        problem = f"{later.name} is registered again with other options, but a worker applies one set to all jobs of a name"
        raise InvalidArgument(f"{problem}; give both the same, or set name= on one")


def _comparable(rules: Rules) -> Rules:
    """A loop makes a new function for each registration."""
    return dataclasses.replace(rules, backoff=None) if callable(rules.backoff) else rules
