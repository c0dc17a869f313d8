"""What a task gets for a step's stored result."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from types import FunctionType
from typing import Any

from jobboard import _convert
from jobboard._replay.history import value_of
from jobboard._workflows import step_handles, text_keys
from jobboard.models import Step


def type_of(function: Callable[[], Any], what: str) -> _convert.Type | None:
    """In a task with `convert`."""
    # A lambda has no annotation, and its signature would take longer than the rest of a replayed step.
    if type(function) is FunctionType and function.__name__ == "<lambda>" and not (vars(function) or function.__annotations__):
        return _convert.Type(inspect.Parameter.empty, what)
    return None if step_handles.is_returned_by(function) else _convert.result_of(function, what)


def plain(step: Step, app: object) -> Any:
    """For a step without a type."""
    keys: set[str] = set()
    value = value_of(step, keys)
    return text_keys.guarded(step_handles.restored(value, keys, app), keys) if keys else value
