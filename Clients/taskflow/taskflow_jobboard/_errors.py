from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from jobboard import errors
from taskflow import exceptions


@contextmanager
def translated(action: str) -> Iterator[None]:
    """Raises TaskFlow's exceptions in place of the client's. For TaskFlow, complete and trashed jobs don't exist."""
    try:
        yield
    except errors.JobboardError as error:
        kind: type[exceptions.TaskFlowException] = exceptions.JobFailure
        if isinstance(error, errors.NotFound | errors.NotClaimed):
            kind = exceptions.NotFound
        elif isinstance(error, errors.Unclaimable):
            is_gone = error.details.get("reason") in ("complete", "trashed")
            kind = exceptions.NotFound if is_gone else exceptions.UnclaimableJob
        raise kind(f"Can't {action}: {error}", cause=error) from error
