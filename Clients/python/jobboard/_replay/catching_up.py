"""Tells whether a run is still replaying, so that it doesn't report again what earlier runs have."""

from __future__ import annotations

import functools
import math
from collections.abc import Container

from jobboard._replay.history import INTERNAL, History
from jobboard.models import Step

_SETTLED = ("done", "failed", "timed_out")


class CatchingUp:
    def __init__(self, history: History, asked: Container[str]) -> None:
        """`asked`: the steps that the run has asked for so far."""
        self._history, self._asked = history, asked
        #: The run has begun new work, or has got all steps of its claim.
        self.is_over = not history.job.steps
        self._given: set[str] = set()
        self._given_alone: list[str] = []

    def note_given(self, names: list[str], is_alone: bool) -> None:
        """A branch gets the outcomes of these steps."""
        if not self.is_over:
            self._given.update(names)
            self._given_alone = names if is_alone and names else self._given_alone

    @functools.cached_property
    def _awaited(self) -> list[Step]:
        """The steps with an outcome, and the failed attempts."""
        return [
            step
            for step in self._history.job.steps
            if (step.state != "withdrawn" if step.attempt_of else step.state in _SETTLED and not INTERNAL.match(step.name))
        ]

    def _is_reached(self, step: Step, passed: int) -> bool:
        places = self._history.order.places
        if step.attempt_of:
            return step.attempt_of in self._asked or places.get(step.name, math.inf) < passed
        return step.name in self._given or places.get(step.name, -1) < passed

    def is_replaying(self) -> bool:
        """A lone branch is past all that was settled before its last step. That may be inside others, or gone from the code."""
        if not self.is_over:
            places, awaited = self._history.order.places, self._awaited
            passed = max((places.get(name, -1) for name in self._given_alone), default=-1)
            while awaited and self._is_reached(awaited[-1], passed):
                awaited.pop()
            self.is_over = not awaited
        return not self.is_over
