"""Steps and suspension."""

from __future__ import annotations

import time
from collections.abc import Iterable
from typing import Any

from jobboard._core import calls, exchange, jobs, values
from jobboard._core.calls import Call, Request, Stream
from jobboard._core.claims import credential
from jobboard._core.cluster import Cluster
from jobboard._core.endings import Ending
from jobboard._core.steps import MAX_AT_ONCE, NewStep, child_board, new_steps
from jobboard.errors import Forbidden, JobboardError, NotFound, Overloaded, Paused, QuotaExceeded, ReadOnly, Unclaimable
from jobboard.models import Claim, Job, Step

#: With this, a worker promises to record its steps' attempts and errors.
STEPS_VERSION = 3


def _records_errors(claim: Claim | Job) -> bool:
    """Whether a worker holds the claim. A program that records steps by hand makes no such promise."""
    return isinstance(claim, Job) and (claim.steps_version or 0) >= STEPS_VERSION


def _error_fields(claim: Claim | Job, steps: Iterable[NewStep] = ()) -> dict[str, Any]:
    if not _records_errors(claim):
        return {}
    handled = list(dict.fromkeys(name for step in steps for name in step._handled))
    return {"strict": True, "handled": handled[:MAX_AT_ONCE] or None}


def is_compensating(error: JobboardError) -> bool:
    """Whether a job must wait for the `on_trash` job of a child."""
    return isinstance(error, Unclaimable) and error.details.get("reason") == "compensating"


def _encoded(steps: list[NewStep]) -> dict[str, bytes | None]:
    return {"steps": values.encode_array(step._item for step in steps) if steps else None}


class Suspend(Ending):
    """Ends a claim until all of up to 1,000 steps are settled, or with `needs_all=False` any one. It first records `steps`."""

    _fits_finish = _is_race = False

    def __init__(
        self, claim: Claim | Job, names: Iterable[str], steps: Iterable[NewStep] = (), *, needs_all: bool = True
    ) -> None:
        self._names, self._steps, self._needs_all = values.strings(names), new_steps(steps), needs_all
        self._children = [step for step in self._steps if step._is_child]
        # It refuses what is no claim, before that is asked for its board.
        credential(claim)
        fields = {"child_board": child_board(self._steps, claim.board), "suspend": {"all" if needs_all else "any": self._names}}
        super().__init__(claim, "record", fields | _error_fields(claim, self._steps), _encoded(self._steps))

    def _is_refused_by(self, error: JobboardError) -> bool:
        if self._is_postponed_by(error) or is_compensating(error) or (self._children and isinstance(error, NotFound)):
            return True
        return super()._is_refused_by(error) or (isinstance(error, Forbidden) and self._fields["child_board"] is not None)

    def _is_postponed_by(self, error: JobboardError) -> bool:
        return isinstance(error, ReadOnly) or (bool(self._children) and isinstance(error, QuotaExceeded | Paused | Overloaded))

    def _halved(self) -> Suspend:
        """With half of its children. The job wakes when the last of those ends, and can then call the others."""
        kept = len(self._children) // 2
        dropped = {step.name for step in self._children[kept:]}
        others = [] if self._needs_all else [name for name in self._names if name not in dropped]
        names = dict.fromkeys([self._children[kept - 1].name, *others][:MAX_AT_ONCE])
        return Suspend(self.claim, names, [step for step in self._steps if step.name not in dropped], needs_all=False)


class SuspendForRace(Suspend):
    """Its `steps` are the members of one race."""

    _is_race = True

    def __init__(self, claim: Job, names: Iterable[str], steps: Iterable[NewStep]) -> None:
        super().__init__(claim, names, steps, needs_all=False)
        self._fields = {**self._fields, "first": True}
        self._encode(self._encoded)


class Continue(Ending):
    """Starts the job again with other details. The signals of the steps in `unread` go back to its inbox."""

    _fits_finish = False

    def __init__(self, claim: Job, details: bytes | None, unread: list[str]) -> None:
        fields = {"unread": unread or None} | _error_fields(claim)
        super().__init__(claim, "continue", fields, {"details": details})

    def _is_refused_by(self, error: JobboardError) -> bool:
        return is_compensating(error) or super()._is_refused_by(error)

    def _is_postponed_by(self, error: JobboardError) -> bool:
        return isinstance(error, ReadOnly | QuotaExceeded)


