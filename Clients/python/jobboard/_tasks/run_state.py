"""What a task's calls share with the worker that runs it."""

from __future__ import annotations

import copy
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any, NoReturn, ParamSpec, Protocol, TypeVar

from jobboard._client import Client, Session
from jobboard._context import Retry, Suspended
from jobboard._core import calls, claims
from jobboard._core.default_limit import counted_failures
from jobboard._core.posts import NewJob
from jobboard._replay.final_errors import FinalErrors, refusal
from jobboard._replay.history import has_steps, has_unrecorded_errors
from jobboard._rules import DEFAULT, warn_of_refusal
from jobboard._tasks.checkpoint import Checkpoint, is_in_transaction
from jobboard._tasks.deadlines import Attempt, Deadline, Deadlines
from jobboard._tasks.lazy import Lazy
from jobboard._tasks.output import Output
from jobboard.errors import ClaimLost, InvalidArgument, JobboardError, ReadOnly
from jobboard.models import Job

_P = ParamSpec("_P")
_T = TypeVar("_T")
#: Seconds until a job that this worker's code doesn't know is offered again.
UNKNOWN_DELAY = 10
#: How often in a row that happens, if only the job's values are unknown.
_MAX_DELAYS = 360
_POST_ADVICE = 'put it into run.step("name", ...), or add a follow-up with run.post(task, ...)'


async def in_thread(function: Callable[_P, _T], *args: _P.args, **kwargs: _P.kwargs) -> _T:
    import asyncio

    return await asyncio.to_thread(function, *args, **kwargs)


class _App(Protocol):
    def _task_of(self, job: Job) -> Any: ...
    def _check_move(self, job: NewJob, board: str, role: str) -> None: ...
    def _board_of(self, child: NewJob) -> str | None: ...
    def _result_of(self, child: NewJob, plain: Any) -> Any: ...


