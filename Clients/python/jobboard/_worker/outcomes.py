"""Outcomes that the cluster refuses. None of them is a reason to do the work again."""

from __future__ import annotations

from jobboard._checkpoint import OUTCOME, STEPS
from jobboard._client import Client
from jobboard._context import Context
from jobboard._core import calls, values
from jobboard._core.endings import Abandon, Consume, Ending, Trash
from jobboard._core.posts import NewJob
from jobboard.errors import JobboardError, QuotaExceeded, ReadOnly

UNSTORED = "the task has run, but its outcome can't be stored"


def timeout_text(seconds: float | None) -> str:
    return "TimeoutError: the task exceeded its timeout" + ("" if seconds is None else f" of {seconds:g} s")


def instead(client: Client, ending: Consume, error: JobboardError) -> Ending:
    """A refusal that passes with time is a failure, and the next attempt only reports the outcome again."""
    if isinstance(error, QuotaExceeded | ReadOnly):
        outcome = {key: values.decode(value) for key, value in ending._encoded.items() if value is not None}
        try:
            client.extend(ending.claim, checkpoint={STEPS: {}, OUTCOME: outcome})
        except calls.TRANSIENT:
            return ending
        except JobboardError:
            # It is too large, or the cluster has no checkpoints.
            pass
        else:
            return Abandon(ending.claim, failure=f"the cluster refused the outcome, which is kept for the next attempt: {error}")
    return Trash(ending.claim, f"the task has run, but the cluster refused the outcome: {error}")


def kept(context: Context) -> Ending | None:
    """The outcome that `instead` has stored in an earlier attempt."""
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
