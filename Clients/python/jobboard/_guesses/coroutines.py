"""Guesses what a task's coroutines are waiting for, from their frames and from asyncio's private attributes."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextvars import Context
from typing import Any

_JOINS = {("asyncio.tasks", name) for name in ("_wait", "_wait_for_one", "wait_for")}


def _is_of_tasks(future: asyncio.Future[Any]) -> bool:
    """A future of `gather` has children."""
    if (children := getattr(future, "_children", None)) is None:
        return isinstance(future, asyncio.Task)
    return all(child.done() or _is_of_tasks(child) for child in children)


def is_runnable(task: asyncio.Task[Any]) -> bool:
    return (waiter := getattr(task, "_fut_waiter", None)) is None or waiter.done()


def waits_for_tasks(task: Any) -> bool:
    """As opposed to a timer, a socket, a thread or a lock that other jobs may hold, after which it would go on."""
    if is_runnable(task):
        return False
    if _is_of_tasks(task._fut_waiter):
        return True
    inner: Any = task.get_coro()
    while hasattr(getattr(inner, "cr_await", None), "cr_frame"):
        inner = inner.cr_await
    if (frame := getattr(inner, "cr_frame", None)) is None:
        return False
    module = frame.f_globals.get("__name__")
    return module == "asyncio.taskgroups" or (module, frame.f_code.co_name) in _JOINS


def timeouts_before(loop: asyncio.AbstractEventLoop, due: float) -> Iterator[Context]:
    """Contexts of the timers of `asyncio.timeout`, of `wait_for` and `wait`, and of anyio. A cancelled one has no callback."""
    for timer in getattr(loop, "_scheduled", ()):
        if timer.when() < due and getattr(timer._callback, "__name__", None) in ("_on_timeout", "_release_waiter", "_timeout"):
            yield timer._context
