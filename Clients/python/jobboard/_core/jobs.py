"""Reading and maintaining jobs."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager, nullcontext
from datetime import datetime, timedelta, timezone
from typing import TYPE_CHECKING, Any, TypedDict, TypeVar
from uuid import UUID

from jobboard._core import awaiting, calls, values
from jobboard._core.calls import Call, Request, Stream
from jobboard._core.cluster import Cluster
from jobboard._core.running import running
from jobboard._core.values import Duration
from jobboard.errors import InvalidArgument
from jobboard.models import Claim, Explanation, History, Job, JobPage, Model

if TYPE_CHECKING:
    from typing_extensions import Unpack

_M = TypeVar("_M", bound=Model)


class Handle:
    """Stands for its job."""

    job: Job


#: A job, or the uuid of a job on the client's board.
JobRef = Job | Claim | Handle | str | UUID


def uuid_of(job: JobRef) -> str:
    if isinstance(job, Handle):
        job = job.job
    return values.uuid_text(job.uuid if isinstance(job, Job | Claim) else job)


def path(cluster: Cluster, job: JobRef, any_board: bool = False) -> str:
    if isinstance(job, Handle):
        job = job.job
    if isinstance(job, Job | Claim):
        return f"/v1/boards/{values.board_name(job.board)}/jobs/{values.uuid_text(job.uuid)}"
    return f"{'/v1' if any_board else cluster.path}/jobs/{values.uuid_text(job)}"


def identity(cluster: Cluster, job: JobRef) -> dict[str, str]:
    """What `path` says, for an operation of an exchange."""
    if isinstance(job, Handle):
        job = job.job
    return {"board": job.board if isinstance(job, Job | Claim) else cluster.board, "uuid": uuid_of(job)}


class JobQuery(TypedDict, total=False):
    """`state` defaults to UNCLAIMED and CLAIMED. `stored=True` lists the complete jobs in the archive, the last consumed first.

    `fresh=False` allows a stale read, and `min_position` limits how stale.
    """

    state: str | Iterable[str]
    priority: str | Iterable[str]
    name: str
    owner: str
    tag: str
    key: str
    older_than: Duration
    stored: bool
    fresh: bool
    min_position: int


class JobChanges(TypedDict, total=False):
    priority: str
    not_before: values.Time
    tags: Iterable[str]
    max_failures: int


def change_fields(changes: JobChanges) -> dict[str, Any]:
    fields: dict[str, Any] = {**changes, "not_before": values.timestamp(changes.get("not_before"), "not_before")}
    if "priority" in changes:
        fields["priority"] = values.word(changes["priority"])
    if "tags" in changes:
        fields["tags"] = values.strings(changes["tags"])
    return fields


def get(cluster: Cluster, job: JobRef, *, any_board: bool = False, fresh: bool = True) -> Call[Job]:
    """Reads a job. With `any_board`, a uuid is looked up on all boards."""
    return Job.from_json((yield from calls.get(cluster, path(cluster, job, any_board), fresh=fresh)))


def stored(cluster: Cluster, job: JobRef) -> Call[Job]:
    """Reads a job with its details and last checkpoint, which for a complete job come from a node's disk."""
    return Job.from_json((yield from calls.get(cluster, f"{path(cluster, job)}/stored")))


def waiting() -> AbstractContextManager[None]:
    """Tells a task's worker that it waits for another job."""
    return nullcontext() if (context := running.get()) is None else context._state.waiting()


def wait(cluster: Cluster, job: JobRef, timeout: Duration | None = None) -> Call[Job]:
    """Waits until the job is COMPLETE or TRASHED. Returns it in its current state if the timeout passes first."""
    end = calls.deadline(timeout, "timeout")
    with waiting():
        named = identity(cluster, job)
        return (yield from awaiting.wait(cluster, values.board_name(named["board"]), named["uuid"], end))


def owner(cluster: Cluster, job: JobRef) -> Call[str | None]:
    """The job's owner, or None if it is not claimed."""
    name: str | None = (yield from calls.get(cluster, f"{path(cluster, job)}/owner"))["owner"]
    return name


