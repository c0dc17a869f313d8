"""A run's view of its job's steps and signals: those of the claim, and all that the run has recorded or learned since."""

from __future__ import annotations

import functools
import math
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from jobboard._core import values
from jobboard._core.steps import NewStep, checked_name
from jobboard._replay.final_errors import refusal
from jobboard._replay.marks import EMITTED, Marks
from jobboard._replay.order import Order
from jobboard._replay.room import Room
from jobboard.errors import InvalidArgument
from jobboard.models import Job, Step

#: The sections of a checkpoint in which workers up to 0.6.0 have stored steps: results, errors, and that a result is missing.
STEPS = "$steps"
ERRORS = "$errors"
UNSTORED = "$unstored"
#: The libraries' own steps, which are no progress.
INTERNAL = re.compile(r"\$(version:|schema:|attempt:|refused outcome|retry#|retry\Z)")
#: Before the name of a wait, it names the step that answers its request.
ANSWER = "$answer:"
#: Says that a job's earlier runs didn't record their errors. The cluster forgets that at the first hold, attempt or error.
MARK = "$retry#unrecorded-errors"
_MUTABLE = frozenset({dict, list})


@dataclass(slots=True, eq=False)
class NewWait:
    """A sleep, wait for a signal or child that the job lacks."""

    name: str
    kind: str
    #: Its position among the children of a call, or the members of a race.
    index: int
    digest: str | None
    #: The signal, or the child's board. The caller adds the board and the following fields.
    subject: str | None = None
    #: By this machine's clock.
    deadline: float = math.inf
    step: NewStep = field(init=False)
    #: By digest, for all new children of its call.
    fingerprints: Mapping[str, str] | None = None


def has_steps(job: Job) -> bool:
    """Whether the task has begun a step or wait in an earlier run."""
    if any(step.attempt_of or not INTERNAL.match(step.name) for step in job.steps):
        return True
    if not (isinstance(stored := job.checkpoint, dict) and isinstance(stored.get(STEPS), dict)):
        return False
    return any(not INTERNAL.match(name) for section in (STEPS, ERRORS, UNSTORED) for name in stored.get(section, ()))


def has_unrecorded_errors(job: Job) -> bool:
    """Whether a worker that didn't record its steps' errors has run the job."""
    return _has_mark(job) or lacks_mark(job)


def lacks_mark(job: Job) -> bool:
    return job.strict is None and has_steps(job) and not _has_mark(job)


def _has_mark(job: Job) -> bool:
    return MARK in [step.name for step in job.steps]


def step_name(name: str, what: str = "a step's name") -> str:
    try:
        return checked_name(name, what)
    except InvalidArgument as error:
        raise refusal(error) from None


def _local_step(name: str, kind: str, state: str, value: Any = None, **more: str | None) -> Step:
    return Step.from_json({"name": name, "kind": kind, "state": state, "value": value, **more})


def copied(value: Any, what: str) -> Any:
    """A value as a later run will see it, which shares nothing with the original."""
    return values.decode(values.encode(value, what))


def value_of(step: Step, keys: set[str] | None = None) -> Any:
    """A copy, since the task may change what it gets. It adds the keys of all its objects to `keys`."""
    value = step.value
    return _copy(value, set() if keys is None else keys) if type(value) in _MUTABLE else value


def _copy(value: Any, keys: set[str]) -> Any:
    """Unlike a round trip through JSON, it doesn't read the strings."""
    value = value.copy()
    if is_object := type(value) is dict:
        keys.update(value)
    for place, part in value.items() if is_object else enumerate(value):
        if type(part) in _MUTABLE:
            value[place] = _copy(part, keys)
    return value


