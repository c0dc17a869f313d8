"""Guesses whether a pydantic model's unset field should be sent, from the model's source and names, and the task's bytecode.

A default such as `os.environ["CURRENCY"]` may differ in the worker, so it is sent, unless the model seems to be a partial update.
"""

from __future__ import annotations

import ast
import functools
import importlib.util
import inspect
import re
import sys
from collections import Counter
from collections.abc import Hashable
from contextlib import suppress
from enum import Enum
from types import ModuleType
from typing import Any

from jobboard._guesses.reach import used_names

#: A name's value, or the module and name that it is imported from.
_Constants = dict[str, ast.expr | tuple[str, str]]
_SECRET = re.compile(r"secret|passw|token|credential|(api|access|private)_?key|_keys?$|dsn|cookie|auth(?!or)|authoriz", re.I)
_URL_WITH_PASSWORD = re.compile(r"://[^/:\s]*:[^/\s]+@")
_SIGNS_OF_UPDATES = frozenset(("exclude_unset", "model_fields_set", "__fields_set__", "__pydantic_fields_set__"))


def is_better_omitted(model: Any, name: str, task: object) -> bool:
    """For an unset field that has its default. `task`: the function that gets the model, if any."""
    if not is_computed(model, name) or is_update(model):
        return True
    # A secret from the poster's environment must not end up in the job.
    if _SECRET.search(name) or _URL_WITH_PASSWORD.search(repr(model.model_fields[name].default)):
        return True
    return _reads_unset(task if isinstance(task, Hashable) else type(task), model)


@functools.lru_cache(maxsize=1024)
def is_update(model: Any) -> bool:
    """Whether the model seems to be a partial update, by its fields or its name."""
    fields = model.model_fields.values()
    is_optional = not any(each.is_required() for each in fields) and any(each.default is None for each in fields)
    return is_optional or any(word in model.__name__ for word in ("Update", "Patch", "Partial"))


@functools.lru_cache(maxsize=1024)
def _reads_unset(task: Hashable, model: Hashable) -> bool:
    return task is not None and not _SIGNS_OF_UPDATES.isdisjoint(used_names(task, model))


@functools.lru_cache(maxsize=4096)
def is_computed(model: Any, name: str) -> bool:
    """Whether the class's source shows that the default may differ between processes. Without a source, it doesn't."""
    # A class of settings reads the environment there.
    if getattr(model, "__pydantic_custom_init__", False) and hasattr(model, "settings_customise_sources"):
        return True
    default = model.model_fields[name].default
    inner: Any = type(default)
    fields = getattr(inner, "model_fields", {})
    if any(each.default_factory or is_computed(inner, key) for key, each in fields.items() if _is_unset(default, key)):
        return True
    for kind in model.__mro__:
        constants, body = _source(kind)
        for node in body:
            if isinstance(node, ast.AnnAssign) and _last_name(node.target) == name:
                return not all(_is_constant(each, default, constants) for each in _written_defaults(node))
    return False


def _is_unset(value: Any, name: str) -> bool:
    return name not in value.model_fields_set and type(value).model_fields[name].default_factory not in (list, dict, set)


@functools.lru_cache(maxsize=256)
def _source(kind: type) -> tuple[_Constants, list[ast.stmt]]:
    """The constants of a class's module, and its own statements."""
    # A post must not fail for a source that is missing, has changed, or is too deep to parse.
    with suppress(Exception):
        if kind.__module__.partition(".")[0] not in ("pydantic", "typing", "builtins"):
            constants, classes = _parsed(sys.modules[kind.__module__])
            named = [each for each in classes if each.name == kind.__name__]
            # This parses the module again before Python 3.13.
            first = inspect.findsource(kind)[1] if len(named) > 1 else 0
            return constants, min((each for each in named if each.lineno > first), key=lambda each: each.lineno).body
    return {}, []


@functools.lru_cache(maxsize=16)
def _parsed(module: ModuleType) -> tuple[_Constants, list[ast.ClassDef]]:
    """Its top-level names that are assigned only once, and its classes."""
    tree = ast.parse(inspect.getsource(module))
    nodes = list(ast.walk(tree))
    stores = Counter(map(_stored_name, nodes))
    constants: _Constants = {}
    for each in tree.body:
        if isinstance(each, ast.Assign | ast.AnnAssign) and each.value is not None:
            constants |= {name: each.value for name in map(_stored_name, ast.walk(each)) if name and stores[name] == 1}
        elif isinstance(each, ast.ImportFrom):
            origin = importlib.util.resolve_name("." * each.level + (each.module or ""), module.__package__)
            constants |= {name: (origin, alias.name) for alias in each.names if stores[name := alias.asname or alias.name] == 1}
    return constants, [each for each in nodes if isinstance(each, ast.ClassDef)]


def _last_name(node: ast.AST) -> str | None:
    return getattr(node, "id", None) or getattr(node, "attr", None)


def _written_defaults(node: ast.AnnAssign) -> list[ast.expr]:
    """As in `x: int = 1`, `x: int = Field(1)` and `x: Annotated[int, Field(default=1)]`."""
    fields = [each for each in ast.walk(node) if isinstance(each, ast.Call) and _last_name(each.func) == "Field"]
    found = [value for call in fields for value in call.args]
    found += [each.value for call in fields for each in call.keywords if each.arg in ("default", None)]
    return found if node.value is None or node.value in fields else [node.value]


def _is_constant(node: ast.AST, default: object, constants: _Constants) -> bool:
    """Literals, an enum's member, the default's own class called with constants, and a module's constants."""
    kinds = {each.__name__ for each in type(default).__mro__}
    match node:
        case ast.Attribute(value=owner, attr=member):
            return isinstance(default, Enum) and member in type(default).__members__ and _last_name(owner) in kinds
        case ast.Call(func=function, args=args, keywords=keywords):
            return _last_name(function) in kinds and all(_is_constant(each, default, constants) for each in [*args, *keywords])
        case ast.Name(id=name):
            value = (others := dict(constants)).pop(name, None)
            if isinstance(value, tuple):
                with suppress(Exception):
                    return _is_constant(ast.Name(id=value[1]), default, _parsed(sys.modules[value[0]])[0])
                return False
            return value is not None and _is_constant(value, default, others)
    return all(_is_constant(each, default, constants) for each in ast.iter_child_nodes(node))


def _stored_name(node: ast.AST) -> str | None:
    match node:
        case ast.Name(id=name, ctx=ast.Store()) | ast.arg(arg=name):
            return name
        case ast.alias(name=name, asname=asname):
            return asname or name
    return None
