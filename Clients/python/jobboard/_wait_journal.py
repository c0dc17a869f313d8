"""The part of a run's view that changes without it: the waits that the cluster settles, and the signals that they take."""

from __future__ import annotations

import functools
import math
import threading
from collections.abc import Iterator
from typing import Any, NamedTuple

from jobboard._core import jobs, workflows
from jobboard._core.calls import TRANSIENT, Call, log
from jobboard._core.steps import NewStep
from jobboard._journal import Journal, Run, local_step, size_of
from jobboard.errors import ClaimLost, JobboardError
from jobboard.models import Step


class NewWait(NamedTuple):
    step: NewStep
    kind: str
    #: The signal, or the child's board.
    subject: str | None
    #: By this machine's clock.
    deadline: float = math.inf


class WaitJournal(Journal):
    def __init__(self, run: Run) -> None:
        super().__init__(run)
        #: The signals of the claim that no wait has taken, and the waits whose signals the task has been given.
        self.inbox = list(run.job.signals)
        self.received: set[str] = set()
        #: The new waits for signals. Another thread may send one while the run ends.
        self.planned: list[str] = []
        #: The steps of each call or race whose failure the task has been given.
        self.failed_waits: list[list[str]] = []
        self._sent: dict[str, NewWait] = {}
        #: Held during requests, so that a wait is noted before its end is read.
        self._waits_lock = threading.Lock()

    @functools.cached_property
    def _offsets(self) -> dict[str, int]:
        return {step.name: offset for offset, step in enumerate(self.job.steps)}

    def has_signal_for(self, waits: list[NewWait]) -> bool:
        return bool(self.inbox) and not self._signals(waits).isdisjoint(each.name for each in self.inbox)

    @staticmethod
    def _signals(waits: list[NewWait]) -> set[str | None]:
        return {each.subject for each in waits if each.kind == "signal"}

    def record_waits(self, waits: list[NewWait], *, is_race: bool, needs_room: bool = False) -> None:
        """Only this run can take the signals that came with the claim, so it knows which waits get those."""
        names, order = [each.step.name for each in waits], self.order
        with self._waits_lock:
            self._sent.update(zip(names, waits, strict=True))
            order.pending.update(names)
            try:
                self.record([each.step for each in waits], is_race=is_race, needs_room=needs_room)
            except JobboardError:
                order.pending.difference_update(names)
                raise
            self._context._note_step(True)
            with self.lock:
                for each in waits:
                    self._reserved.pop(name := each.step.name, None)
                    signal = each.subject if each.kind == "signal" else None
                    self.steps[name] = local_step(name, each.kind, "pending", signal=signal)
                self._take_signals([each for each in waits if each.kind == "signal"], is_race)

    def _take_signals(self, waits: list[NewWait], is_race: bool) -> None:
        for signal in list(self.inbox) if waits else ():
            if (wait := next((each for each in waits if each.subject == signal.name), None)) is None:
                continue
            waits.remove(wait)
            self.inbox = [each for each in self.inbox if each is not signal]
            self._count, self._bytes = self._count - 1, self._bytes - size_of(signal.name)
            self.doubt_place(name := wait.step.name)
            self._settle(local_step(name, "signal", "done", signal.value, signal.name), is_race)
            if not self.is_format_5:
                self.order.place(name)
            self.order.pending.discard(name)
            if is_race or not waits:
                return

    def _settle(self, step: Step, is_race: bool) -> None:
        self.steps[step.name] = step
        race = step.name.rpartition("[")[0]
        for name in [name for name in self.order.pending if name.rpartition("[")[0] == race] if is_race else ():
            if name != step.name:
                self.steps[name] = local_step(name, self.steps[name].kind, "withdrawn")
                self.order.pending.discard(name)

    def deadlines(self) -> Iterator[float]:
        """Of the pending waits."""
        for name in list(self.order.pending):
            if name in self._sent:
                yield self._sent[name].deadline
            elif (until := self.steps[name].until) is not None:
                yield until.timestamp()

    def refresh(self) -> bool:
        """Reads which steps have been settled. Returns False if the cluster can't be reached."""
        with self._waits_lock:
            recorded = [name for name in list(self.order.unplaced) if name in self.steps]
            try:
                for step in self._settled_since() if self.is_format_5 else self._settled_waits():
                    with self.lock:
                        if self._is_awaited(step.name):
                            self._settle(step, bool(step.race))
                            self._bytes += size_of("", step.value) - size_of("") if step.signal and self._bytes >= 0 else 0
                        self.order.place(step.name)
            except TRANSIENT:
                if not self._context.lost:
                    return False
            except JobboardError as error:
                # A proxy may not pass the route on. The waits then end after a suspension.
                log.debug("can't read the steps of job %s: %s", self.job.uuid, error)
            # Then, or if a restore has dropped them, they must not wait for a place any longer.
            with self.lock:
                for name in recorded:
                    self.order.place(name)
        return True

    def _is_awaited(self, name: str) -> bool:
        return name in self.order.pending or (name in self._sent and name not in self.steps)

    def _news(self, call: Call[Any]) -> tuple[list[Step], str | None]:
        """A page of steps, and its cursor. Trashing a job cancels its children, which its run must not take for their failure."""
        page = self.client._transport.run(call)
        steps = [Step.from_json(each) for each in page["steps"]]
        if any(step.state == "failed" and self._is_awaited(step.name) for step in steps):
            job = self.client._transport.run(jobs.get(self.client._cluster, self.job))
            if (job.state, job.fence) != ("CLAIMED", self.job.fence):
                raise ClaimLost("its claim has ended")
        return steps, page["cursor"]

    def _settled_since(self) -> Iterator[Step]:
        while True:
            steps, cursor = self._news(workflows.steps_settled_after(self.client._cluster, self.job, self.order.read))
            for step in steps:
                yield step
                self.order.read = step.order or self.order.read
            if cursor is None:
                return

    def _settled_waits(self) -> Iterator[Step]:
        """Before format 5, it has to read all steps from the first pending one."""
        pending, offsets = self.order.pending, self._offsets
        offset = min((offsets.get(name, len(offsets)) for name in list(pending)), default=None)
        while offset is not None:
            steps, cursor = self._news(workflows.steps_page(self.client._cluster, self.job, str(offset)))
            for number, step in enumerate(steps, offset):
                offsets[step.name] = number
                if step.name in pending and step.state not in ("pending", "reopened"):
                    yield step
            offset = None if cursor is None else int(cursor)

    def unread(self) -> list[str]:
        """The waits that have taken a signal or may still do so, although the task was not given it."""
        steps = self.steps.copy()
        names = [name for name, step in steps.items() if step.kind == "signal" and step.state in ("done", "pending")]
        names += [name for name in self.planned if name not in steps]
        return [name for name in names if name not in self.received]

    def resolve(self, names: list[str]) -> None:
        """Reads the results of children that the steps only refer to."""
        for name in names:
            if self.steps[name].referenced:
                self._read_from(self._offsets[name])

    def _read_from(self, offset: int) -> None:
        page = self._run(lambda: workflows.steps_page(self.client._cluster, self.job, str(offset)))
        for step in map(Step.from_json, page["steps"]):
            if step.name in self.steps and self.steps[step.name].referenced:
                self.steps[step.name] = step
