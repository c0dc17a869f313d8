from __future__ import annotations

from jobboard import errors
from taskflow import exceptions


class translated:
    """Raises TaskFlow's exceptions in place of the client's. For TaskFlow, complete and trashed jobs don't exist."""

    def __init__(self, action: str) -> None:
        self._action = action

    def __enter__(self) -> None:
        pass

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        if not isinstance(error, errors.JobboardError):
            return
        kind: type[exceptions.TaskFlowException] = exceptions.JobFailure
        if isinstance(error, errors.NotFound | errors.NotClaimed):
            kind = exceptions.NotFound
        elif isinstance(error, errors.Unclaimable):
            is_gone = error.details.get("reason") in ("complete", "trashed")
            kind = exceptions.NotFound if is_gone else exceptions.UnclaimableJob
        raise kind(f"Can't {self._action}: {error}", cause=error) from error
