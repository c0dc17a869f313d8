"""The state of a run behind its `Context`."""

from __future__ import annotations

import functools
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, ParamSpec, TypeVar

from jobboard._askers import Askers
from jobboard._client import Client, Session
from jobboard._core import calls
from jobboard._core.default_limit import counted_failures
from jobboard._core.posts import NewJob
from jobboard._guesses import threads, tracebacks
from jobboard._polling import Poller
from jobboard._rules import DEFAULT, FinalErrors, is_group, warn_of_refusal, with_members
from jobboard._step import StepCall, current_step
from jobboard._tasks.checkpoint import Checkpoint
from jobboard._versions import Versions
from jobboard._wait_journal import WaitJournal
from jobboard._waits import Waits
from jobboard.errors import ReadOnly
from jobboard.models import Job

_P = ParamSpec("_P")
_T = TypeVar("_T")
#: Seconds after a run's failure at which its open `astep`s are cancelled. They may be waiting for the part that has failed.
#: A step that the task has given up gets as long.
_STEP_GRACE = 60
#: Seconds after which it is logged that a failed run waits for steps.
_QUIET_WAIT = 5


async def in_thread(function: Callable[_P, _T], *args: _P.args, **kwargs: _P.kwargs) -> _T:
    import asyncio

    return await asyncio.to_thread(function, *args, **kwargs)


