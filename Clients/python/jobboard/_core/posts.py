from __future__ import annotations

import copy
import dataclasses
import functools
from collections.abc import Callable, Iterable, Iterator, Mapping
from enum import Enum
from typing import TYPE_CHECKING, Any, Literal, Protocol, TypedDict
from uuid import UUID, uuid5

from jobboard import _integrations
from jobboard._core import constant_keys, default_limit, exchange, post_answers, values
from jobboard._core.calls import Call, Request, log, new_key, send
from jobboard._core.cluster import Cluster
from jobboard._core.jobs import JobRef, uuid_of
from jobboard._core.omissions import Made, Omission
from jobboard._core.post_arrays import InArray
from jobboard._core.running import check_post
from jobboard._core.values import Duration
from jobboard.errors import InvalidArgument, JobboardError
from jobboard.models import Book, Job

if TYPE_CHECKING:
    from typing_extensions import Unpack


class MakesJobs(Protocol):
    """A `Task`, or a Django task."""

    @property
    def job(self) -> Callable[..., NewJob]: ...


class JobOptions(TypedDict, total=False):
    """The options of a job. None is the same as omitting one, except that `traceparent=None` keeps the job out of a trace.

    `uuid`: the job's id. Posting the same job with it again has no effect. Default: a random one.
    `priority`: "very_high", "high", "normal", "low" or "very_low". Default: "normal"; for a child, its caller's.
    `delay`: how long after the post the job can first be claimed.
    `not_before`: when the job can first be claimed; instead of `delay`.
    `expires_after`: how long after the post an unfinished job goes to the trash.
    `lease`: how long a claim lasts unless it is extended. It has no effect on a worker's session. Default: 30 s.
    `max_run`: how long a claim may last before the cluster ends it as a failure.
    `max_failures`: the job is trashed after this many failures; None for no limit. Default: for a task, 20 since its last new
      step; otherwise no limit.
    `max_lost_claims`: the job is trashed after this many expired leases or sessions; 0 for no limit. Default: 16.
    `tags`: up to 8 labels, for filters.
    `key`: prevents duplicates, since only one job can hold a key at a time. For a task, it can be a function that gets all of
      the task's arguments by name, with their defaults, and returns the key, or None or "" for no key. If a task's own key is a
      constant and `on_conflict` isn't set, a post that meets a job with other arguments raises `Duplicate`, and a child or
      follow-up that has arguments is refused.
    `key_until`: when the key becomes free. Default: "ended".
    `key_for`: how long after the post the key becomes free; instead of `key_until`.
    `on_conflict`: what the post does if another job holds the key. "supersede" cancels that job, also if it is running, and
      the new one starts once its run and its `on_trash` job have ended. Default: "same", which returns that job.
    `max_delay`: how long after the job's first post "extend_delay" can delay it at most.
    `book`: a logbook that the job points to.
    `traceparent`: a W3C trace context. Default: the current span; for a task, otherwise the running job's trace.
    `group`: the group whose limits apply to the job. Default: for a child on its caller's board, the caller's.
    `inherit`: whether a child takes its caller's priority, group and tags, and a follow-up or `on_trash` job the tags of the job
      that it comes from. Default: True.
    `after`: up to 64 jobs of the same board that must be complete first.
    `after_group`: a group that must have no unclaimed or claimed jobs first.
    `after_failed`: what happens to the job if a dependency is trashed. Default: "trash".
    `on_trash`: a job that the cluster posts to the same board if this one is trashed, with up to 256 KiB of details. A task
      can name another task, which is then called with the same arguments. It can't have a key; `using(key=None)` removes one.
    """

    uuid: str | UUID | None
    priority: str | Enum | None
    delay: Duration | None
    not_before: values.Time | None
    expires_after: Duration | None
    lease: Duration | None
    max_run: Duration | None
    max_failures: int | None
    max_lost_claims: int | None
    tags: Iterable[str] | None
    key: str | Callable[..., str | None] | None
    key_until: Literal["claimed", "ended"] | values.Time | None
    key_for: Duration | None
    on_conflict: Literal["same", "refuse", "replace", "extend_delay", "supersede"] | None
    max_delay: Duration | None
    book: Book | None
    traceparent: str | None
    group: str | None
    inherit: bool | None
    after: JobRef | Iterable[JobRef] | None
    after_group: str | None
    after_failed: Literal["trash", "run", "wait"] | None
    on_trash: NewJob | MakesJobs | None


