"""A run's view of its job's steps. They are recorded in the cluster, and before format 4 kept in the checkpoint."""

from __future__ import annotations

import shlex
import threading
from collections.abc import Callable
from typing import Any

from jobboard import _recorder
from jobboard._checkpoint import ERRORS, STEPS, UNSTORED, Checkpoint, copied
from jobboard._client import Client
from jobboard._core import formats, values, workflows
from jobboard._core.calls import Call, T
from jobboard._core.steps import NewStep, is_name
from jobboard.errors import TooLarge, Unsupported
from jobboard.models import Job, Step

#: A job's room for steps and signals, and what each takes besides its name and value.
_MOST_STEPS, _MOST_BYTES, _OVERHEAD = 10_000, 3 << 20, 96


def _size(name: str, value: Any = None, subject: str | None = None) -> int:
    try:
        length = 0 if value is None else len(values.encode(value))
    except ValueError:
        # Another program may have stored a number that Python can't write.
        length = len(str(value))
    return _OVERHEAD + len(name.encode()) + (len(subject.encode()) if subject else 0) + length


def _step(name: str, kind: str, state: str, value: Any = None) -> Step:
    return Step.from_json({"name": name, "kind": kind, "state": state, "value": value})


def value_of(step: Step) -> Any:
    """The task may change what it gets."""
    return copied(step.value, "the result") if isinstance(step.value, dict | list) else step.value


class Journal:
    """`insist` repeats a call during an outage."""

    def __init__(self, job: Job, client: Client, checkpoint: Checkpoint, insist: Callable[[Callable[[], Any]], Any]) -> None:
        self.job, self.client, self._checkpoint, self._insist = job, client, checkpoint, insist
        #: Those that the cluster has. A reopened one must be recorded again.
        self.steps = {step.name: step for step in job.steps if step.state != "reopened"}
        self._inbox = list(job.signals)
        #: What the steps and signals take, with those that have only begun. It is counted when the first one begins.
        self._count, self._bytes = len(self.steps) + len(self._inbox), -1
        self._reserved: dict[str, int] = {}
        self._room_lock, self._inbox_lock = threading.Lock(), threading.Lock()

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
            return _step(name, "value", "done", members[STEPS][name])
        if with_errors and name in members.get(ERRORS, ()):
            return _step(name, "value", "failed", members[ERRORS][name])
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
        size = _size(name, None, subject)
        with self._room_lock:
            if self._bytes < 0:
                self._bytes = sum(_size(each.name, each.value) for each in self.job.signals) + sum(
                    _size(each.name, each.value, each.child.board if each.child else each.signal)
                    for each in self.job.steps
                    if each.state != "reopened"
                )
            if self._count >= _MOST_STEPS or self._bytes + size > _MOST_BYTES:
                limit = f"a job has room for {_MOST_STEPS} steps and signals, and {_MOST_BYTES >> 20} MiB"
                raise TooLarge(f"the step {name!r} was not started: {limit}; go on in a child or a follow-up")
            self._reserved[name] = size
            self._count, self._bytes = self._count + 1, self._bytes + size

    def release(self, name: str) -> None:
        """For a step that has ended without being recorded."""
        with self._room_lock:
            if (size := self._reserved.pop(name, None)) is not None:
                self._count, self._bytes = self._count - 1, self._bytes - size

    def note(self, new: NewStep, kind: str, state: str) -> None:
        """The cluster has recorded it. As there, the first one of a name stays."""
        step = _step(new.name, kind, state, values.decode(new._value) if new._value else None)
        with self._room_lock:
            if self.steps.setdefault(new.name, step) is step:
                self._reserved.pop(new.name, None)
                self._bytes += len(new._value)

    def record(self, steps: list[NewStep]) -> None:
        self._run(lambda: workflows.record_without_answer(self.client._cluster, self.job, steps))

    def store(self, name: str, state: str, value: Any, *, is_own: bool) -> None:
        """`state`: done, failed or unstored."""
        if is_own:
            try:
                new = _new_step(name, state, value)
                if not (_recorder.is_shared(new) and _recorder.record(self.client, self.job, new)):
                    self.record([new])
                self.note(new, "value", state)
                return
            except Unsupported:
                # An older gateway has answered.
                formats.lack_format_4(self.client._cluster)
        section = {"done": STEPS, "failed": ERRORS, "unstored": UNSTORED}[state]
        self._insist(lambda: self._checkpoint.save(section, name, 1 if state == "unstored" else copied(value, "it")))

    def has_signal(self, signal: str) -> bool:
        return any(each.name == signal for each in self._inbox)

    def take_signal(self, new: NewStep, signal: str) -> None:
        """Records a wait for a signal that came with the claim. Only this run can take it, so the wait's value is known."""
        with self._inbox_lock:
            if (found := next((each for each in self._inbox if each.name == signal), None)) is not None:
                self.record([new])
                self._inbox = [each for each in self._inbox if each is not found]
                with self._room_lock:
                    self._reserved.pop(new.name, None)
                    self._count, self._bytes = self._count - 1, self._bytes - _size(signal)
                    self.steps[new.name] = _step(new.name, "signal", "done", found.value)

    def resolve(self, names: list[str]) -> None:
        """Reads the results of children that the steps only refer to."""
        offsets = {step.name: offset for offset, step in enumerate(self.job.steps)}
        for name in names:
            if self.steps[name].referenced:
                self._read_from(offsets[name])

    def _read_from(self, offset: int) -> None:
        page = self._run(lambda: workflows.steps_page(self.client._cluster, self.job, str(offset)))
        for step in map(Step.from_json, page["steps"]):
            if step.name in self.steps and self.steps[step.name].referenced:
                self.steps[step.name] = step


def _new_step(name: str, state: str, value: Any) -> NewStep:
    if state == "failed":
        return NewStep.error(name, value["type"], value["message"])
    return NewStep.unstored(name) if state == "unstored" else NewStep(name, value)
