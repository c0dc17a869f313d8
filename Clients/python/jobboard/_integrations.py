"""OpenTelemetry and Sentry, for programs that have imported them."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from jobboard.models import Job


def traceparent() -> str | None:
    """The current span, for a job that is being posted."""
    return None


def is_active() -> bool:
    """Whether runs need `observing`. It is asked for each job."""
    return False


@contextmanager
def observing(job: Job) -> Iterator[None]:
    """Encloses a run, its middleware, and the log record of its failure. The run has a fresh `contextvars.Context`."""
    yield


def record_failure(job: Job, error: BaseException) -> None:
    """Called inside `observing`."""


@contextmanager
def reporting(job: Job, cause: str) -> Iterator[None]:
    """Encloses the log record of a timeout or a crash, which another thread or process than the task's writes."""
    yield


def flush() -> None:
    """The process is about to be killed."""
