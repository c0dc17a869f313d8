"""The context of a run that has a process to itself, and what it tells its worker."""

from __future__ import annotations

from contextlib import suppress
from typing import NamedTuple, cast

from jobboard._client import Client, Session
from jobboard._rules import Rules
from jobboard._tasks.deadlines import Attempt, Deadline
from jobboard._tasks.run_state import RunState
from jobboard._worker.channel import Channel
from jobboard._workflows.context import Context
from jobboard.models import Job

HAS_ENDED_JOB = "ended"
HAS_PROGRESSED = "progressed"


class StepBorder(NamedTuple):
    step: str
    attempt: Attempt | None


class _IsolatedState(RunState):
    """Passes on to the worker what that would otherwise see for itself."""

    def __init__(self, job: Job, client: Client, channel: Channel) -> None:
        super().__init__(job, client, cast(Session, None))
        self._channel = channel
        self.tell_of_ending = lambda _: self._send(HAS_ENDED_JOB)

    @property
    def is_lost(self) -> bool:
        """The worker sends nothing else during a run."""
        return self._channel.has_more()

    def note_progress(self) -> None:
        if not self.has_progressed:
            self._send(HAS_PROGRESSED)
        super().note_progress()

    def note_deadline(self, deadline: Deadline) -> None:
        super().note_deadline(deadline)
        self._send(deadline)

    def note_attempt(self, step: str, attempt: Attempt | None) -> None:
        if attempt is not None and attempt.rules is not None:
            # The user's functions and classes may not be picklable.
            backoff = attempt.rules.backoff
            attempt = attempt._replace(rules=None if callable(backoff) else Rules(backoff=backoff))
        self._send(StepBorder(step, attempt))

    def count_waits(self, change: int) -> None:
        self._send(change)

    def _send(self, message: object) -> None:
        # The worker hangs up before the cleanup.
        with suppress(OSError):
            self._channel.send(message)


class IsolatedContext(Context):
    def __init__(self, job: Job, client: Client, channel: Channel) -> None:
        super().__init__(job, client, cast(Session, None))
        self._state = _IsolatedState(job, client, channel)

    @property
    def lost(self) -> bool:
        return self._state.is_lost or self._is_step_late()
