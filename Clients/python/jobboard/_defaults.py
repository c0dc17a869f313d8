"""Decides which of a pydantic model's unset fields are left out of its JSON.

A field that is left out stays unset, which a partial update needs, but takes the reader's default. No JSON can give both, so a
default is sent if another process may have another, unless the model seems to be a partial update.
"""

from __future__ import annotations

import ast
import functools
import inspect
import typing
from collections.abc import Callable, Iterator
from enum import Enum
from types import CodeType, FunctionType, ModuleType
from typing import Any

from jobboard._rules import warn_once
from jobboard.errors import InvalidArgument

_OPTION = "__jobboard_defaults__"
_ADVICE = f'set {_OPTION} = "send" in the class to send all defaults, or "omit" to keep its fields unset'
_SIGNS_OF_UPDATES = frozenset(("exclude_unset", "model_fields_set", "__fields_set__"))


def choice(model: type) -> str | None:
    if (chosen := getattr(model, _OPTION, None)) not in (None, "send", "omit"):
        raise InvalidArgument(f'{model.__name__}.{_OPTION} must be "send" or "omit"; got {chosen!r}')
    return chosen


def is_omitted(model: Any, name: str, *, reads_unset: bool) -> bool:
    """For an unset field that has its default. `reads_unset`: the task asks which fields are set."""
    field = model.model_fields[name]
    is_tag = typing.get_origin(field.annotation) is typing.Literal and len(typing.get_args(field.annotation)) == 1
    if is_tag or field.default_factory not in (None, list, dict, set):
        return False
    if (chosen := choice(model)) is not None:
        return chosen == "omit"
    return not _is_computed(model, name) or reads_unset or _is_update(model)


def warn_of_omitted(model: Any, name: str, *, is_argument: bool) -> None:
    """Only the task itself reads a step's result."""
    if choice(model) is not None:
        return
    if _is_computed(model, name):
        warn_once(f"{model.__name__}.{name} is unset and not sent, although a worker may compute another default; {_ADVICE}")
    elif is_argument and model.model_fields[name].default is not None and not _is_update(model):
        warn_once(f"{model.__name__}.{name} is unset and not sent, so a worker without this class lacks its default; {_ADVICE}")


def _is_update(model: Any) -> bool:
    fields = model.model_fields.values()
    return not any(each.is_required() for each in fields) and any(each.default is None for each in fields)


def reads_unset(function: Callable[..., Any]) -> bool:
    """Whether it asks which fields are set, also in its package's functions and methods that it names."""
    while isinstance(function := inspect.unwrap(function), functools.partial):
        function = function.func
    function = getattr(function, "__func__", function)
    return isinstance(function, FunctionType) and _reads_unset(function)


@functools.lru_cache(maxsize=1024)
def _reads_unset(function: FunctionType) -> bool:
    package, pending, seen = _package(function), [function], set()
    while pending:
        if not isinstance(each := inspect.unwrap(pending.pop()), FunctionType) or each in seen or _package(each) != package:
            continue
        seen.add(each)
        if (names := set(_names(each.__code__))) & _SIGNS_OF_UPDATES:
            return True
        found = [each.__globals__[name] for name in names if name in each.__globals__]
        owners = [owner for owner in list(each.__globals__.values()) if _is_namespace(owner) and _package(owner) == package]
        found += [vars(owner)[name] for owner in owners for name in names if name in vars(owner)]
        pending += [other for other in found if type(other) is FunctionType]
    return False


def _is_namespace(value: object) -> bool:
    """By its real type, since asking a lazy object such as Django's settings would load it."""
    return issubclass(type(value), type | ModuleType)


def _package(value: object) -> str:
    return str(value.__name__ if inspect.ismodule(value) else getattr(value, "__module__", "")).partition(".")[0]


def _names(code: CodeType) -> Iterator[str]:
    """Those of globals, attributes and keyword arguments."""
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names(constant)
        elif isinstance(constant, tuple):
            yield from (each for each in constant if isinstance(each, str))


@functools.lru_cache(maxsize=4096)
def _is_computed(model: Any, name: str) -> bool:
    """Whether the class's source shows that the default may differ between processes. Without a source, it doesn't."""
    # A class of settings reads the environment there.
    if getattr(model, "__pydantic_custom_init__", False) and hasattr(model, "settings_customise_sources"):
        return True
    default = model.model_fields[name].default
    inner: Any = type(default)
    fields = getattr(inner, "model_fields", {})
    if any(each.default_factory or _is_computed(inner, key) for key, each in fields.items() if _is_unset(default, key)):
        return True
    for kind in model.__mro__:
        module, body = _source(kind)
        for node in body:
            if isinstance(node, ast.AnnAssign) and _last_name(node.target) == name:
                return not all(_is_constant(each, default, module) for each in _written_defaults(node))
    return False


def _is_unset(value: Any, name: str) -> bool:
    return name not in value.model_fields_set and type(value).model_fields[name].default_factory not in (list, dict, set)


@functools.lru_cache(maxsize=256)
def _source(kind: type) -> tuple[list[ast.stmt], list[ast.stmt]]:
    """The statements of a class's module, and its own."""
    if _package(kind) != "pydantic":
        try:
            lines, first = inspect.findsource(kind)
            module = ast.parse("".join(lines))
        except (OSError, TypeError, SyntaxError, ValueError):
            return [], []
        classes = [each for each in ast.walk(module) if isinstance(each, ast.ClassDef) and each.name == kind.__name__]
        if later := [each for each in classes if each.lineno > first]:
            return module.body, min(later, key=lambda each: each.lineno).body
    return [], []


def _last_name(node: ast.AST) -> str | None:
    return getattr(node, "id", None) or getattr(node, "attr", None)


def _written_defaults(node: ast.AnnAssign) -> list[ast.expr]:
    """As in `x: int = 1`, `x: int = Field(1)` and `x: Annotated[int, Field(default=1)]`."""
    fields = [each for each in ast.walk(node) if isinstance(each, ast.Call) and _last_name(each.func) == "Field"]
    found = [value for call in fields for value in call.args]
    found += [each.value for call in fields for each in call.keywords if each.arg in ("default", None)]
    return found if node.value is None or node.value in fields else [node.value]


def _is_constant(node: ast.AST, default: object, module: list[ast.stmt]) -> bool:
    """Literals, an enum's member, the default's own class called with constants, and a module's constants."""
    kinds = {each.__name__ for each in type(default).__mro__}
    match node:
        case ast.Attribute(value=owner, attr=member):
            return isinstance(default, Enum) and member in type(default).__members__ and _last_name(owner) in kinds
        case ast.Call(func=function, args=args, keywords=keywords):
            return _last_name(function) in kinds and all(_is_constant(each, default, module) for each in [*args, *keywords])
        case ast.Name(id=name):
            setting = [each for each in module if any(_is_store(part, name) for part in ast.walk(each))]
            if len(setting) != 1 or not isinstance(only := setting[0], ast.Assign | ast.AnnAssign) or only.value is None:
                return False
            return _is_constant(only.value, default, [each for each in module if each is not only])
    return all(_is_constant(each, default, module) for each in ast.iter_child_nodes(node))


def _is_store(node: ast.AST, name: str) -> bool:
    if isinstance(node, ast.arg | ast.alias):
        return name in (getattr(node, "arg", None), getattr(node, "asname", None) or getattr(node, "name", None))
    return isinstance(node, ast.Name) and node.id == name and isinstance(node.ctx, ast.Store)
