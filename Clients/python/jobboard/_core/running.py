"""The run that a call comes from, and what it may do."""

from contextvars import ContextVar
from typing import Any

from jobboard.errors import Forbidden

#: The `Context` of the job that this thread or coroutine is running. That class belongs to a higher layer.
running: ContextVar[Any] = ContextVar("jobboard", default=None)
#: While the process does nothing but check a deployment, this has an entry for each write that was refused outside runs.
stray_writes: list[None] | None = None


def check_write() -> None:
    if (context := running.get()) is not None and context._state.is_check:
        context._state.has_tried_write = True
    elif context is None and stray_writes is not None:
        stray_writes.append(None)
    else:
        return
    raise Forbidden("a check of a deployment writes nothing")


def check_post(what: str) -> None:
    """Before a post or a signal, which a task's next run would repeat unless it is in a step."""
    if (context := running.get()) is not None:
        context._check_post(what)