class RunState:
    """What a task's calls share with the worker that runs it."""

    job: Job
    follow_ups: list[NewJob]
    _rules = DEFAULT
    #: The worker has given up on this run; and that was for its timeout.
    _is_over = _has_timed_out = False
    #: One of its callers may have `on_trash`. Only set after a timeout.
    _has_hook_above = False
    #: The task has ended its own claim, which is no reason to stop it.
    _has_ended_job = False
    #: Passes that on to the process that watches this one.
    _tell_of_ending: Callable[[int], None] = staticmethod(lambda fence: None)
    #: How many of its calls are waiting for other jobs.
    _waits = 0
    #: How many of its waits are asking the cluster. Their branches may go on, however long that takes.
    _preparing = 0
    #: The task has raised an exception, so no further step starts.
    _has_failed = False
    #: It also waits for the steps that were cancelled; and it has said what it waits for.
    _awaits_all = _has_named_steps = False
    #: The task is being unwound, and the job will be suspended; and its coroutine has ended, one way or another.
    _is_suspending = _has_returned = False
    #: The steps for whose locks it is unwound. Its branches could go on, so the job is not suspended.
    _locked_steps: list[StepCall] | None = None
    #: The kinds of waits that a test lets end at once.
    _skipped: frozenset[str] = frozenset()
    #: The thread that has called the task, unless that is a coroutine.
    _thread: threading.Thread | None = None
    #: It has begun a new step; and it has recorded one that counts as progress.
    _has_recorded = _has_progressed = False
    #: Whether the worker could run a child while this run keeps its slot.
    _has_free_slot: Callable[[], bool] = staticmethod(lambda: False)

    def __init__(self, job: Job, client: Client, session: Session) -> None:
        self.job, self.follow_ups = job, []
        self._client, self._session = client, session
        self._checkpoint = Checkpoint(job, client)
        #: The steps that this run has begun.
        self._steps: dict[str, StepCall] = {}
        #: Its calls in the event loop's threads, which a cancel doesn't end.
        self._threads: set[object] = set()
        #: One token for each thread whose wait or version is asking the cluster.
        self._requests: set[object] = set()
        self._finals = FinalErrors()
        #: Its asyncio tasks.
        self._branches: set[Any] = set()

    # Most jobs need none of these. If two threads make one, both get the first.
    @functools.cached_property
    def _journal(self) -> WaitJournal:
        journal: WaitJournal = vars(self).setdefault("_journal", WaitJournal(self))
        return journal

    @functools.cached_property
    def _waiting_steps(self) -> Waits:
        waits: Waits = vars(self).setdefault("_waiting_steps", Waits(self._journal, self._askers, self._skipped))
        return waits

    @functools.cached_property
    def _askers(self) -> Askers:
        askers: Askers = vars(self).setdefault("_askers", Askers(self._thread, self._branches))
        return askers

    @functools.cached_property
    def _poller(self) -> Poller:
        poller: Poller = vars(self).setdefault("_poller", Poller(self._journal, self._waiting_steps))
        return poller

    @functools.cached_property
    def _versions(self) -> Versions:
        versions: Versions = vars(self).setdefault("_versions", Versions(self._journal, self._askers))
        return versions

    @property
    def lost(self) -> bool:
        """True once the claim has ended, as by a cancel or a time limit. A long task should check it and return.

        A step that has seen it true may have stopped early, so the next run does it again. A read in a pool's thread, or
        in one that was started after the step began, counts as the step's.
        """
        if not self._is_over and self._session.holds(self.job):
            return False
        if not str(sys._getframe(1).f_globals.get("__name__")).startswith("jobboard."):
            own, thread = current_step(self), threading.current_thread()
            is_in_pool = thread is not self._thread and threads.pool_call() is not None
            for step in list(self._steps.values()) if own is None else [own]:
                # A pool's thread, or one that the step may have started, can work for it without its context.
                step.has_seen_loss |= step is own or is_in_pool or thread not in step.older_threads
        return True

    @property
    def _failures(self) -> int:
        """Those that count towards the job's limit."""
        return counted_failures(self.job, has_progressed=self._has_progressed)

    def _note_step(self, is_progress: bool) -> None:
        self._has_recorded = True
        self._has_progressed |= is_progress

    def _begin_work(self) -> None:
        # Said in advance, since an isolated run can't tell its worker after a cancel.
        self._note_step(False)
        # Beside other threads, one may be about to ask for a version.
        if self.job.steps and len(self._askers.threads) <= 1:
            self._versions.warn_of_older_code()

    def _suspend(self) -> None:
        """For all the waits that branches are in."""
        waits = self._waiting_steps
        waits.awaited.update(waits.open.copy())
        if waits.awaited:
            self._is_suspending = True

    def _unwind_for_locks(self) -> None:
        text = "%s %s has steps that wait for locks, which a waiting thread may hold; it is unwound, and runs again"
        calls.log.warning(text, self.job.name, self.job.uuid)
        self._locked_steps = [step for step in list(self._steps.values()) if step.is_open]
        self._is_suspending = True

    def _is_stopped_by(self, errors: list[BaseException]) -> bool:
        """Whether a run that was unwound for its locks has failed in one of the steps that needed them."""
        return any(step.has_failed for step in self._locked_steps or ()) and any(isinstance(each, Exception) for each in errors)

    def _is_recording(self) -> bool:
        """Whether the result of a coroutine that was cancelled is on its way."""
        return any(step._threads for step in list(self._steps.values()))

    def _has_open_steps(self) -> bool:
        return bool(self._preparing or self._requests) or any(map(self._is_awaited, reversed(list(self._steps.values()))))

    def _is_awaited(self, step: StepCall) -> bool:
        """A thread that the task has given up, as with `asyncio.wait_for`, may never end."""
        if not step.is_open or step.is_forgotten:
            return False
        if time.monotonic() > step.given_up + _STEP_GRACE and not self._awaits_all:
            step.is_forgotten, job = True, self.job
            text = "%s %s has given up the step %r, whose thread still runs after %d s; the next run may overlap with it"
            calls.log.warning(text, job.name, job.uuid, step.name, _STEP_GRACE)
        return not step.is_forgotten

    def _ending_steps(self, error: BaseException) -> Iterator[float]:
        """After an exception, yields pauses until the open steps have ended. The next run would do them a second time."""
        self._has_failed, began = True, time.monotonic()
        # A TaskGroup cancels its other tasks when one fails, which says nothing about their steps.
        self._awaits_all = is_group(error) and not any(map(tracebacks.is_from_timeout, with_members(error)))
        # Of several, there is no telling which the task has waited for.
        if tracebacks.is_from_future(error) and len(steps := [step for step in list(self._steps.values()) if step.is_open]) == 1:
            steps[0].give_up()
        while steps := [step for step in list(self._steps.values()) if self._is_awaited(step)]:
            waited = time.monotonic() - began
            if waited > _QUIET_WAIT and not self._has_named_steps:
                self._has_named_steps, names = True, ", ".join(repr(step.name) for step in steps[:5])
                text = "%s %s has ended, but stays claimed for its open steps: %s; the task's timeout limits that"
                calls.log.warning(text, self.job.name, self.job.uuid, names)
            for step in steps if self.lost or waited > _STEP_GRACE else ():
                step.cancel()
            yield 0.02

    def _insist(self, call: Callable[[], _T], *, needs_room: bool = True) -> _T:
        """Outlasts an outage for as long as the claim does; with `needs_room`, also a lack of memory or disk space."""
        while True:
            try:
                return call()
            except (*calls.TRANSIENT, ReadOnly) as error:
                if isinstance(error, ReadOnly):
                    warn_of_refusal(self.job, error, "has to wait")
                if self.lost or (isinstance(error, ReadOnly) and not needs_room):
                    raise
                time.sleep(calls.backoff(5))

    @contextmanager
    def _waiting(self) -> Iterator[None]:
        self._count_waits(1)
        try:
            yield
        finally:
            self._count_waits(-1)

    def _count_waits(self, change: int) -> None:
        self._waits += change
