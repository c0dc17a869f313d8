"""Asks the replay for sleeps, waits for signals, calls and races, and makes the steps that the job lacks."""

from __future__ import annotations

import functools
import math
import time
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime, timedelta

from jobboard._core import constant_keys, values
from jobboard._core.posts import NewJob, new_jobs
from jobboard._core.steps import NewStep, child_board, wait_ms
from jobboard._core.values import Duration, Time
from jobboard._members import Call, Member, Sleep
from jobboard._model import _time
from jobboard._replay.branch import Asking
from jobboard._replay.final_errors import is_refusal, refusal
from jobboard._replay.history import NewWait
from jobboard._replay.wait import Wait
from jobboard._tasks.run_state import RunState
from jobboard._workflows.journal import Journal
from jobboard.errors import InvalidArgument

_PLAIN_DURATIONS = frozenset({int, float, str, timedelta})


def end_of(duration: Duration | None, until: Time | None) -> int | datetime | None:
    """Milliseconds, or the time. Any error is left to the new step, since a recorded one doesn't need them."""
    if until is None and type(duration) in _PLAIN_DURATIONS:
        return _plain_end(duration, None)
    return _end(duration, until)


def _end(duration: Duration | None, until: Time | None) -> int | datetime | None:
    with suppress(ValueError):
        if (text := values.timestamp(until, "until")) is None:
            return wait_ms(duration, "duration")
        if (moment := _time(text)).tzinfo is not None:
            return moment  # type: ignore[no-any-return]
    return None


#: A loop's sleeps are mostly of one length.
_plain_end = functools.lru_cache(256)(_end)


def _deadline(duration: Duration | None, until: Time | None) -> float:
    end = _end(duration, until)
    return math.inf if end is None else end.timestamp() if isinstance(end, datetime) else time.time() + end / 1000


def _make_sleep(new: NewWait, duration: Duration | None, until: Time | None, is_skipped: bool) -> None:
    new.step = NewStep.sleep(new.name, duration, until=until)
    new.deadline = _deadline(duration, until)
    if is_skipped:
        new.step = NewStep.sleep(new.name, 0)
        new.deadline = time.time()


class Requests:
    """As in `Replay`, None means that the branch should first let the others take their recorded steps."""

    def __init__(self, state: RunState, journal: Journal) -> None:
        self._state = state
        self._apply = journal.apply
        self._replay = journal.replay

    def sleep(self, asking: Asking, name: str, duration: Duration | None, until: Time | None) -> Wait | None:
        wait = self._apply(self._replay.sleep, asking, name, end_of(duration, until))
        return self._with_steps(wait, lambda new: _make_sleep(new, duration, until, "sleep" in self._state.skipped))

    def signal(self, asking: Asking, name: str, signal: str | None, timeout: Duration | None, until: Time | None) -> Wait | None:
        def make(new: NewWait) -> None:
            new.step = NewStep.wait(new.name, signal=new.subject, timeout=timeout, until=until)
            new.deadline = _deadline(timeout, until)
            if "signal" in self._state.skipped and (timeout, until) != (None, None):
                new.step = NewStep.wait(new.name, signal=new.subject, timeout=0)
                new.deadline = time.time()

        return self._with_steps(self._apply(self._replay.signal, asking, name, signal), make)

    def child(self, asking: Asking, name: str, job: NewJob, detach: bool) -> Wait | None:
        wait = self._apply(self._replay.child, asking, name, job)
        return self._with_steps(wait, lambda new: self._make_child(new, job, detach))

    def children(self, asking: Asking, name: str, jobs: list[NewJob], detach: bool) -> Wait | None:
        jobs = new_jobs(jobs, "call_all")
        wait = self._apply(self._replay.children, asking, name, jobs)
        return self._with_steps(wait, lambda new: self._make_child(new, jobs[new.index], detach))

    def race(self, asking: Asking, name: str, members: tuple[Member, ...]) -> Wait | None:
        def make(new: NewWait) -> None:
            if isinstance(member := members[new.index], Call):
                self._make_child(new, member.job, member.detach)
            elif isinstance(member, Sleep):
                _make_sleep(new, member.duration, member.until, member is skipped)
            else:
                new.step = NewStep.wait(new.name, signal=member.signal)

        wait = self._apply(self._replay.race, asking, name, members)
        sleeps = [each for each in members if isinstance(each, Sleep)]
        # Beside other waits, a sleep is a timeout.
        is_skipped = ("sleep" if len(sleeps) == len(members) else "signal") in self._state.skipped
        skipped = min(sleeps, key=lambda each: _deadline(each.duration, each.until), default=None) if is_skipped else None
        return self._with_steps(wait, make)

    def pause(self, _: Asking, name: str) -> Wait:
        """For the recorded sleep between two attempts of a step."""
        return Wait(self._replay.history, "sleep", [name], [])

    def _make_child(self, new: NewWait, job: NewJob, detach: bool) -> None:
        try:
            constant_keys.refuse_unchecked(job, "child")
        except InvalidArgument as error:
            raise refusal(error) from None
        new.step = NewStep.child(new.name, job, board=self._state.app._board_of(job), detach=detach)
        new.subject = new.step._board or self._state.job.board

    def _with_steps(self, wait: Wait | None, make: Callable[[NewWait], None]) -> Wait | None:
        if wait is None or not wait.new:
            return wait
        handled = list(self._replay.history.raised)
        try:
            for new in wait.new:
                make(new)
                new.step._with_digest(new.digest)._handled = handled
            if wait.kind == "race":
                child_board([new.step for new in wait.new], self._state.job.board)
        except Exception as error:
            self._apply(wait.discard)
            if is_refusal(error):
                self._state.refuse(error)
            raise
        return wait
