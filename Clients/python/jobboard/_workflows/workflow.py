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
from jobboard._tasks.checkpoint import warn_of_transaction
from jobboard._tasks.run_state import RunState
from jobboard._workflows.branches import Branches
from jobboard._workflows.holds import HoldJob
from jobboard._workflows.journal import Journal
from jobboard._workflows.open_steps import OpenSteps
from jobboard._workflows.requests import Requests
from jobboard._workflows.running_step import current_step
from jobboard._workflows.step import StepCall
from jobboard._workflows.suspender import Suspender
from jobboard._workflows.waiting import Waiting
from jobboard.errors import InvalidArgument, TooLarge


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

    def _step_call(
        self, name: str, function: Callable[[], Any], returns: Any, keep_on: Exceptions, options: StepOptions
    ) -> StepCall:
        step = StepCall(self._state, self.journal, self._branches, self._steps.calls, name)
        step.configure(function, returns, keep_on, options)
        return step

    def step(self, name: str, function: Callable[[], Any], *options: Any) -> Any:
        while True:
            with self._step_call(name, function, *options) as step:
                if step.is_due:
                    step.prepare()
                    step.record(step.call(function))
                    warn_of_transaction(self.job)
                if not (step.pause or step.gate):
                    return step.result()
            if step.gate is not None:
                self.waiting.pass_gate(step.gate, step.branch)
            else:
                self.waiting.wait(Requests.pause, step.pause)

    async def astep(self, name: str, function: Callable[[], Any], *options: Any) -> Any:
        import asyncio

        while True:
            with self._step_call(name, function, *options) as step:
                if step.is_due:
                    if not step.is_nested:
                        await self.waiting.after_replay(step.branch)
                    step.task = asyncio.current_task()
                    if step.may_block:
                        await asyncio.to_thread(step.prepare)
                    else:
                        step.prepare()
                    result = await step.acall(function)
                    # The work is done, so a cancel must not keep it from being recorded.
                    await asyncio.shield(step.start_recording(result))
            if step.gate is not None:
                await self.waiting.parking().passed(step.gate)
            elif step.pause is not None:
                await self.waiting.await_(Requests.pause, step.pause)
            else:
                break
        if not step.is_nested:
            await self.waiting.turn_of(name, step.branch)
        return step.result()

    def version(self, name: str) -> bool:
        step = self.waiting.checked(self.journal.apply, self._versions.ask, name)
        branch = self._branches.current()
        if (found := self._versions.find(step)) is not None:
            return found
        if self._versions.has_passed(branch):
            self.waiting.let_threads_replay(branch)
        return bool(self.waiting.blocking(self._record_version, step, branch))

    async def aversion(self, name: str) -> bool:
        step = self.waiting.checked(self.journal.apply, self._versions.ask, name)
        branch = self._branches.current()
        is_nested = current_step(self._state) is not None
        if (found := self._versions.find(step)) is None:
            if self._versions.has_passed(branch) and self._branches.has_company(branch):
                await self.waiting.parking().replayed(by_all=True)
            found = await self.waiting.aside(self._record_version, step, branch)
        # A false answer was recorded after the steps that follow it.
        if found and not is_nested:
            await self.waiting.turn_of(step, branch)
        return bool(found)

    def _record_version(self, step: str, branch: Branch) -> bool:
        """The first branch decides for all."""
        state = self._state
        journal = self.journal
        if state.is_suspending and current_step(state) is None:
            raise Suspended
        self.waiting.check_claim(step)
        answer = not self._versions.has_passed(branch)
        with state.finals.marking(TooLarge), self._version_lock:
            if self._versions.find(step) is None:
                try:
                    journal.admit_result(step)
                    journal.store(step, "done", answer)
                finally:
                    journal.apply(journal.history.room.release, step)
        return bool(self._versions.find(step))

    def continue_with(self, args: tuple[Any, ...], kwargs: dict[str, Any], *, has_follow_ups: bool) -> NoReturn:
        state = self._state
        self.waiting.check_outside_step("continue")
        with state.finals.marking((InvalidArgument, TooLarge, TypeError)):
            if has_follow_ups:
                raise InvalidArgument("continue_with would drop the follow-ups of this run; post them in a step instead")
            if (task := state.app._task_of(self.job)) is None and args:
                raise TypeError(f"{self.job.name} has no task, so continue_with takes only keywords")
            successor = NewJob(self.job.name, kwargs) if task is None else task.job(*args, **kwargs)
        if self.journal.replay.restart():
            # Another thread may have received one of those signals in an earlier run.
            self.waiting.let_threads_replay(self._branches.current())
        if not state.is_suspending:
            self._successor = successor
            state.is_suspending = True
        raise Suspended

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
        return Continue(self.job, self._successor._details, self.journal.replay.restart())
