"""How the claim ends when a task raises an exception."""

from __future__ import annotations

from collections.abc import Iterable
from types import TracebackType

from jobboard import _integrations
from jobboard._context import Failure, Reject, Retry
from jobboard._core import failure_texts
from jobboard._core.calls import TRANSIENT
from jobboard._core.endings import Abandon, Ending, Trash
from jobboard._replay.final_errors import is_group, summary, with_members
from jobboard._worker import stacks, workflows
from jobboard._worker.logs import log
from jobboard._workflows.context import Context
from jobboard._workflows.holds import HoldJob, reason_to_hold
from jobboard.errors import ClaimLost


def cause_of(raised: BaseException, wrappers: object = None) -> tuple[BaseException, TracebackType | None]:
    """What to record for a failure, and its frames without the worker's and those with the globals `wrappers`."""
    cause = raised.__cause__ or raised.__context__ or raised if isinstance(raised, Retry) else raised
    frames = cause.__traceback__
    while frames is not None and (stacks.is_ours(frames.tb_frame) or frames.tb_frame.f_globals is wrappers):
        frames = frames.tb_next
    return cause, frames


def warn_of_swallowed(context: Context, passed: Iterable[BaseException]) -> None:
    """A broad `except` in the task would hide them, and the work that they have prevented."""
    for text in sorted(context._state.finals.difference(map(summary, passed))):
        log.warning("%s %s has caught an error that would have trashed it: %s", context.job.name, context.job.uuid, text)


def _suspension(context: Context, errors: list[BaseException]) -> Ending:
    """Other errors may come from the unwinding itself. A real one comes again in a later run."""
    job = context.job
    warn_of_swallowed(context, errors)
    for error in errors:
        if isinstance(error, Exception):
            log.warning("%s %s is suspended, although it has raised meanwhile: %s", job.name, job.uuid, summary(error))
    if isinstance(ending := context._workflow.interruption(), HoldJob):
        if context._state.rules.at_most_once:
            log.error("%s %s goes to the trash, since at_most_once forbids holding it: %s", job.name, job.uuid, ending.reason)
            return Trash(job, ending.reason)
        log.warning("%s %s is held: %s", job.name, job.uuid, ending.reason)
    else:
        log.debug("%s %s is suspended", job.name, job.uuid)
    return ending


def ending_for(context: Context, error: BaseException) -> Ending:
    job, state = context.job, context._state
    # A TaskGroup wraps what its tasks raise.
    errors = [each for each in with_members(error) if not is_group(each)]
    if state.is_suspending:
        return _suspension(context, errors)
    if (hold_reason := reason_to_hold(state, error)) is not None:
        log.warning("%s %s is held: %s", job.name, job.uuid, hold_reason)
        return HoldJob(job, hold_reason)
    if state.fatal is not None and not isinstance(error, Failure):
        error, errors = state.fatal, [state.fatal]
    if errors and all(isinstance(each, Retry) for each in errors):
        error = errors[0]
    raised = (error.__cause__ or error) if isinstance(error, Failure) else error
    warn_of_swallowed(context, with_members(raised))
    if isinstance(error, Retry) and not (error.failure or state.rules.at_most_once):
        if state.misfit is None or state.count_misfit():
            return Abandon(job, delay=error.delay)
        error = Reject(state.misfit)
    if not isinstance(error, Exception) and state.is_lost:
        log.warning("%s %s was cancelled, since its claim has ended", job.name, job.uuid)
        return Abandon(job)
    workflows.report_unhandled(context, error)
    # Any job of the batch may be the cause.
    may_reject = len(context.jobs) == 1
    if isinstance(error, Reject) and may_reject:
        reason = summary(error).partition(": ")[2].strip()
        if error.__cause__ is not None:
            _integrations.record_failure(job, error)
        log.warning("%s %s was rejected: %s", job.name, job.uuid, reason)
        return Trash(job, reason or None)
    retry = raised if isinstance(raised, Retry) else None
    cause, frames = cause_of(raised)
    # An outage is not the task's fault, and the claim may have survived it.
    is_cut_off = isinstance(raised, (ClaimLost, *TRANSIENT)) and state.is_lost
    is_rejected = may_reject and retry is None and not is_cut_off and state.rules.rejects(raised)
    _integrations.record_failure(job, cause)
    if isinstance(error, Failure):
        text = str(error)
    else:
        text = failure_texts.of_error(cause, frames)
        if retry is not None and state.rules.at_most_once:
            text += "the task has raised Retry, but at_most_once forbids another run"
        fate = "goes to the trash without a retry" if is_rejected else state.fate()
        if (state.is_lost or state.has_met_loss) and all(isinstance(each, ClaimLost) for each in errors):
            log.warning("%s %s has lost its claim, so this doesn't count as a failure: %s", job.name, job.uuid, errors[0])
        else:
            log.error("%s %s failed and %s", job.name, job.uuid, fate, exc_info=(type(cause), cause, frames))
    if is_rejected:
        return Trash(job, text)
    delay = None if retry is None else retry.delay
    return Abandon(job, failure=text, delay=state.rules.delay(state.failures, cause) if delay is None else delay)
