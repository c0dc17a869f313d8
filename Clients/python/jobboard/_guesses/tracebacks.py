"""Guesses why a task has failed, from the frames and the chain of its exception."""

from __future__ import annotations

import traceback
from collections.abc import Collection, Iterable
from types import CodeType


def is_from_timeout(error: BaseException) -> bool:
    """Whether a time limit of asyncio has caused the error. A socket's or a library's timeout cancels nothing."""
    # Before Python 3.11, asyncio has a class of its own.
    timeouts = [each for each in (error, error.__context__) if each is not None and type(each).__name__ == "TimeoutError"]
    return any(type(each.__context__).__name__ == "CancelledError" for each in timeouts)


def is_from_future(error: BaseException) -> bool:
    """Whether a wait for a thread has timed out, as in `future.result(5)`, and not something in that thread."""
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    return type(error).__name__ == "TimeoutError" and frames[-1].f_globals.get("__name__") == "concurrent.futures._base"


def passes_through(errors: Iterable[BaseException], codes: Collection[CodeType]) -> bool:
    """Whether one of the errors was raised within one of these functions."""
    return any(frame.f_code in codes for error in errors for frame, _ in traceback.walk_tb(error.__traceback__))
