"""The run that a call comes from, and what it may do."""

import sys
import threading
from contextvars import Context, ContextVar, Token
from typing import Any, Generic, TypeVar

from jobboard.errors import Forbidden

_T = TypeVar("_T")
_THREADS_INHERIT = getattr(sys.flags, "thread_inherit_context", False)
_probe: ContextVar[object] = ContextVar("jobboard_probe")


def _is_in_first_context(thread: threading.Thread) -> bool:
    """Whether this thread runs in the context that it was started with, and not in one that a call has brought along."""
    token = _probe.set(marker := object())
    is_first = (getattr(thread, "_context", None) or {}).get(_probe) is marker
    _probe.reset(token)
    return is_first


class Uninherited(Generic[_T]):
    """A context variable that no thread inherits. In free-threaded Python, a pool's thread would keep its first job's value."""

    def __init__(self, name: str) -> None:
        #: With the thread that has set the value.
        self._variable: ContextVar[tuple[_T | None, object]] = ContextVar(name, default=(None, None))

    def get(self) -> _T | None:
        value, setter = self._variable.get()
        if setter is None or setter is (thread := threading.current_thread()):
            return value
        return None if _is_in_first_context(thread) else value

    def get_in(self, context: Context) -> _T | None:
        return context.get(self._variable, (None, None))[0]

    def set(self, value: _T) -> Token[Any]:
        return self._variable.set((value, threading.current_thread() if _THREADS_INHERIT else None))

    def reset(self, token: Token[Any]) -> None:
        self._variable.reset(token)


#: The `Context` of the job that this thread or coroutine is running. That class belongs to a higher layer.
running: Uninherited[Any] = Uninherited("jobboard")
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