def _book(book: Book) -> dict[str, str]:
    if not isinstance(book, Book):
        raise InvalidArgument(f"book must be a jobboard.Book; got {book!r}")
    return {"uuid": values.uuid_text(book.uuid), "name": book.name}


def _inherit(given: bool) -> bool | None:
    """Older clusters know only the default."""
    if not isinstance(given, bool):
        raise InvalidArgument(f"inherit must be True or False; got {given!r}")
    return None if given else False


def _hook(job: NewJob) -> dict[str, Any]:
    if not isinstance(job, NewJob):
        raise InvalidArgument(f"on_trash must be a NewJob, or for a task another task; got {job!r}")
    # A task may have these for the jobs that are posted in the usual way.
    return {key: value for key, value in values.decode(job.encode()).items() if key not in _NOT_OF_HOOKS}


_NOT_OF_HOOKS = ("on_trash", "traceparent", default_limit.KEY)
_DURATIONS = ("delay", "expires_after", "lease", "max_run", "key_for", "max_delay")
_CONVERSIONS: dict[str, Callable[[Any], Any]] = {
    "uuid": values.uuid_text,
    "priority": values.word,
    "not_before": lambda start: values.timestamp(start, "not_before"),
    "key_until": lambda end: values.choice(end) if isinstance(end, Enum) else values.timestamp(end, "key_until"),
    "on_conflict": values.choice,
    "after_failed": values.choice,
    "tags": values.strings,
    "book": _book,
    "inherit": _inherit,
    "on_trash": _hook,
    "after": lambda jobs: [uuid_of(job) for job in values.one_or_many(jobs)],
}


def option_fields(options: Mapping[str, Any]) -> dict[str, Any]:
    fields = {}
    for option, value in options.items():
        if option not in JobOptions.__annotations__:
            raise TypeError(f"unknown job option {option!r}; the options are {', '.join(JobOptions.__annotations__)}")
        if value is None:
            continue
        if option in _DURATIONS:
            fields[f"{option}_ms"] = values.milliseconds(value, option)
        else:
            fields[option] = _CONVERSIONS[option](value) if option in _CONVERSIONS else value
    return fields


#: Values of these types are equal only if their JSON is.
_SCALARS = frozenset((str, int))


@functools.lru_cache(maxsize=256)
def _members(*fields: tuple[str, str | int]) -> bytes:
    """As JSON without the braces. A program posts the same names and options again and again."""
    return values.encode(dict(fields))[1:-1]


class NewJob:
    """A job to post. `details` is any value that `json` can encode; later changes to it have no effect.

    `help(jobboard.JobOptions)` describes the options.
    """

    #: Set for the job of a task that has its own board.
    _board: str | None = None
    #: That board is from a task's `using`; and its key is the constant one of a task with parameters and no `on_conflict`.
    _is_diverted = _has_task_key = False
    #: The members of its details that hold the arguments, unless all do.
    _argument_members: tuple[str, ...] = ()
    #: Set for the job of any task: its app's board, or "" for the default.
    _home: str | None = None
    #: It gets the span that is current when it is posted.
    _joins_trace = False
    #: The program has not chosen its `traceparent`.
    _has_default_trace = False
    #: Its `max_failures` is a task's default; and so is the one of its `on_trash`.
    _has_default_limit = _has_hook_with_default = False
    #: The defaults that its details leave out; and its digest, if it was recorded as a child with some of them.
    _omissions: tuple[Omission, ...] = ()
    _digest: str | None = None
    #: The library has made the `uuid` among its fields.
    _has_made_up_uuid = False
    #: The values in its details that factories have made.
    _made: tuple[Made, ...] = ()
    #: Of a Django task: the keywords that its positional arguments could have, by their indexes.
    _positional_names: Mapping[int, str] = {}

    def __init__(self, name: str, details: Any = None, **options: Unpack[JobOptions]) -> None:
        self.fields = {"name": name, **option_fields(options)}
        self._details = None if details is None else values.encode(details, "details", values.JSON_BYTES)
        self._joins_trace = self._has_default_trace = "traceparent" not in options
        if default_limit.is_default(self.fields.get("max_failures")):
            self.fields["max_failures"], self._has_default_limit = int(default_limit.MAX_FAILURES), True
        if isinstance(hook := options.get("on_trash"), NewJob):
            self._has_hook_with_default = hook._has_default_limit

    def encode(self, uuid: str | None = None) -> bytes:
        chosen = None if self._has_made_up_uuid else self.fields.get("uuid")
        if uuid and self._details and "uuid" not in self.fields and _SCALARS.issuperset(map(type, self.fields.values())):
            text = b'{"uuid":"%s",%s,"details":%s}' % (uuid.encode(), _members(*self.fields.items()), self._details)
        else:
            fields, encoded = {"uuid": uuid, **self.fields}, {"details": self._details}
            fields["uuid"] = None if chosen else fields["uuid"]
            if self._has_hook_with_default and fields.get("on_trash"):
                encoded["on_trash"] = default_limit.marked(values.encode(fields.pop("on_trash")))
            text = values.encode_object(fields, encoded)
        is_default = self._has_default_limit and self.fields.get("max_failures") == default_limit.MAX_FAILURES
        text = default_limit.marked(text) if is_default else text
        # The node looks in its archive only for a uuid that is the job's last member.
        return b'%s,"uuid":%s}' % (text[:-1], values.encode(chosen)) if chosen else text

    def _with(self, **attributes: Any) -> NewJob:
        vars(other := copy.copy(self)).update(attributes)
        return other

    def __repr__(self) -> str:
        return f"<NewJob {self.fields['name']}>"


