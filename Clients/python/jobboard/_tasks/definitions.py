"""Tells a task that is defined again from a second task with the same name."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Protocol

from jobboard._core.calls import log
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
    if earlier._rules != later._rules:
        log.warning("%s is registered again with other options, which now hold for all its jobs", later.name)
