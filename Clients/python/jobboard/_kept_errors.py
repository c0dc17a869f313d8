"""An error of `keep_on` as it is stored, and as later runs get it."""

from __future__ import annotations

import itertools
from contextlib import suppress
from types import FunctionType
from typing import Any

from jobboard._core import values
from jobboard.errors import JobboardError

ATTRIBUTES = "attributes"
#: How many attributes are stored, and the bytes of JSON for each.
_MAX_ATTRIBUTES, _MAX_BYTES = 64, 256


def described(error: BaseException) -> dict[str, Any]:
    """A task may branch on an attribute such as a decline's code, so every run needs it."""
    kept: dict[str, Any] = {"type": type(error).__name__, "message": values.failure_text(str(error))}
    names = (name for name in vars(error) if _small(name) and not name.startswith(("__", "_jobboard")))
    attributes = {name: _small(vars(error)[name]) for name in itertools.islice(names, _MAX_ATTRIBUTES)}
    return kept | {ATTRIBUTES: attributes} if attributes else kept


def _small(value: object) -> object:
    """None for anything but a number, a truth value or a short text."""
    with suppress(ValueError, JobboardError):
        if type(value) in (bool, int, float, str) and len(values.encode(value)) <= _MAX_BYTES:
            return value
    return None


class _Message(str):
    """A `KeyError` shows the repr of its argument, which the kept message is already."""

    __repr__ = str.__str__


def stand_in(keep_on: tuple[type[BaseException], ...], name: str, message: str, attributes: object) -> BaseException:
    kinds, known = list(keep_on), attributes if isinstance(attributes, dict) else {}
    for kind in kinds:
        if kind.__name__ == name:
            with suppress(Exception):
                return _instance(kind, message, known)
        kinds += [each for each in type.__subclasses__(kind) if "_jobboard_stands_in" not in vars(each)]
    return _instance(_showing(name.replace("\0", ""), Exception, message, False), message, known)


def _instance(kind: type[BaseException], message: str, attributes: dict[str, Any]) -> BaseException:
    # Its `__init__` may take anything. 0.4.0 has stored nothing of what that sets.
    lacks_attributes = not attributes and isinstance(kind.__init__, FunctionType)
    (error := kind.__new__(kind)).args = (_Message(message),)
    vars(error).update(attributes)
    with suppress(Exception):
        # A `__getattr__`, as in urllib's `HTTPError`, may need what `__init__` sets.
        if str(error) == message and not (lacks_attributes or hasattr(kind, "__getattr__")):
            return error
    (error := (like := _showing(kind.__name__, kind, message, lacks_attributes)).__new__(like)).args = (_Message(message),)
    vars(error).update(attributes)
    return error


def _showing(name: str, base: type[BaseException], message: str, lacks_attributes: bool) -> type[BaseException]:
    def missing(error: object, attribute: str) -> Any:
        is_public = not attribute.startswith("_") and attribute != "exceptions"
        return None if lacks_attributes and is_public else object.__getattribute__(error, attribute)

    members = {"__str__": lambda _: message, "__getattr__": missing, "_jobboard_stands_in": True}
    return type(name, (base,), members | {"__module__": base.__module__})
