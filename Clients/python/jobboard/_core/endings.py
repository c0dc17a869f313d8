"""Ending claims, one at a time or many in one request."""

from __future__ import annotations

import itertools
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from operator import attrgetter
from typing import Any

from jobboard._core import calls, constant_keys, exchange, jobs, values
from jobboard._core.calls import Call, Pause, Request
from jobboard._core.claims import credential, owner_of, read_jobs
from jobboard._core.cluster import Cluster, default_name
from jobboard._core.posts import NewJob, new_jobs
from jobboard._core.requests import is_of_proxy, is_proxy_limit
from jobboard._core.values import Duration
from jobboard.errors import (
    ClaimLost,
    Duplicate,
    InvalidArgument,
    JobboardError,
    NotFound,
    QuotaExceeded,
    ReadOnly,
    TooLarge,
    Unsupported,
)
from jobboard.models import Claim, Job

#: In one request, which leaves room for a claim.
_MAX_ENDINGS = 1023
_MAX_BYTES = 1 << 20
_NO_JOBS: tuple[object, ...] = (), []
_WHO = attrgetter("who")
_REFUSALS = (InvalidArgument, TooLarge, Duplicate, ReadOnly, QuotaExceeded, Unsupported)
_PASSING_REFUSALS = (ReadOnly, QuotaExceeded, NotFound, Unsupported)


class Ending:
    """How a claim is to end: `Consume`, `Abandon`, `Trash` or `Suspend`."""

    _has_dependencies = _has_keys = _is_unstarted = False
    #: The route `/v1/finish` takes it.
    _fits_finish = True
    #: How often a worker has kept it after a refusal, and whether it must not do so again.
    _refusals, _is_last_try = 0, False
    #: Refusals that the task doesn't want to wait out.
    _rejected: tuple[type[BaseException], ...] = ()
    #: A repetition has found the claim ended, by the first copy or by someone else.
    _is_unconfirmed = False
    #: Of a consume: the signals that the cluster says were in the inbox, and the warning that the run has prepared.
    _lost_signals: int | None = None
    _signal_warning = ""
    #: Some signals are lost although they were not in the inbox.
    _has_left_signals = False
    #: Of a consume: how many values its run has emitted, if some of them are not final.
    _emitted = 0

    def __init__(self, claim: Claim | Job, action: str, fields: Mapping[str, Any], encoded: Mapping[str, bytes | None]) -> None:
        self.who = owner_of(claim)
        self.claim = claim
        self._action, self._fields = action, fields
        self._encode(encoded)

    def _encode(self, encoded: Mapping[str, bytes | None]) -> None:
        claim, self._encoded = self.claim, encoded
        if type(claim) is Job and not self._fields and not any(encoded.values()):
            # The most common ending. The encoder would take several times as long, and these need no escaping.
            text = f'{{"board":"{claim.board}","uuid":"{claim.uuid}","fence":{claim.fence},"action":"{self._action}"}}'
            self._item = text.encode()
        else:
            identity = {"board": claim.board, "uuid": claim.uuid, "fence": claim.fence, "action": self._action}
            self._item = values.encode_object({**identity, **self._fields}, encoded)

    def _for(self, claim: Job) -> Ending:
        """The same for another claim of the same owner. `copy` would take several times as long."""
        vars(other := object.__new__(type(self))).update(vars(self), claim=claim)
        other._encode(self._encoded)
        return other

    def _is_refused_by(self, error: JobboardError) -> bool:
        """The result or a follow-up job is not acceptable, and the claim still stands."""
        if is_proxy_limit(error):
            return False
        # A missing dependency has the same code as a missing job. If it was the job, the next request shows that.
        return isinstance(error, _REFUSALS) or (self._has_dependencies and isinstance(error, NotFound))

    def _may_pass_after(self, refusal: JobboardError) -> bool:
        """A limit may free up, a dependency may be posted, a key's holder may end, and the cluster may be finalized."""
        may_pass = isinstance(refusal, _PASSING_REFUSALS) or (self._has_keys and isinstance(refusal, Duplicate))
        return may_pass and not isinstance(refusal, self._rejected)

    def _is_postponed_by(self, error: JobboardError) -> bool:
        """The job should give up its claim and come back later, without a failure."""
        return False

    def _is_settled_by(self, error: JobboardError, was_repeated: bool) -> bool:
        """A repeated abandon or trash is refused. The claim is over either way."""
        self._is_unconfirmed = was_repeated and self._action != "consume" and isinstance(error, ClaimLost | NotFound)
        return self._is_unconfirmed

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.claim.uuid}>"


def check_follow_up(claim: Claim | Job, job: NewJob) -> None:
    if job._board is not None and job._board != claim.board:
        raise InvalidArgument(f"a follow-up job must be on the board {claim.board}, but {job.fields['name']} is on {job._board}")


