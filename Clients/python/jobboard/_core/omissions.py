"""Keeps the defaults that a job's details leave out. They are never sent, but the digests of recorded children may cover them.

It also keeps which values factories have made. Those are sent, but don't tell one child from another.
"""

from __future__ import annotations

import functools
import operator
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

#: A model's field: the names of all its fields, which stand for its class, and this one's.
Field = tuple[tuple[str, ...], str]
_Path = tuple[str | int, ...]


class Omission(NamedTuple):
    #: Of the model within the details.
    path: _Path
    field: Field
    value: Any


class Made(NamedTuple):
    #: Of the value within the details.
    path: _Path
    #: False if the program may have passed the value.
    is_certain: bool


class _Lean(dict[str, Any]):
    """A model's JSON. It carries its defaults through the hooks that may rearrange the details."""

    whole: dict[str, Any]
    omitted: Sequence[str] = ()
    #: The fields from factories, each with its `is_certain`.
    made: Mapping[str, bool] = {}


def noted(lean: Any, whole: Any) -> Any:
    """Returns the same JSON as `lean`, in which `find` finds what only `whole` has."""
    if isinstance(lean, list) and isinstance(whole, list) and len(lean) == len(whole):
        return list(map(noted, lean, whole))
    if not (isinstance(lean, dict) and isinstance(whole, dict)):
        return lean
    result = _Lean((key, noted(value, whole.get(key))) for key, value in lean.items())
    result.whole, result.omitted = whole, [key for key in whole if key not in lean]
    return result


def with_made(model: dict[str, Any], made: Mapping[str, bool]) -> dict[str, Any]:
    """Returns the same JSON, in which `find_made` finds these fields."""
    result = model if isinstance(model, _Lean) else _Lean(model)
    result.made = made
    return result


def _parts(plain: Any) -> Iterator[tuple[str | int, Any]]:
    parts = plain.items() if isinstance(plain, dict) else enumerate(plain) if isinstance(plain, list | tuple) else ()
    return ((key, part) for key, part in parts if isinstance(part, dict | list | tuple))


def find_made(plain: Any, path: _Path = ()) -> Iterator[Made]:
    if isinstance(plain, _Lean):
        yield from (Made((*path, name), is_certain) for name, is_certain in plain.made.items())
    for key, part in _parts(plain):
        yield from find_made(part, (*path, key))


def without(details: Any, made: Iterable[Made]) -> Any:
    """Takes these values out of decoded details, and returns those."""
    for (*path, name), _ in made:
        # The value around it may be gone already.
        with suppress(LookupError):
            del functools.reduce(operator.getitem, path, details)[name]
    return details


def find(plain: Any, path: _Path = ()) -> Iterator[Omission]:
    """Each comes before those within its value."""
    if isinstance(plain, _Lean):
        for name in plain.omitted:
            # A default may be a model with unset fields of its own.
            value = noted({}, plain.whole[name]) if isinstance(plain.whole[name], dict) else plain.whole[name]
            yield Omission(path, (tuple(plain.whole), name), value)
            yield from find(value, (*path, name))
    for key, part in _parts(plain):
        yield from find(part, (*path, key))


def restore(details: Any, omissions: tuple[Omission, ...], fields: Container[Field]) -> Any:
    """Puts the defaults of these fields into decoded details, and returns those."""
    for path, field, value in omissions:
        if field in fields:
            model = details
            for key in path:
                model = model.get(key, {}) if isinstance(model, dict) else model[key]
            model.setdefault(field[1], dict(value) if isinstance(value, dict) else value)
    return details
