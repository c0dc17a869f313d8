"""Estimates which names a function uses, also through the program's other code. It errs on the side of too many."""

from __future__ import annotations

import functools
import inspect
import sys
from collections.abc import Iterator, Mapping
from contextlib import suppress
from types import CodeType, FunctionType, MethodType, ModuleType
from typing import Any

_WRAPPERS = {
    MethodType: ("__func__", "__self__"),
    staticmethod: ("__func__",),
    classmethod: ("__func__",),
    property: ("fget",),
    functools.cached_property: ("func",),
    functools.partial: ("func",),
}


def used_names(function: object, *others: object) -> set[str]:
    """Each name that it finds is looked up in all modules, classes and objects that it has found, `others` among them."""
    inner = function.func if isinstance(function, functools.partial) else function
    package, pending = _package(getattr(inner, "__module__", None)), [function, *others]
    names, seen = {"__call__"}, dict[int, object]()
    # A function may import a module itself.
    spaces: dict[int, Mapping[str, Any]] = {0: sys.modules}
    while pending:
        if id(each := pending.pop()) not in seen:
            seen[id(each)] = each
            pending += _parts(each)
            if _is_own(each, package):
                space = _namespace(each)
                spaces[id(space)] = space
                names.update(_names(each.__code__) if type(each) is FunctionType else ())
        if not pending:
            found = [space.get(name) for space in spaces.values() for name in space.keys() & names]
            pending = [value for value in found if id(value) not in seen]
    return names


# These go by real types, since asking a lazy object such as Django's settings would load it.
def _parts(value: Any) -> Iterator[object]:
    kind = type(value)
    yield from value.__mro__ if issubclass(kind, type) else (kind,)
    yield from (getattr(value, name) for name in _WRAPPERS.get(kind, ()))
    yield inspect.getattr_static(value, "__wrapped__", None)
    for cell in value.__closure__ or () if kind is FunctionType else ():
        with suppress(ValueError):
            yield cell.cell_contents


def _namespace(value: Any) -> Mapping[str, Any]:
    with suppress(AttributeError):
        found: Mapping[str, Any] = object.__getattribute__(value, "__globals__" if type(value) is FunctionType else "__dict__")
        return found
    return {}


def _is_own(value: Any, package: str) -> bool:
    """Whether it is from the task's package, or from a file outside Python's libraries."""
    if issubclass(kind := type(value), ModuleType):
        name = _namespace(value).get("__name__")
    else:
        name = getattr(value if issubclass(kind, type | FunctionType) else kind, "__module__", None)
    if _package(name) in (package, "jobboard"):
        return _package(name) != "jobboard"
    file = str(_namespace(sys.modules.get(str(name))).get("__file__") or "")
    return bool(file) and "-packages" not in file and _package(name) not in sys.stdlib_module_names


def _package(module: object) -> str:
    return str(module).partition(".")[0]


def _names(code: CodeType) -> Iterator[str]:
    """Those of globals, attributes and keyword arguments."""
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names(constant)
        elif isinstance(constant, tuple):
            yield from (each for each in constant if isinstance(each, str))
