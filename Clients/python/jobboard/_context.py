"""The exceptions with which a task ends its run."""

from __future__ import annotations

from jobboard._core import values


class Retry(Exception):
    """Raise it in a task to run the job again.

    `delay`: how long the job waits. None means the task's backoff with `failure`, and otherwise no delay.
    `failure`: count it towards `max_failures`, and record the exception that caused it.
    """

    delay: values.Duration | None = 1
    failure = False

    def __init__(self, delay: values.Duration | None = 1, *, failure: bool = False) -> None:
        values.milliseconds(delay, "delay")
        super().__init__(delay)
        self.delay = delay
        self.failure = failure

    def __str__(self) -> str:
        return "the task asked to run again" if self.failure else super().__str__()


class Reject(Exception):
    """Raise it in a task, with a reason, to move the job to the trash."""

    #: Like one of the `FinalErrors`, it also counts inside an exception group.
    _jobboard_is_final = True


class Failure(Exception):
    """A failure that was logged already, and is recorded with this text instead of a traceback. Raise it from its cause."""
