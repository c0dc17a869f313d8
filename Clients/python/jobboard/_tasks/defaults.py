"""Decides which of a pydantic model's unset fields are left out of its JSON.

A field that is left out stays unset, and takes the reader's default. So a partial update stays partial, and a secret in a plain
default isn't stored.
"""

from __future__ import annotations

import typing
from contextlib import suppress
from typing import Any

from jobboard.errors import InvalidArgument

_OPTION = "__jobboard_defaults__"


def choice(model: type) -> str | None:
    if (chosen := getattr(model, _OPTION, None)) not in (None, "send", "omit"):
        raise InvalidArgument(f'{model.__name__}.{_OPTION} must be "send" or "omit"; got {chosen!r}')
    return chosen


def fields(value: Any) -> dict[str, Any]:
    """Those of a pydantic model."""
    return getattr(type(value), "model_fields", {})


def literals(field: Any) -> tuple[Any, ...]:
    return typing.get_args(field.annotation) if typing.get_origin(field.annotation) is typing.Literal else ()


def can_be_omitted(model: Any, name: str) -> bool:
    """Whether the field is unset, and neither a union's tag, a value from a factory such as `uuid4`, nor changed in place."""
    field = fields(model)[name]
    if name in model.model_fields_set or len(literals(field)) == 1 or field.default_factory not in (None, list, dict, set):
        return False
    value = getattr(model, name, None)
    with suppress(TypeError):
        # An immutable value differs from its default only if that was validated.
        hash(value)
        return True
    with suppress(Exception):
        return bool(value == field.get_default(call_default_factory=True))
    return False
