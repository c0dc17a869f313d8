"""How a job remembers that it was in a crash, so that it runs alone the next time, on whichever worker.

The mark is a member of the checkpoint's envelope, which workers hide from their tasks. Where that would change a task's
own checkpoint or can't be stored, it wraps the progress. Neither counts a failure.
"""

from __future__ import annotations

from typing import Any

from jobboard._client import Client
from jobboard._core import claims, failure_texts
from jobboard._core.endings import Abandon, Ending, Trash
from jobboard._core.requests import is_proxy_limit
from jobboard._replay.history import STEPS
from jobboard._tasks.checkpoint import own_checkpoint
from jobboard.errors import InvalidArgument, JobboardError, TooLarge
from jobboard.models import Claim, Job

_COUNT = "$crashes"
#: The cluster's default for `max_lost_claims`, which also limits crashes.
DEFAULT_MAX_LOST_CLAIMS = 16
#: The lost claims that make a job a suspect. One is more often a failed machine or network.
SUSPICIOUS = 2


class Crashed(Abandon):
    """Abandons a job with the mark. Pass it through `marked` before reporting it."""

    def __init__(self, claim: Claim | Job, cause: str, *, is_guilty: bool, delay: float | None = None) -> None:
        self.cause = failure_texts.of_stack(cause)
        self.is_marked = False
        super().__init__(claim, delay=delay, failure=self.cause if is_guilty else None)


def max_lost_claims(job: Job) -> int:
    """0 stands for no limit."""
    return DEFAULT_MAX_LOST_CLAIMS if job.max_lost_claims is None else job.max_lost_claims


def _count(value: Any) -> int:
    return count if isinstance(value, dict) and isinstance(count := value.get(_COUNT), int) else 0


def _own(progress: Any) -> Any:
    return progress.get("progress") if _count(progress) else progress


def unmark(job: Job) -> bool:
    """Gives the task its own `last_progress`, and no checkpoint if it has none. Returns whether the job is a suspect."""
    if (job.last_progress or job.checkpoint) and (count := _count(job.checkpoint) or _count(job.last_progress)):
        job.__dict__["last_progress"] = _own(job.last_progress)
        if job.checkpoint == {STEPS: {}, _COUNT: count}:
            job.__dict__["checkpoint"] = None
        return True
    # A crash that takes the supervisor along leaves only lost claims.
    return job.lost_claims >= SUSPICIOUS


def marked(client: Client, ending: Crashed) -> Ending:
    """Stores the mark, and returns what to report."""
    if ending.is_marked:
        return ending
    if claims.is_last(ending.claim):
        return Abandon(ending.claim, failure=f"outcome unknown: {ending.cause}")
    try:
        job = client.get(ending.claim)
        count = max(_count(job.checkpoint), _count(job.last_progress))
        is_spent = 0 < max_lost_claims(job) <= count + 1
        # Only those that crash again and again reach this limit. After a restore, they start over.
        is_spent = is_spent and (count > 0 or ending._fields["failure"] is not None)
        _store(client, ending.claim, job, 1 if is_spent else count + 1)
    except JobboardError as error:
        if isinstance(error, InvalidArgument | TooLarge) and not is_proxy_limit(error):
            # The progress leaves no room for the mark, so only a failure can bound the crashes.
            return Abandon(ending.claim, failure=ending.cause)
        # The report meets the same problem, and handles it.
        return ending
    ending.is_marked = True
    return Trash(ending.claim, ending.cause) if is_spent else ending


def _store(client: Client, claim: Claim | Job, job: Job, count: int) -> None:
    envelope = {STEPS: {}} if job.checkpoint is None else own_checkpoint(job)
    if isinstance(envelope, dict) and STEPS in envelope and not _count(job.last_progress):
        try:
            client.extend(claim, checkpoint=envelope | {_COUNT: count})
            return
        except (InvalidArgument, TooLarge) as error:
            if is_proxy_limit(error):
                raise
    client.extend(claim, progress={_COUNT: count, "progress": _own(job.last_progress if job.progress is None else job.progress)})
