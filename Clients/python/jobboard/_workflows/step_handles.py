"""What a post returns, as a step's result. A step is where a workflow must post, so that can't be an error."""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from jobboard._core import values
from jobboard._core.jobs import Handle
from jobboard._handle import JobHandle
from jobboard._tasks import signatures
from jobboard.errors import InvalidArgument
from jobboard.models import Job

#: The only member of a stored handle.
_KEY = "$job"
_FIELDS = ("uuid", "name", "board")
#: The frameworks' results, which are stored as their ids. Only those that the program has imported can occur.
_WITH_ID = (("django.tasks.base", "TaskResult"), ("celery.result", "AsyncResult"))


def _changed(value: Any, change: Callable[[Any], Any]) -> Any:
    if isinstance(value := change(value), dict):
        return {key: _changed(part, change) for key, part in value.items()}
    return [_changed(part, change) for part in value] if type(value) in (list, tuple) else value


def _reference(value: Any) -> Any:
    if isinstance(value, Handle | Job):
        return {_KEY: {name: getattr(value.job if isinstance(value, Handle) else value, name) for name in _FIELDS}}
    has_id = any(isinstance(value, getattr(sys.modules.get(module), name, ())) for module, name in _WITH_ID)
    return value.id if has_id else value


def is_returned_by(function: Callable[[], Any]) -> bool:
    """Whether its annotation names a handle, as that of `Task.post` does. pydantic couldn't convert one."""
    # Some built-in functions have no signature.
    with suppress(TypeError, ValueError):
        annotation = str(signatures.for_binding(function).return_annotation)
        return "JobHandle" in annotation
    return False


def stored(result: Any) -> Any:
    """With references instead of handles."""
    if isinstance(result, str | int | None):
        return result
    # Most results have none, and this is much faster than a search.
    with suppress(InvalidArgument):
        values.encode(result)
        return result
    with suppress(RecursionError):
        return _changed(result, _reference)
    return result


def restored(result: Any, keys: set[str], app: Any) -> Any:
    """`keys`: those of all objects in the stored JSON."""
    if _KEY not in keys:
        return result

    def handle(value: Any) -> Any:
        fields = value.get(_KEY) if isinstance(value, dict) and len(value) == 1 else None
        return JobHandle(app, Job.from_json(fields)) if isinstance(fields, dict) and fields.keys() == {*_FIELDS} else value

    return _changed(result, handle)
