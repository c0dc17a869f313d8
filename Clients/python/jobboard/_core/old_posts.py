"""Repeats of posts that 0.4.0 has made. It left out a model's computed defaults, so the cluster sees other details now."""

from __future__ import annotations

import copy
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Protocol, TypeVar

from jobboard._core import values
from jobboard._core.calls import Call, T
from jobboard.errors import Duplicate, IdempotencyKeyReused


class _Job(Protocol):
    fields: dict[str, Any]
    _details: bytes | None
    _old_forms: tuple[tuple[bytes, bytes], ...]


_J = TypeVar("_J", bound=_Job)


def post(jobs: list[_J], idempotency_key: str | None, send: Callable[[list[_J]], Call[T]]) -> Call[T]:
    """If the cluster refuses a uuid or the key, tries once more with the details of 0.4.0."""
    try:
        return (yield from send(jobs))
    except (Duplicate, IdempotencyKeyReused):
        is_repeat = [bool(job._old_forms) and (idempotency_key is not None or "uuid" in job.fields) for job in jobs]
        if any(is_repeat):
            with suppress(Duplicate, IdempotencyKeyReused):
                return (yield from send([_as_before(job) if it else job for job, it in zip(jobs, is_repeat, strict=True)]))
        raise


def _as_before(job: _J) -> _J:
    def replaced(text: bytes) -> bytes:
        for new, old in job._old_forms:
            text = text.replace(new, old)
        return text

    other = copy.copy(job)
    other._details = job._details and replaced(job._details)
    if "on_trash" in job.fields:
        other.fields = job.fields | {"on_trash": values.decode(replaced(values.encode(job.fields["on_trash"])))}
    return other