@dataclasses.dataclass
class Post:
    """A task's job that is about to be posted. A hook can change its `details` and `options`."""

    name: str
    board: str
    #: The arguments by name, or the item of a task that takes a batch.
    details: Any
    options: JobOptions


def new_jobs(jobs: Iterable[NewJob], what: str) -> list[NewJob]:
    checked = list(jobs) if isinstance(jobs, (list, Iterable)) else None
    if checked is None or not all(isinstance(job, NewJob) for job in checked):
        raise InvalidArgument(f"{what} takes a list of NewJob; for a task, use task.job(...)")
    return checked


def post(cluster: Cluster, name: str, details: Any = None, **options: Unpack[JobOptions]) -> Call[Job]:
    """Posts a job. If its `uuid` or `key` is taken, returns the existing job with `duplicate` set.

    `help(jobboard.JobOptions)` describes the options.
    """
    return (yield from post_many(cluster, [NewJob(name, details, **options)]))[0]


def post_many(cluster: Cluster, jobs: Iterable[NewJob], *, idempotency_key: str | None = None) -> Call[list[Job]]:
    """Posts up to 4,096 jobs, or 4 MiB, atomically. A repeated call with the same `idempotency_key` has no effect.

    To make a job wait for an earlier one of the same call, give that one a `uuid`. The jobs of tasks with different boards are
    posted board by board, and only each board's are atomic.

    A request with a post that may meet its `key`'s holder gets an idempotency key automatically, as do maintenance calls and
    claims that wait with a lease. A cluster sustains about 1,100 such requests per second. If `on_conflict` is "same", the post
    does without one when the cluster has no room for it. A retry after a lost answer then posts a new job if the job that held
    the key has finished meanwhile.
    """
    return (yield from traced(cluster, new_jobs(jobs, "post_many"), idempotency_key, _post_compared))


def traced(cluster: Cluster, jobs: list[NewJob], idempotency_key: str | None, post: constant_keys.Send) -> Call[list[Job]]:
    """Posts the jobs with `post`, in the current trace."""
    check_post("a post")
    if not (jobs and _integrations.wants_send_spans()):
        return (yield from post(cluster, with_traces(jobs), idempotency_key))
    with _integrations.sending([job.fields["name"] for job in jobs], {job._board or cluster.board for job in jobs}) as span:
        if span is not None:
            trace = {"traceparent": span.traceparent}
            jobs = [job._with(fields=job.fields | trace) if job._has_default_trace else job for job in jobs]
        posted = yield from post(cluster, with_traces(jobs), idempotency_key)
        if span is not None:
            span.posted(posted)
        return posted


def _post_compared(cluster: Cluster, jobs: list[NewJob], idempotency_key: str | None) -> Call[list[Job]]:
    if any(job._has_task_key for job in jobs):
        return constant_keys.post(cluster, jobs, idempotency_key, _post_by_board)
    return _post_by_board(cluster, jobs, idempotency_key)


def _post_by_board(cluster: Cluster, jobs: list[NewJob], idempotency_key: str | None) -> Call[list[Job]]:
    if len(jobs) == 1 and jobs[0]._board in (None, cluster.board):
        return _post(cluster, jobs, idempotency_key)
    return _post_to_each_board(cluster, jobs, idempotency_key)


