"""Decides which of a pydantic model's unset fields are left out of its JSON.

A field that is left out stays unset, and takes the reader's default. So a partial update stays partial, and a secret in a plain
default isn't stored.
"""

from __future__ import annotations

import dataclasses
import typing
from collections.abc import Collection, Mapping
from contextlib import suppress
from typing import Any

from jobboard._core import omissions
from jobboard.errors import InvalidArgument

_OPTION = "__jobboard_defaults__"
#: These make the same value each time.
_PLAIN_FACTORIES = (None, dataclasses.MISSING, list, dict, set)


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
    if name in model.model_fields_set or len(literals(field)) == 1 or field.default_factory not in _PLAIN_FACTORIES:
        return False
    value = getattr(model, name, None)
    # An immutable value differs from its default only if that was validated.
    if _is_immutable(value):
        return True
    with suppress(Exception):
        return bool(value == field.get_default(call_default_factory=True))
    return False


def _is_immutable(value: Any) -> bool:
    with suppress(TypeError):
        hash(value)
        return True
    return False


def _made(value: Any, plain: dict[str, Any]) -> dict[str, bool]:
    """The fields that may be from factories, and whether that is certain. A dataclass doesn't know which were passed.

    A list or an object may have been filled by the program, so only the fields within it can be among them.
    """
    if dataclasses.is_dataclass(value):
        made = {each.name: False for each in dataclasses.fields(value) if _is_function(each.default_factory)}
    else:
        unset = {name: field for name, field in fields(value).items() if name not in value.model_fields_set}
        names = (name for name, field in unset.items() if field.default_factory not in _PLAIN_FACTORIES)
        made = {name: True for name in names if _is_immutable(getattr(value, name, None))}
    return {name: is_certain for name, is_certain in made.items() if not isinstance(plain.get(name), dict | list)}


def _is_function(factory: object) -> bool:
    return callable(factory) and not isinstance(factory, type)


def with_factories_noted(value: Any, plain: Any) -> Any:
    """Returns the value's JSON `plain`, in which `omissions.find_made` finds what factories such as `uuid4` have made."""
    if not isinstance(plain, dict | list):
        return plain
    if getattr(value, "__pydantic_root_model__", False):
        return with_factories_noted(value.root, plain)
    if isinstance(plain, list):
        is_parallel = isinstance(value, Collection) and len(value) == len(plain)
        return list(map(with_factories_noted, value, plain)) if is_parallel else plain
    if isinstance(value, Mapping):
        parts = dict(zip(plain, value.values(), strict=False))
    else:
        parts = {name: getattr(value, name, None) for name in plain if isinstance(plain[name], dict | list)}
    plain.update({key: with_factories_noted(part, plain[key]) for key, part in parts.items()})
    return omissions.with_made(plain, made) if (made := _made(value, plain)) else plain