def _record(cluster: Cluster, claim: Claim | Job, steps: list[NewStep], *, wants_job: bool, **more: Any) -> Call[Any]:
    fields = {**credential(claim), "child_board": child_board(steps, claim.board), **_error_fields(claim, steps), **more}
    request = Request("POST", f"{jobs.path(cluster, claim)}/record", fields, _encoded(steps))
    members = {"action": "record", **jobs.identity(cluster, claim), **fields, "return": "job" if wants_job else None}
    return exchange.send(cluster, request, values.encode_object(members, request.encoded), is_fenced=True)


def record(cluster: Cluster, claim: Claim | Job, steps: Iterable[NewStep]) -> Call[Job]:
    """Adds up to 1,000 steps to a claimed job, all or none. A name that the job has already is skipped.

    The children among them must be for one board. The answer omits the details and the steps.
    """
    answer = yield from _record(cluster, claim, new_steps(steps), wants_job=True)
    return Job.from_json(answer.get("job", answer))


def record_without_answer(cluster: Cluster, claim: Claim | Job, steps: list[NewStep]) -> Call[Any]:
    return _record(cluster, claim, steps, wants_job=False)


def record_race(cluster: Cluster, claim: Claim | Job, steps: list[NewStep]) -> Call[Any]:
    return _record(cluster, claim, steps, wants_job=False, first=True)


def record_unhandled(cluster: Cluster, job: Job, names: list[str]) -> Call[Any]:
    """Says that the errors of these steps end the run, so that a restore reopens them."""
    return _record(cluster, job, [], wants_job=False, unhandled=names[:MAX_AT_ONCE])


def record_handled(cluster: Cluster, job: Job, names: list[str]) -> Call[Any]:
    """Says that the run goes on from the errors of these steps, so that a restore keeps them."""
    for first in range(0, len(names), MAX_AT_ONCE):
        yield from _record(cluster, job, [], wants_job=False, handled=names[first : first + MAX_AT_ONCE])


def record_unread(cluster: Cluster, job: Job, names: list[str]) -> Call[None]:
    """Ends these waits, and puts their signals back into the inbox."""
    yield from _record(cluster, job, [], wants_job=False, unread=names)


def wind_up(
    cluster: Cluster, job: Job | Claim, steps: list[NewStep], *, has_ended: bool = False, result: bytes | None = None
) -> Call[Any]:
    """For a run whose job was cancelled. Any other lost claim gets `NotClaimed`. `result`: what it has returned all the same."""
    fields = {**credential(job), "ended": has_ended or None}
    encoded = _encoded(steps) | {"result": result}
    return calls.send(cluster, Request("POST", f"{jobs.path(cluster, job)}/wind-up", fields, encoded))


def record_each(cluster: Cluster, steps: list[tuple[Job, NewStep]]) -> Call[list[bool]]:
    """Tries one exchange for results of several jobs. Says which are recorded; `record` tells why the others are not."""
    if not exchange.is_available(cluster):
        return [False] * len(steps)
    text = b'{"action":"record","board":"%s","uuid":"%s","fence":%d,"who":%s,"steps":[%s],"strict":true}'
    items = [
        text % (job.board.encode(), job.uuid.encode(), job.fence or 0, values.encode(job.owner), step._item)
        for job, step in steps
    ]
    outcomes = yield from exchange.Operations(items, claim=None, is_fenced=True).perform(cluster, time.monotonic())
    return [isinstance(outcome, dict) for outcome in outcomes]


def steps_page(cluster: Cluster, job: jobs.JobRef, cursor: str | None) -> Call[Any]:
    return calls.get(cluster, f"{jobs.path(cluster, job)}/steps", limit=1000, cursor=cursor)


def steps_settled_after(cluster: Cluster, job: Job, order: int) -> Call[Any]:
    return calls.get(cluster, f"{jobs.path(cluster, job)}/steps", limit=1000, settled_after=order)


def steps(cluster: Cluster, job: jobs.JobRef) -> Stream[Step]:
    """A job's steps in order, also once it is complete. Until then, they have its children's results however large."""
    return jobs.follow(lambda cursor: steps_page(cluster, job, cursor), "steps", Step)
