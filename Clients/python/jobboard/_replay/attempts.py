"""The failed attempts of a job's steps. Each is recorded as the sleep until the next attempt."""

from __future__ import annotations

import itertools
from collections import defaultdict

from jobboard._replay.history import History, NewWait
from jobboard._replay.marks import stem

ATTEMPT = "$attempt:"


class Attempts:
    def __init__(self, history: History) -> None:
        self._history = history
        #: By their steps' names, oldest first. A restore withdraws them.
        self._names: dict[str, list[str]] = defaultdict(list)
        for step in history.job.steps if history.hidden else ():
            if step.attempt_of and step.state != "withdrawn":
                self._names[step.attempt_of].append(step.name)

    def count(self, name: str) -> int:
        return len(self._names.get(name, ()))

    def pending(self, name: str) -> str | None:
        """The sleep that must end before the step's function runs again."""
        names = self._names.get(name)
        return names[-1] if names and names[-1] in self._history.order.pending else None

    def next_name(self, name: str) -> str:
        """For the sleep after one more failure."""
        names = (f"{ATTEMPT}{stem(name)}:{number}" for number in itertools.count(1))
        return next(each for each in names if each not in self._history.hidden)

    def new(self, name: str) -> NewWait:
        """Keeps room for that sleep. `note` follows when the cluster has it."""
        free = self.next_name(name)
        self._history.room.reserve(free, name)
        self._history.hidden.add(free)
        return NewWait(free, "sleep", 0, None)

    def note(self, name: str, sleep: NewWait) -> None:
        self._names[name].append(sleep.name)
