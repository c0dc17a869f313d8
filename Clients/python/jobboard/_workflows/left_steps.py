"""The steps that a task leaves behind when it returns, in threads or asyncio tasks. Its job isn't complete without them."""

from __future__ import annotations

import time
from collections.abc import Iterator

from jobboard._context import Suspended
from jobboard._core.calls import log
from jobboard._replay.wait import Wait
from jobboard._workflows.step import StepCall
from jobboard._workflows.suspender import Suspender
from jobboard.errors import ClaimLost

#: Seconds between two looks, in which a branch can also begin its next step.
_PAUSE = 0.02
#: Seconds after which the wait is logged.
_QUIET_WAIT = 5


def ended(run: Suspender) -> set[StepCall]:
    """When the task returns: the steps whose outcome it could have seen."""
    return {step for step in list(run.steps.calls.values()) if step.has_outcome}


def awaiting(run: Suspender, seen: set[StepCall]) -> Iterator[float]:
    """Yields pauses until the other steps have ended, and then raises what the task would have got from them."""
    state = run.state
    if state.is_suspending or state.is_check:
        return
    warn_at = time.monotonic() + _QUIET_WAIT
    known: list[StepCall] = []
    while True:
        steps = [step for step in list(run.steps.calls.values()) if not (step in seen or step.is_nested or step.is_unwanted)]
        names = [step.name for step in steps if step.is_open]
        if state.is_suspending:
            raise Suspended
        if not names and steps == known:
            break
        if state.is_lost:
            raise ClaimLost("the task has returned, but the job's claim has ended before its steps")
        if names and time.monotonic() > warn_at:
            warn_at = float("inf")
            text = "%s %s has returned, but waits for its open steps: %s; cancel those that it doesn't need, or set a timeout"
            log.warning(text, state.job.name, state.job.uuid, ", ".join(map(repr, names[:5])))
        known = [] if names else steps
        yield _PAUSE
    for step in steps:
        step.check_outcome()
    if pauses := [step.pause for step in steps if step.pause]:
        run.suspend(*(Wait(run.journal.history, "sleep", [pause], []) for pause in pauses))
        raise Suspended
