"""How a thread or a coroutine goes through a wait, and gets its turn for a step."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from jobboard._context import Suspended
from jobboard._replay.branch import Asking, Branch
from jobboard._replay.history import value_of
from jobboard._replay.wait import Wait
from jobboard._tasks.run_state import in_thread
from jobboard._workflows.requests import Requests
from jobboard._workflows.running_step import running_step
from jobboard._workflows.shortcut import Shortcut
from jobboard._workflows.suspender import Suspender
from jobboard._workflows.waiting_threads import WaitingThreads
from jobboard.errors import ClaimLost, Forgotten, InvalidArgument, TooLarge

if TYPE_CHECKING:
    from jobboard._workflows.parking import Parking

#: What a wait may raise that a retry would not cure.
_MISTAKES = (InvalidArgument, TooLarge, Forgotten)
#: A method of `Requests`.
_Request = Callable[..., Wait | None]


class Waiting:
    def __init__(self, suspender: Suspender) -> None:
        self._suspender = suspender
        self._state = suspender.state
        self._journal = suspender.journal
        self._branches = suspender.branches
        self._requests = Requests(self._state, self._journal)
        self.shortcut = Shortcut(self._state, self._journal, self._branches)
        self.threads = WaitingThreads(suspender)
        self._parkings: dict[object, Parking] = {}

    def parking(self) -> Parking:
        """For the running event loop."""
        if (parking := self._parkings.get(loop := sys.modules["asyncio"].get_running_loop())) is None:
            from jobboard._workflows.parking import Parking

            parking = self._parkings[loop] = Parking(self._suspender)
        return parking

    def checked(self, call: Callable[..., Any], *arguments: Any) -> Any:
        """Cheaper than `marking`, which counts in a long replay."""
        try:
            return call(*arguments)
        except _MISTAKES as error:
            self._state.finals.mark(error)
            raise

    def check_outside_step(self, what: str) -> None:
        if self._state.is_suspending:
            raise Suspended
        if (step := running_step.get()) is not None:
            problem = f"a job can't {what} inside the step {step.name!r}, whose work would be repeated; {what} after"
            raise self._state.finals.mark(InvalidArgument(problem))
        if self._state.rules.at_most_once:
            advice = "set it on a task that does only the work that must not repeat, and call that as a child"
            problem = f"a task with at_most_once can't {what}, which would start it again; {advice}"
            raise self._state.finals.mark(InvalidArgument(problem))

    def check_claim(self, name: str) -> None:
        if (self._state.is_lost or self._state.has_failed) and not self._state.is_suspending:
            raise ClaimLost(f"the step {name!r} was not started, since the job's claim or run has ended")

    def _ask(self, request: _Request, arguments: tuple[Any, ...], branch: Branch, *, may_defer: bool) -> Wait | None:
        self.check_outside_step("wait")
        self._state.note_request(arguments[0])
        asking = Asking(branch, self._branches.has_company(branch), may_defer)
        wait: Wait | None = self.checked(request, self._requests, asking, *arguments)
        if self._state.deadlines.is_used:
            self._state.deadlines.restart()
        self._journal.note_place(self._branches, branch)
        return wait

    def _prepare(self, wait: Wait) -> None:
        if wait.pending:
            self.check_claim(wait.names[0])
        if wait.new:
            self.checked(self._journal.admit_wait, wait)

    def _time_to_linger(self, wait: Wait, branch: Branch) -> float:
        state = self._state
        # Each run has the whole time limit, and the task may need that.
        is_free = state.has_free_slot() and not (state.rules.timeout or state.job.max_run or self._branches.has_company(branch))
        return self._suspender.poller.time_to_linger(wait) if is_free else 0

    def wait(self, request: _Request, *arguments: Any) -> list[Any]:
        if (done := self.shortcut.wait(request, arguments)) is not None:
            return [value_of(done)]
        branch = self._branches.current()
        # A plain call in a coroutine must not block the event loop.
        may_block = not branch.is_coroutine
        if (wait := self._ask(request, arguments, branch, may_defer=may_block)) is None:
            self.threads.let_others_replay()
            wait = self._ask(request, arguments, branch, may_defer=False)
            assert wait is not None
        self.blocking(self._prepare, wait)
        if wait.new and may_block and (seconds := self._time_to_linger(wait, branch)):
            self._suspender.poller.linger(wait, seconds)
        if wait.pending and may_block:
            self.threads.wait(wait)
            self._suspender.note_waking()
        elif wait.pending:
            self._suspender.suspend(wait)
            raise Suspended
        if wait.has_references:
            self.blocking(self.checked, self._journal.resolve, wait)
        return self._results(wait, branch)

    async def await_(self, request: _Request, *arguments: Any) -> list[Any]:
        if (done := self.shortcut.wait(request, arguments)) is not None:
            return [value_of(done)]
        branch = self._branches.current()
        if (wait := self._ask(request, arguments, branch, may_defer=True)) is None:
            await self.parking().replayed(by_all=True)
            wait = self._ask(request, arguments, branch, may_defer=False)
            assert wait is not None
        if wait.new:
            await self._after_deferred()
        if self._journal.may_block(wait):
            await self.after_replay(branch)
            await self.aside(self._prepare, wait)
        else:
            self._prepare(wait)
        if wait.new and (seconds := self._time_to_linger(wait, branch)):
            await self.aside(self._suspender.poller.linger, wait, seconds)
        was_pending = bool(wait.pending)
        if was_pending or self._state.is_suspending or self._branches.has_company(branch):
            await self.parking().turn_of(wait)
        if was_pending:
            self._suspender.note_waking()
        if wait.has_references:
            await self.aside(self.checked, self._journal.resolve, wait)
        return self._results(wait, branch)

    def pass_gate(self, gate: Wait, branch: Branch) -> None:
        if branch.is_coroutine:
            self._suspender.suspend(gate)
            raise Suspended
        self.threads.wait(gate)

    def _results(self, wait: Wait, branch: Branch) -> list[Any]:
        # The branch could do nothing with a signal now, and `continue_with` gives back only those that were not received.
        if self._state.is_suspending:
            raise Suspended
        if self._state.deadlines.is_used:
            self._state.deadlines.restart()
        self._journal.note_given(wait.deciding, self._branches, branch)
        results: list[Any] = self.checked(self._journal.apply, wait.results)
        return results

    def blocking(self, call: Callable[..., Any], *arguments: Any) -> Any:
        """However long the cluster takes to answer, no other branch suspends the job meanwhile."""
        self._suspender.requests.add(token := object())
        try:
            return call(*arguments)
        finally:
            self._suspender.requests.discard(token)
            self._branches.active = time.monotonic()

    async def aside(self, call: Callable[..., Any], *arguments: Any) -> Any:
        """Calls it in a thread. No other branch gets a step meanwhile, and so none overtakes this one."""
        self._suspender.preparing += 1
        try:
            return await in_thread(call, *arguments)
        finally:
            self._suspender.preparing -= 1
            self.parking().wake()

    async def after_replay(self, branch: Branch) -> None:
        """New work waits, since an earlier run may have cancelled its branch, as this run is about to."""
        if self._state.job.steps and self._branches.has_company(branch) and (parking := self.parking()).is_replaying:
            await parking.replayed()
        await self._after_deferred()

    async def _after_deferred(self) -> None:
        """A wait that was deferred may turn out to be a mismatch, after which nothing new begins."""
        if self._parkings and (parking := self.parking()).has_deferred:
            await parking.replayed(by_all=True)
            if self._state.is_suspending:
                raise Suspended

    async def turn_of(self, name: str, branch: Branch) -> None:
        if not self._state.is_suspending and self._branches.has_company(branch):
            await self.parking().turn_of(name)

    def let_threads_replay(self, branch: Branch) -> None:
        if not branch.is_coroutine:
            self.threads.let_others_replay()
