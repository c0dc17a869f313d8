"""Keeps a failed run claimed while its steps still work.

If one branch of a `gather` raises while another charges a card, the next run must not start before that charge is recorded.
"""

from __future__ import annotations

import time
from collections.abc import Iterator

from jobboard._context import Suspended
from jobboard._core.calls import log
from jobboard._core.running import running
from jobboard._tasks.run_state import RunState
from jobboard._workflows.running_step import running_step
from jobboard._workflows.step import StepCall

#: Seconds after a run's failure at which its open `astep`s are cancelled. They may be waiting for the part that has failed.
#: A step that the task has given up gets as long.
_STEP_GRACE = 60
#: Seconds after which it is logged that a failed run waits for steps.
_QUIET_WAIT = 5


class OpenSteps:
    #: The run has ended, and also waits for the steps that the task has given up.
    _awaits_all = False
    _has_named_steps = False

    def __init__(self, state: RunState) -> None:
        self._state = state
        #: The last call of each step that this run has begun.
        self.calls: dict[str, StepCall] = {}
        #: Those that have not ended with a record. No other can be open.
        self.unrecorded: dict[str, StepCall] = {}
        self._racers: set[object] = set()

    def is_racing(self, task: object) -> bool:
        """Whether an asyncio task has been seen under `asyncio.wait` or `as_completed`, whose losers are left on purpose."""
        for callback, _ in getattr(task, "_callbacks", None) or ():
            if getattr(callback, "__name__", None) in ("_on_completion", "_handle_completion"):
                self._racers.add(task)
        return task in self._racers

    def open(self) -> list[StepCall]:
        return [step for step in list(self.unrecorded.values()) if step.is_open]

    async def __aenter__(self) -> None:
        pass

    async def __aexit__(self, _: object, error: BaseException | None, __: object) -> None:
        """Keeps `Suspended` from a coroutine until the open steps have ended, since a `TaskGroup` cancels them."""
        state = self._state
        if isinstance(error, Suspended) and running_step.get() is None:
            import asyncio

            while self.is_any_awaited() and not state.is_lost:
                await asyncio.sleep(0.01)

    def check_storing(self) -> None:
        """Before progress or a checkpoint. What a task makes of being unwound must not reach the next run."""
        # Open steps go on, also in threads without their context.
        if self._state.is_suspending and running_step.get() is None and not (running.get() is None and self.open()):
            raise Suspended

    def is_recording(self) -> bool:
        """Whether the result of a coroutine that was cancelled is on its way."""
        return any(step.threads for step in list(self.calls.values()))

    def is_any_awaited(self) -> bool:
        return any(map(self._is_awaited, reversed(list(self.unrecorded.values()))))

    def _is_awaited(self, step: StepCall) -> bool:
        """A thread that the task has given up, as with `asyncio.wait_for`, may never end."""
        if not step.is_open or step.is_forgotten:
            return False
        if time.monotonic() > step.given_up + _STEP_GRACE and not self._awaits_all:
            step.is_forgotten = True
            text = "%s %s has given up the step %r, whose thread still runs after %d s; the next run may overlap with it"
            log.warning(text, self._state.job.name, self._state.job.uuid, step.name, _STEP_GRACE)
        return not step.is_forgotten

    def ending(self) -> Iterator[float]:
        """After an exception, yields pauses until the open steps have ended. The next run would do them a second time."""
        state = self._state
        state.has_failed = True
        began = time.monotonic()
        self._awaits_all = True
        while steps := [step for step in list(self.unrecorded.values()) if self._is_awaited(step)]:
            waited = time.monotonic() - began
            if waited > _QUIET_WAIT and not self._has_named_steps:
                self._has_named_steps = True
                text = "%s %s has ended, but stays claimed for its open steps: %s; the task's timeout limits that"
                log.warning(text, state.job.name, state.job.uuid, ", ".join(repr(step.name) for step in steps[:5]))
            for step in steps if state.is_lost or (waited > _STEP_GRACE and not state.is_suspending) else ():
                step.cancel()
            yield 0.02
