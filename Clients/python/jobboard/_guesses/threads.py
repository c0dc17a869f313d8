"""Guesses what a task's threads are doing, from their frames, their local variables and the text of their current lines."""

from __future__ import annotations

import itertools
import linecache
import re
import sys
import threading
import weakref
from collections.abc import Iterator
from types import FrameType
from typing import Any

_POOL = "concurrent.futures.thread"
_LOCKING = re.compile(r"^\s*with\b|\.acquire\(")
_EVENT_WAIT = threading.Event.wait.__code__
_JOINS = ("concurrent.futures._base", _POOL, "multiprocessing.pool")


def _callers(frame: FrameType | None) -> Iterator[FrameType]:
    """The frame and those that have led to it, without the worker's own."""
    while frame is not None and frame.f_globals.get("__name__") != "jobboard._worker.run":
        yield frame
        frame = frame.f_back


def threads_in(top: FrameType | None) -> Iterator[threading.Thread]:
    """The threads that a stack's local variables hold, alone, in a list or in a pool."""
    pool: Any = getattr(sys.modules.get(_POOL), "ThreadPoolExecutor", ())
    for frame in _callers(top):
        if (module := str(frame.f_globals.get("__name__"))).startswith("jobboard."):
            continue
        for value in list(frame.f_locals.values()):
            # `isinstance` would make a lazy object load itself.
            if issubclass(kind := type(value), weakref.ref) and module == _POOL:
                kind = type(value := value())
            if issubclass(kind, pool):
                yield from list(value._threads)
            elif issubclass(kind, threading.Thread):
                yield value
            elif kind in (list, tuple) and value and issubclass(type(value[0]), threading.Thread):
                yield from (each for each in value if isinstance(each, threading.Thread))


def is_idle(top: FrameType | None) -> bool:
    """Whether a thread waits for other threads, or for a call from its pool."""
    for frame in _callers(top):
        module = frame.f_globals.get("__name__")
        function = frame.f_code.co_name
        if module == "threading" and function in ("join", "start"):
            return function == "join" and bool(frame.f_locals["self"].is_alive())
        if module != "threading":
            if (module, function) == (_POOL, "_worker"):
                return bool(frame.f_locals["work_queue"].empty())
            is_waiting = module in _JOINS and (frame is not top or function == "worker")
            return is_waiting and not (function == "result" and getattr(frame.f_locals.get("self"), "done", bool)())
    return False


def is_locking(top: FrameType | None) -> bool:
    """Whether a thread waits for a lock, a semaphore, a queue or a future. A plain lock has no frame, so the line tells."""
    frames = list(_callers(top))
    for frame, caller in itertools.pairwise(frames):
        # A waiting thread may be the one that sets an event, which it can't once it is unwound.
        if frame.f_code is _EVENT_WAIT and caller.f_globals.get("__name__") not in _JOINS:
            return False
    if any(frame.f_code.co_name == "acquire" for frame in frames):
        return True
    return top is not None and bool(_LOCKING.search(linecache.getline(top.f_code.co_filename, top.f_lineno or 0)))


def pool_call() -> FrameType | None:
    """The frame of the call that a `ThreadPoolExecutor` has given to this thread, which runs one branch after another."""
    frame: FrameType | None = sys._getframe()
    while frame is not None and not (frame.f_code.co_name == "run" and frame.f_globals.get("__name__") == _POOL):
        frame = frame.f_back
    return frame
