"""A run's view of its job's steps. They are recorded in the cluster, and before format 4 kept in the checkpoint."""

from __future__ import annotations

import functools
import re
import shlex
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Protocol

from jobboard import _recorder
from jobboard._client import Client
from jobboard._core import formats, values, workflows
from jobboard._core.calls import TRANSIENT, Call, T
from jobboard._core.steps import NewStep, is_name
from jobboard._order import Order
from jobboard._rules import warn_of_refusal
from jobboard._tasks.checkpoint import ERRORS, STEPS, UNSTORED, Checkpoint, copied
from jobboard.errors import ClaimLost, JobboardError, QuotaExceeded, TooLarge, Unsupported
from jobboard.models import Job, Step

#: A job's room for steps and signals, and what each takes besides its name and value.
_MAX_STEPS, _MAX_BYTES, _OVERHEAD = 10_000, 3 << 20, 96
#: The libraries' own steps, which the cluster doesn't count as progress.
_INTERNAL = re.compile(r"\$(version:|schema:|refused outcome|retry#|retry\Z)")


def size_of(name: str, value: Any = None, subject: str | None = None) -> int:
    try:
        length = 0 if value is None else len(str(value) if type(value) is int else values.encode(value))
    except ValueError:
        # Another program may have stored a number that Python can't write.
        length = len(str(value))
    return _OVERHEAD + len(name.encode()) + (len(subject.encode()) if subject else 0) + length


def local_step(name: str, kind: str, state: str, value: Any = None, signal: str | None = None) -> Step:
    return Step.from_json({"name": name, "kind": kind, "state": state, "value": value, "signal": signal})


def value_of(step: Step) -> Any:
    """The task may change what it gets."""
    return copied(step.value, "the result") if isinstance(step.value, dict | list) else step.value


class Run(Protocol):
    job: Job
    _client: Client
    _checkpoint: Checkpoint

    @property
    def lost(self) -> bool: ...
    def _insist(self, call: Callable[[], T], *, needs_room: bool = True) -> T: ...
    def _note_step(self, is_progress: bool) -> None: ...


