"""A task's options, and its arguments and return values as JSON: by Django's rules, or with `convert` by their annotations."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Literal, cast

from django.tasks.backends.base import BaseTaskBackend
from django.tasks.base import Task, TaskResult
from django.utils.json import normalize_json
from jobboard._convert import Arguments, Converter
from jobboard._core.posts import JobOptions
from jobboard._rules import Rules
from jobboard._tasks import signatures
from jobboard.errors import InvalidArgument

_converter = functools.lru_cache(maxsize=1024)(Converter)


def job_options(options: Mapping[str, Any]) -> JobOptions:
    found = {name: value for name, value in options.items() if name in JobOptions.__annotations__}
    if found.get("after") is not None:
        found["after"] = [each.id if isinstance(each, TaskResult) else each for each in found["after"]]
    return cast(JobOptions, found)


def options_of(task: Task[..., Any]) -> Mapping[str, Any]:
    """A task that was defined for another backend has none."""
    return cast(Any, task).options if hasattr(task, "_has_options") else {}


def setting(task: Task[..., Any], backend: BaseTaskBackend, name: Literal["convert", "on_commit"]) -> Any:
    """An option whose default is in the backend's OPTIONS."""
    own = options_of(task).get(name)
    return backend.options.get(name.upper(), False) if own is None else own


def rules_of(task: Task[..., Any], backend: BaseTaskBackend) -> Rules:
    return Rules.take(dict(options_of(task)), bool(setting(task, backend, "convert")))


def signature_of(task: Task[..., Any]) -> inspect.Signature:
    """The parameters that `enqueue` takes."""
    return _signature(task.func, bool(task.takes_context))


@functools.lru_cache(maxsize=1024)
def _signature(function: Callable[..., Any], takes_context: bool) -> inspect.Signature:
    signature = signatures.for_binding(function)
    return signature.replace(parameters=list(signature.parameters.values())[takes_context:])


def positional_names(task: Task[..., Any]) -> dict[int, str]:
    parameters = enumerate(signature_of(task).parameters.values())
    return {index: each.name for index, each in parameters if each.kind is each.POSITIONAL_OR_KEYWORD}


def converter_of(task: Task[..., Any]) -> Converter | None:
    return _converter(task.func, bool(task.takes_context)) if setting(task, task.get_backend(), "convert") else None


def normalized(value: Any) -> Any:
    try:
        return normalize_json(value)
    except TypeError as error:
        raise TypeError(f"{error}; for dates, Decimals, dataclasses and models, set convert=True on the task") from None


def dump(task: Task[..., Any], args: Sequence[Any], kwargs: Mapping[str, Any]) -> Arguments:
    if (converter := converter_of(task)) is None:
        return normalized(args), normalized(kwargs)
    try:
        converter.signature.bind(*args, **kwargs)
        return converter.dump(args, kwargs)
    except (InvalidArgument, TypeError) as error:
        raise type(error)(f"{task.name}(): {error}") from None
