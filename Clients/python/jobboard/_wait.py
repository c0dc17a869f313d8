"""One sleep, wait for a signal, call or race, from its new steps to its results."""

from __future__ import annotations

from typing import Any

from jobboard._core import formats
from jobboard._journal import value_of
from jobboard._rules import of_steps
from jobboard._wait_journal import NewWait, WaitJournal
from jobboard.errors import InvalidArgument, JobboardError, JobCancelled, JobFailed
from jobboard.models import Step

KINDS = {"value": "a result", "sleep": "a sleep", "signal": "a wait for a signal", "child": "a call", "race": "a race"}


def used_twice(name: str) -> InvalidArgument:
    return InvalidArgument(f"the step {name!r} is used twice in one run; give each its own name")


def has_changed(step: Step, recorded: str, now: str) -> InvalidArgument:
    return InvalidArgument(f"the step {step.name!r} was recorded as {recorded}, but is now {now}; rename it")


def check_kind(step: Step | None, kind: str) -> None:
    if step is not None and (recorded := "race" if step.race else step.kind) != kind:
        raise has_changed(step, KINDS.get(recorded, recorded), KINDS[kind])


class Wait:
    """It is over when all its steps are settled."""

    #: Its new steps have been sent while the claim goes on.
    was_sent = False

    def __init__(self, journal: WaitJournal, kind: str, names: list[str], new: list[NewWait]) -> None:
        """`new`: the steps that the job lacks."""
        self._journal, self.kind, self.names, self.new = journal, kind, names, new
        journal.planned += [each.step.name for each in new if each.kind == "signal"]

    @property
    def missing(self) -> list[NewWait]:
        return [each for each in self.new if each.step.name not in self._journal.steps]

    @property
    def pending(self) -> list[str]:
        steps = self._journal.steps
        return [name for name in self.names if name not in steps or steps[name].state == "pending"]

    @property
    def deciding(self) -> list[str]:
        """The steps that its results come from."""
        return self.names

    @property
    def may_block(self) -> bool:
        """Whether `prepare` may send a request."""
        return bool(self.new) and (not self._journal.is_known_to_record or self._journal.has_signal_for(self.new))

    def prepare(self) -> None:
        """Checks its new steps, and records them if a signal has come with the claim."""
        journal = self._journal
        if not journal.can_record(fresh=True):
            raise formats.unsupported(f"{KINDS[self.kind]} needs", 4)
        try:
            for each in self.new:
                journal.reserve(each.step.name, each.subject)
        except JobboardError:
            self.give_up()
            raise
        if journal.has_signal_for(self.new):
            journal.record_waits(self.new, is_race=self.kind == "race", needs_room=True)

    @property
    def has_references(self) -> bool:
        """Whether `resolve` has results to read."""
        return self.kind in ("child", "race") and any(self._journal.steps[name].referenced for name in self.deciding)

    def resolve(self) -> None:
        self._journal.resolve(self.deciding)

    def give_up(self) -> None:
        for each in self.missing:
            self._journal.release(each.step.name)

    def results(self) -> list[Any]:
        """Every run would get the same error, so it is final."""
        steps = [self._journal.steps[name] for name in self.deciding]
        for step in steps:
            if step.state == "timed_out":
                raise of_steps(TimeoutError(f"the signal {step.signal!r} has not come in time"), [step.name])
            if step.state == "failed":
                self._journal.failed_waits.append(self.names)
                raise of_steps(_failure(step), [each.name for each in steps if each.state == "failed"])
            if step.kind == "signal":
                self._journal.received.add(step.name)
        return [value_of(step) for step in steps]


class Race(Wait):
    """It is over when one of its steps is settled. `asked`: each member's kind and signal in this run's code."""

    def __init__(self, journal: WaitJournal, names: list[str], new: list[NewWait], asked: list[tuple[str, str | None]]) -> None:
        super().__init__(journal, "race", names, new)
        self._asked = asked

    @property
    def deciding(self) -> list[str]:
        steps = self._journal.steps
        return [name for name in self.names if name in steps and steps[name].state not in ("pending", "withdrawn")]

    @property
    def pending(self) -> list[str]:
        return [] if self.deciding else self.names

    def results(self) -> list[Any]:
        """The winner's index and value."""
        step = self._journal.steps[self.deciding[0]]
        index = self.names.index(step.name)
        if self._asked[index : index + 1] != [(step.kind, step.signal)]:
            recorded = f"a wait for the signal {step.signal!r}" if step.signal else KINDS[step.kind]
            raise has_changed(step, f"{recorded} that has won its race", "something else")
        return [index, *super().results()]


def _failure(step: Step) -> JobFailed:
    uuid = step.child and step.child.uuid
    details, what = {"failure": step.value, "step": step.name, "uuid": uuid}, f"the child {uuid} of the step {step.name!r}"
    if step.value == "cancelled":
        return JobCancelled(f"{what} was cancelled", details=details)
    failure = "".join(f": {line}" for line in str(step.value or "").strip().splitlines()[-1:])
    return JobFailed(f"{what} is in the trash{failure}", details=details)
