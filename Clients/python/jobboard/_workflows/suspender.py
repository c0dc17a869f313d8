"""Ends a run whose branches all wait. Waiting threads and coroutines share this, and each kind says when it is stuck."""

from __future__ import annotations

import functools
from collections.abc import Iterable

from jobboard._core.calls import log
from jobboard._core.workflows import Suspend, SuspendForRace
from jobboard._replay.wait import Wait
from jobboard._tasks.run_state import RunState
from jobboard._workflows.branches import Branches
from jobboard._workflows.journal import Journal
from jobboard._workflows.open_steps import OpenSteps
from jobboard._workflows.polling import Poller, in_requests
from jobboard.errors import JobboardError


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

    @functools.cached_property
    def poller(self) -> Poller:
        """If two threads make one, both get the first."""
        poller: Poller = vars(self).setdefault("poller", Poller(self.journal))
        return poller

    def has_work(self) -> bool:
        """Whether a branch is in a step or a request, after which it goes on."""
        return bool(self.preparing or self.requests) or self.steps.is_any_awaited()

    def suspend(self, *others: Wait) -> None:
        """For all the waits that branches are in, and these."""
        if self.journal.apply(self.journal.replay.suspend, *others):
            self.state.is_suspending = True

    def unwind_for_locks(self) -> None:
        text = "%s %s has steps that wait for locks, which a waiting thread may hold; it is unwound, and runs again"
        log.warning(text, self.state.job.name, self.state.job.uuid)
        self.steps.locked = self.steps.open()
        self.state.is_suspending = True

    @property
    def _awaited(self) -> Iterable[Wait]:
        return list(self.journal.replay.awaited)

    @property
    def needs_several_requests(self) -> bool:
        return len(in_requests(self._awaited, self.state.job.board)) > 1

    def ending(self) -> Suspend:
        """Records the steps that don't fit into the suspension's own request."""
        job = self.state.job
        with self.journal.lock:
            *earlier, (last, is_last_race) = in_requests(self._awaited, job.board) or [([], False)]
            suspension = self.journal.replay.suspension()
        for new, is_race in earlier:
            try:
                self.journal.record(batch := [each.step for each in new], is_race=is_race, needs_room=False)
            except JobboardError:
                # The worker meets the same refusal, and knows what to do about it.
                names = [step.name for step in batch]
                return SuspendForRace(job, names, batch) if is_race else Suspend(job, names[-1:], batch)
        steps = [each.step for each in last]
        if is_last_race:
            return SuspendForRace(job, suspension.names, steps)
        return Suspend(job, suspension.names, steps, needs_all=suspension.needs_all)
