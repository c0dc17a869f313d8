"""Claims with a lease, and extending any claim."""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple, TypedDict

from jobboard._core import calls, exchange, jobs, values
from jobboard._core.calls import Call, Request
from jobboard._core.cluster import FIRST_WAITS, Cluster
from jobboard._core.values import Duration
from jobboard.errors import InvalidArgument
from jobboard.models import Claim, ClaimExplanation, Job

if TYPE_CHECKING:
    from typing_extensions import Unpack

Boards = Mapping[str, int] | Iterable[str]
_IS_LAST, _STEP_CHANGES = "_is_last_claim", "_step_changes"


class Wanted(TypedDict, total=False):
    """Which jobs to claim. `boards` has names, or maps them to weights; the default is the client's board.

    `names` takes the place of `name`, for the jobs of any of up to 1,024. With `in_order`, a claim takes from
    the first of the `boards` that has a ready job, and fills up from the later ones.
    """

    name: str | None
    names: Iterable[str] | None
    priorities: Iterable[str] | None
    boards: Boards | None
    in_order: bool | None


class Claimed(NamedTuple):
    jobs: list[Job]
    #: An attempt without an answer may have claimed others.
    is_in_doubt: bool
    #: Such an attempt may also be on its way still.
    was_overtaken: bool = False


def ordered(boards: Boards | None) -> list[str]:
    if boards is None or isinstance(boards, Mapping | set | frozenset):
        raise InvalidArgument("in_order needs a list of boards, the most urgent first, and no weights")
    return list(dict.fromkeys(values.strings(boards)))


def wanted_fields(count: int, wanted: Wanted) -> dict[str, Any]:
    fields: dict[str, Any] = {**wanted, "count": count, "priorities": values.words(wanted.get("priorities"))}
    if (names := wanted.get("names")) is not None:
        fields["names"] = values.strings(names)
    if "in_order" in fields and fields.pop("in_order"):
        fields |= {"in_order": True, "boards": [{"board": board} for board in ordered(wanted.get("boards"))]}
    elif (boards := wanted.get("boards")) is not None:
        weights = boards if isinstance(boards, Mapping) else dict.fromkeys(values.strings(boards), 1)
        fields["boards"] = [{"board": board, "weight": weight} for board, weight in weights.items()]
    return fields


def read_jobs(found: Iterable[Mapping[str, Any]]) -> list[Job]:
    """For an answer that may have left out the steps in a worker's cache."""
    read = []
    for data in found:
        read.append(job := Job.from_json(data))
        if "step_changes" in data:
            vars(job)[_STEP_CHANGES] = data["step_changes"]
    return read


def take_step_changes(job: Job) -> Mapping[str, Any] | None:
    """Says where the job's `steps` belong among all. None if it has all."""
    changes: Mapping[str, Any] | None = vars(job).pop(_STEP_CHANGES, None)
    return changes


def read_for_cache(cluster: Cluster, job: Job) -> Call[Job]:
    """Gets all steps, and the node takes it that the cache has them."""
    request = Request("GET", jobs.path(cluster, job), {"fresh": True}, steps_cache=cluster.steps_cache)
    return read_jobs([(yield from calls.send(cluster, request))])[0]


def send_claim(cluster: Cluster, job: jobs.JobRef, fields: Mapping[str, Any]) -> Call[Job]:
    request = Request("POST", f"{jobs.path(cluster, job)}/claim", fields, key=calls.new_key())
    operation = values.encode_object({"action": "claim", **jobs.identity(cluster, job), **fields})
    answer = yield from exchange.send(cluster, request, operation, claims=True)
    return Job.from_json(answer["jobs"][0] if "jobs" in answer else answer)


def send_claim_next(cluster: Cluster, fields: Mapping[str, Any], end: float, key: str | None = None) -> Call[Claimed]:
    """Waits for jobs until `end`, but at most one slice. An exchange never waits, so a wait has a request of its own."""
    nodes, is_of_one, is_fenced = cluster.nodes, fields.get("boards") is None, "session" in fields
    path, is_repeatable = f"{cluster.path}/claim" if is_of_one else "/v1/claim", is_fenced or key is not None
    waits = time.monotonic() < end
    # A first try without a wait pays while jobs are plenty, or if only an exchange can repeat the answer.
    is_worth_it = not waits or nodes.claims_to_wait <= 0 or not is_repeatable
    # Only the claim's own route refuses a `board` among the caller's keywords.
    if is_worth_it and exchange.is_available(cluster) and "board" not in fields:
        request = Request("POST", path, fields, key=key, is_repeatable=is_repeatable, steps_cache=cluster.steps_cache)
        operation = values.encode_object({"action": "claim_next", "board": cluster.board if is_of_one else None, **fields})
        found = (yield from exchange.send(cluster, request, operation, claims=True, is_fenced=is_fenced))["jobs"]
        if found or not waits:
            return Claimed(read_jobs(found), request.was_repeated)
        nodes.claims_to_wait = FIRST_WAITS
    request = Request("POST", path, fields, key=key, wait_until=end, is_eager=is_fenced, is_repeatable=is_repeatable)
    request.steps_cache = cluster.steps_cache
    if found := (yield from calls.send(cluster, request))["jobs"]:
        nodes.claims_to_wait -= 1
    return Claimed(read_jobs(found), request.was_repeated, request.was_overtaken)


