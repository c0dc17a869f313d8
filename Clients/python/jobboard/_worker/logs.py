"""Log records that name the job they were written for."""

from __future__ import annotations

import functools
import io
import logging
import sys
from typing import Any

from jobboard._core.running import running
from jobboard._core.visible import make_visible, visible

log = logging.getLogger("jobboard.worker")
log.addFilter(make_visible)


@functools.cache
def name_jobs() -> None:
    """Gives all records `jobboard_name` and `jobboard_uuid`. Shorter names would clash with a program's own `extra`."""
    make = logging.getLogRecordFactory()

    def record(*args: Any, **kwargs: Any) -> logging.LogRecord:
        made, context = make(*args, **kwargs), running.get()
        job = None if context is None else context.job
        made.__dict__.update(jobboard_name=job and job.name, jobboard_uuid=job and job.uuid)
        return made

    logging.setLogRecordFactory(record)


class _Formatter(logging.Formatter):
    def format(self, record: logging.LogRecord) -> str:
        """It also shows the records of tasks, which may quote their arguments."""
        return visible(super().format(record))

    def formatMessage(self, record: logging.LogRecord) -> str:
        uuid = getattr(record, "jobboard_uuid", None)
        job = "" if uuid is None or uuid in record.message else f" [{getattr(record, 'jobboard_name', '')} {uuid}]"
        return f"{self.formatTime(record)} {record.levelname} {record.name}{job}: {record.message}"


def handler() -> logging.Handler:
    """For a program that has configured none."""
    made = logging.StreamHandler()
    made.setFormatter(_Formatter())
    return made


def configure(level: str, is_asked_for: bool) -> None:
    """Call it after the app's import. The app's own configuration wins, unless the level was asked for."""
    root, number = logging.getLogger(), getattr(logging, level.upper())
    if is_asked_for or not root.handlers:
        root.setLevel(number)
    if not root.handlers:
        root.addHandler(handler())
    if is_asked_for or not logging.getLogger("jobboard").level:
        logging.getLogger("jobboard").setLevel(number)


def show_prints_at_once() -> None:
    """In a pipe or a file, they would wait for a full buffer, and be lost in a crash."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)