def expires_in(cluster: Cluster, job: JobRef) -> Call[float | None]:
    """Seconds until the job's lease ends, or the time to live of the session that owns it. None if it is not claimed."""
    request = Request("GET", path(cluster, job))
    found = Job.from_json((yield from calls.send(cluster, request)))
    if found.state != "CLAIMED":
        return None
    if found.lease_until is None:
        sessions = (yield from calls.get(cluster, "/v1/sessions", cursor=(found.session or 1) - 1, limit=1))["sessions"]
        return next((each["ttl_ms"] / 1000 for each in sessions if each["session"] == found.session), None)
    now = datetime.now(timezone.utc)
    if request.date:
        # It is slow to import.
        from email.utils import parsedate_to_datetime

        # The lease is by the cluster's clock. The header gives that to the second.
        date = parsedate_to_datetime(request.date)
        now = min(max(now, date), date + timedelta(seconds=1))
    return max((found.lease_until - now).total_seconds(), 0)


def follow(read: Callable[[Any], Call[Any]], name: str, model: type[_M], cursor: Any = None) -> Stream[_M]:
    """The items under `name` in the answers that `read` gives for each cursor."""

    def call() -> Call[list[_M]]:
        nonlocal cursor
        answer = yield from read(cursor)
        cursor = answer["cursor"]
        return [model.from_json(item) for item in answer[name]]

    yield call()
    while cursor is not None:
        yield call()


def pages(cluster: Cluster, parent: str, name: str, model: type[_M], /, **query: Any) -> Stream[_M]:
    return follow(lambda cursor: calls.get(cluster, f"{parent}/{name}", cursor=cursor, **{"limit": 1000} | query), name, model)


def _query_fields(filter: str | None, query: JobQuery) -> dict[str, Any]:
    fields: dict[str, Any] = {**query, "state": values.words(query.get("state")), "priority": values.words(query.get("priority"))}
    fields["older_than_ms"] = values.milliseconds(fields.pop("older_than", None), "older_than")
    return fields | {"filter": filter or None}


def page(
    cluster: Cluster, filter: str | None = None, *, limit: int = 1000, cursor: str | None = None, **query: Unpack[JobQuery]
) -> Call[JobPage]:
    """One page of `jobs`. It can be short or empty even if more follow.

    With a filter on details, `scanned` counts the jobs that it has examined, and `unreadable` those whose details it couldn't.
    """
    answer = yield from calls.get(cluster, f"{cluster.path}/jobs", limit=limit, cursor=cursor, **_query_fields(filter, query))
    return JobPage.from_json(answer)


def jobs(cluster: Cluster, filter: str | None = None, **query: Unpack[JobQuery]) -> Stream[Job]:
    """The board's jobs, by priority and then posting order. `filter` is like "name^=re failures>=3" or "details.order=4711".

    A filter on details reads every job that meets the other conditions. It logs a warning if some details can't be read.

    With `stored=True`, it logs a warning when it skips a lost part of the archive; `page` returns those in `lost_ranges`.
    """
    fields = _query_fields(filter, query)
    yield from follow(lambda cursor: _search(cluster, fields, cursor), "jobs", Job)


def all_stored(cluster: Cluster, filter: str | None = None) -> Stream[Job]:
    """Like `jobs` with `stored=True`, for all boards, including removed ones. It needs format 7 and an archive."""
    return follow(lambda cursor: _search(cluster, {"filter": filter or None}, cursor, route="/v1/jobs"), "jobs", Job)


def _search(
    cluster: Cluster, fields: dict[str, Any], cursor: str | None, *, is_brief: bool = False, route: str | None = None
) -> Call[Any]:
    """For a caller that doesn't see the page, and so what that has skipped."""
    query = {"cursor": cursor, "limit": 1000} | fields
    answer = yield from calls.send(cluster, Request("GET", route or f"{cluster.path}/jobs", query, is_brief=is_brief))
    if lost := answer.get("lost_ranges"):
        positions = ", ".join(f"{each['first']} to {each['last']}" for each in lost)
        calls.log.warning("some finished jobs are lost, and can't be searched: positions %s", positions)
    if unreadable := answer.get("unreadable"):
        calls.log.warning("the search has skipped jobs whose details can't be read: %d", unreadable)
    return answer


def _related(cluster: Cluster, route: str) -> Stream[Job]:
    return follow(lambda cursor: calls.get(cluster, route, limit=1000, cursor=cursor), "jobs", Job)


