"""What the worker says when a workflow's run ends: its unhandled errors, its lost signals, and the end of a cancelled run."""

from __future__ import annotations

import math
import threading
import time
from collections import deque
from collections.abc import Iterable, Mapping
from contextlib import suppress

from jobboard._client import Client
from jobboard._core import values, workflows
from jobboard._core.calls import TRANSIENT
from jobboard._core.endings import Consume, Ending
from jobboard._core.steps import NewStep
from jobboard._replay.final_errors import steps_behind
from jobboard._replay.history import MARK, lacks_mark
from jobboard._replay.room import Room
from jobboard._tasks.deadlines import Attempt
from jobboard._tasks.run_state import RunState
from jobboard._worker.logs import log
from jobboard._workflows import step_errors
from jobboard._workflows.context import Context
from jobboard._workflows.journal import new_step
from jobboard.errors import ClaimLost, JobboardError, JobFailed
from jobboard.models import Claim, Job, JobLink

_LOOP_ADVICE = "a loop keeps its signals with continue_with"


def report_unhandled(context: Context, error: BaseException) -> None:
    """Before the error fails or trashes the job."""
    if (names := steps_behind(error)) and not context._state.is_lost:
        client = context._state.client
        # The ending meets the same refusal.
        with suppress(JobboardError):
            context._state.insist(lambda: client._transport.run(workflows.record_unhandled(client._cluster, context.job, names)))


def unknown_outcome(state: RunState, attempts: Iterable[Attempt], kind: str, reason: str, stack: str) -> Ending:
    """Ends a run whose steps will not return. Each has failed once, and a later run goes on from that record."""
    job, message = state.job, f"outcome unknown: {reason}"
    steps: dict[str, NewStep] = {}
    error = step_errors.with_stack({"type": kind, "message": message}, stack, Room(job, len(job.steps)).used)
    for name, sleep, failures, rules in attempts:
        if sleep is None:
            steps[name] = new_step(name, "failed", error)
        else:
            cause = TimeoutError(message) if kind == "Timeout" else JobFailed(message)
            delay = 0 if "sleep" in state.skipped else (rules or state.rules).delay(failures, cause)
            steps[sleep] = step_errors.attempt(sleep, name, error, values.milliseconds(delay, "backoff"))
    mark = [NewStep(MARK, True)] if lacks_mark(job) else []
    return workflows.Suspend(job, list(steps), [*mark, *steps.values()], needs_all=False)


def note_timeout(context: Context) -> None:
    """A child is a step of its callers, whose `on_trash` jobs must wait for it."""

    def read_callers() -> None:
        link = context.job.called_by
        # The links can form a cycle if the id of a purged job is reused.
        seen: set[JobLink] = set()
        # If they can't be read, one may have such a job.
        with suppress(JobboardError):
            while link is not None and not (caller := context._state.client.using(board=link.board).get(link.uuid)).on_trash:
                seen.add(link)
                link = None if caller.called_by in seen else caller.called_by
        context._state.has_hook_above = link is not None

    context._state.has_timed_out = True
    if context.job.called_by is not None:
        context._state.has_hook_above = True
        with suppress(RuntimeError):
            threading.Thread(target=read_callers, name="jobboard-worker", daemon=True).start()


def delays_hook(context: Context) -> bool:
    """Whether reporting a timeout now could start an `on_trash` job beside a step, also through a retry or a cancel."""
    is_in_step = bool(context._state.threads or context._steps.open())
    return context._state.has_timed_out and (context._state.has_hook_above or (is_in_step and bool(context.job.on_trash)))


def has_unread_waits(context: Context) -> bool:
    """Whether the task has left a wait for a signal."""
    return bool(context.job.steps or context._is_workflow) and bool(context._workflow.journal.history.unread())


def return_unread(context: Context) -> None:
    """Before a consume. It unwinds the run if the job must be held instead."""
    journal = context._workflow.journal
    if not journal.history.order.pending.isdisjoint(journal.history.unread()):
        journal.refresh()
        context._workflow.check_end()
    journal.return_unread()


def note_lost_signals(context: Context, ending: Ending) -> None:
    """Prepares the warning for a run that completes its job."""
    if not (context.job.signals or context.job.steps or context._is_workflow):
        return
    history, problems = context._workflow.journal.history, []
    if history.inbox:
        problems.append(f"{_listed(each.name for each in history.inbox)} stayed in its inbox; {_LOOP_ADVICE}")
    steps = [step for name in history.unread() if (step := history.steps.get(name)) and step.state == "done"]
    if steps:
        advice = "the losers of first take none, and continue_with gives them back"
        problems.append(f"{_listed(step.signal or '' for step in steps)} went to a wait that the task had left; {advice}")
        ending._has_left_signals = any(step.name not in context._workflow.journal.returned for step in steps)
    ending._signal_warning = "; ".join(problems)


def _listed(names: Iterable[str]) -> str:
    return ", ".join(map(repr, list(dict.fromkeys(names))[:5]))


def warn_of_signals(ending: Ending) -> None:
    """After it has succeeded. The inbox may have gone to a successor, which only the answer of an exchange shows."""
    if ending._lost_signals == 0 and not ending._has_left_signals:
        return
    problem = ending._signal_warning or f"{ending._lost_signals} stayed in its inbox; {_LOOP_ADVICE}"
    log.warning("job %s is complete, but signals were not received: %s", ending.claim.uuid, problem)


class WindUps:
    """The cluster delays a cancelled job's `on_trash` and its restore until it hears that the run has ended."""

    def __init__(self, client: Client, ended: Iterable[Claim] = ()) -> None:
        self._client = client
        #: Each with the result that its run has returned all the same, if its caller should see that.
        self._jobs: deque[tuple[Job | Claim, bytes | None]] = deque((each, None) for each in ended)

    def add(self, job: object, ending: Ending) -> bool:
        """For a run that has ended without its claim. Returns whether the cluster may be waiting for it."""
        if not isinstance(job, Job):
            return False
        has_result = isinstance(ending, Consume) and job.called_by is not None
        self._jobs.append((job, ending._encoded["result"] or b"null" if has_result else None))
        return True

    def add_refused(self, endings: list[Ending], errors: Mapping[Ending, JobboardError], running: list[Job]) -> None:
        """`running`: the jobs that were reported although their handlers have not returned."""
        for ending in endings:
            is_lost = ending._is_unconfirmed or (errors and isinstance(errors.get(ending), ClaimLost))
            if is_lost and not any(ending.claim is job for job in running):
                self.add(ending.claim, ending)

    def send(self, deadline: float = math.inf) -> None:
        """The cluster waits only for a limited time, so it doesn't insist."""
        with suppress(IndexError):
            while time.monotonic() < deadline:
                job, result = self._jobs.popleft()
                try:
                    self._client._transport.run(workflows.wind_up(self._client._cluster, job, [], has_ended=True, result=result))
                except TRANSIENT:
                    self._jobs.clear()
                except JobboardError as error:
                    log.debug("the cluster was not waiting for the end of a run: %s", error)

    def send_later(self) -> None:
        with suppress(RuntimeError):
            threading.Thread(target=self.send, name="jobboard-worker", daemon=True).start()
