"""JSON turns a step's `{7: 20}` into `{"7": 20}`. The step has run by then, so it is the look-up that is refused."""

from __future__ import annotations

import json
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

from jobboard._core import values
from jobboard._replay.final_errors import refusal
from jobboard.errors import InvalidArgument


class _TextKeys(dict[Any, Any]):
    def _checked(self, key: object) -> Any:
        if isinstance(key, int | float | None) and not super().__contains__(key) and super().__contains__(json.dumps(key)):
            problem = f"a step's result is stored as JSON, so this dict has the key {json.dumps(key)!r}, not {key!r}"
            raise refusal(InvalidArgument(f"{problem}; look that up, or pass the type to the step, as in returns=dict[int, str]"))
        return key

    def __missing__(self, key: object) -> Any:
        raise KeyError(self._checked(key))

    def __contains__(self, key: object) -> bool:
        return super().__contains__(self._checked(key))

    def get(self, key: object, default: Any = None, /) -> Any:
        return super().get(self._checked(key), default)

    def pop(self, key: object, /, *default: Any) -> Any:
        return super().pop(self._checked(key), *default)

    def setdefault(self, key: object, default: Any = None, /) -> Any:
        return super().setdefault(self._checked(key), default)


def _may_be_changed(keys: Iterable[str]) -> bool:
    return values.may_have_changed_keys(b'"%s":' % '":"'.join(keys).encode(errors="replace"))


def _guarded(value: Any) -> Any:
    if not isinstance(value, dict):
        return list(map(_guarded, value)) if isinstance(value, list) else value
    parts = {key: _guarded(part) for key, part in value.items()}
    return _TextKeys(parts) if _may_be_changed(parts) else parts


def guarded(result: Any, keys: set[str]) -> Any:
    """`keys`: those of all objects in the result."""
    if _may_be_changed(keys):
        with suppress(RecursionError):
            return _guarded(result)
    return result