def parents(cluster: Cluster, job: JobRef) -> Stream[Job]:
    """The jobs of `after`, then the parts of `after_group`; without either, the job that posted it as a follow-up.

    Raises `Forgotten` if the cluster knows that one is missing.
    """
    return _related(cluster, f"{path(cluster, job)}/parents")


def dependants(cluster: Cluster, job: JobRef) -> Stream[Job]:
    """The jobs in memory that were posted after this job or its group, or as its follow-ups."""
    return _related(cluster, f"{path(cluster, job)}/dependants")


def count(cluster: Cluster, state: str | None = None, *, filter: str | None = None, fresh: bool = True) -> Call[int]:
    """The number of the board's jobs in a state; by default, UNCLAIMED and CLAIMED together.

    With a `filter`, it counts what `jobs` would give, without downloading details or results.
    """
    if not filter:
        return int((yield from calls.get(cluster, f"{cluster.path}/count", state=values.words(state), fresh=fresh))["count"])
    fields, number, cursor = {"filter": filter, "state": values.words(state), "fresh": fresh}, 0, None
    while True:
        answer = yield from _search(cluster, fields, cursor, is_brief=True)
        number += len(answer["jobs"])
        if (cursor := answer["cursor"]) is None:
            return number


def history(cluster: Cluster, job: JobRef, *, any_board: bool = False, limit: int | None = None) -> Call[History]:
    """The job's events, oldest first."""
    return History.from_json((yield from calls.get(cluster, f"{path(cluster, job, any_board)}/history", limit=limit)))


def explain(cluster: Cluster, job: JobRef, *, any_board: bool = False) -> Call[Explanation]:
    """Why a job isn't running."""
    return Explanation.from_json((yield from calls.get(cluster, f"{path(cluster, job, any_board)}/explain")))


def change(cluster: Cluster, job: JobRef, **changes: Unpack[JobChanges]) -> Call[Job]:
    """Changes an unclaimed job."""
    return Job.from_json((yield from calls.post_once(cluster, f"{path(cluster, job)}/set", change_fields(changes))))


def cancel(cluster: Cluster, job: JobRef) -> Call[Job]:
    """Moves a waiting or running job to the trash. Raises `Unclaimable` if it is complete."""
    return Job.from_json((yield from calls.post_once(cluster, f"{path(cluster, job)}/cancel")))


def _warned(answer: Any) -> Job:
    for warning in (job := Job.from_json(answer)).warnings:
        calls.log.warning("job %s: %s", job.uuid, warning)
    return job


def restore(
    cluster: Cluster,
    job: JobRef,
    *,
    with_dependants: bool = False,
    from_step: str | None = None,
    afresh: bool = False,
    keep_steps: bool = False,
) -> Call[Job]:
    """Returns a trashed job to the board; `with_dependants`, also the jobs that were trashed because of it.

    `from_step` drops that step and all later ones, and `afresh` all steps and the checkpoint. Once the job's `on_trash` has
    fired, it needs one of these or `keep_steps`. The job's `warnings` are logged.
    """
    resets = {"from_step": from_step, "afresh": afresh or None, "keep_steps": keep_steps or None}
    if (count := sum(each is not None for each in resets.values())) > 1:
        raise InvalidArgument("pass only one of from_step, afresh and keep_steps")
    if count:
        fields = resets | {"with_dependants": with_dependants or None}
        return _warned((yield from calls.post_once(cluster, f"{path(cluster, job)}/restore-steps", fields)))
    action = "restore-with-dependants" if with_dependants else "restore"
    return _warned((yield from calls.post_once(cluster, f"{path(cluster, job)}/{action}")))


def purge(cluster: Cluster, job: JobRef) -> Call[Job]:
    """Permanently deletes a trashed or complete job. Its `warnings` are logged."""
    return _warned((yield from calls.post_once(cluster, f"{path(cluster, job)}/purge")))


def release(cluster: Cluster, job: JobRef, reason: str, *, trash: bool = False) -> Call[Job]:
    """Takes a job away from its owner; for operators."""
    fields = {"reason": values.failure_text(reason), "trash": trash}
    return Job.from_json((yield from calls.post_once(cluster, f"{path(cluster, job)}/force-release", fields)))