class Journal:
    def __init__(self, run: Run) -> None:
        job, self._context = run.job, run
        self.job, self.client, self._checkpoint, self._insist = job, run._client, run._checkpoint, run._insist
        self.is_format_5 = (job.steps_version or 0) >= 2
        #: Those that the cluster has. A reopened one must be recorded again.
        self.steps = {step.name: step for step in job.steps if step.state != "reopened"}
        #: When the task asked for its first step, by the monotonic clock, and the seconds from then until the first new one.
        self.began, self.replay_time = time.monotonic(), 0.0
        #: How many results this run has recorded.
        self.records = 0
        #: What the steps and signals take, with those that have only begun. It is counted when the first one begins.
        self._count, self._bytes = len(self.steps) + len(job.signals), -1
        self._reserved: dict[str, int] = {}
        self.lock = threading.Lock()

    @functools.cached_property
    def order(self) -> Order:
        order: Order = vars(self).setdefault("order", Order(self.job.steps))
        return order

    def claimed_steps(self) -> list[Step]:
        """Those that earlier runs have recorded, oldest first."""
        members = self._checkpoint.members
        return [*filter(None, map(self.find, [*members[STEPS], *members.get(ERRORS, ())])), *self.job.steps]

    def _run(self, call: Callable[[], Call[T]]) -> T:
        result: T = self._insist(lambda: self.client._transport.run(call()))
        return result

    @property
    def is_known_to_record(self) -> bool:
        return formats.is_known_as_format_4(self.client._cluster)

    def can_record(self, *, fresh: bool = False) -> bool:
        return self.is_known_to_record or self._run(lambda: formats.has_format_4(self.client._cluster, self.job, fresh=fresh))

    def find(self, name: str, *, with_errors: bool = True) -> Step | None:
        """The step that a run must not repeat."""
        step, members = self.steps.get(name), self._checkpoint.members
        if step is not None and (step.state == "done" or step.kind != "value"):
            return step
        if name in members[STEPS]:
            return local_step(name, "value", "done", members[STEPS][name])
        if with_errors and name in members.get(ERRORS, ()):
            return local_step(name, "value", "failed", members[ERRORS][name])
        return step if with_errors and step is not None and step.state == "failed" else None

    def has_own_place(self, name: str) -> bool:
        """Any other result goes into the checkpoint, which takes every name, also one that an error has used."""
        return name not in self.steps and is_name(name)

    def begin(self, name: str) -> bool:
        """Raises what would keep a result from being stored. Returns whether it will be recorded as a step of its own."""
        is_own = self.has_own_place(name) and self.can_record()
        if not is_own and not self._run(lambda: formats.has_format_3(self.client._cluster, self.job, fresh=True)):
            raise formats.unsupported("steps need", 3)
        # This run's own marks have no time. It may try such a step again.
        is_marked = (step := self.steps.get(name)) is not None and step.state == "unstored" and step.ended_on is not None
        if is_marked or self._checkpoint.is_unstored(name) or (not is_own and self._checkpoint.is_too_full_for(name)):
            problem = "an earlier run may have done it, but couldn't store its result"
            raise TooLarge(f"the step {name!r} was not started: {problem}; {self.how_to_repeat(name)}")
        if is_own:
            self.reserve(name)
        return is_own

    def how_to_repeat(self, name: str) -> str:
        """For a step whose result couldn't be stored. `--from-step` doesn't find the marks in a checkpoint."""
        if name not in self.steps:
            return "to repeat it, make room and rename it"
        option = shlex.quote(f"--from-step={name}") if name.startswith("-") else f"--from-step {shlex.quote(name)}"
        return f"to repeat it, correct the task and run: jobboard restore {self.job.uuid} --board {self.job.board} {option}"

    def reserve(self, name: str, subject: str | None = None) -> None:
        """Keeps room for a step without its value, so that it can at least be marked as unstored."""
        size = size_of(name, None, subject)
        with self.lock:
            if self._bytes < 0:
                self.replay_time = time.monotonic() - self.began
                self._bytes = sum(size_of(each.name, each.value) for each in self.job.signals) + sum(
                    size_of(each.name, each.value, each.child.board if each.child else each.signal)
                    for each in self.job.steps
                    if each.state != "reopened"
                )
            if self._count >= _MAX_STEPS or self._bytes + size > _MAX_BYTES:
                limit = f"a job has room for {_MAX_STEPS} steps and signals, and {_MAX_BYTES >> 20} MiB"
                raise TooLarge(f"the step {name!r} was not started: {limit}; go on in a child or with continue_with")
            self._reserved[name] = size
            self._count, self._bytes = self._count + 1, self._bytes + size

    def release(self, name: str) -> None:
        """For a step that has ended without being recorded."""
        with self.lock:
            if (size := self._reserved.pop(name, None)) is not None:
                self._count, self._bytes = self._count - 1, self._bytes - size

    def note(self, new: NewStep, state: str) -> None:
        """The cluster has recorded this result. As there, the first one of a name stays."""
        step, order = local_step(new.name, "value", state, values.decode(new._value) if new._value else None), self.order
        with self.lock:
            if self.steps.setdefault(new.name, step) is step:
                self._reserved.pop(new.name, None)
                self._bytes += len(new._value)
            self.records += 1
            # Shared requests are sent one at a time. Any other step may have been settled before or after this one.
            if self.is_format_5 and (order.pending or order.unplaced) and new.name not in order.places:
                order.unplaced.add(new.name)
            elif self.is_format_5:
                order.place(new.name)
        self._context._note_step(not _INTERNAL.match(new.name))

    def doubt_place(self, name: str) -> None:
        """Before a step is sent in a request of its own."""
        if self.is_format_5 and name not in self.order.places:
            self.order.unplaced.add(name)

    def record(self, steps: list[NewStep], *, is_race: bool = False, needs_room: bool = True) -> None:
        record = workflows.record_race if is_race else workflows.record_without_answer
        try:
            self._insist(lambda: self.client._transport.run(record(self.client._cluster, self.job, steps)), needs_room=needs_room)
        except QuotaExceeded as error:
            warn_of_refusal(self.job, error, "has to wait")
            raise

    def store(self, name: str, state: str, value: Any, *, is_own: bool) -> None:
        """`state`: done, failed or unstored."""
        if is_own:
            try:
                new = _new_step(name, state, value)
                if not (_recorder.is_shared(new) and _recorder.record(self.client, self.job, new)):
                    self._record_alone(new, state)
                self.note(new, state)
                return
            except Unsupported:
                # An older gateway has answered.
                formats.lack_format_4(self.client._cluster)
        section = {"done": STEPS, "failed": ERRORS, "unstored": UNSTORED}[state]
        self._insist(lambda: self._checkpoint.save(section, name, 1 if state == "unstored" else copied(value, "it")))

    def _record_alone(self, new: NewStep, state: str) -> None:
        # The end of the claim may be what has made the step fail.
        is_worth_keeping = not (state == "failed" and self._context.lost)
        self.doubt_place(new.name)
        try:
            self.record([new])
        except JobboardError as error:
            self.order.unplaced.discard(new.name)
            if is_worth_keeping and isinstance(error, (ClaimLost, *TRANSIENT)):
                self.wind_up(new)
            raise

    def wind_up(self, new: NewStep) -> None:
        """If the job was cancelled, its compensation must see the work."""
        if self.is_format_5:
            with suppress(JobboardError):
                self.client._transport.run(workflows.wind_up(self.client._cluster, self.job, [new]))


def _new_step(name: str, state: str, value: Any) -> NewStep:
    if state == "failed":
        return NewStep._of(name, "error", {}, value=values.encode(value))
    return NewStep.unstored(name) if state == "unstored" else NewStep(name, value)
