"""Recognises the asyncio tasks that only wait for others of their run, as in `gather`, so that the run needn't wait for them.

asyncio has no interface for that. Whatever isn't recognised, as in another version or event loop, is taken to be busy.
"""

from __future__ import annotations

import asyncio
import functools
import inspect
from collections import Counter
from collections.abc import Collection, Iterator
from typing import Any

from jobboard._core.running import running

#: The callbacks with which a `TaskGroup` and `asyncio.wait` hear that a task has ended.
_GROUP = "TaskGroup._on_task_done"
_WAIT = "_wait.<locals>._on_completion"


def only_join(waiting: Collection[asyncio.Task[Any]], tasks: Collection[asyncio.Task[Any]]) -> bool:
    """Whether none of the `waiting` can go on before one of the `tasks` ends."""
    waiters = functools.cache(lambda: set(_waiters(tasks)))

    def is_join(future: Any) -> bool:
        if future is None or future.done():
            return False
        if future in tasks:
            return True
        if (members := getattr(future, "_children", None)) is not None:
            return all(each.done() or is_join(each) for each in members)
        return future in waiters()

    return all(is_join(getattr(task, "_fut_waiter", None)) for task in waiting)


def _waiters(tasks: Collection[asyncio.Task[Any]]) -> Iterator[object]:
    """The futures with which a `TaskGroup` or `asyncio.wait` waits for none but these tasks."""
    callbacks = (each for task in tasks for each, _ in getattr(task, "_callbacks", None) or ())
    for callback, count in Counter(each for each in callbacks if getattr(each, "__qualname__", "") in (_GROUP, _WAIT)).items():
        if callback.__qualname__ == _GROUP:
            group = callback.__self__
            if len(getattr(group, "_tasks", ())) == count:
                yield getattr(group, "_on_completed_fut", None)
        else:
            variables = inspect.getclosurevars(callback).nonlocals
            if variables.get("counter") == count:
                yield variables.get("waiter")


def has_timer(loop: asyncio.AbstractEventLoop, run: object, seconds: float) -> bool:
    """Whether one of the run's timers is due within that time, such as that of a timeout around `gather`."""
    if (timers := getattr(loop, "_scheduled", None)) is None:
        return True
    end = loop.time() + seconds
    return any(each.when() <= end and not each.cancelled() and running.get_in(each._context) is run for each in timers)
