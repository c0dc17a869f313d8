"""Ends a run whose branches all wait. Waiting threads and coroutines share this, and each kind says when it is stuck."""

from __future__ import annotations

import functools
import math
import time
from collections.abc import Iterable

from jobboard._core.steps import NewStep, batches
from jobboard._core.workflows import Suspend, SuspendForRace
from jobboard._replay.wait import Wait
from jobboard._rules import warn_once
from jobboard._tasks.run_state import RunState
from jobboard._workflows.branches import Branches
from jobboard._workflows.journal import Journal, with_marks
from jobboard._workflows.open_steps import OpenSteps
from jobboard._workflows.polling import Poller, in_requests
from jobboard._workflows.running_step import woken_in
from jobboard.errors import JobboardError

#: The shares of a job's `max_run` between which waits are postponed. A step may need their branches, which then get the rest.
_POSTPONE_FROM = 0.5
_POSTPONE_UNTIL = 0.875
#: The share after which an open step ends that. The step may last long, and the postponed branches need the time beside it.
_OLD_STEP = 1 / 6
#: Seconds after which a step beside a wait gets a warning about locks.
_LONG_STEP = 60
#: Seconds without a step after which a run takes its other branches to be waiting; and while a recorded wait is missing.
_QUIET = 0.25
_LONG_QUIET = 2


class Suspender:
    def __init__(self, state: RunState, steps: OpenSteps, journal: Journal, branches: Branches) -> None:
        self.state = state
        self.steps = steps
        self.journal = journal
        self.branches = branches
        #: How many coroutines' waits are asking the cluster. Their branches may go on, however long that takes.
        self.preparing = 0
        #: One token for each thread whose wait or version does so.
        self.requests: set[object] = set()
        self._has_woken = False
        self._warn_at = time.monotonic() + _LONG_STEP
        #: Stands for this run in `woken_in`, which a pool's thread keeps after the run.
        self._token = object()

    @functools.cached_property
    def poller(self) -> Poller:
        """If two threads make one, both get the first."""
        poller: Poller = vars(self).setdefault("poller", Poller(self.journal))
        return poller

    def has_work(self) -> bool:
        """Whether a branch is in a step or a request, after which it goes on."""
        return bool(self.preparing or self.requests) or self.steps.is_any_awaited()

    @property
    def quiet_time(self) -> float:
        """It counts towards the task's timeout."""
        seconds = _LONG_QUIET if self.journal.replay.is_in_doubt else _QUIET
        return min(seconds, (self.state.rules.timeout or math.inf) / 4)

    def note_waking(self) -> None:
        """In a branch whose wait has ended without a suspension."""
        self._has_woken = True
        woken_in.set(self._token)

    def stays(self) -> bool:
        """Whether to use the quiet time although all branches wait.

        Waits that end in quick succession would each cost a replay. And the end of one may still prevent a hold.
        """
        return self._has_woken or self.poller.looks_first() or self.journal.replay.is_in_doubt

    def postpones_waits(self) -> bool:
        """Whether waits that have ended should go on only in the next run, which has the whole time limit again.

        If many branches each sleep and then run a step, and the steps overlap, a run would go on until it times out. So late in
        a run that only such steps keep going, no further branch wakes. The job is then suspended, and resumed at once.
        """
        return self._seconds_to_postpone() > 0

    def _seconds_to_postpone(self) -> float:
        """For how many more seconds waits may be postponed; 0 if they aren't."""
        state = self.state
        now = time.monotonic()
        limit = state.job.max_run
        if not (self._has_woken and limit and now - state.claimed >= _POSTPONE_FROM * limit):
            return 0
        steps = self.steps.open()
        if any(step.woken_in is not self._token for step in steps):
            return 0
        oldest = min([now, *(step.began for step in steps)])
        return max(min(state.claimed + _POSTPONE_UNTIL * limit, oldest + _OLD_STEP * limit) - now, 0)

    def suspend(self, *others: Wait) -> None:
        """For all the waits that branches are in, and these."""
        if self.journal.apply(self.journal.replay.suspend, *others):
            self.state.is_suspending = True

    def warn_of_long_step(self, now: float) -> None:
        """A lock of a file, a database or asyncio can't be seen from here, and neither can a deadlock over one."""
        if now < self._warn_at:
            return
        self._warn_at = now + _LONG_STEP / 4
        waits = list(self.journal.replay.blocking)
        if waits and (steps := [step for step in self.steps.open() if now - step.began > _LONG_STEP]):
            self._warn_at = math.inf
            fact = f"the step {steps[0].name!r} of {self.state.job.name} still runs beside the wait {waits[0].names[0]!r}"
            warn_once(f"{fact}; a branch keeps its locks while it waits, so if the step needs one, release it before the wait")

    @property
    def _awaited(self) -> Iterable[Wait]:
        return list(self.journal.replay.awaited)

    def _requests(self) -> list[tuple[list[NewStep], bool]]:
        """The missing steps and their marks for each request, and whether it is a race's."""
        journal, board = self.journal, self.state.job.board
        with journal.lock:
            waits = in_requests(self._awaited, board) or [([], False)]
            marks = journal.replay.marks_before_waits([each for new, _ in waits for each in new])
        (first, is_race), *rest = requests = [([each.step for each in new], is_race) for new, is_race in waits]
        if journal.can_carry(marks, first, is_race):
            return [(with_marks(marks, first), is_race), *rest]
        return [*((batch, False) for batch in batches(with_marks(marks, []), board)), *requests]

    @property
    def needs_several_requests(self) -> bool:
        return len(self._requests()) > 1

    def ending(self) -> Suspend:
        """Records the steps that don't fit into the suspension's own request."""
        job = self.state.job
        with self.journal.lock:
            *earlier, (steps, is_last_race) = self._requests()
            suspension = self.journal.replay.suspension()
        for batch, is_race in earlier:
            try:
                self.journal.record(batch, is_race=is_race, needs_room=False)
            except JobboardError:
                # The worker meets the same refusal, and knows what to do about it.
                names = [step.name for step in batch]
                return SuspendForRace(job, names, batch) if is_race else Suspend(job, names[-1:], batch)
        if is_last_race:
            return SuspendForRace(job, suspension.names, steps)
        return Suspend(job, suspension.names, steps, needs_all=suspension.needs_all)
