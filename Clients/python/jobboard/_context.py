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


class Suspended(BaseException):
    """Unwinds a task whose job has to wait, or starts again with `continue_with`. Let it pass: catching it changes nothing.

    `except Exception` doesn't catch it, but `finally` blocks, context managers and middleware end at every suspension. No step
    starts while the task unwinds, it stores no progress or checkpoint, and what it returns or raises is ignored. No `timeout`
    counts the time in which a job is suspended. A task is also unwound when its job is held, when a step waits for its next
    attempt, and before a new step if the worker is stopping.

    Under `gather`, in a `TaskGroup` or in threads, a wait ends when it is settled, also while other branches work. The job is
    suspended when no branch can go on, and wakes when any can. Keep slow work inside steps: a branch that
    spends over 0.25 s between them, also behind a lock or a semaphore, may be left behind until the job wakes. So may a call that
    finds all threads of its pool waiting, and one in a thread that is older than the run and has not asked for a step yet. A
    branch keeps its locks while it waits, so a step that needs one keeps the job claimed until the wait ends. The worker warns of
    any step that runs beside a wait after 60 s.

    Waits that end beside steps could keep one run going until its `max_run`. So after half of that, if all open steps have
    followed such waits, further branches go on in the next run. They go on at once when an open step has taken a sixth of the
    limit, or the run seven eighths.

    Coroutines get their steps in the order in which those were settled. So each run has the same winner of
    `asyncio.wait`, and the same error from `gather`. Threads have no such order, and no run has the same timers: use `first`.
    """