def _post_to_each_board(cluster: Cluster, jobs: list[NewJob], idempotency_key: str | None) -> Call[list[Job]]:
    boards = [job._board or cluster.board for job in jobs]
    posted: dict[str, Iterator[Job]] = {}
    for board in dict.fromkeys(boards):
        # A key stands for one request in the whole cluster.
        key = str(uuid5(UUID(int=0), f"{board} {idempotency_key}")) if posted and idempotency_key else idempotency_key
        part = [job for job, its in zip(jobs, boards, strict=True) if its == board]
        try:
            posted[board] = iter((yield from _post(cluster.using(board), part, key)))
        except JobboardError as error:
            if posted:
                error.outcome, error.args = "unknown", (f"{error}; the jobs for {' and '.join(posted)} were posted",)
            raise
    return [next(posted[board]) for board in boards]


def with_traces(jobs: list[NewJob]) -> list[NewJob]:
    """The cluster ignores the trace of a repeated post, but compares it if one post has the same uuid twice."""
    current, found = _integrations.traceparent(), []
    by_uuid: dict[str, str | None] = {}
    for job in jobs:
        trace = job.fields.get("traceparent", current if job._joins_trace else None)
        trace = by_uuid.setdefault(job.fields["uuid"], trace) if "uuid" in job.fields else trace
        found.append(job if job.fields.get("traceparent") == trace else job._with(fields=job.fields | {"traceparent": trace}))
    return found


def _post(cluster: Cluster, jobs: list[NewJob], idempotency_key: str | None) -> Call[list[Job]]:
    if len(jobs) == 1 and idempotency_key is None and _RELATIONS.isdisjoint(jobs[0].fields):
        return _post_unrelated(cluster, jobs[0])
    return _post_related(cluster, jobs, idempotency_key)


def _post_unrelated(cluster: Cluster, job: NewJob) -> Call[list[Job]]:
    """The usual post. Its new uuid meets no other job, and identifies a retry."""
    item = job.encode(uuid := values.new_uuid())
    request = Request("POST", f"{cluster.path}/jobs", body=item)
    operation = _OPERATION % (cluster.board.encode(), b"job", item)
    answer = yield from exchange.send(cluster, request, operation, otherwise=lambda: InArray(request, item).send(cluster))
    return [post_answers.job(cluster.board, post_answers.each(answer)[0], job._details, item, uuid)]


def _post_related(cluster: Cluster, jobs: list[NewJob], idempotency_key: str | None) -> Call[list[Job]]:
    key = idempotency_key
    # A post that succeeds by meeting its key's holder leaves no trace of its uuid, so the uuid can't identify a retry. Without
    # changes to the holder, such a retry still has one effect, only later. So that kind does without a key where one costs much.
    conflicts = {job.fields.get("on_conflict") or "same" for job in jobs if "key" in job.fields} - {"refuse"}
    is_optional = key is None and conflicts == {"same"}
    if key is None and conflicts and not (is_optional and len(jobs) > 16):
        key = new_key()
    # The caller's key must meet the same content in another call.
    uuids = [None if idempotency_key is not None else values.new_uuid() for job in jobs]
    items = [job.encode(uuid) for job, uuid in zip(jobs, uuids, strict=True)]
    # An error about a single job then names its key without an index.
    member, body = (b"jobs", values.encode_array(items)) if len(items) > 1 else (b"job", items[0])
    request = Request("POST", f"{cluster.path}/jobs", body=body, key=key, key_is_optional=is_optional)
    if idempotency_key is not None:
        answer = yield from send(cluster, request)
    else:
        operation = _OPERATION % (cluster.board.encode(), member, body)
        answer = yield from exchange.send(cluster, request, operation, prefers_key=bool(conflicts))
    answers, details = post_answers.each(answer), [job._details for job in jobs]
    for group in {job["parent_group"] for job in answers if job.get("after_unknown_group") and not job.get("duplicate")}:
        log.warning("no job is known in group %r, so the jobs posted after it do not wait", group)
    posted = [post_answers.job(cluster.board, *each) for each in zip(answers, details, items, uuids, strict=True)]
    for job, new in zip(posted, jobs, strict=True):
        # A caller that asks for "same", such as an outbox, repeats its posts on purpose.
        if job.duplicate and job.state == "TRASHED" and new.fields.get("on_conflict") != "same":
            log.warning("nothing was posted: job %s has this uuid or key, and was cancelled or has failed", job.uuid)
    return posted


_OPERATION = b'{"action":"post","board":"%s","%s":%s}'
#: A job with one of these can meet another of the same array, and what a repeat does to it depends on more than its uuid.
_RELATIONS = frozenset(("uuid", "key", "after", "after_group"))
