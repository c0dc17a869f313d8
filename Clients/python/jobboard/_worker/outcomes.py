"""Outcomes that the cluster refuses."""

from __future__ import annotations

import random
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from typing import Any

from jobboard._client import Client
from jobboard._core import calls, claims, default_limit, output, stored_outcomes, values, workflows
from jobboard._core.endings import Abandon, Consume, Ending, Trash
from jobboard._core.posts import NewJob
from jobboard._core.requests import is_proxy_limit
from jobboard._core.steps import NewStep
from jobboard._core.stored_outcomes import STEP
from jobboard._core.workflows import Continue, Suspend
from jobboard._replay.history import STEPS
from jobboard._rules import warn_of_refusal
from jobboard._tasks.checkpoint import OUTCOME
from jobboard._worker.limits import takes_group_slot
from jobboard._worker.logs import log
from jobboard._workflows.context import Context
from jobboard._workflows.holds import HoldJob
from jobboard.errors import ClaimLost, InvalidArgument, JobboardError, NotFound, QuotaExceeded, TooLarge
from jobboard.models import Claim, Job, Step

UNSTORED = "the task has run, but its outcome can't be stored"
#: Seconds until a job tries again to call children that were refused for now.
_POSTPONEMENT = 5
#: How often a worker reports an outcome that it has to keep itself, which takes an hour.
_MAX_REFUSALS = 360
#: Seconds between two reports of a refused outcome, at most.
_LONGEST_PAUSE = 10
#: It stops this long before the claim's `max_run`, which would make the task run again.
_MARGIN = timedelta(seconds=30)


class _Stored(Consume):
    """An outcome that an earlier attempt has stored."""

    def __init__(self, job: Job, outcome: dict[str, Any]) -> None:
        parts = {"result": outcome.get("result"), "post": outcome.get("post") or None}
        super().__init__(job, post=map(_follow_up, parts["post"] or ()))
        self._encode({key: None if part is None else stored_outcomes.encode(part) for key, part in parts.items()})


def timeout_text(seconds: float | None) -> str:
    return "TimeoutError: the task exceeded its timeout" + ("" if seconds is None else f" of {seconds:g} s")


def instead(client: Client, ending: Ending, error: JobboardError, *, has_room: bool = True) -> Ending | None:
    """What to report after an ending has failed for good. `has_room`: the worker can keep another outcome, and still work."""
    job, is_refused = ending.claim, ending._is_refused_by(error)
    if isinstance(error, ClaimLost | NotFound) and not is_refused:
        if isinstance(ending, Consume):
            fate = "so its result is lost" if claims.is_last(job) else "and may run again"
            log.warning("job %s finished after its claim had ended, %s: %s", job.uuid, fate, error)
        return None
    if isinstance(ending, Suspend | Continue) and is_refused:
        return _unsuspended(ending, error)
    if isinstance(ending, HoldJob) and is_refused:
        return Abandon(job, delay=_POSTPONEMENT, unstarted=True)
    if not ending._refusals:
        log.error("the cluster refused the outcome of job %s: %s", job.uuid, error)
    if isinstance(ending, Consume) and claims.is_last(job):
        may_pass = ending._may_pass_after(error) if is_refused else not is_proxy_limit(error)
        return _insisted(client, ending, error) if may_pass else _trashed(ending, error)
    if is_refused and isinstance(ending, Consume):
        if ending._may_pass_after(error):
            return _postponed(client, ending, error, has_room)
        return _trashed(ending, error)
    if is_refused and (not isinstance(ending, Abandon) or ending._fields["delay_ms"] is not None):
        return Abandon(job, failure=f"the cluster refused the outcome: {error}")
    # Leave it to the heartbeats to abandon the job.
    with client._cluster.ending([job]):
        return None


def _unsuspended(ending: Suspend | Continue, error: JobboardError) -> Ending:
    """The next run skips the recorded steps, and comes to the same point."""
    what = "what the job waits for" if isinstance(ending, Suspend) else "continue_with"
    job, text = ending.claim, f"the cluster refused {what}: {error}"
    if workflows.is_compensating(error):
        log.info("job %s is held: %s", job.uuid, error)
        return HoldJob(job, str(error))
    if isinstance(error, QuotaExceeded) and isinstance(ending, Suspend) and len(ending._children) > 1 and not ending._is_race:
        # The quota may never have room for all at once.
        warn_of_refusal(job, error, "calls its children in parts")
        return ending._halved()
    if ending._is_postponed_by(error):
        warn_of_refusal(job, error, "is postponed")
        return Abandon(job, delay=_POSTPONEMENT * random.uniform(0.5, 1), unstarted=True)
    log.error("job %s: %s", job.uuid, text)
    return Trash(job, text) if isinstance(error, InvalidArgument | TooLarge) else Abandon(job, failure=text)


def _trashed(ending: Ending, error: JobboardError) -> Ending:
    return Trash(ending.claim, f"the task has run, but the cluster refused the outcome: {error}")


