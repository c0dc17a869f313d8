"""An error of `keep_on` as it is stored, and as later runs get it."""

from __future__ import annotations

import itertools
import re
from contextlib import suppress
from types import FunctionType
from typing import Any

from jobboard._core import values

ATTRIBUTES = "attributes"
#: How many attributes of an object are stored, and the bytes of JSON for each.
_MAX_ATTRIBUTES, _MAX_BYTES = 64, 66
_PUBLIC = re.compile(r"[A-Za-z]\w{0,63}", re.ASCII)


def described(error: BaseException) -> dict[str, Any]:
    """A task may branch on an attribute such as a decline's code, so every run needs it."""
    kept: dict[str, Any] = {"type": type(error).__name__, "message": values.failure_text(str(error))}
    attributes = {
        name: value if _is_kept(name, value) else dict(each for each in _public(value) if _is_kept(*each))
        for name, value in _public(error)
    }
    return kept | {ATTRIBUTES: attributes} if attributes else kept


def described_strictly(error: BaseException, limit: int) -> dict[str, Any]:
    """`limit`: the bytes for the message, and for the details."""
    message = ""
    with suppress(Exception):
        message = values.failure_text(str(error)) or ""
    kept: dict[str, Any] = {"type": type(error).__name__, "message": message.encode()[:limit].decode(errors="ignore")}
    with suppress(Exception):
        if (details := getattr(error, "details", None)) not in (None, {}):
            kept["details"] = values.decode(values.encode(details, limit=limit))
    return kept


def _public(owner: object) -> list[tuple[str, object]]:
    found: list[tuple[str, object]] = []
    with suppress(Exception):
        found += itertools.islice((each for each in vars(owner).items() if _PUBLIC.fullmatch(each[0])), _MAX_ATTRIBUTES)
        # It is in a slot, which `vars` leaves out.
        if isinstance(owner, OSError) and isinstance(owner.errno, int):
            found.append(("errno", owner.errno))
    return found


def _is_kept(name: str, value: object) -> bool:
    """Any other text may be a secret."""
    with suppress(Exception):
        if value is None or isinstance(value, int | float) or (name == "code" and isinstance(value, str)):
            return len(values.encode(value)) <= _MAX_BYTES
    return False


class _Missing(str):
    """Stands for a value that wasn't stored. Code that logs `error.response.json()["id"]` must get through later runs too."""

    def __getattr__(self, name: str) -> _Missing:
        if name.startswith("_"):
            raise AttributeError(name)
        return _Missing()

    def __call__(self, *_: object, **__: object) -> _Missing:
        return _Missing()

    def __getitem__(self, _: object) -> _Missing:
        return _Missing()

    def __bool__(self) -> bool:
        return bool(vars(self))

    # Programs for 0.4.0 parse a header such as Retry-After whenever there is a cause.
    def __int__(self) -> int:
        return 0

    def __float__(self) -> float:
        return 0.0

    def __lt__(self, _: object) -> bool:
        return False

    __le__ = __gt__ = __ge__ = __lt__


def _restored(value: object) -> object:
    if not isinstance(value, dict):
        return value
    vars(missing := _Missing()).update(value)
    return missing


class _Message(str):
    """A `KeyError` shows the repr of its argument, which the kept message is already."""

    __repr__ = str.__str__


def stand_in(keep_on: tuple[type[BaseException], ...], name: str, message: str, attributes: object) -> BaseException:
    kinds = list(keep_on)
    known = {key: _restored(value) for key, value in attributes.items()} if isinstance(attributes, dict) else {}
    for kind in kinds:
        if kind.__name__ == name:
            with suppress(Exception):
                return _instance(kind, message, known)
        kinds += [each for each in type.__subclasses__(kind) if "_jobboard_stands_in" not in vars(each)]
    return _instance(_showing(name.replace("\0", ""), Exception, message, False), message, known)


def _instance(kind: type[BaseException], message: str, attributes: dict[str, Any]) -> BaseException:
    # Its `__init__` may take anything, and set private attributes. 0.4.0 has stored none at all.
    has_init, forwards = isinstance(kind.__init__, FunctionType), hasattr(kind, "__getattr__")
    error = _filled(kind, message, attributes)
    with suppress(Exception):
        if not (has_init or forwards) and str(error) == message:
            return error
    return _filled(_showing(kind.__name__, kind, message, forwards or (has_init and not attributes)), message, attributes)


def _filled(kind: type[BaseException], message: str, attributes: dict[str, Any]) -> BaseException:
    (error := kind.__new__(kind)).args = (_Message(message),)
    vars(error).update(attributes)
    if isinstance(error, OSError) and "errno" in attributes:
        # A subclass may have made it a property.
        with suppress(AttributeError):
            error.errno = attributes["errno"]
    return error


def _showing(name: str, base: type[BaseException], message: str, may_have_any: bool) -> type[BaseException]:
    def missing(error: object, attribute: str) -> Any:
        is_reserved = attribute.startswith(("__", "_jobboard")) or attribute == "exceptions"
        # The class has slots, and properties that may fail.
        if not is_reserved and (may_have_any or attribute.startswith("_") or hasattr(base, attribute)):
            return _Missing()
        return object.__getattribute__(error, attribute)

    members = {"__str__": lambda _: message, "__getattr__": missing, "_jobboard_stands_in": True}
    return type(name, (base,), members | {"__module__": base.__module__})
