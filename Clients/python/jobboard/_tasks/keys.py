"""A task's keys: constant, or computed from its arguments."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from jobboard._core.posts import JobOptions, NewJob
from jobboard._tasks import signatures
from jobboard.errors import InvalidArgument

#: The cluster refuses these options without a key.
_NO_KEY: JobOptions = {"key": None, "key_until": None, "key_for": None, "on_conflict": None, "max_delay": None}
_MAX_BYTES = 255
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f]")


def _arguments(bound: inspect.BoundArguments) -> tuple[tuple[Any, ...], dict[str, Any]]:
    """With the defaults, and by name as the worker passes them. Only a Django task can have parameters that forbid that."""
    bound.apply_defaults()
    parameters = bound.signature.parameters
    if any(each.kind in (each.POSITIONAL_ONLY, each.VAR_POSITIONAL) for each in parameters.values()):
        return bound.args, bound.kwargs
    return (), dict(zip(parameters, bound.args, strict=False)) | bound.kwargs


def check(name: str, key: Callable[..., Any], signature: inspect.Signature) -> None:
    """The function must take whatever a post can pass."""
    if inspect.iscoroutinefunction(key):
        raise InvalidArgument(f"the key of {name} must be text or a plain function")
    bound, parameters = signature.bind_partial(), signature.parameters.values()
    names = [each.name for each in parameters if each.kind not in (each.VAR_POSITIONAL, each.VAR_KEYWORD)]
    bound.arguments.update(dict.fromkeys(names))
    args, kwargs = _arguments(bound)
    # With *args or **kwargs, only a post shows what the arguments are.
    if len(names) == len(parameters) and not signatures.accepts(key, *args, **kwargs):
        advice = f"as in lambda {', '.join(names)}: ...; **_ takes those that it doesn't need"
        raise InvalidArgument(f"the key's function must have the parameters of {name}, {advice}")


def with_key(
    name: str, options: JobOptions, signature: inspect.Signature, args: Iterable[Any], kwargs: Mapping[str, Any]
) -> JobOptions:
    """If `key` is a function, replaces it by its value for these arguments."""
    if not callable(function := options.get("key")):
        return options
    args, kwargs = _arguments(signature.bind(*args, **kwargs))
    if not isinstance(key := function(*args, **kwargs), str | None):
        raise InvalidArgument(f"the key's function of {name} must return text or None, not {type(key).__name__}")
    # The cluster's refusal would come only when an outbox or a follow-up is posted.
    if key and (len(key.encode(errors="replace")) > _MAX_BYTES or _CONTROL.search(key)):
        rule = f"at most {_MAX_BYTES} bytes without control characters"
        raise InvalidArgument(f"the key's function of {name} must return {rule}; use a hash of such arguments")
    return options | ({"key": key} if key else _NO_KEY)


def mark_constant(job: NewJob, own_key: object, signature: inspect.Signature) -> None:
    """`own_key`: the option of the task's definition."""
    if isinstance(own_key, str) and signature.parameters and "on_conflict" not in job.fields:
        job._has_task_key = job.fields.get("key") == own_key