class History:
    def __init__(self, job: Job, checkpoint: Mapping[str, Any]) -> None:
        self.job = job
        self.has_unrecorded_errors = has_unrecorded_errors(job)
        self._checkpoint = checkpoint
        self._unstored = checkpoint.get(UNSTORED, ())
        #: The steps that the cluster has. A reopened one must be recorded again.
        self.steps = {step.name: step for step in job.steps if step.state != "reopened"}
        self.order = Order(job.steps)
        self.room = Room(job, len(self.steps))
        self.marks = Marks(job, self.room)
        #: The signals of the claim that no wait has taken.
        self.inbox = list(job.signals)
        #: The waits whose signals the task has been given.
        self.received: set[str] = set()
        #: The new waits for signals. Another thread may send one while the run ends.
        self.planned: list[str] = []
        #: The waits that this run has sent before its end.
        self.sent: dict[str, NewWait] = {}
        #: The steps whose errors the task has been given, and that the cluster doesn't know as handled.
        self.raised: dict[str, None] = {}
        #: The sleeps after failed attempts and the marks, which the task never asks for.
        self.hidden = {step.name for step in job.steps if step.attempt_of}.union(self.marks.offsets)
        if self.has_unrecorded_errors:
            self.hidden.add(MARK)

    def claimed_steps(self) -> list[Step]:
        """The steps that earlier runs have recorded, oldest first."""
        members = self._checkpoint
        steps = (step for step in self.job.steps if step.name not in self.hidden)
        return [*filter(None, map(self.find, [*members[STEPS], *members.get(ERRORS, ())])), *steps]

    def note_raised(self, names: list[str]) -> None:
        self.raised.update((name, None) for name in names if name in self.steps and not self.steps[name].handled)

    def note_handled(self, names: Iterable[str]) -> None:
        for name in names:
            self.raised.pop(name, None)

    @functools.cached_property
    def _last_begun(self) -> tuple[datetime, int, Step] | None:
        steps = (each for each in enumerate(self.job.steps) if each[1].state != "reopened" and not INTERNAL.match(each[1].name))
        return max(((step.started_on, offset, step) for offset, step in steps), default=None)

    @functools.cached_property
    def offsets(self) -> dict[str, int]:
        return {step.name: offset for offset, step in enumerate(self.job.steps)}

    def claimed(self, name: str) -> Step | None:
        """The step as it came with the claim, also if it is reopened."""
        return None if (offset := self.offsets.get(name)) is None else self.job.steps[offset]

    def is_accepted(self, step: Step) -> bool:
        return self.offsets.get(step.name, math.inf) < self.marks.accepted

    def is_passed(self, step: Step) -> bool:
        """Whether an earlier run has recorded another step after this one was settled."""
        if step.ended_on is None or step.name not in self.offsets or self._last_begun is None:
            return False
        began, offset, last = self._last_begun
        return (began, offset) > (step.ended_on, self.offsets[step.name]) and not (step.race and step.race == last.race)

    def find(self, name: str) -> Step | None:
        """The step that a run must not repeat."""
        step = self.steps.get(name)
        if step is not None and (step.state == "done" or step.kind != "value"):
            return step
        members = self._checkpoint
        if name in members[STEPS]:
            return _local_step(name, "value", "done", members[STEPS][name])
        if name in members.get(ERRORS, ()):
            return _local_step(name, "value", "failed", members[ERRORS][name])
        return step if step is not None and step.state == "failed" else None

    def is_unstored(self, name: str) -> bool:
        """Whether the step has been done, but its result couldn't be stored."""
        return (name in self.steps and self.steps[name].state == "unstored") or name in self._unstored

    def how_to_repeat(self, name: str) -> str:
        """For a step whose result couldn't be stored. `--from-step` doesn't find the marks in a checkpoint."""
        if name not in self.steps:
            return "to repeat it, make room and rename it"
        return f"to repeat it, correct the task and run: {self.restore_command(name)}"

    def restore_command(self, name: str) -> str:
        """The command that repeats this step and all later ones."""
        board, step = values.shell_option("--board", self.job.board), values.shell_option("--from-step", name)
        return f"jobboard restore {self.job.uuid} {board} {step}"

    def note_result(self, new: NewStep, state: str) -> None:
        """The cluster has recorded this result. As there, the first one of a name stays."""
        step = _local_step(new.name, "value", state, values.decode(new._value) if new._value else None)
        if self.steps.setdefault(new.name, step) is step:
            self.room.fill(new.name, len(new._value))
        order = self.order
        # Shared requests are sent one at a time. Any other step may have been settled before or after this one.
        if (order.pending or order.unplaced) and new.name not in order.places:
            order.unplaced.add(new.name)
        else:
            order.place(new.name)

    def doubt_place(self, name: str) -> None:
        """Before a step is sent in a request of its own."""
        if name not in self.order.places:
            self.order.unplaced.add(name)

    def has_signal_for(self, waits: list[NewWait]) -> bool:
        """Whether one of the waits would take a signal that came with the claim."""
        if not self.inbox:
            return False
        return not {each.subject for each in waits if each.kind == "signal"}.isdisjoint(each.name for each in self.inbox)

    def note_sending(self, waits: list[NewWait]) -> None:
        self.sent.update((each.name, each) for each in waits)
        self.order.pending.update([each.name for each in waits])

    def note_refusal(self, waits: list[NewWait]) -> None:
        self.order.pending.difference_update([each.name for each in waits])

    def note_waits(self, waits: list[NewWait], *, is_race: bool) -> None:
        """The cluster has recorded them. Only this run can take the signals of the claim, so it knows which waits get those."""
        for each in waits:
            self.room.fill(each.name)
            signal = each.subject if each.kind == "signal" else None
            self.steps[each.name] = _local_step(each.name, each.kind, "pending", signal=signal)
        self._take_signals([each for each in waits if each.kind == "signal"], is_race)

    def _take_signals(self, waits: list[NewWait], is_race: bool) -> None:
        for signal in list(self.inbox) if waits else ():
            if (wait := next((each for each in waits if each.subject == signal.name), None)) is None:
                continue
            waits = [each for each in waits if each is not wait]
            self.inbox = [each for each in self.inbox if each is not signal]
            self.room.take_from_inbox(signal)
            self.doubt_place(wait.name)
            taken = _local_step(wait.name, "signal", "done", signal.value, signal=signal.name, request=signal.request)
            self._settle(taken, is_race)
            self.order.pending.discard(wait.name)
            if is_race or not waits:
                return

    def is_awaited(self, name: str) -> bool:
        return name in self.order.pending or (name in self.sent and name not in self.steps)

    def note_settled(self, step: Step) -> None:
        """For each step that the cluster lists as settled, in that order."""
        if self.is_awaited(step.name):
            self._settle(step, bool(step.race))
            self.room.settle(step)
        elif step.name.startswith(EMITTED):
            self.hidden.add(step.name)
        self.order.place(step.name)

    def _settle(self, step: Step, is_race: bool) -> None:
        self.steps[step.name] = step
        race = step.name.rpartition("[")[0]
        for name in [name for name in self.order.pending if name.rpartition("[")[0] == race] if is_race else ():
            if name != step.name:
                self.steps[name] = _local_step(name, self.steps[name].kind, "withdrawn")
                self.order.pending.discard(name)

    def note_referenced(self, step: Step) -> None:
        """For a step that was read again, with a child's result that the claim only referred to."""
        if step.name in self.steps and self.steps[step.name].referenced:
            self.steps[step.name] = step

    def deadlines(self) -> Iterator[float]:
        """Of the pending waits."""
        for name in list(self.order.pending):
            if name in self.sent:
                yield self.sent[name].deadline
            elif (until := self.steps[name].until) is not None:
                yield until.timestamp()

    def unread(self) -> list[str]:
        """The waits that have taken a signal or may still do so, although the task was not given it."""
        steps = self.steps.copy()
        names = [name for name, step in steps.items() if step.kind == "signal" and step.state in ("done", "pending")]
        names += [name for name in self.planned if name not in steps]
        return [name for name in names if name not in self.received]
