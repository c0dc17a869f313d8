"""The ending for a job that this code can't go on with, and the errors that lead to it."""

from __future__ import annotations

from jobboard._context import Reject, Retry
from jobboard._core import values
from jobboard._core.endings import Ending
from jobboard._core.steps import NewStep
from jobboard._replay.final_errors import is_refusal, summary, with_causes, with_members
from jobboard._replay.history import MARK, lacks_mark
from jobboard._tasks.run_state import RunState
from jobboard.models import Claim, Job


class HoldJob(Ending):
    """Ends a claim without a failure. The job is offered again with a backoff."""

    _fits_finish = False

    def __init__(self, claim: Claim | Job, reason: str) -> None:
        self.reason = reason
        steps = values.encode_array([NewStep(MARK, True)._item]) if isinstance(claim, Job) and lacks_mark(claim) else None
        super().__init__(claim, "record", {"strict": True, "hold": values.failure_text(reason)}, {"steps": steps})


def reason_to_hold(state: RunState, error: BaseException) -> str | None:
    """For the error that has ended a run. None if it counts against the job, as most do."""
    if state.rules.at_most_once or any(isinstance(each, Reject | Retry) for each in with_members(error)):
        return None
    reason = _reason(state, error)
    return None if reason is None or state.is_lost else reason


def _reason(state: RunState, error: BaseException) -> str | None:
    if (refusal := next(filter(is_refusal, with_causes(error)), None)) is not None and state.has_steps:
        return str(refusal)
    if state.failed_step is None or not state.has_unrecorded_errors:
        return None
    fact = f"the step {state.failed_step!r} has failed, and the job's code may still expect the original exception"
    return f"{fact}; deploy code that catches StepFailed and reads its details, or cancel the job. It raised {summary(error)}"
