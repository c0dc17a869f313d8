"""Sends records of Python's `logging` to the running job's log."""

from __future__ import annotations

import logging
from contextlib import suppress
from typing import Any

from jobboard._core import failure_texts, output
from jobboard._core.running import running
from jobboard.errors import InvalidArgument, TooLarge

_LEVELS = ((logging.ERROR, "error"), (logging.WARNING, "warning"), (logging.INFO, "info"))
#: The attributes of a record that don't come from `extra`.
_STANDARD = {*vars(logging.LogRecord("", 0, "", 0, "", (), None)), "message", "asctime", "jobboard_name", "jobboard_uuid"}
_STACK_BYTES = 16 << 10
_CUT = "[...]"


def _text(value: object, limit: int) -> str:
    text = f"<{type(value).__name__}>"
    # Its `__str__` may be broken.
    with suppress(Exception):
        text = str(value)
    return (text if len(text) <= limit else text[:limit] + _CUT).encode(errors="backslashreplace").decode()


def _field(value: object, limit: int) -> object:
    with suppress(Exception):
        # It is nested as in the line.
        if len(output.encoded([[value]])) <= limit:
            return value
    return _text(value, limit)


def _line(record: logging.LogRecord) -> bytes:
    try:
        message: object = record.getMessage()
    except Exception:
        message = record.msg
    error = record.exc_info[1] if record.exc_info else None
    stack = record.stack_info if error is None else failure_texts.stack_of(error, error.__traceback__, _STACK_BYTES)
    fields = [(key, value) for key, value in vars(record).items() if key not in _STANDARD]
    level = next((name for least, name in _LEVELS if record.levelno >= least), "debug")
    limit = output.VALUE_BYTES
    while True:
        line: dict[str, Any] = {"level": level, "message": _text(message, limit), "logger": _text(record.name, 255)}
        if fields:
            line["fields"] = {_text(key, 255): _field(value, limit) for key, value in fields[:limit]}
        if stack:
            line["stack"] = _text(stack[-limit:], limit)
        with suppress(TooLarge, InvalidArgument):
            return output.encoded(line)
        limit = limit * 3 // 4


class LogHandler(logging.Handler):
    """Sends log records to the log of the running job, as in `logging.getLogger("shop").addHandler(jobboard.LogHandler())`.

    A line has the record's level, message, logger and exception, and its `extra` as `fields`. Anyone who may read the job can
    read it, with `JobHandle.logs` or `jobboard logs`. A line is cut to 64 KiB, and a field that isn't JSON becomes text.

    It ignores this package's own records, those of a batch or a replaying run, and those from where `current()` doesn't work.
    """

    def emit(self, record: logging.LogRecord) -> None:
        try:
            context = running.get()
            if context is not None and record.name.partition(".")[0] != "jobboard" and not context.is_replaying:
                context._emit(output.LOG, _line(record))
        except Exception:
            self.handleError(record)
