"""Where a task stands."""

from __future__ import annotations

import os
import re
import sys
import threading
import traceback
from types import FrameType
from typing import Any

_OURS = os.path.dirname(__file__)
_RUN = os.path.join(_OURS, "run.py")


def is_ours(frame: FrameType) -> bool:
    return frame.f_code.co_filename.startswith(_OURS)


def this_thread() -> Any:
    """For `of_thread`. Python doesn't list the threads of gevent and eventlet."""
    if (greenlet := sys.modules.get("greenlet")) is not None and (current := greenlet.getcurrent()).parent is not None:
        return current
    return threading.get_ident()


def of_thread(thread: Any) -> str:
    frame = sys._current_frames().get(thread) if isinstance(thread, int) else getattr(thread, "gr_frame", None)
    return _of_frame(frame)


def of_interrupted(frame: FrameType | None) -> str:
    """For a signal handler. Under gevent and eventlet, the signal may interrupt another greenlet than the main one."""
    if (greenlet := sys.modules.get("greenlet")) is not None:
        main = greenlet.getcurrent()
        while main.parent is not None:
            main = main.parent
        frame = main.gr_frame or frame
    return _of_frame(frame)


def _of_frame(frame: FrameType | None) -> str:
    return "" if frame is None else _text(traceback.extract_stack(frame))


def of_coroutine(awaited: Any) -> str:
    frames = []
    while (frame := getattr(awaited, "cr_frame", None) or getattr(awaited, "gi_frame", None)) is not None:
        frames.append((frame, frame.f_lineno))
        awaited = getattr(awaited, "cr_await", None) or getattr(awaited, "gi_yieldfrom", None)
    return _text(traceback.StackSummary.extract(iter(frames)))


def _text(summary: traceback.StackSummary) -> str:
    """Without the worker's frames, which come first."""
    first = max((index + 1 for index, frame in enumerate(summary) if frame.filename == _RUN), default=0)
    lines = traceback.format_list(summary[first:])
    return "".join(["Traceback (most recent call last):\n", *lines]) if lines else ""


def of_dump(dump: str) -> str:
    """The part of faulthandler's output that is about tasks."""
    is_fatal, kept = "Fatal Python error" in dump, []
    for block in re.split("\n\n+", dump):
        if block.startswith("Traceback"):
            # The process has written it itself.
            return block.rstrip() + "\n"
        if _RUN in block or (is_fatal and block.startswith(("Current thread", "Stack"))):
            kept.append(re.split(f'  File "{re.escape(_RUN)}"', block)[0].rstrip() + "\n")
    return "".join(kept)
