"""Outcomes that the cluster refuses."""

from __future__ import annotations

import random

from jobboard._checkpoint import OUTCOME, STEPS
from jobboard._client import Client
from jobboard._context import Context
from jobboard._core import calls, values
from jobboard._core.endings import Abandon, Consume, Ending, Trash
from jobboard._core.posts import NewJob
from jobboard._core.workflows import Suspend
from jobboard._worker.logs import log
from jobboard.errors import ClaimLost, InvalidArgument, JobboardError, NotFound, QuotaExceeded, TooLarge

UNSTORED = "the task has run, but its outcome can't be stored"
#: Seconds until a job tries again to call children that were refused for now.
_POSTPONEMENT = 5


def timeout_text(seconds: float | None) -> str:
    return "TimeoutError: the task exceeded its timeout" + ("" if seconds is None else f" of {seconds:g} s")


def instead(client: Client, ending: Ending, error: JobboardError) -> Ending | None:
    """What to report after an ending has failed for good."""
    job, is_refused = ending.claim, ending._is_refused_by(error)
    if isinstance(error, ClaimLost | NotFound) and not is_refused:
        if isinstance(ending, Consume):
            log.warning("job %s finished after its claim had ended, and may run again: %s", job.uuid, error)
        return None
    if isinstance(ending, Suspend) and is_refused:
        return _unsuspended(ending, error)
    log.error("the cluster refused the outcome of job %s: %s", job.uuid, error)
    if is_refused and isinstance(ending, Consume):
        if ending._may_pass_after(error):
            return _postponed(client, ending, error)
        return Trash(job, f"the task has run, but the cluster refused the outcome: {error}")
    if is_refused and (not isinstance(ending, Abandon) or ending._fields["delay_ms"] is not None):
        return Abandon(job, failure=f"the cluster refused the outcome: {error}")
    # Leave it to the heartbeats to abandon the job.
    with client._cluster.ending([job]):
        return None


def _unsuspended(ending: Suspend, error: JobboardError) -> Ending:
    """The next run skips the recorded steps, and comes to the same wait."""
    job, text = ending.claim, f"the cluster refused what the job waits for: {error}"
    if isinstance(error, QuotaExceeded) and len(ending._children) > 1:
        # The quota may never have room for all at once.
        return ending._halved()
    if ending._is_postponed_by(error):
        log.warning("job %s is postponed, since %s", job.uuid, text)
        return Abandon(job, delay=_POSTPONEMENT * random.uniform(0.5, 1), unstarted=True)
    log.error("job %s: %s", job.uuid, text)
    return Trash(job, text) if isinstance(error, InvalidArgument | TooLarge) else Abandon(job, failure=text)


def _postponed(client: Client, ending: Consume, error: JobboardError) -> Ending:
    """A failure, after which the next attempt only reports the outcome again."""
    outcome = {key: values.decode(value) for key, value in ending._encoded.items() if value is not None}
    try:
        client.extend(ending.claim, checkpoint={STEPS: {}, OUTCOME: outcome})
    except calls.TRANSIENT:
        return ending
    except JobboardError:
        # It is too large, or the cluster has no checkpoints. The task runs again, but skips its steps.
        return Abandon(ending.claim, failure=f"the cluster refused the outcome: {error}")
    return Abandon(ending.claim, failure=f"the cluster refused the outcome, which is kept for the next attempt: {error}")


def kept(context: Context) -> Ending | None:
    """The outcome that `_postponed` has stored in an earlier attempt."""
    if not isinstance(outcome := context._checkpoint.members.get(OUTCOME), dict):
        return None
    try:
        return Consume(context.job, outcome.get("result"), post=map(_follow_up, outcome.get("post", ())))
    except (JobboardError, TypeError, KeyError, AttributeError) as error:
        return Trash(context.job, f"the outcome in the job's checkpoint is invalid: {error}")


def _follow_up(fields: dict[str, object]) -> NewJob:
    job = NewJob("", fields.pop("details", None))
    job.fields = fields
    return job
