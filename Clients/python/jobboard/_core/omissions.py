"""Keeps the defaults that a job's details leave out. They are never sent, but the digests of recorded children may cover them."""

from __future__ import annotations

from collections.abc import Container, Iterator
from typing import Any, NamedTuple

#: A model's field: the names of all its fields, which stand for its class, and this one's.
Field = tuple[tuple[str, ...], str]
_Path = tuple[str | int, ...]


class Omission(NamedTuple):
    #: Of the model within the details.
    path: _Path
    field: Field
    value: Any


class _Lean(dict[str, Any]):
    """A model's JSON. It carries its defaults through the hooks that may rearrange the details."""

    whole: dict[str, Any]
    omitted: list[str]


def noted(lean: Any, whole: Any) -> Any:
    """Returns the same JSON as `lean`, in which `find` finds what only `whole` has."""
    if isinstance(lean, list) and isinstance(whole, list) and len(lean) == len(whole):
        return list(map(noted, lean, whole))
    if not (isinstance(lean, dict) and isinstance(whole, dict)):
        return lean
    result = _Lean((key, noted(value, whole.get(key))) for key, value in lean.items())
    result.whole, result.omitted = whole, [key for key in whole if key not in lean]
    return result


def find(plain: Any, path: _Path = ()) -> Iterator[Omission]:
    """Each comes before those within its value."""
    if isinstance(plain, _Lean):
        for name in plain.omitted:
            # A default may be a model with unset fields of its own.
            value = noted({}, plain.whole[name]) if isinstance(plain.whole[name], dict) else plain.whole[name]
            yield Omission(path, (tuple(plain.whole), name), value)
            yield from find(value, (*path, name))
    for key, part in plain.items() if isinstance(plain, dict) else enumerate(plain) if isinstance(plain, list | tuple) else ():
        if isinstance(part, dict | list | tuple):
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
