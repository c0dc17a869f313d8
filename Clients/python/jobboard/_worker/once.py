"""The start of a task that has `at_most_once`."""

from __future__ import annotations

from jobboard._core import claims
from jobboard._core.endings import Abandon, Ending
from jobboard._tasks.run_state import UNKNOWN_DELAY, RunState
from jobboard._worker.logs import log
from jobboard.errors import ClaimLost, JobboardError, NotFound


def refusal(state: RunState) -> Ending | None:
    """Makes the claim the job's last. Returns what to report if the task must not start."""
    job, client = state.job, state.client
    if state.is_check or claims.is_last(job):
        return None
    try:
        # A request without an answer may have had its effect, so giving up would trash a job that has never run.
        state.insist(lambda: client._transport.run(claims.make_last(client._cluster, job)))
    except JobboardError as error:
        if not (state.is_lost or isinstance(error, ClaimLost | NotFound)):
            log.error("%s %s was not started, since the cluster refused at_most_once: %s", job.name, job.uuid, error)
        return Abandon(job, delay=UNKNOWN_DELAY, unstarted=True)
    return Abandon(job, unstarted=True) if state.is_lost else None