def _postponed(client: Client, ending: Consume, error: JobboardError, has_room: bool) -> Ending:
    """The task must not run again. If the checkpoint can't take its outcome, this worker keeps the claim for a while."""
    postponed = Abandon(ending.claim, failure=f"the cluster refused the outcome, which is kept for the next attempt: {error}")
    if isinstance(ending, _Stored):
        return _delayed_again(client, ending.claim) or postponed
    job, outcome = ending.claim, _outcome(ending)
    try:
        _finalize_output(client, ending)
        if ending._refusals or not _succeeds(lambda: _save_as_checkpoint(client, job, outcome)):
            can_wait = _can_wait(ending)
            # The jobs that fill the quota may need its group's slot, so it waits on the board, also without a failure.
            frees_slot = not ending._refusals and takes_group_slot(client, job)
            should_wait = can_wait and (ending._refusals or has_room) and not frees_slot
            if not should_wait and _succeeds(lambda: _save_as_step(client, job, outcome)):
                return Abandon(job, delay=1) if frees_slot else postponed
            if can_wait:
                if not ending._refusals:
                    log.warning("job %s stays claimed while its outcome is refused, since its checkpoint can't hold it", job.uuid)
                ending._refusals += 1
                return ending
            log.error("job %s goes to the trash, since its outcome is still refused and can't be stored: %s", job.uuid, error)
            return _trashed(ending, error)
    except calls.TRANSIENT:
        return ending
    return postponed


def _insisted(client: Client, ending: Consume, error: JobboardError) -> Ending:
    """For a job's last claim, which is kept, since no other follows. The outcome is saved for a restore."""
    job = ending.claim
    if not ending._refusals:
        with suppress(*calls.TRANSIENT):
            _finalize_output(client, ending)
            outcome = _outcome(ending)
            if not _succeeds(lambda: _save_as_checkpoint(client, job, outcome)):
                _succeeds(lambda: _save_as_step(client, job, outcome))
    until = job.run_until if isinstance(job, Job) else None
    has_time = until is None or (until - datetime.now(timezone.utc)).total_seconds() > _LONGEST_PAUSE + 2
    if has_time and not ending._is_last_try and ending._refusals + 1 < _MAX_REFUSALS:
        ending._refusals += 1
        return ending
    log.error("job %s goes to the trash, since its outcome is still refused: %s", job.uuid, error)
    return _trashed(ending, error)


def _finalize_output(client: Client, ending: Consume) -> None:
    """The next claim only delivers the outcome, and must not void what the task has emitted."""
    if ending._emitted:
        request = output.emit_request(client._cluster, ending.claim, ending._emitted, (), final=True)
        _succeeds(lambda: client._transport.run(calls.send(client._cluster, request)))
        ending._emitted = 0


def _outcome(ending: Consume) -> dict[str, Any]:
    return {key: values.decode(value) for key, value in ending._encoded.items() if value is not None}


def _delayed_again(client: Client, job: Claim | Job) -> Ending | None:
    """An outcome that has left the worker for its group's sake waits on the board for as long as it would have in the worker."""
    if not isinstance(job, Job) or (step := _outcome_step(job)) is None or not takes_group_slot(client, job):
        return None
    age = (datetime.now(timezone.utc) - step.started_on).total_seconds()
    longest_wait = sum(min(2**refusals, _LONGEST_PAUSE) for refusals in range(_max_refusals(job) - 1))
    if age >= longest_wait:
        return None
    return Abandon(job, delay=min(max(age, 1), _LONGEST_PAUSE))


def _outcome_step(job: Job) -> Step | None:
    return next((step for step in job.steps if step.name == STEP and step.state == "done"), None)


def _save_as_checkpoint(client: Client, job: Claim | Job, outcome: dict[str, object]) -> None:
    client.extend(job, checkpoint={STEPS: {}, OUTCOME: outcome})


def _save_as_step(client: Client, job: Claim | Job, outcome: dict[str, object]) -> None:
    client._transport.run(workflows.record_without_answer(client._cluster, job, [NewStep(STEP, outcome)]))


def _succeeds(store: Callable[[], object]) -> bool:
    try:
        store()
    except calls.TRANSIENT:
        raise
    except JobboardError:
        return False
    return True


def _max_refusals(job: Job) -> int:
    """A job with few failures left waits less, as it would with an outcome in its checkpoint."""
    if not job.max_failures:
        return _MAX_REFUSALS
    return min((job.max_failures - default_limit.counted_failures(job)) ** 2, _MAX_REFUSALS)


def _can_wait(ending: Ending) -> bool:
    if ending._is_last_try or not isinstance(job := ending.claim, Job):
        return False
    has_time = job.run_until is None or job.run_until - datetime.now(timezone.utc) > _MARGIN
    return has_time and ending._refusals + 1 < _max_refusals(job)


def kept(context: Context) -> Ending | None:
    """The outcome that `_postponed` has stored in an earlier attempt."""
    step = _outcome_step(context.job)
    in_step = None if step is None else step.value
    if not isinstance(outcome := context._state.checkpoint.members.get(OUTCOME, in_step), dict):
        return None
    try:
        return _Stored(context.job, outcome)
    except (JobboardError, TypeError, KeyError, AttributeError) as error:
        return Trash(context.job, f"the outcome in the job's checkpoint is invalid: {error}")


def _follow_up(fields: dict[str, object]) -> NewJob:
    """Only what tells how a refusal may pass."""
    job = NewJob("")
    job.fields = {key: fields.get(key) for key in ("after", "key")}
    return job
