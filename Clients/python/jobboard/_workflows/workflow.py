"""The part of a `Context` that makes its job a workflow. A run gets one at its first step or wait."""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import Any, NoReturn

from jobboard._context import Suspended
from jobboard._core.endings import Abandon, Ending
from jobboard._core.posts import NewJob
from jobboard._core.workflows import Continue
from jobboard._members import Call, Member
from jobboard._replay.branch import Branch
from jobboard._rules import Exceptions, StepOptions
from jobboard._tasks.run_state import RunState
from jobboard._workflows import step_results
from jobboard._workflows.branches import Branches
from jobboard._workflows.holds import HoldJob
from jobboard._workflows.journal import Journal
from jobboard._workflows.open_steps import OpenSteps
from jobboard._workflows.requests import Requests
from jobboard._workflows.running_step import running_step
from jobboard._workflows.step import StepCall
from jobboard._workflows.suspender import Suspender
from jobboard._workflows.waiting import Waiting
from jobboard.errors import InvalidArgument, TooLarge
from jobboard.models import Step


def _form(options: StepOptions) -> tuple[object, ...]:
    return *options, *map(type, options.values())


class Workflow:
    #: What `continue_with` has made of its arguments.
    _successor: NewJob | None = None

    def __init__(self, state: RunState, steps: OpenSteps, journal: Journal) -> None:
        self._state = state
        self._steps = steps
        self.job = state.job
        self.journal = journal
        self._versions = self.journal.replay.versions
        self._branches = Branches(state.thread, state.tasks, state.older_threads)
        self.suspender = Suspender(state, steps, self.journal, self._branches)
        self.waiting = Waiting(self.suspender)
        self._version_lock = threading.Lock()
        #: How many requests the task has got, by their names.
        self.request_counts: dict[str, int] = {}
        #: The last options of each form that a step has accepted. A recorded step has no use for them but to check them.
        self._valid_options: dict[tuple[object, ...], StepOptions] = {}

    def _step_call(
        self, name: str, function: Callable[[], Any], returns: Any, keep_on: Exceptions, options: StepOptions
    ) -> StepCall:
        step = StepCall(self._state, self.journal, self._branches, self._steps, name)
        step.configure(function, returns, keep_on, options)
        if options:
            self._valid_options[_form(options)] = options
        return step

    def _done_step(
        self, name: str, function: Callable[[], Any], returns: Any, keep_on: Exceptions, options: StepOptions
    ) -> Step | None:
        if options and self._valid_options.get(_form(options)) != options:
            return None
        is_plain = returns is None and not (keep_on or self._state.rules.convert) and callable(function)
        return self.waiting.shortcut.step(name) if is_plain else None

    def _would_skip(self, step: StepCall) -> bool:
        return bool(self.job.steps) and not step.is_nested and self.journal.apply(self.journal.replay.would_skip)

    def step(self, name: str, function: Callable[[], Any], *options: Any) -> Any:
        if (done := self._done_step(name, function, *options)) is not None:
            return step_results.plain(done, self._state.app)
        while True:
            with self._step_call(name, function, *options) as step:
                if step.is_due:
                    self._state.check_transaction(f"the step {name!r}", "put atomic() inside the step")
                    if self._would_skip(step):
                        self.waiting.let_threads_replay(step.branch)
                    step.prepare()
                    with step.observing():
                        result = step.call(function)
                    step.record(result)
                if not (step.pause or step.gate):
                    return step.result()
            if step.gate is not None:
                self.waiting.pass_gate(step.gate, step.branch)
            else:
                self.waiting.wait(Requests.pause, step.pause)

    async def astep(self, name: str, function: Callable[[], Any], *options: Any) -> Any:
        if (done := self._done_step(name, function, *options)) is not None:
            return step_results.plain(done, self._state.app)
        import asyncio

        while True:
            with self._step_call(name, function, *options) as step:
                step.is_dropped = self._steps.is_racing(asyncio.current_task())
                if step.is_due:
                    self._state.check_transaction(f"the step {name!r}", "put atomic() inside the step")
                    if self._would_skip(step) and self._branches.has_company(step.branch):
                        await self.waiting.parking().replayed(by_all=True)
                    if not step.is_nested:
                        await self.waiting.after_replay(step.branch)
                    step.task = asyncio.current_task()
                    if step.may_block:
                        await asyncio.to_thread(step.prepare)
                    else:
                        step.prepare()
                    with step.observing():
                        result = await step.acall(function)
                    # The work is done, so a cancel must not keep it from being recorded.
                    await asyncio.shield(step.start_recording(result))
            if step.gate is not None:
                await self.waiting.parking().passed(step.gate)
            elif step.pause is not None:
                try:
                    await self.waiting.await_(Requests.pause, step.pause)
                except asyncio.CancelledError:
                    # After the task has returned, it is the worker that cancels waits.
                    step.is_dropped |= not self._state.has_returned
                    raise
            else:
                break
        if not step.is_nested:
            await self.waiting.turn_of(name, step.branch)
        return step.result()

    def version(self, name: str) -> bool:
        step = self.waiting.checked(self.journal.apply, self._versions.ask, name)
        branch = self._branches.current()
        if self._versions.find(step) is None:
            if self._versions.has_passed(branch):
                self.waiting.let_threads_replay(branch)
            self.waiting.blocking(self._record_version, step, branch)
        return self.journal.apply(self.journal.replay.answer, step)

    async def aversion(self, name: str) -> bool:
        step = self.waiting.checked(self.journal.apply, self._versions.ask, name)
        branch = self._branches.current()
        is_nested = running_step.get() is not None
        if self._versions.find(step) is None:
            if self._versions.has_passed(branch) and self._branches.has_company(branch):
                await self.waiting.parking().replayed(by_all=True)
            await self.waiting.aside(self._record_version, step, branch)
        is_new = self.journal.apply(self.journal.replay.answer, step)
        # A false answer was recorded after the steps that follow it.
        if is_new and not is_nested:
            await self.waiting.turn_of(step, branch)
        return is_new

    def _record_version(self, step: str, branch: Branch) -> None:
        """The first branch decides for all."""
        state = self._state
        journal = self.journal
        if state.is_suspending and running_step.get() is None:
            raise Suspended
        self.waiting.check_claim(step)
        answer = not self._versions.has_passed(branch)
        with state.finals.marking(TooLarge), self._version_lock:
            if self._versions.find(step) is None:
                try:
                    journal.admit_result(step)
                    if running_step.get() is not None:
                        journal.mark_as_inner(step)
                    # The duration says that the job's inner steps are marked from here on.
                    journal.store(step, "done", answer, duration=0.002)
                finally:
                    journal.apply(journal.history.room.release, step)

    def continue_with(self, args: tuple[Any, ...], kwargs: dict[str, Any], *, has_follow_ups: bool) -> NoReturn:
        state = self._state
        self.waiting.check_outside_step("continue")
        with state.finals.marking((InvalidArgument, TooLarge, TypeError)):
            if has_follow_ups:
                raise InvalidArgument("continue_with would drop the follow-ups of this run; post them in a step instead")
            if (task := state.app._task_of(self.job)) is None and args:
                raise TypeError(f"{self.job.name} has no task, so continue_with takes only keywords")
            successor = NewJob(self.job.name, kwargs) if task is None else task.job(*args, **kwargs)
        if self.journal.replay.restart() or self._reason_not_to_end(is_complete=False):
            # Another thread may have received one of those signals in an earlier run, or be about to ask for its steps.
            self.waiting.let_threads_replay(self._branches.current())
        if not state.is_suspending:
            self._successor = successor
            state.is_suspending = True
        raise Suspended

    def _reason_not_to_end(self, *, is_complete: bool) -> str | None:
        with self.journal.lock:
            return self.journal.replay.reason_not_to_end(is_complete=is_complete)

    def check_end(self) -> None:
        """When the task has returned. Unwinds the run if its job must be held instead of being completed."""
        if (reason := self._reason_not_to_end(is_complete=True)) is not None:
            self._state.hold(reason)

    def winner(self, members: tuple[Member, ...], results: list[Any]) -> tuple[int, Any]:
        index, value = results
        return index, self.loaded([member.job], [value])[0] if isinstance(member := members[index], Call) else value

    def loaded(self, jobs: list[NewJob], results: list[Any]) -> list[Any]:
        """The results of children, as their tasks' annotations say."""
        try:
            return [self._state.app._result_of(job, plain) for job, plain in zip(jobs, results, strict=True)]
        except InvalidArgument as error:
            self._state.hold(str(error))

    def interruption(self) -> Ending:
        """The ending of a run that `Suspended` has unwound."""
        if (reason := self._state.hold_reason or self.journal.replay.reason_to_hold()) is not None:
            return HoldJob(self.job, reason)
        # A gate may have opened just as the run was unwound.
        if self._state.is_leaving or any(wait.kind == "gate" for wait in self.journal.replay.awaited):
            return Abandon(self.job, unstarted=True)
        if self._successor is None:
            return self.suspender.ending()
        if (reason := self._reason_not_to_end(is_complete=False)) is not None:
            return HoldJob(self.job, reason)
        return Continue(self.job, self._successor._details, self.journal.replay.restart())
