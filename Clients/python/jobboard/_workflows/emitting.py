"""Decides what becomes of a value or a log line: which step it belongs to, and whether it is sent at all."""

from __future__ import annotations

import threading

from jobboard._core.output import LOG
from jobboard._core.running import running
from jobboard._tasks.run_state import RunState
from jobboard._workflows.running_step import RunningStep, running_step
from jobboard._workflows.workflow import Workflow

_CHECKPOINT = "both emit and save a checkpoint outside steps; emit in a step"


def _step_of(workflow: Workflow | None) -> RunningStep | None:
    """A thread without the run's context works for the only open step, unless it or that step's thread is a parallel branch."""
    if (step := running_step.get()) is not None or workflow is None or running.get() is not None:
        return step
    steps = [step for step in workflow.suspender.steps.open() if step.is_running]
    outer = [step.branch for step in steps if not step.is_nested]
    is_helper = len(outer) == 1 and (outer[0].is_handler or outer[0].is_coroutine)
    return steps[-1] if is_helper and threading.current_thread() not in workflow.suspender.branches.threads else None


def before_checkpoint(state: RunState, workflow: Workflow | None) -> None:
    """A plain task goes on from here. A workflow may or may not, so it couldn't tell which values are new."""
    if _step_of(workflow) is None:
        state.has_saved_checkpoint = True
        if state.emitters:
            state.note_uncountable(_CHECKPOINT)
        if state.output is not None:
            state.output.finalize()


def _require_countable(state: RunState, topic: str) -> None:
    if state.has_saved_checkpoint:
        state.note_uncountable(_CHECKPOINT)
    # Threads run in another order each time.
    if state.emitters.setdefault(topic, thread := threading.current_thread()) is not thread:
        state.note_uncountable(f"emit to {topic!r} from two threads outside steps; emit in a step, or use a topic each")


def emit(state: RunState, workflow: Workflow | None, topic: str, text: bytes) -> None:
    step = _step_of(workflow)
    if step is None and topic != LOG and not state.is_suspending:
        _require_countable(state, topic)
    if state.is_check or state.is_lost:
        return
    if topic == LOG:
        state.open_output().add(topic, text, None if step is None else step.name)
    elif step is not None:
        state.open_output().add(topic, text, step.name, lambda: step.is_running)
    # The next run isn't unwound at this point, so it would skip another value in place of this one.
    elif not state.is_suspending:
        state.open_output().add_outside_steps(topic, text)
