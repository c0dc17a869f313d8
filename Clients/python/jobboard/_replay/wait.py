"""One sleep, wait for a signal, call or race, from its new steps to its results."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from jobboard._core import failure_texts
from jobboard._replay.final_errors import of_steps
from jobboard._replay.history import History, NewWait, value_of
from jobboard._replay.mismatches import Shape, described, has_changed
from jobboard.errors import InvalidArgument, JobboardError, JobCancelled, JobFailed
from jobboard.models import Step


def used_twice(name: str) -> InvalidArgument:
    return InvalidArgument(f"the step {name!r} is used twice in one run; give each its own name")


class Wait:
    """A wait is over when all its steps are settled."""

    #: Its new steps have been sent while the claim goes on.
    was_sent = False

    def __init__(self, history: History, kind: str, names: list[str], new: list[NewWait]) -> None:
        """`new`: the steps that the job lacks."""
        self._history = history
        self.kind = kind
        self.names = names
        self.new = new
        history.planned += [each.name for each in new if each.kind == "signal"]

    @property
    def missing(self) -> list[NewWait]:
        return [each for each in self.new if each.name not in self._history.steps]

    @property
    def pending(self) -> list[str]:
        steps = self._history.steps
        return [name for name in self.names if name not in steps or steps[name].state == "pending"]

    @property
    def deciding(self) -> list[str]:
        """The steps that its results come from."""
        return self.names

    @property
    def has_references(self) -> bool:
        """Whether children's results have to be read before `results`."""
        return self.kind in ("child", "race") and any(self._history.steps[name].referenced for name in self.deciding)

    def reserve(self) -> None:
        """Keeps room for the new steps."""
        try:
            for each in self.new:
                self._history.room.reserve(each.name, each.subject)
        except JobboardError:
            self.give_up()
            raise

    def give_up(self) -> None:
        """The branch has left the wait, as after a cancel."""
        for each in self.missing:
            self._history.room.release(each.name)

    def discard(self) -> None:
        """The new steps have turned out to be invalid."""
        names = {each.name for each in self.new}
        self._history.planned = [name for name in self._history.planned if name not in names]

    def results(self) -> list[Any]:
        """Every run would get the same error, so it is final."""
        steps = [self._history.steps[name] for name in self.deciding]
        for step in steps:
            if step.state == "timed_out":
                self._history.note_raised([step.name])
                raise of_steps(TimeoutError(f"the signal {step.signal!r} has not come in time"), [step.name])
            if step.state == "failed":
                self._history.note_raised(failed := [each.name for each in steps if each.state == "failed"])
                raise of_steps(_failure(step), failed)
            if step.kind == "signal":
                self._history.received.add(step.name)
        return [value_of(step) for step in steps]


class Race(Wait):
    """A race is over when one of its steps is settled. `asked`: each member's kind and signal in this run's code."""

    def __init__(self, history: History, names: list[str], new: list[NewWait], asked: Shape, moved: dict[str, int]) -> None:
        """`moved`: the indexes of the members that the recorded children answer, by their steps' names."""
        super().__init__(history, "race", names, new)
        self._asked = asked
        self._moved = moved

    @property
    def deciding(self) -> list[str]:
        steps = self._history.steps
        return [name for name in self.names if name in steps and steps[name].state not in ("pending", "withdrawn")]

    @property
    def pending(self) -> list[str]:
        return [] if self.deciding else self.names

    def results(self) -> list[Any]:
        """The winner's index and value."""
        step = self._history.steps[self.deciding[0]]
        index = self._moved.get(step.name, self.names.index(step.name))
        if self._asked[index : index + 1] != [member := (step.kind, step.signal)]:
            if member not in self._asked or not self._history.is_passed(step):
                raise has_changed(step.name, f"{described(*member)} that has won its race", "something else")
            index = self._asked.index(member)
        return [index, *super().results()]


class Gate(Wait):
    """Keeps a new step's function from running for as long as `reason` has one. The cluster never hears of it."""

    def __init__(self, history: History, reason: Callable[[str], str | None], name: str) -> None:
        super().__init__(history, "gate", [name], [])
        self._reason = reason

    @property
    def pending(self) -> list[str]:
        return self.names if self._reason(self.names[0]) else []


def _failure(step: Step) -> JobFailed:
    uuid = step.child and step.child.uuid
    details, what = {"failure": step.value, "step": step.name, "uuid": uuid}, f"the child {uuid} of the step {step.name!r}"
    if step.value in failure_texts.CANCELS:
        return JobCancelled(f"{what} was {step.value}", details=details)
    failure = f": {failure_texts.cause(str(step.value))}" if step.value else ""
    return JobFailed(f"{what} is in the trash{failure}", details=details)
