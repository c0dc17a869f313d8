"""A task's constant key must not give a post the job of other arguments. The cluster doesn't compare them."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import Any, Protocol

from jobboard._core import values
from jobboard._core.calls import Call
from jobboard._core.cluster import Cluster
from jobboard._core.jobs import stored
from jobboard.errors import Duplicate, Forbidden, InvalidArgument, NotFound, Outcome
from jobboard.models import Job

_WAYS_ON = 'make key a function of the arguments, or set on_conflict="same" to get that job anyway'
#: With these options, a post returns its key's holder, and is refused if there is none. Unlike a list, it needs no role read.
_LOOK_UP = {"on_conflict": "same", "key_until": "1970-01-02T00:00:00Z"}


class _New(Protocol):
    fields: dict[str, Any]
    _details: bytes | None
    _board: str | None
    _has_task_key: bool
    _argument_members: tuple[str, ...]

    def _with(self, **attributes: Any) -> _New: ...


Send = Callable[[Cluster, list[Any], str | None], Call[list[Job]]]


def _arguments(job: _New, details: Any) -> Any:
    if job._argument_members and isinstance(details, dict):
        return {name: details[name] for name in job._argument_members if details.get(name)}
    return details or {}


def _own_arguments(job: _New) -> Any:
    return _arguments(job, values.decode(job._details or b"null"))


def refuse_unchecked(job: _New, role: str) -> None:
    """For a job that can't be compared with its key's holder before it has an effect, such as a child."""
    if job._has_task_key and _own_arguments(job):
        problem = f"as a {role}, {job.fields['name']} could be merged into a job with other arguments, since its key is constant"
        raise InvalidArgument(f"{problem}; {_WAYS_ON}")


def follow_up(job: _New, parent: object, earlier: Iterable[_New]) -> Any:
    """The job as a consume may post it. That frees the parent's own key, so its successor normally meets no holder."""
    if job._has_task_key and _own_arguments(job) and isinstance(parent, Job) and (key := job.fields["key"]) == parent.key:
        first = next((each for each in earlier if each.fields.get("key") == key), None)
        if first is None:
            # The parent may have freed the key at its claim, or keep it for a time.
            return job._with(fields=job.fields | {"on_conflict": "refuse"}, _has_task_key=False)
        if (first.fields["name"], _own_arguments(first)) == (job.fields["name"], _own_arguments(job)):
            return job._with(_has_task_key=False)
    refuse_unchecked(job, "follow-up")
    return job


def post(cluster: Cluster, jobs: list[Any], idempotency_key: str | None, send: Send) -> Call[list[Job]]:
    """A single job that meets its key's holder has no effect, so it is compared afterwards. Several are compared first."""
    free = set() if len(jobs) == 1 else (yield from _free_keys(cluster, jobs, send))
    while True:
        # A repeated idempotency key must meet the same request.
        refusing = () if idempotency_key else free
        guarded = [_changed(job, on_conflict="refuse") if index in refusing else job for index, job in enumerate(jobs)]
        try:
            posted = yield from send(cluster, guarded, idempotency_key)
            break
        except Duplicate as error:
            # Another post may have taken one of the keys meanwhile.
            if not free or error.outcome != "not_applied" or free == (free := (yield from _free_keys(cluster, jobs, send))):
                raise
    # Only a change of the holder since the look-up makes this fail for several jobs.
    outcome: Outcome = "not_applied" if len(jobs) == 1 else "unknown"
    compared = set()
    for job, answer in zip(jobs, posted, strict=True):
        if job._has_task_key and answer.duplicate and answer.uuid not in compared:
            compared.add(answer.uuid)
            yield from _compare(cluster, job, answer, send, outcome)
    return posted


def _free_keys(cluster: Cluster, jobs: list[_New], send: Send) -> Call[set[int]]:
    """The indexes of the jobs that would take a constant key. Raises `Duplicate` if one would get another's job."""
    firsts: dict[tuple[str, str], _New] = {}
    free, looked_up = set(), set()
    for index, job in enumerate(jobs):
        if "key" not in job.fields:
            continue
        first = firsts.setdefault(key := (job._board or cluster.board, job.fields["key"]), job)
        if not job._has_task_key:
            continue
        if (first.fields["name"], _own_arguments(first)) != (job.fields["name"], _own_arguments(job)):
            raise Duplicate(f"{job.fields['name']} has the constant key of an earlier job with other arguments; {_WAYS_ON}")
        if key not in looked_up:
            looked_up.add(key)
            if (holder := (yield from _holder(cluster, job, send))) is not None:
                yield from _compare(cluster, job, holder, send, "not_applied")
            elif job is first:
                free.add(index)
    return free


def _changed(job: _New, **fields: Any) -> _New:
    return job._with(fields=job.fields | fields)


def _holder(cluster: Cluster, job: _New, send: Send) -> Call[Job | None]:
    bare = job._with(fields={"name": job.fields["name"], "key": job.fields["key"], **_LOOK_UP}, _details=None)
    with suppress(InvalidArgument):
        return (yield from send(cluster, [bare], None))[0]
    return None


def _compare(cluster: Cluster, job: _New, holder: Job, send: Send, outcome: Outcome) -> Call[None]:
    if holder.details is None:
        # A complete job has them only on disk.
        with suppress(Forbidden, NotFound):
            holder = yield from stored(cluster, holder)
    is_known = holder.details is not None
    if is_known and (holder.name, _arguments(job, holder.details)) == (job.fields["name"], _own_arguments(job)):
        return
    # Under the holder's uuid, the cluster accepts only what that was posted with. So this also works without the role read, and
    # after `continue_with`.
    with suppress(Duplicate):
        yield from send(cluster, [_changed(job, uuid=holder.uuid, on_conflict="refuse")], None)
        return
    which = "which has other arguments" if is_known else "whose arguments may be others"
    text = f"the constant key of {job.fields['name']} is held by job {holder.uuid}, {which}; {_WAYS_ON}"
    raise Duplicate(text, outcome, {"key": job.fields["key"]})