class Consume(Ending):
    """For `finish`: completes a claimed job, like `Client.consume`."""

    def __init__(self, claim: Claim | Job, result: Any = None, *, post: Iterable[NewJob] = ()) -> None:
        follow_ups: list[NewJob] = []
        for job in () if post in _NO_JOBS else new_jobs(post, "post"):
            check_follow_up(claim, job)
            follow_ups.append(constant_keys.follow_up(job, claim, follow_ups))
            self._has_dependencies |= bool(job.fields.get("after"))
            self._has_keys |= bool(job.fields.get("key"))
        encoded = {
            "result": None if result is None else values.encode(result, "the result", values.JSON_BYTES),
            "post": values.encode_array(job.encode() for job in follow_ups) if follow_ups else None,
        }
        super().__init__(claim, "consume", {}, encoded)


class Abandon(Ending):
    """For `finish`: returns a claimed job to the board, like `Client.abandon`."""

    def __init__(
        self, claim: Claim | Job, *, delay: Duration | None = None, failure: str | None = None, unstarted: bool = False
    ) -> None:
        if unstarted and failure is not None:
            raise InvalidArgument("a job that was not started can't have failed; pass either unstarted or failure")
        self._is_unstarted = bool(unstarted)
        fields = {"delay_ms": values.milliseconds(delay, "delay"), "failure": values.failure_text(failure)}
        super().__init__(claim, "abandon", fields | {"unstarted": self._is_unstarted or None}, {})


class Trash(Ending):
    """For `finish`: moves a claimed job to the trash, like `Client.trash`."""

    def __init__(self, claim: Claim | Job, reason: str | None = None) -> None:
        super().__init__(claim, "trash", {"reason": values.failure_text(reason)}, {})


def _end(cluster: Cluster, ending: Ending, *, wants_job: bool = False, was_repeated: bool = False) -> Call[Any]:
    path = f"{jobs.path(cluster, ending.claim)}/{ending._action}"
    request = Request("POST", path, credential(ending.claim) | dict(ending._fields), ending._encoded)
    request.was_repeated = was_repeated
    with cluster.ending([ending.claim]) as kept:
        try:
            wish = b'"return":"job",' if wants_job else b""
            operation = b'{"who":%s,%s%s' % (values.encode(ending.who), wish, ending._item[1:])
            return (yield from exchange.send(cluster, request, operation, is_fenced=True))
        except JobboardError as error:
            if ending._is_refused_by(error):
                kept.append(ending.claim)
            if not ending._is_settled_by(error, request.was_repeated):
                raise


def consume(cluster: Cluster, claim: Claim | Job, result: Any = None, *, post: Iterable[NewJob] = ()) -> Call[Job]:
    """Completes a claimed job, and posts follow-up jobs to its board in the same step."""
    answer = yield from _end(cluster, Consume(claim, result, post=post), wants_job=True)
    return Job.from_json(answer.get("job", answer))


def consume_without_answer(cluster: Cluster, claim: Claim) -> Call[None]:
    """`consume` for a caller that doesn't need the job."""
    yield from _end(cluster, Consume(claim))


def abandon(
    cluster: Cluster, claim: Claim | Job, *, delay: Duration | None = None, failure: str | None = None, unstarted: bool = False
) -> Call[None]:
    """Returns a claimed job to the board. With `failure`, it counts as failed.

    `unstarted` says that no work on it has begun, so the claim doesn't count in its `claims`.
    """
    yield from _end(cluster, Abandon(claim, delay=delay, failure=failure, unstarted=unstarted))


def trash(cluster: Cluster, job: jobs.JobRef, reason: str | None = None) -> Call[None]:
    """Moves a job to the trash: one that the caller has claimed, or, with the role admin, an unclaimed one."""
    if isinstance(job, Claim) or (isinstance(job, Job) and job.state == "CLAIMED"):
        yield from _end(cluster, Trash(job, reason))
    else:
        fields = {"who": default_name(), "reason": values.failure_text(reason)}
        yield from calls.post_once(cluster, f"{jobs.path(cluster, job)}/trash", fields)


@dataclass
class Finished:
    """The endings that failed, and the jobs that were claimed."""

    errors: dict[Ending, JobboardError] = field(default_factory=dict)
    jobs: list[Job] = field(default_factory=list)
    claim_error: JobboardError | None = None


def finish(cluster: Cluster, endings: Iterable[Ending]) -> Call[dict[Ending, JobboardError]]:
    """Ends many claims with few requests. Each succeeds or fails alone; returns the errors of those that failed."""
    return (yield from finish_and_claim(cluster, endings, "", None)).errors


def finish_and_claim(cluster: Cluster, endings: Iterable[Ending], who: str, claim: Mapping[str, Any] | None) -> Call[Finished]:
    endings = list(endings)
    if not all(isinstance(ending, Ending) for ending in endings):
        raise InvalidArgument("finish takes a list of Consume, Abandon, Trash and Suspend")
    result = Finished()
    batches = _batches(endings)
    if claim is not None and (not batches or batches[-1][0] != who):
        batches.append((who, []))
    end = time.monotonic() + cluster.timeout
    with cluster.ending([ending.claim for ending in endings]) as kept:
        for index, (owner, batch) in enumerate(batches):
            yield from _exchange_batch(cluster, owner, batch, claim if index == len(batches) - 1 else None, result, end)
        if result.errors:
            cluster.doubt([ending.claim for ending in result.errors])
        kept += [ending.claim for ending, error in result.errors.items() if ending._is_refused_by(error)]
    return result


