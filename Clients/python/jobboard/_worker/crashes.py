"""How a job remembers that it was in a crash, so that it runs alone the next time, on whichever worker.

The mark wraps the job's progress. That needs only the role work, counts no failure, and exists in every format.
"""

from __future__ import annotations

from typing import Any

from jobboard._client import Client
from jobboard._core.endings import Abandon, Ending, Trash
from jobboard.errors import InvalidArgument, JobboardError, TooLarge
from jobboard.models import Claim, Job

_COUNT = "$crashes"
#: The cluster's default for `max_lost_claims`, which also limits crashes.
_MOST = 16


class Crashed(Abandon):
    """Gives a job back with the mark. Pass it through `marked` before reporting it."""

    def __init__(self, claim: Claim | Job, cause: str, *, is_guilty: bool, delay: float | None = None) -> None:
        super().__init__(claim, delay=delay, failure=cause if is_guilty else None)
        self.cause, self.is_marked = cause, False


def most_lost_claims(job: Job) -> int:
    """0 stands for no limit."""
    return _MOST if job.max_lost_claims is None else job.max_lost_claims


def _opened(progress: Any) -> tuple[int, Any]:
    if isinstance(progress, dict) and isinstance(progress.get(_COUNT), int):
        return progress[_COUNT], progress.get("progress")
    return 0, progress


def unmark(job: Job) -> bool:
    """Gives the task its own `last_progress`. Returns whether the job is a suspect."""
    if job.last_progress is not None:
        count, job.__dict__["last_progress"] = _opened(job.last_progress)
        if count:
            return True
    # A crash that takes the supervisor along leaves only lost claims. One alone is more often a failed machine or network.
    return job.lost_claims >= 2


def marked(client: Client, ending: Crashed) -> Ending:
    """Stores the mark, and returns what to report."""
    if ending.is_marked:
        return ending
    try:
        job = client.extend(ending.claim)
        count, earlier = _opened(job.last_progress)
        is_spent = 0 < most_lost_claims(job) <= count + 1
        # Only those that crash again and again reach this limit. After a restore, they start over.
        is_spent = is_spent and (count > 0 or ending._fields["failure"] is not None)
        progress = earlier if job.progress is None else _opened(job.progress)[1]
        client.extend(ending.claim, progress={_COUNT: 1 if is_spent else count + 1, "progress": progress})
    except (InvalidArgument, TooLarge):
        # The progress leaves no room for the mark, so only a failure can bound the crashes.
        return Abandon(ending.claim, failure=ending.cause)
    except JobboardError:
        # The report meets the same problem, and handles it.
        return ending
    ending.is_marked = True
    return Trash(ending.claim, ending.cause) if is_spent else ending
