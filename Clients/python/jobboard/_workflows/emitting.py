"""Decides what becomes of a value or a log line: which step it belongs to, and whether it is sent at all."""

from __future__ import annotations

import threading

from jobboard._core.output import LOG
from jobboard._core.running import running
from jobboard._tasks.run_state import RunState
from jobboard._workflows.running_step import RunningStep, running_step
from jobboard._workflows.workflow import Workflow


def _step_of(workflow: Workflow | None) -> RunningStep | None:
    """A thread without the run's context works for the only open step, unless it or that step's thread is a parallel branch."""
    if (step := running_step.get()) is not None or workflow is None or running.get() is not None:
        return step
    steps = [step for step in workflow.suspender.steps.open() if step.is_running]
    outer = [step.branch for step in steps if not step.is_nested]
    is_helper = len(outer) == 1 and (outer[0].is_handler or outer[0].is_coroutine)
    return steps[-1] if is_helper and threading.current_thread() not in workflow.suspender.branches.threads else None


def before_checkpoint(state: RunState, workflow: Workflow | None) -> None:
    """The next run goes on from here. But after a checkpoint inside a step, it repeats the code before that step."""
    if state.output is not None and _step_of(workflow) is None:
        if state.output.emitters:
            state.note_uncountable("save a checkpoint after it has emitted outside steps; emit in a step")
        state.output.finalize()


def emit(state: RunState, workflow: Workflow | None, topic: str, text: bytes) -> None:
    if state.is_check or state.is_lost:
        return
    step = _step_of(workflow)
    if topic == LOG:
        state.open_output().add(topic, text, None if step is None else step.name)
    elif step is not None:
        state.open_output().add(topic, text, step.name, lambda: step.is_running)
    # The next run isn't unwound at this point, so it would skip another value in place of this one.
    elif not state.is_suspending:
        output, thread = state.open_output(), threading.current_thread()
        # Threads run in another order each time, which defeats the counts.
        if output.emitters.get(topic, thread) is not thread and state.is_workflow:
            state.note_uncountable(f"emit to {topic!r} from two threads outside steps; emit in a step, or use a topic each")
        output.add_outside_steps(topic, text)