class RunState:
    app: _App
    #: The kinds of waits that a test lets end at once.
    skipped: frozenset[str] = frozenset()
    #: Whether the worker could run a child while this run keeps its slot.
    has_free_slot: Callable[[], bool] = staticmethod(lambda: False)
    #: Whether the worker has been told to stop.
    is_stopping: Callable[[], bool] = staticmethod(lambda: False)
    #: It only replays, for the check of a deployment; and a write of the task has been refused.
    is_check = has_tried_write = False
    #: The earliest of `deadlines`, unless no step has set one.
    deadline: Deadline | None = None
    #: The threads that were running at its start.
    older_threads: Sequence[threading.Thread] = ()
    #: Why the run is being unwound without a wait: its code doesn't fit, or its worker stops.
    hold_reason: str | None = None
    is_leaving = False
    #: The cluster has refused a step, since the claim has ended. `is_lost` learns that later.
    has_met_loss = False
    #: The task has asked for a step or wait.
    _has_asked = False
    #: It has saved a checkpoint outside steps.
    has_saved_checkpoint = False
    #: Why no step may follow what it has done before that.
    _bar_to_steps: str | None = None
    #: The error for a step after that. It trashes the job even if the task catches it, since the step's work is not done.
    fatal: Exception | None = None
    #: The code that runs is no part of the task, and isn't repeated when the job is resumed.
    is_outside_task = False
    #: The last step whose error the task has got.
    failed_step: str | None = None
    #: The worker has given up on this run.
    is_over = False
    has_timed_out = False
    #: One of the job's callers may have `on_trash`. Only set after a timeout.
    has_hook_above = False
    #: The task has ended its own claim, which is no reason to stop it.
    has_ended_job = False
    #: Passes that on to the process that watches this one.
    tell_of_ending: Callable[[int], None] = staticmethod(lambda fence: None)
    #: How many of the task's calls are waiting for other jobs.
    waits = 0
    #: The task has raised an exception, or a record has failed, so no further step starts.
    has_failed = False
    #: The task is being unwound, and the job will be suspended.
    is_suspending = False
    #: The task's coroutine has ended, one way or another.
    has_returned = False
    #: The run has recorded a step that counts as progress.
    has_progressed = False
    #: Why the job is left to another worker.
    misfit: str | None = None
    #: None until the run emits or logs something.
    output: Output | None = None
    follow_up_bytes = 0
    has_too_many_follow_ups = False
    #: A copy from before `begin` has changed the limit.
    _claimed_job: Job | None = None

    def __init__(self, job: Job, client: Client, session: Session) -> None:
        self.job = job
        self.client = client
        self.session = session
        #: By the monotonic clock.
        self.claimed = time.monotonic()
        self.rules = DEFAULT
        #: The thread that has called the task, unless that is a coroutine.
        self.thread: threading.Thread | None = None
        self.finals = FinalErrors()
        if job.checkpoint is not None:
            # Before the worker hides its own members from the task.
            self.checkpoint = Checkpoint(job, client)

    @Lazy
    def checkpoint(self) -> Checkpoint:
        return Checkpoint(self.job, self.client)

    @Lazy
    def deadlines(self) -> Deadlines:
        return Deadlines(self.rules.timeout, self.note_deadline)

    @Lazy
    def has_unrecorded_errors(self) -> bool:
        return has_unrecorded_errors(self.job)

    @property
    def has_steps(self) -> bool:
        return self.has_progressed or has_steps(self.job)

    @Lazy
    def emitters(self) -> dict[str, threading.Thread]:
        """For each topic that the run has emitted to outside steps, the thread that did so first."""
        return {}

    @Lazy
    def threads(self) -> set[object]:
        """The run's calls in the event loop's threads, which a cancel doesn't end."""
        return set()

    @Lazy
    def attempts(self) -> dict[str, Attempt]:
        """By the names of the steps that are running. One inside another has the attempt of the outermost."""
        return {}

    @Lazy
    def tasks(self) -> set[Any]:
        """The run's asyncio tasks."""
        return set()

    def open_output(self) -> Output:
        """If two threads make one, both get the first."""
        output: Output = self.output or vars(self).setdefault("output", Output(self.job, self.client, lambda: self.is_lost))
        return output

    @property
    def is_lost(self) -> bool:
        return self.is_over or not self.session.holds(self.job)

    @property
    def failures(self) -> int:
        """The failures that count towards `max_failures`."""
        return counted_failures(self._claimed_job or self.job, has_progressed=self.has_progressed)

    @property
    def max_failures(self) -> int | None:
        return (self._claimed_job or self.job).max_failures

    @property
    def is_last_attempt(self) -> bool:
        return claims.is_last(self.job) or bool(self.max_failures and self.failures + 1 >= self.max_failures)

    def fate(self) -> str:
        """For the log: what becomes of the job if this run fails."""
        if claims.is_last(self.job):
            return "goes to the trash (at_most_once)"
        count = f"failure {self.failures + 1}" + (f" of {self.max_failures}" if self.max_failures else "")
        if self.is_last_attempt:
            return f"goes to the trash ({count})"
        # The task may have refunded in that very step.
        if counted_failures(self._claimed_job or self.job) + 1 == self.max_failures:
            count += "; this began as its last attempt, but a new step restarts the default limit: set max_failures to count all"
        return f"will run again ({count})"

    def note_deadline(self, deadline: Deadline) -> None:
        self.deadline = deadline

    def note_attempt(self, step: str, attempt: Attempt | None) -> None:
        """When a step's function starts, and with None when the step has ended."""
        if attempt is None:
            self.attempts.pop(step, None)
        else:
            self.attempts[step] = attempt

    def hold(self, reason: str) -> NoReturn:
        """Unwinds a run whose code doesn't fit its job."""
        self.hold_reason = self.hold_reason or reason
        self.is_suspending = True
        raise Suspended from None

    def refuse(self, error: Exception) -> None:
        """Before a `refusal` is raised. A job with unrecorded errors may have done that very thing, so its code gets no error."""
        if self.has_unrecorded_errors:
            self.hold(str(error))

    @property
    def _is_workflow(self) -> bool:
        return self._has_asked or self.has_steps

    def note_post(self, what: str) -> None:
        """Before a post or a signal outside a step, which only a plain task may send."""
        if self.is_outside_task:
            return
        if self._is_workflow:
            self.has_tried_write = True
            self._raise_refusal(f"every run of a workflow would repeat {what} outside a step; {_POST_ADVICE}")
        self._bar_to_steps = f"follows {what} outside a step, which every run would repeat; {_POST_ADVICE}"

    def note_uncountable(self, deed: str) -> None:
        """Before something that would keep a replay from recognising the output."""
        if self._is_workflow:
            self.hold(f"a job with steps can't {deed}")
        self._bar_to_steps = f"is refused, since a job with steps can't {deed}"

    def _raise_refusal(self, problem: str) -> None:
        error = refusal(InvalidArgument(problem))
        self.refuse(error)
        raise self.finals.mark(error)

    def check_transaction(self, what: str, advice: str) -> None:
        """Before something is stored with the job. After a rollback, a retry would skip the work that was lost."""
        if is_in_transaction():
            self._raise_refusal(f"{what} is inside a transaction, whose rollback wouldn't undo its record; {advice}")

    def note_request(self, name: object) -> None:
        """Before a step or wait."""
        self._has_asked = True
        if self._bar_to_steps is not None:
            self.fatal = self.fatal or self.finals.mark(InvalidArgument(f"the step {name!r} {self._bar_to_steps}"))
            raise self.fatal

    def check_stop(self) -> None:
        """Before a new step. One that no other may follow goes on for as long as it can."""
        if not (self.is_suspending or self.has_failed) and self.is_stopping() and not self.rules.at_most_once:
            self.is_leaving = self.is_suspending = True
        if self.is_suspending:
            raise Suspended

    def begin(self) -> None:
        """Before the task is called. Makes the job what that should read."""
        self.older_threads = threading.enumerate()
        if self.job.checkpoint is not None:
            self.checkpoint.hide_misfits()
        if self.job.failures and self.job.max_failures_is_default:
            self._claimed_job = copy.copy(self.job)
            self._show_limit()

    def _show_limit(self) -> None:
        """A task may refund if `failures + 1 >= max_failures`. Where that would mislead, the limit includes all failures."""
        limit = self.max_failures
        if self._claimed_job is not None and limit and limit <= self.job.failures + 1:
            # A task may also subtract `overcome_failures`, which must not count twice.
            vars(self.job).update(max_failures=limit + self.job.failures - self.failures, overcome_failures=0)

    def note_progress(self) -> None:
        self.has_progressed = True
        self._show_limit()

    def insist(self, call: Callable[[], _T], *, needs_room: bool = True) -> _T:
        """Outlasts an outage for as long as the claim does; with `needs_room`, also a lack of memory or disk space."""
        while True:
            try:
                return call()
            except (*calls.TRANSIENT, ReadOnly) as error:
                if isinstance(error, ReadOnly):
                    warn_of_refusal(self.job, error, "has to wait")
                if self.is_lost or (isinstance(error, ReadOnly) and not needs_room):
                    raise
                time.sleep(calls.backoff(5))

    @contextmanager
    def waiting(self) -> Iterator[None]:
        self.count_waits(1)
        try:
            yield
        finally:
            self.count_waits(-1)

    def count_waits(self, change: int) -> None:
        self.waits += change

    def leave_to_another(self, problem: str) -> None:
        """During a deployment, another worker may have the code that the values were written for."""
        if self.checkpoint.misfits < _MAX_DELAYS and not self.rules.at_most_once:
            self.misfit = problem
            text = "%s; job %s is delayed by %d s, for a worker with other code"
            calls.log.warning(text, problem, self.job.uuid, UNKNOWN_DELAY)
            raise Retry(UNKNOWN_DELAY)

    def count_misfit(self) -> bool:
        """Returns whether the job may be delayed. Without a checkpoint for the count, all its claims count."""
        try:
            self.checkpoint.save_misfits()
        except JobboardError as error:
            return isinstance(error, (ClaimLost, *calls.TRANSIENT)) or self.job.claims < _MAX_DELAYS
        return True
