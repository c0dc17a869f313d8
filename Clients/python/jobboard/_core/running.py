"""The run that a call comes from, and what it may do."""

from contextvars import ContextVar
from typing import Any

from jobboard.errors import Forbidden

#: The `Context` of the job that this thread or coroutine is running. That class belongs to a higher layer.
running: ContextVar[Any] = ContextVar("jobboard", default=None)
#: The contexts that a check of a deployment is replaying. None stands for all code outside runs.
checked: set[object] = set()


def check_write() -> None:
    if checked and running.get() in checked:
        raise Forbidden("a check of a deployment writes nothing")


def check_post(what: str) -> None:
    """Before a post or a signal, which a task's next run would repeat unless it is in a step."""
    if (context := running.get()) is not None:
        context._check_post(what)
