"""Keeps a run's `Replay` and the cluster in step: it sends the records, and tells the replay what has become of them."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any

from jobboard._core import values, workflows
from jobboard._core.calls import TRANSIENT, Call, T, log
from jobboard._core.steps import NewStep, batches
from jobboard._replay.branch import Branch
from jobboard._replay.final_errors import is_refusal
from jobboard._replay.history import INTERNAL, MARK, NewWait, lacks_mark
from jobboard._replay.marks import CALLS, EMITTED, Mark
from jobboard._replay.mismatches import reason_of
from jobboard._replay.notice import Notice
from jobboard._replay.replay import Replay
from jobboard._replay.wait import Wait
from jobboard._rules import warn_of_refusal
from jobboard._tasks.run_state import RunState
from jobboard._workflows import recorder
from jobboard._workflows.branches import Branches
from jobboard._workflows.step_reader import StepReader
from jobboard.errors import ClaimLost, InvalidArgument, JobboardError, QuotaExceeded, TooLarge
from jobboard.models import Step


class Journal:
    #: The waits whose signals have gone back to the inbox.
    returned: Sequence[str] = ()

    def __init__(self, state: RunState) -> None:
        self._state = state
        self.job = state.job
        self.client = state.client
        self.replay = Replay(state.job, state.checkpoint.members)
        self.history = self.replay.history
        self._lacks_mark = lacks_mark(state.job)
        self._reader = StepReader(state, self.history)
        #: When the task asked for its first step, by the monotonic clock.
        self.began = time.monotonic()
        #: The seconds from then until the first new step.
        self.replay_time = 0.0
        #: How many results this run has recorded.
        self.records = 0
        #: Held while the replay changes. The garbage collector may end a coroutine's step meanwhile, in the same thread.
        self.lock = threading.RLock()
        #: Held during requests, so that a wait is noted before its end is read.
        self._waits_lock = threading.Lock()

    def apply(self, change: Callable[..., T], *arguments: Any) -> T:
        """Calls a method that changes the replay, and logs its warnings. A mismatch unwinds the run."""
        notices: Sequence[Notice] = ()
        try:
            with self.lock:
                try:
                    return change(*arguments)
                finally:
                    if self.replay.notices:
                        notices = self.replay.notices.copy()
                        self.replay.notices.clear()
        except InvalidArgument as error:
            if (reason := reason_of(error)) is not None:
                self._state.hold(reason)
            if is_refusal(error):
                self._state.refuse(error)
            raise
        finally:
            for notice in notices:
                log.warning(notice.template, self.job.name, self.job.uuid, notice.argument)

    def note_place(self, branches: Branches, branch: Branch) -> None:
        """After a branch's request."""
        if self.replay.later is not None and branches.is_alone(branch):
            self.apply(self.replay.later.note_alone)

    def note_given(self, names: list[str], branches: Branches, branch: Branch) -> None:
        """Before a branch gets the outcomes of these steps."""
        catching_up = self.replay.catching_up
        is_alone = not catching_up.is_over and (not branches.has_company(branch) or branches.is_alone(branch))
        catching_up.note_given(names, is_alone)

    def _flush(self) -> None:
        """Before a record, which makes the values before it final or void."""
        if (output := self._state.output) is not None:
            output.flush()

    def _run(self, call: Callable[[], Call[T]], *, needs_room: bool = True) -> T:
        self._flush()
        result: T = self._state.insist(lambda: self.client._transport.run(call()), needs_room=needs_room)
        return result

    @property
    def used_bytes(self) -> int:
        with self.lock:
            return self.history.room.used

    @property
    def is_mark_urgent(self) -> bool:
        """If all of a job's steps are in its checkpoint, any record makes the cluster take it for a new one."""
        return self._lacks_mark and not self.job.steps

    def record_mark(self) -> None:
        """Before a record after which the cluster wouldn't say that the job has unrecorded errors."""
        if self._lacks_mark:
            self.store(MARK, "done", True)
            self._lacks_mark = False

    def _end_replay(self) -> None:
        self.replay_time = self.replay_time or time.monotonic() - self.began
        if self.is_mark_urgent:
            self.record_mark()
        if (output := self._state.output) is not None and (counts := output.take_mark()) is not None:
            self.apply(self.history.room.add, f"{EMITTED}{len(self.history.steps)}", counts)

    def admit_result(self, name: str) -> None:
        """Raises what would keep a result from being stored."""
        self._end_replay()
        self.apply(self.replay.admit_result, name)

    def admit_wait(self, wait: Wait) -> None:
        """Checks the wait's new steps, and records them if a signal has come with the claim."""
        self._end_replay()
        self.replay.catching_up.is_over = True
        if self.apply(self.replay.admit, wait):
            self.record_waits(wait.new, is_race=wait.kind == "race", needs_room=True)

    def may_block(self, wait: Wait) -> bool:
        """Whether `admit_wait` may send a request."""
        return bool(wait.new) and (self.is_mark_urgent or self.history.has_signal_for(wait.new))

    def note(self, new: NewStep, state: str) -> None:
        """The cluster has recorded this result."""
        with self.lock:
            self.history.note_result(new, state)
            self.records += 1
        if not INTERNAL.match(new.name):
            self._state.note_progress()

    def record(self, steps: list[NewStep], *, is_race: bool = False, needs_room: bool = True) -> None:
        record = workflows.record_race if is_race else workflows.record_without_answer
        try:
            self._run(lambda: record(self.client._cluster, self.job, steps), needs_room=needs_room)
        except QuotaExceeded as error:
            warn_of_refusal(self.job, error, "has to wait")
            raise
        except ClaimLost:
            self._state.has_met_loss = True
            raise

    def record_marks(self, marks: list[Mark], *, needs_room: bool = True) -> None:
        """In requests of their own."""
        for batch in batches(with_marks(marks, []), self.job.board) if marks else ():
            # The cluster also counts what it keeps for `on_trash`. The work may still fit.
            with suppress(TooLarge):
                self.record(batch, needs_room=needs_room)
        self.apply(self.history.marks.note, marks)

    def mark_as_inner(self, name: str) -> None:
        """Before a version or an error inside a step is recorded."""
        self.record_marks(self.apply(self.replay.marks_of_inner, name))

    def can_carry(self, marks: list[Mark], steps: list[NewStep], is_race: bool) -> bool:
        """Whether the marks can go into the request for these steps."""
        return not marks or not (is_race or len(list(batches(with_marks(marks, steps), self.job.board))) > 1)

    def record_handled(self) -> None:
        """Before the run begins a step that may make up for an error."""
        if names := list(self.history.raised):
            self._run(lambda: workflows.record_handled(self.client._cluster, self.job, names))
            self.apply(self.history.note_handled, names)

    def store(self, name: str, state: str, value: Any, duration: float | None = None) -> None:
        """`state`: done, failed or unstored."""
        new = new_step(name, state, value)._with_duration(duration)
        if state == "failed":
            self.record_mark()
        self._flush()
        if not (recorder.is_shared(new) and recorder.record(self.client, self.job, new)):
            self._record_alone(new, state)
        self.note(new, state)

    def _record_alone(self, new: NewStep, state: str) -> None:
        # The end of the claim may be what has made the step fail.
        is_worth_keeping = not (state == "failed" and self._state.is_lost)
        self.apply(self.history.doubt_place, new.name)
        try:
            self.record([new])
        except JobboardError as error:
            self.apply(self.history.order.unplaced.discard, new.name)
            if is_worth_keeping and isinstance(error, (ClaimLost, *TRANSIENT)):
                is_late = self.wind_up(new)
                if is_late and state == "done" and self.job.called_by is not None:
                    # A child that needs no further step can still return its result, for its caller's `on_trash`.
                    self._state.has_failed = True
                    return
            raise

    def wind_up(self, new: NewStep) -> bool:
        """If the job was cancelled, its compensation must see the work. Returns whether the cluster has taken it."""
        with suppress(JobboardError):
            self.client._transport.run(workflows.wind_up(self.client._cluster, self.job, [new]))
            return True
        return False

    def record_waits(self, waits: list[NewWait], *, is_race: bool, needs_room: bool = False) -> None:
        with self._waits_lock:
            steps = [each.step for each in waits]
            if not self.can_carry(marks := self.apply(self.replay.marks_before_waits, waits), steps, is_race):
                self.record_marks(marks, needs_room=needs_room)
                marks = []
            self.apply(self.history.note_sending, waits)
            try:
                self.record(with_marks(marks, steps), is_race=is_race, needs_room=needs_room)
            except JobboardError:
                self.apply(self.history.note_refusal, waits)
                raise
            if waits[0].name not in self.history.hidden:
                self._state.note_progress()
            with self.lock:
                self.history.note_handled(name for each in waits for name in each.step._handled)
                self.history.marks.note(marks)
                self.history.note_waits(waits, is_race=is_race)

    def return_unread(self) -> None:
        """Before a consume. A signal that a wait has taken in vain goes back to the inbox, and from there to any successor."""
        with self._waits_lock:
            if names := self.apply(self.replay.unread_at_end):
                # A cluster before format 7 refuses it, and has no successors. The consume meets any other error too.
                with suppress(JobboardError):
                    self._run(lambda: workflows.record_unread(self.client._cluster, self.job, names))
                    self.returned = names

    def refresh(self) -> bool:
        """Reads which steps have been settled. Returns False if the cluster can't be reached."""
        history = self.history
        with self._waits_lock:
            recorded = [name for name in list(history.order.unplaced) if name in history.steps]
            try:
                for step in self._reader.settled_steps():
                    self.apply(history.note_settled, step)
            except TRANSIENT:
                if not self._state.is_lost:
                    return False
            except JobboardError as error:
                # A proxy may not pass the route on. The waits then end after a suspension.
                log.debug("can't read the steps of job %s: %s", self.job.uuid, error)
            # Then, or if a restore has dropped them, the recorded steps must not wait for a place any longer.
            with self.lock:
                for name in recorded:
                    history.order.place(name)
        return True

    def resolve(self, wait: Wait) -> None:
        """Reads the results of children that the wait's steps only refer to."""
        for name in wait.deciding:
            if self.history.steps[name].referenced:
                self._read_from(self._reader.offsets[name])

    def _read_from(self, offset: int) -> None:
        page = self._run(lambda: workflows.steps_page(self.client._cluster, self.job, str(offset)))
        for step in map(Step.from_json, page["steps"]):
            self.apply(self.history.note_referenced, step)


def with_marks(marks: Sequence[Mark], steps: list[NewStep]) -> list[NewStep]:
    """Fingerprints follow their children, so that a restore which drops those drops them too."""
    before = [NewStep(*mark) for mark in marks if not mark.name.startswith(CALLS)]
    return [*before, *steps, *(NewStep(*mark) for mark in marks if mark.name.startswith(CALLS))]


def new_step(name: str, state: str, value: Any) -> NewStep:
    if state == "failed":
        return NewStep._of(name, "error", {}, value=values.encode(value))
    return NewStep.unstored(name) if state == "unstored" else NewStep._result(name, value)
