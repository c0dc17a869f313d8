"""Most of a replay is a branch without company that asks for a step which is done. That needs no attempt, wait or turn."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from jobboard._replay.branch import Branch
from jobboard._tasks.run_state import RunState
from jobboard._workflows.branches import Branches
from jobboard._workflows.journal import Journal
from jobboard._workflows.requests import Requests, end_of
from jobboard._workflows.running_step import running_step
from jobboard.models import Step


class Shortcut:
    """Each method returns the step whose value the branch gets, or None if the request must go the whole way."""

    def __init__(self, state: RunState, journal: Journal, branches: Branches) -> None:
        self._state = state
        self._lock = journal.lock
        self._replay = journal.replay
        self._branches = branches
        self._is_possible = bool(state.job.steps) and journal.replay.later is None and not state.rules.at_most_once

    def step(self, name: str) -> Step | None:
        return self._take(self._replay.take_done, name, "value")

    def wait(self, request: object, arguments: tuple[Any, ...]) -> Step | None:
        """`request`: a method of `Requests`."""
        name = arguments[0]
        if request is Requests.signal:
            return self._take(self._replay.take_done_wait, name, ("signal", name if arguments[1] is None else arguments[1]))
        if request is Requests.sleep:
            return self._take(self._take_sleep, name, arguments)
        return self._take(self._replay.take_done_child, name, arguments[1]) if request is Requests.child else None

    def _take_sleep(self, branch: Branch, name: str, arguments: tuple[Any, ...]) -> Step | None:
        return self._replay.take_done_wait(branch, name, ("sleep", end_of(arguments[1], arguments[2])))

    def _take(self, take: Callable[[Branch, str, Any], Step | None], name: str, subject: object) -> Step | None:
        state = self._state
        if not self._is_possible or state.is_suspending or type(name) is not str or running_step.get() is not None:
            return None
        if (branch := self._branches.lone()) is None:
            return None
        state.note_request(name)
        with self._lock:
            step = take(branch, name, subject)
        if step is not None and state.deadlines.is_used:
            state.deadlines.restart()
        return step
