"""Sleeps, waits for signals and calls of children: the steps for which a job gives up its claim."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from jobboard._core import formats, values
from jobboard._core.posts import NewJob
from jobboard._core.steps import MOST_AT_ONCE, NewStep, batches, checked_name
from jobboard._core.values import Duration
from jobboard._core.workflows import Suspend
from jobboard._journal import Journal, value_of
from jobboard._rules import final
from jobboard.errors import InvalidArgument, JobboardError, JobCancelled, JobFailed
from jobboard.models import Step

_KINDS = {"value": "a result", "sleep": "a sleep", "signal": "a wait for a signal", "child": "a call"}


class Suspended(BaseException):
    """Unwinds a task whose job has to wait. Let it pass: the job is suspended even if it is caught.

    `except Exception` doesn't catch it, but `finally` blocks, context managers and middleware end at every suspension. No step
    starts while the task unwinds, and what it returns or raises then is ignored. A task's `timeout` limits each run, not the
    waits between them.

    Under `gather` or a `TaskGroup`, the job is suspended when no branch can go on, and wakes when any can. Open steps end first.
    Keep slow work inside steps: a branch that spends over 2 s between them, also behind a lock or a semaphore, is left behind
    until the job wakes. In threads, the first wait suspends the job for all of them.
    """


def used_twice(name: str) -> InvalidArgument:
    return InvalidArgument(f"the step {name!r} is used twice in one run; give each its own name")


def check_kind(step: Step | None, kind: str) -> None:
    if step is not None and step.kind != kind:
        recorded = _KINDS.get(step.kind, step.kind)
        raise InvalidArgument(f"the step {step.name!r} was recorded as {recorded}, but is now {_KINDS[kind]}; rename it")


class Wait:
    """One call of `sleep`, `wait_for`, `call` or `call_all`. It is over when all its steps are settled."""

    def __init__(self, journal: Journal, kind: str, signal: str | None = None) -> None:
        self._journal, self.kind, self._signal = journal, kind, signal
        self.names: list[str] = []
        #: The steps that the job lacked, each with the board or signal that it names.
        self._new: list[tuple[NewStep, str | None]] = []

    def add(self, name: str, make: Callable[[], NewStep]) -> None:
        check_kind(recorded := self._journal.find(name), self.kind)
        self.names.append(name)
        if recorded is None:
            new = make()
            self._new.append((new, (new._board or self._journal.job.board) if new._is_child else self._signal))

    @property
    def missing(self) -> list[NewStep]:
        return [new for new, _ in self._new if new.name not in self._journal.steps]

    @property
    def pending(self) -> list[str]:
        steps = self._journal.steps
        return [name for name in self.names if name not in steps or steps[name].state == "pending"]

    @property
    def may_block(self) -> bool:
        """Whether `prepare` may send a request."""
        journal = self._journal
        if self._new:
            return not journal.is_known_to_record or (self._signal is not None and journal.has_signal(self._signal))
        return any(journal.steps[name].referenced for name in self.names)

    def prepare(self) -> None:
        journal = self._journal
        if self._new and not journal.can_record(fresh=True):
            raise formats.unsupported(f"{_KINDS[self.kind]} needs", 4)
        try:
            for new, subject in self._new:
                journal.reserve(new.name, subject)
        except JobboardError:
            self.give_up()
            raise
        if self._new and self._signal is not None:
            journal.take_signal(self._new[0][0], self._signal)
        if self.kind == "child" and not self.pending:
            journal.resolve(self.names)

    def give_up(self) -> None:
        for new in self.missing:
            self._journal.release(new.name)

    def results(self) -> list[Any]:
        """Every run would get the same error, so it is final."""
        steps = [self._journal.steps[name] for name in self.names]
        for step in steps:
            if step.state == "timed_out":
                raise final(TimeoutError(f"the signal {self._signal!r} has not come in time"))
            if step.state == "failed":
                raise final(_failure(step))
        return [value_of(step) for step in steps]


def _failure(step: Step) -> JobFailed:
    uuid = step.child and step.child.uuid
    details, what = {"failure": step.value, "step": step.name, "uuid": uuid}, f"the child {uuid} of the step {step.name!r}"
    if step.value == "cancelled":
        return JobCancelled(f"{what} was cancelled", details=details)
    failure = "".join(f": {line}" for line in str(step.value or "").strip().splitlines()[-1:])
    return JobFailed(f"{what} is in the trash{failure}", details=details)


class Waits:
    """Those of one run. `is_used` says whether a plain step has a name, and `skipped` has the kinds that a test makes end."""

    def __init__(self, journal: Journal, is_used: Callable[[str], bool], skipped: frozenset[str]) -> None:
        self._journal, self._is_used, self._skipped = journal, is_used, skipped
        self.names: set[str] = set()
        self._repeats: dict[str, int] = {}
        #: What the job is suspended for.
        self.awaited: list[Wait] = []

    def _take(self, name: str) -> str:
        if name in self.names or self._is_used(name):
            raise used_twice(name)
        self.names.add(checked_name(name))
        return name

    def _numbered(self, name: str) -> str:
        count = self._repeats[name] = self._repeats.get(checked_name(name), 0) + 1
        return self._take(name if count == 1 else f"{name}#{count}")

    def sleep(self, name: str, duration: Duration | None, until: values.Time | None) -> Wait:
        wait, name = Wait(self._journal, "sleep"), self._numbered(name)
        new = NewStep.sleep(name, duration, until=until) if name not in self._journal.steps else None
        wait.add(name, lambda: NewStep.sleep(name, 0) if new is None or "sleep" in self._skipped else new)
        return wait

    def signal(self, name: str, signal: str | None, timeout: Duration | None, until: values.Time | None) -> Wait:
        signal = name if signal is None else signal
        wait, name = Wait(self._journal, "signal", signal), self._numbered(name)

        def make() -> NewStep:
            new = NewStep.wait(name, signal=signal, timeout=timeout, until=until)
            is_skipped = "signal" in self._skipped and (timeout, until) != (None, None)
            return NewStep.wait(name, signal=signal, timeout=0) if is_skipped else new

        wait.add(name, make)
        return wait

    def children(self, jobs: Iterable[tuple[str, NewJob]], board_of: Callable[[NewJob], str | None], detach: bool) -> Wait:
        wait = Wait(self._journal, "child")

        def add(name: str, job: NewJob) -> None:
            wait.add(self._take(name), lambda: NewStep.child(name, job, board=board_of(job), detach=detach))

        for name, job in jobs:
            add(name, job)
        return wait

    def _batches(self, waits: Iterable[Wait]) -> list[list[NewStep]]:
        return list(batches([new for wait in waits for new in wait.missing], self._journal.job.board))

    def start_early(self, waits: list[Wait]) -> None:
        """Lets clocks and children run while other steps keep the claim. The ending has to deal with any refusal."""
        kinds = {name: wait.kind for wait in waits for name in wait.names}
        for batch in filter(None, self._batches(waits)):
            try:
                self._journal.record(batch)
            except JobboardError:
                return
            for new in batch:
                self._journal.note(new, kinds[new.name], "pending")

    @property
    def needs_several_requests(self) -> bool:
        return len(self._batches(self.awaited)) > 1

    def ending(self) -> Suspend:
        """Records whatever doesn't fit into it."""
        job, (*earlier, last) = self._journal.job, self._batches(self.awaited)
        for batch in earlier:
            try:
                self._journal.record(batch)
            except JobboardError:
                # The worker meets the same refusal, and knows what to do about it.
                return Suspend(job, [batch[-1].name], batch)
        if len(self.awaited) == 1:
            return Suspend(job, self.awaited[0].pending[-MOST_AT_ONCE:], last)
        # Each can go on alone, but not before its last step is settled. If they are too many, some children are left out.
        waits = sorted(self.awaited, key=lambda wait: wait.kind == "child")[:MOST_AT_ONCE]
        return Suspend(job, [wait.pending[-1] for wait in waits], last, needs_all=False)
