"""Arguments and return values as JSON: by Django's rules, or with `convert` by their annotations."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from django.tasks.base import Task
from django.utils.json import normalize_json
from jobboard import _convert
from jobboard._context import Reject
from jobboard.django._task import setting
from jobboard.errors import InvalidArgument

Arguments = tuple[list[Any], dict[str, Any]]


class _Types:
    """Unlike a task of an `App`, one of Django can have positional arguments and a context."""

    def __init__(self, function: Callable[..., Any], takes_context: bool) -> None:
        signature = inspect.signature(function)
        parameters = list(signature.parameters.values())[takes_context:]
        self._signature = signature.replace(parameters=parameters)
        self._types = {each.name: _convert.annotated(function, each.annotation, each.name) for each in parameters}
        self.result = _convert.result_of(function, "the result")

    def apply(self, change: Callable[[_convert.Type, Any], Any], args: Sequence[Any], kwargs: Mapping[str, Any]) -> Arguments:
        """Raises `TypeError` if they don't match the parameters."""
        self._signature.bind(*args, **kwargs)
        named, positional, rest = {}, [], {}
        for name, each in self._signature.parameters.items():
            if each.kind in (each.POSITIONAL_ONLY, each.POSITIONAL_OR_KEYWORD):
                positional.append(self._types[name])
            if each.kind in (each.POSITIONAL_OR_KEYWORD, each.KEYWORD_ONLY):
                named[name] = self._types[name]
            elif each.kind == each.VAR_POSITIONAL:
                positional += [self._types[name]] * len(args)
            elif each.kind == each.VAR_KEYWORD:
                rest = dict.fromkeys(kwargs, self._types[name])
        by_name = rest | named
        return list(map(change, positional, args)), {name: change(by_name[name], value) for name, value in kwargs.items()}


_types = functools.lru_cache(maxsize=1024)(_Types)


def _types_of(task: Task[..., Any]) -> _Types | None:
    return _types(task.func, bool(task.takes_context)) if setting(task, task.get_backend(), "convert") else None


def _normalized(value: Any) -> Any:
    try:
        return normalize_json(value)
    except TypeError as error:
        raise TypeError(f"{error}; for dates, Decimals, dataclasses and models, set convert=True on the task") from None


def dump(task: Task[..., Any], args: Sequence[Any], kwargs: Mapping[str, Any]) -> Arguments:
    if (types := _types_of(task)) is None:
        return _normalized(args), _normalized(kwargs)
    try:
        return types.apply(_convert.Type.dump, args, kwargs)
    except (InvalidArgument, TypeError) as error:
        raise type(error)(f"{task.name}(): {error}") from None


def load(task: Task[..., Any], args: list[Any], kwargs: dict[str, Any]) -> Arguments:
    if (types := _types_of(task)) is None:
        return args, kwargs
    try:
        return types.apply(_convert.Type.load, args, kwargs)
    except (InvalidArgument, TypeError) as error:
        raise Reject(f"the details don't fit {task.module_path}: {error}") from error


def dump_result(task: Task[..., Any], value: Any) -> Any:
    return _normalized(value) if (types := _types_of(task)) is None else types.result.dump_loosely(value)


def load_result(task: Task[..., Any], plain: Any) -> Any:
    return plain if (types := _types_of(task)) is None else types.result.load(plain)