def _batches(endings: list[Ending]) -> list[tuple[str, list[Ending]]]:
    batches: list[tuple[str, list[Ending]]] = []
    for who, group in itertools.groupby(sorted(endings, key=_WHO), _WHO):
        # Each owner begins a batch.
        size, batch = _MAX_BYTES, list[Ending]()
        for ending in group:
            size += len(ending._item)
            if size > _MAX_BYTES or len(batch) == _MAX_ENDINGS:
                batches.append((who, batch := []))
                size = len(ending._item)
            batch.append(ending)
    return batches


def _exchange_batch(
    cluster: Cluster, who: str, batch: list[Ending], claim: Mapping[str, Any] | None, result: Finished, end: float
) -> Call[None]:
    # The claim may get follow-ups, but must not take back what is being abandoned.
    first = [ending for ending in batch if ending._action != "abandon"]
    if len(first) < len(batch):
        batch = first + [ending for ending in batch if ending._action == "abandon"]
    items, operations = [ending._item for ending in batch], None
    if claim:
        items.insert(len(first), values.encode_object({"action": "claim_next", **claim}))
    if exchange.is_available(cluster):
        # Each ending gets this error further on.
        with suppress(InvalidArgument):
            operations = exchange.Operations(items, who, claim=len(first) if claim else None, is_fenced=True)
    outcomes = [None] * len(items) if operations is None else (yield from operations.perform(cluster, end))
    if claim and (claimed := outcomes.pop(len(first))) is not None:
        claim = None
        if isinstance(claimed, JobboardError):
            result.claim_error = claimed
        else:
            result.jobs += read_jobs(claimed["jobs"])
    rest = []
    for ending, outcome in zip(batch, outcomes, strict=True):
        if outcome is None:
            rest.append(ending)
        elif not isinstance(outcome, JobboardError):
            ending._lost_signals = outcome.get("lost_signals", 0)
        elif not ending._is_settled_by(outcome, outcome.outcome == "unknown"):
            result.errors[ending] = outcome
    if not rest and not claim:
        return
    uncertain = set(rest if operations and operations.was_repeated else ())
    yield from _end_singly(cluster, [ending for ending in rest if not ending._fits_finish], result, uncertain)
    if (rest := [ending for ending in rest if ending._fits_finish]) or claim:
        yield from _finish_batch(cluster, who, rest, claim, result, end, uncertain)


def _finish_batch(
    cluster: Cluster,
    who: str,
    batch: list[Ending],
    claim: Mapping[str, Any] | None,
    result: Finished,
    end: float,
    uncertain: set[Ending],
) -> Call[None]:
    """Without an exchange. `uncertain`: the endings that may have taken effect already."""
    for rounds in itertools.count():
        items, wanted = values.encode_array(each._item for each in batch), values.encode_object(claim) if claim else None
        request = Request("POST", "/v1/finish", {"who": who}, {"jobs": items, "claim": wanted}, steps_cache=cluster.steps_cache)
        try:
            answer = yield from calls.send(cluster, request, timeout=max(end - time.monotonic(), 1))
        except JobboardError as error:
            if isinstance(error, InvalidArgument | TooLarge | Unsupported):
                # One such item refuses the whole request.
                uncertain.update(batch if request.was_repeated and is_of_proxy(error) else ())
                yield from _end_singly(cluster, batch, result, uncertain)
            else:
                result.errors |= dict.fromkeys(batch, error)
            return
        result.jobs += read_jobs(answer["jobs"])
        if answer["claim_error"]:
            result.claim_error = JobboardError.from_json(answer["claim_error"])
        for ending, outcome in zip(batch, answer["outcomes"], strict=True):
            result.errors.pop(ending, None)
            if "error" in outcome:
                refusal = JobboardError.from_json(outcome["error"])
                if request.was_repeated or refusal.outcome == "unknown" or ending in uncertain:
                    uncertain.add(ending)
                    refusal.outcome = "unknown"
                if not ending._is_settled_by(refusal, ending in uncertain):
                    result.errors[ending] = refusal
        batch, claim = [each for each in batch if isinstance(result.errors.get(each), calls.TRANSIENT)], None
        if not batch or time.monotonic() >= end:
            return
        cluster.nodes.failed(request.node)
        yield Pause(calls.backoff(rounds))


def _end_singly(cluster: Cluster, batch: list[Ending], result: Finished, uncertain: set[Ending]) -> Call[None]:
    for index, ending in enumerate(batch):
        result.errors.pop(ending, None)
        try:
            answer = yield from _end(cluster, ending, was_repeated=ending in uncertain)
            ending._lost_signals = (answer or {}).get("lost_signals", 0)
        except calls.TRANSIENT as error:
            result.errors |= dict.fromkeys(batch[index:], error)
            return
        except JobboardError as error:
            result.errors[ending] = error
