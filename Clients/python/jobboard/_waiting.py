"""How a thread or a coroutine goes through a wait, and gets its turn for a step."""

from __future__ import annotations

import functools
import sys
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from jobboard._askers import Asker
from jobboard._matching import Asking
from jobboard._run_state import RunState, in_thread
from jobboard._step import current_step
from jobboard._wait import Wait
from jobboard._waiting_threads import WaitingThreads
from jobboard._waits import Suspended, Waits
from jobboard.errors import ClaimLost, Forgotten, InvalidArgument, TooLarge

if TYPE_CHECKING:
    from jobboard._parking import Parking

#: What a wait may raise that a retry would not cure.
_MISTAKES = (InvalidArgument, TooLarge, Forgotten)
MakeWait = Callable[[Waits, Asking], Wait | None]


class Waiting(RunState):
    @functools.cached_property
    def _waiting_threads(self) -> WaitingThreads:
        threads: WaitingThreads = vars(self).setdefault("_waiting_threads", WaitingThreads(self))
        return threads

    def _parking(self) -> Parking:
        """For the running event loop."""
        from jobboard._parking import Parking

        parkings, loop = vars(self).setdefault("_parkings", {}), sys.modules["asyncio"].get_running_loop()
        parking: Parking = parkings.get(loop) or parkings.setdefault(loop, Parking(self))
        return parking

    def _checked(self, call: Callable[..., Any], *arguments: Any) -> Any:
        """Cheaper than `marking`, which counts in a long replay."""
        try:
            return call(*arguments)
        except _MISTAKES as error:
            self._finals.mark(error)
            raise

    def _check_outside_step(self, what: str) -> None:
        if self._is_suspending:
            raise Suspended
        if (step := current_step(self)) is not None:
            problem = f"a job can't {what} inside the step {step.name!r}, whose work would be repeated; {what} after"
            raise self._finals.mark(InvalidArgument(problem))

    def _begin_wait(self, make: MakeWait, asker: Asker, *, may_defer: bool) -> Wait | None:
        self._check_outside_step("wait")
        is_ordered = asker.loop is not None and self._journal.is_format_5
        asking = Asking(asker, self._askers.has_company(asker), is_ordered, may_defer and not is_ordered)
        wait: Wait | None = self._checked(make, self._waiting_steps, asking)
        return wait

    def _check_claim(self, name: str) -> None:
        if (self.lost or self._has_failed) and not self._is_suspending:
            raise ClaimLost(f"the step {name!r} was not started, since the job's claim or run has ended")

    def _prepare(self, wait: Wait) -> None:
        if wait.pending:
            self._check_claim(wait.names[0])
        if wait.new:
            self._begin_work()
            self._checked(wait.prepare)

    def _time_to_linger(self, wait: Wait, asker: Asker) -> float:
        # Each run has the whole time limit, and the task may need that.
        is_free = self._has_free_slot() and not (self._rules.timeout or self.job.max_run or self._askers.has_company(asker))
        return self._poller.time_to_linger(wait) if is_free else 0

    def _wait(self, make: MakeWait) -> list[Any]:
        # A plain call in a coroutine must not block the event loop.
        may_block = (asker := self._askers.current()).loop is None
        if (wait := self._begin_wait(make, asker, may_defer=may_block)) is None:
            self._waiting_threads.let_others_replay()
            wait = self._begin_wait(make, asker, may_defer=False)
            assert wait is not None
        self._blocking(self._prepare, wait)
        if wait.new and may_block and (seconds := self._time_to_linger(wait, asker)):
            self._poller.linger(wait, seconds)
        if wait.pending and may_block:
            self._waiting_threads.wait(wait)
        elif wait.pending:
            self._waiting_steps.awaited[wait] = None
            self._suspend()
            raise Suspended
        if wait.has_references:
            self._blocking(self._checked, wait.resolve)
        return self._results(wait)

    async def _await(self, make: MakeWait) -> list[Any]:
        asker = self._askers.current()
        if (wait := self._begin_wait(make, asker, may_defer=True)) is None:
            await self._parking().replayed(by_all=True)
            wait = self._begin_wait(make, asker, may_defer=False)
            assert wait is not None
        if wait.may_block:
            await self._after_replay(asker)
            await self._aside(self._prepare, wait)
        else:
            self._prepare(wait)
        if wait.new and (seconds := self._time_to_linger(wait, asker)):
            await self._aside(self._poller.linger, wait, seconds)
        if wait.pending or self._is_suspending or self._askers.has_company(asker):
            await self._parking().turn_of(wait)
        if wait.has_references:
            await self._aside(self._checked, wait.resolve)
        return self._results(wait)

    def _results(self, wait: Wait) -> list[Any]:
        # The branch could do nothing with a signal now, and `continue_with` gives back only those that were not received.
        if self._is_suspending:
            raise Suspended
        results: list[Any] = self._checked(wait.results)
        return results

    def _blocking(self, call: Callable[..., Any], *arguments: Any) -> Any:
        """However long the cluster takes to answer, no other branch suspends the job meanwhile."""
        self._requests.add(token := object())
        try:
            return call(*arguments)
        finally:
            self._requests.discard(token)
            self._askers.active = time.monotonic()

    async def _aside(self, call: Callable[..., Any], *arguments: Any) -> Any:
        """In a thread. No other branch gets a step meanwhile, and so none overtakes this one."""
        self._preparing += 1
        try:
            return await in_thread(call, *arguments)
        finally:
            self._preparing -= 1
            self._parking().wake()

    async def _after_replay(self, asker: Asker) -> None:
        """New work waits, since an earlier run may have cancelled its branch, as this one is about to."""
        if self.job.steps and self._askers.has_company(asker) and (parking := self._parking()).is_replaying:
            await parking.replayed()

    async def _turn_of(self, name: str, asker: Asker) -> None:
        if self._journal.is_format_5 and not self._is_suspending and self._askers.has_company(asker):
            await self._parking().turn_of(name)

    def _let_others_replay(self, asker: Asker) -> None:
        if asker.loop is None:
            self._waiting_threads.let_others_replay()