def owner_of(claim: Claim | Job) -> str:
    if not isinstance(claim, (Job, Claim)) or claim.owner is None or claim.fence is None:
        raise InvalidArgument(f"expected a job that a claim returned, or a Claim; got {claim!r}")
    return claim.owner


def credential(claim: Claim | Job) -> dict[str, Any]:
    return {"who": owner_of(claim), "fence": claim.fence}


def claim(cluster: Cluster, job: jobs.JobRef, *, who: str | None = None, lease: Duration | None = None) -> Call[Job]:
    """Claims a specific job for a lease, by default 30 s. `who` defaults to host name and process id."""
    who = yield from calls.worker_name(cluster, who)
    fields = {"who": who, "lease_ms": values.milliseconds(lease, "lease")}
    return (yield from send_claim(cluster, job, fields))


def claim_next(
    cluster: Cluster,
    count: int = 1,
    *,
    wait: Duration | None = 0,
    who: str | None = None,
    lease: Duration | None = None,
    **wanted: Unpack[Wanted],
) -> Call[list[Job]]:
    """Claims up to `count` jobs for a lease. Returns none if there are none within `wait`; None waits forever.

    If it has had to wait for several `boards`, jobs whose answer is lost stay claimed until their lease ends. A session has no
    such gap.
    """
    fields = wanted_fields(count, wanted)
    who = yield from calls.worker_name(cluster, who)
    fields |= {"who": who, "lease_ms": values.milliseconds(lease, "lease")}
    key = calls.new_key() if fields.get("boards") is None else None
    end = calls.deadline(wait)
    while True:
        if (found := (yield from send_claim_next(cluster, fields, end, key)).jobs) or time.monotonic() >= end:
            return [job for job in found if not job.gone]


def extend(
    cluster: Cluster, claim: Claim | Job, lease: Duration | None = None, *, progress: Any = None, checkpoint: Any = None
) -> Call[Job]:
    """Restarts the lease, if the claim has one, and records up to 1 KiB of progress and a checkpoint of up to 64 KiB.

    None leaves either as it is. The answer omits the details and the checkpoint.
    """
    fields = {**credential(claim), "lease_ms": values.milliseconds(lease, "lease"), "progress": progress}
    encoded = None if checkpoint is None else values.encode(checkpoint, "the checkpoint", values.CHECKPOINT_BYTES)
    request = Request("POST", f"{jobs.path(cluster, claim)}/extend", fields, {"checkpoint": encoded})
    operation = {"action": "extend", **jobs.identity(cluster, claim), **fields, "return": "job"}
    answer = yield from exchange.send(cluster, request, values.encode_object(operation, request.encoded), is_fenced=True)
    return Job.from_json(answer.get("job", answer))


def make_last(cluster: Cluster, job: Job) -> Call[None]:
    """From now on, the job goes to the trash unless this claim consumes it."""
    fields = {**credential(job), "at_most_once": True}
    request = Request("POST", f"{jobs.path(cluster, job)}/extend", fields)
    operation = values.encode_object({"action": "extend", **jobs.identity(cluster, job), **fields})
    yield from exchange.send(cluster, request, operation, is_fenced=True)
    # Of a run, only the job reaches an isolated process and the report.
    vars(job)[_IS_LAST] = True


def is_last(claim: Claim | Job) -> bool:
    return _IS_LAST in vars(claim)


def explain_claim(
    cluster: Cluster, *, who: str | None = None, name: str | None = None, priorities: Iterable[str] | None = None
) -> Call[ClaimExplanation]:
    """What a claim would get now, or why it would get nothing."""
    answer = yield from calls.get(cluster, f"{cluster.path}/explain-claim", who=who, name=name, priority=values.words(priorities))
    return ClaimExplanation.from_json(answer)
