"""How a model is read from JSON."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from dataclasses import dataclass, fields
from datetime import datetime
from typing import Any, TypeVar

_M = TypeVar("_M", bound="Model")
_Convert = Callable[[Any], Any]
#: Each field's default, and the key and conversion of those that have one.
_Layout = tuple[dict[str, Any], list[tuple[str, str, _Convert]]]
_LAYOUTS: dict[type, _Layout] = {}


@dataclass(frozen=True, eq=False, repr=False)
class Model:
    # All models share these three, since `dataclass` would compile them for each one at every import.
    def __eq__(self, other: object) -> bool:
        return _values(self) == _values(other) if isinstance(other, Model) and type(other) is type(self) else NotImplemented

    def __hash__(self) -> int:
        return hash(_values(self))

    def __repr__(self) -> str:
        shown = (f"{each.name}={getattr(self, each.name)!r}" for each in fields(self) if each.repr)
        return f"{type(self).__qualname__}({', '.join(shown)})"

    @classmethod
    def from_json(cls: type[_M], data: Mapping[str, Any]) -> _M:
        """Ignores unknown keys, which a newer server may add."""
        defaults, conversions = _LAYOUTS.get(cls) or _layout(cls)
        values = {**defaults, **data}
        if len(values) > len(defaults):
            for key in data.keys() - defaults.keys():
                del values[key]
        for name, key, convert in conversions:
            if key in data and (value := data[key]) is not None:
                values[name] = convert(value)
        # This bypasses __init__, which is several times slower for a frozen class.
        model = object.__new__(cls)
        object.__setattr__(model, "__dict__", values)
        return model


def _values(model: Model) -> tuple[Any, ...]:
    return tuple([getattr(model, name) for name in model.__dataclass_fields__])


def _layout(cls: type[Model]) -> _Layout:
    defaults = {each.name: each.default if isinstance(each.default, int | tuple) else None for each in fields(cls)}
    converted = [each for each in fields(cls) if each.metadata]
    _LAYOUTS[cls] = defaults, [(each.name, each.metadata["key"] or each.name, each.metadata["convert"]) for each in converted]
    return _LAYOUTS[cls]


def _read(convert: _Convert, key: str | None = None) -> dict[str, Any]:
    return {"convert": convert, "key": key}


def _seconds(key: str) -> dict[str, Any]:
    return _read(lambda milliseconds: milliseconds / 1000, key)


def _many(model: type[Model]) -> dict[str, Any]:
    return _read(lambda items: tuple(map(model.from_json, items)))


def _time_without_z(text: str) -> datetime:
    return datetime.fromisoformat(text.replace("Z", "+00:00"))


_time: _Convert = datetime.fromisoformat if sys.version_info >= (3, 11) else _time_without_z
_TIME = _read(_time)
