"""What the cluster answers with. Times are aware datetimes, and durations are seconds."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, fields
from datetime import datetime, timedelta
from typing import Any, Literal, TypeVar

State = Literal["UNCLAIMED", "CLAIMED", "COMPLETE", "TRASHED"]
Priority = Literal["VERY_HIGH", "HIGH", "NORMAL", "LOW", "VERY_LOW"]

_M = TypeVar("_M", bound="Model")
_Convert = Callable[[Any], Any]
#: Each field's default, and the key and conversion of those that have one.
_Layout = tuple[dict[str, Any], list[tuple[str, str, _Convert]]]
_LAYOUTS: dict[type, _Layout] = {}


@dataclass(frozen=True)
class Model:
    @classmethod
    def from_json(cls: type[_M], data: Mapping[str, Any]) -> _M:
        """Ignores unknown keys, which a newer server may add."""
        defaults, conversions = _LAYOUTS.get(cls) or _layout(cls)
        values = {**defaults, **data}
        if len(values) > len(defaults):
            for key in data.keys() - defaults.keys():
                del values[key]
        for name, key, convert in conversions:
            if key in data and (value := data[key]) is not None:
                values[name] = convert(value)
        # This bypasses __init__, which is several times slower for a frozen class.
        model = object.__new__(cls)
        object.__setattr__(model, "__dict__", values)
        return model


def _layout(cls: type[Model]) -> _Layout:
    defaults = {each.name: each.default if isinstance(each.default, bool | tuple) else None for each in fields(cls)}
    converted = [each for each in fields(cls) if each.metadata]
    _LAYOUTS[cls] = defaults, [(each.name, each.metadata["key"] or each.name, each.metadata["convert"]) for each in converted]
    return _LAYOUTS[cls]


def _read(convert: _Convert, key: str | None = None) -> dict[str, Any]:
    return {"convert": convert, "key": key}


def _seconds(key: str) -> dict[str, Any]:
    return _read(lambda milliseconds: milliseconds / 1000, key)


def _many(model: type[Model]) -> dict[str, Any]:
    return _read(lambda items: tuple(map(model.from_json, items)))


def _time_without_z(text: str) -> datetime:
    return datetime.fromisoformat(text.replace("Z", "+00:00"))


_time: _Convert = datetime.fromisoformat if sys.version_info >= (3, 11) else _time_without_z
_TIME = _read(_time)


@dataclass(frozen=True)
class Book(Model):
    """A reference to a logbook."""

    uuid: str
    name: str


@dataclass(frozen=True)
class Claim(Model):
    """Proves ownership of a job. A claimed `Job` is accepted wherever a `Claim` is."""

    board: str
    uuid: str
    owner: str
    fence: int


@dataclass(frozen=True, kw_only=True)
class JobLink(Model):
    """A parent or a child, which may be on another board."""

    uuid: str
    board: str


@dataclass(frozen=True, kw_only=True)
class Step(Model):
    """`value` is the result, the kept error, the signal's value, or the child's result or failure."""

    name: str
    kind: Literal["value", "sleep", "signal", "child"]
    state: Literal["pending", "done", "failed", "timed_out", "unstored", "reopened"]
    value: Any = field(repr=False)
    started_on: datetime = field(metadata=_TIME)
    ended_on: datetime | None = field(metadata=_TIME)
    #: When the sleep ends, or the wait times out.
    until: datetime | None = field(metadata=_TIME)
    signal: str | None
    child: JobLink | None = field(metadata=_read(JobLink.from_json))
    #: The child's result is not in `value`. `Client.steps` has it.
    referenced: bool = False


@dataclass(frozen=True, kw_only=True)
class Signal(Model):
    """One that no wait has taken yet."""

    name: str
    value: Any = field(repr=False)
    sent_on: datetime = field(metadata=_TIME)


@dataclass(frozen=True, kw_only=True)
class Suspension(Model):
    """A job waits for `count` steps, of which `step` is the first. Unless `all` is true, any one of them wakes it."""

    since: datetime = field(metadata=_TIME)
    step: Step = field(metadata=_read(Step.from_json))
    count: int
    all: bool


@dataclass(frozen=True, kw_only=True, repr=False)
class Job(Model):
    """A job at the time of the answer. If `gone` is true, only its identity, state, owner and fence are known."""

    uuid: str
    board: str
    name: str
    state: State
    priority: Priority
    details: Any
    result: Any
    book: Book | None = field(metadata=_read(Book.from_json))
    created_on: datetime = field(metadata=_TIME)
    last_modified: datetime = field(metadata=_TIME)
    position: int
    owner: str | None
    fence: int | None
    #: The lease of claims that name none, if the post set it.
    lease: float | None = field(metadata=_seconds("lease_ms"))
    lease_until: datetime | None = field(metadata=_TIME)
    session: int | None
    not_before: datetime | None = field(metadata=_TIME)
    expires_on: datetime | None = field(metadata=_TIME)
    key: str | None
    key_until: str | None
    claims: int
    failures: int
    max_failures: int | None
    last_failure: str | None
    lost_claims: int
    max_lost_claims: int | None
    tags: tuple[str, ...] = field(default=(), metadata=_read(tuple))
    progress: Any
    last_progress: Any
    traceparent: str | None
    follow_ups: tuple[str, ...] = field(default=(), metadata=_read(tuple))
    group: str | None
    #: The jobs that it still waits for.
    after: tuple[str, ...] = field(default=(), metadata=_read(tuple))
    after_group: str | None
    after_failed: str | None
    schedule: str | None
    scheduled_for: datetime | None = field(metadata=_TIME)
    max_run: float | None = field(default=None, metadata=_seconds("max_run_ms"))
    #: When the current claim reaches `max_run`.
    run_until: datetime | None = field(default=None, metadata=_TIME)
    checkpoint: Any = None
    #: What it was posted after, also once that has ended.
    parents: tuple[str, ...] = field(default=(), metadata=_read(tuple))
    parent_group: str | None = None
    #: The job whose follow-up it is.
    posted_by: str | None = None
    #: Only claims and reads of one job have these two.
    steps: tuple[Step, ...] = field(default=(), metadata=_many(Step))
    signals: tuple[Signal, ...] = field(default=(), metadata=_many(Signal))
    #: In a list, how many of those it lacks, unless the checkpoint shows them all.
    omitted_steps: int | None = None
    #: A suspended job is UNCLAIMED.
    suspended: Suspension | None = field(default=None, metadata=_read(Suspension.from_json))
    called_by: JobLink | None = field(default=None, metadata=_read(JobLink.from_json))
    #: As it is posted over HTTP; and the job that it has posted.
    on_trash: Mapping[str, Any] | None = None
    on_trash_job: str | None = None
    duplicate: bool = False
    gone: bool = False

    def __repr__(self) -> str:
        # Details may hold secrets, and reprs end up in logs.
        return f"<Job {self.name} {self.uuid} {self.state} on {self.board}>"

    def __hash__(self) -> int:
        return hash((self.board, self.uuid))


@dataclass(frozen=True, kw_only=True)
class JobPage(Model):
    """`cursor` is None on the last page. `position` is the last event that the page reflects."""

    jobs: tuple[Job, ...] = field(default=(), metadata=_many(Job))
    cursor: str | None
    position: int


@dataclass(frozen=True, kw_only=True)
class Event(Model):
    """`uuid` is None for an event of a whole board."""

    position: int
    event: str
    at: datetime = field(metadata=_TIME)
    board: str
    uuid: str | None
    name: str | None
    owner: str | None
    fence: int | None
    failure: str | None
    posts: bool | None = field(metadata=_read(bool, "in"))
    claims: bool | None = field(metadata=_read(bool, "out"))
    bulk: int | None
    cursor: str


@dataclass(frozen=True, kw_only=True)
class EventPage(Model):
    """Pass `cursor` as `start` to continue."""

    events: tuple[Event, ...] = field(default=(), metadata=_many(Event))
    cursor: str


@dataclass(frozen=True, kw_only=True)
class History(Model):
    """`complete` is false if earlier events were discarded or cut off."""

    events: tuple[Event, ...] = field(default=(), metadata=_many(Event))
    complete: bool


@dataclass(frozen=True, kw_only=True)
class WaitReason(Model):
    reason: str
    until: datetime | None = field(metadata=_TIME)
    failures: int | None
    owner: str | None
    fence: int | None
    session: int | None
    text: str | None
    jobs: int | None
    #: The jobs that must end or start first.
    waits_for: tuple[str, ...] = field(default=(), metadata=_read(tuple))
    #: When the job was suspended.
    since: datetime | None = field(default=None, metadata=_TIME)


@dataclass(frozen=True, kw_only=True)
class Explanation(Model):
    verdict: str
    reasons: tuple[WaitReason, ...] = field(default=(), metadata=_many(WaitReason))
    ahead: int | None
    ahead_is_exact: bool
    waiting_claims: int
    last_claim: datetime | None = field(metadata=_TIME)


@dataclass(frozen=True, kw_only=True)
class ClaimExplanation(Model):
    job: Job | None = field(metadata=_read(Job.from_json))
    reasons: tuple[WaitReason, ...] = field(default=(), metadata=_many(WaitReason))
    is_complete: bool
    waiting_claims: int
    last_claim: datetime | None = field(metadata=_TIME)


@dataclass(frozen=True, kw_only=True)
class Pause(Model):
    name: str | None
    posts: bool = field(metadata=_read(bool, "in"))
    claims: bool = field(metadata=_read(bool, "out"))
    reason: str | None
    since: datetime | None = field(metadata=_TIME)
    until: datetime | None = field(metadata=_TIME)


@dataclass(frozen=True, kw_only=True)
class BoardSettings(Model):
    """None stands for the cluster's default."""

    keep_complete: int | None
    keep_complete_bytes: int | None
    keep_complete_for: float | None = field(metadata=_seconds("keep_complete_ms"))
    keep_trashed_for: float | None = field(metadata=_seconds("keep_trashed_ms"))
    first_backoff: float | None = field(metadata=_seconds("first_backoff_ms"))
    longest_backoff: float | None = field(metadata=_seconds("longest_backoff_ms"))
    max_jobs: int | None
    retry_order: str | None


@dataclass(frozen=True, kw_only=True)
class Board(Model):
    """A list of boards omits `pauses` and `settings`."""

    board: str
    unclaimed: int
    ready: int
    claimed: int
    complete: int
    trashed: int
    ready_since: datetime | None = field(metadata=_TIME)
    paused: Pause | None = field(metadata=_read(Pause.from_json))
    paused_names: int
    groups: int
    #: Ready jobs that their groups hold back.
    limited: int
    #: Unclaimed jobs that wait for other jobs.
    dependent: int
    schedules: int
    pauses: tuple[Pause, ...] = field(default=(), metadata=_many(Pause))
    settings: BoardSettings | None = field(metadata=_read(BoardSettings.from_json))
    #: Unclaimed jobs that wait for their steps.
    suspended: int | None = None


@dataclass(frozen=True)
class Rate(Model):
    """`count` claims in each period `per`, evenly spaced. After a quiet time, `burst` may come at once."""

    count: int
    per: float | timedelta | str = field(metadata=_seconds("per_ms"))
    burst: int | None = None


@dataclass(frozen=True, kw_only=True)
class GroupPolicy(Model):
    """Holds for each group that matches `pattern`, separately."""

    pattern: str
    running: int | None
    rates: tuple[Rate, ...] = field(default=(), metadata=_many(Rate))
    weight: int | None
    order: str | None
    max_jobs: int | None


@dataclass(frozen=True, kw_only=True)
class Group(Model):
    """`limited_by` says why it can't start a job: group_limit, group_rate or group_order."""

    group: str
    unclaimed: int
    ready: int
    claimed: int
    trashed: int
    limited_by: str | None
    limited_until: datetime | None = field(metadata=_TIME)
    policy: GroupPolicy | None = field(metadata=_read(GroupPolicy.from_json))


@dataclass(frozen=True, kw_only=True)
class ScheduleOutcome(Model):
    """How an attempt at a schedule's job ended."""

    kind: Literal["complete", "failed", "trashed"]
    job: str
    time: datetime = field(metadata=_TIME)


@dataclass(frozen=True, kw_only=True)
class Schedule(Model):
    """`live` counts its unclaimed and claimed jobs. `problem` says why the node can't compute its times."""

    schedule: str
    cron: str | None
    tz: str | None
    every: float | None = field(metadata=_seconds("every_ms"))
    overlap: str
    catch_up: str
    jitter: float = field(metadata=_seconds("jitter_ms"))
    #: As it is posted over HTTP. Its details may hold secrets.
    job: Mapping[str, Any] = field(repr=False)
    paused: bool
    next: datetime | None = field(metadata=_TIME)
    last_run: datetime | None = field(metadata=_TIME)
    runs: int
    missed: int
    skipped: int
    live: int
    problem: str | None
    last_outcome: ScheduleOutcome | None = field(default=None, metadata=_read(ScheduleOutcome.from_json))
    last_success: datetime | None = field(default=None, metadata=_TIME)


@dataclass(frozen=True, kw_only=True)
class ScheduleTimes(Model):
    """`warning` is set if the expression may not mean what its author thinks."""

    times: tuple[datetime, ...] = field(default=(), metadata=_read(lambda texts: tuple(map(_time, texts))))
    warning: str | None


@dataclass(frozen=True, kw_only=True)
class BulkOperation(Model):
    id: int
    board: str
    action: str
    filter: str
    changes: Mapping[str, Any] | None
    state: Literal["RUNNING", "DONE", "CANCELLED"]
    examined: int
    expected: int
    matched: int
    changed: int
    skipped: int
    limit: int | None
    rate: int | None
    who: str | None
    reason: str | None
    started_on: datetime = field(metadata=_TIME)
    ended_on: datetime | None = field(metadata=_TIME)
    with_dependants: bool = False


@dataclass(frozen=True, kw_only=True)
class BulkPreview(Model):
    examined: int
    matched: int
    skipped: int
    sample: tuple[Job, ...] = field(default=(), metadata=_many(Job))


@dataclass(frozen=True, kw_only=True)
class SessionSummary(Model):
    session: int
    who: str
    ttl: float = field(metadata=_seconds("ttl_ms"))
    claims: int
    opened_on: datetime = field(metadata=_TIME)
    silent: float | None = field(metadata=_seconds("silent_ms"))


@dataclass(frozen=True, kw_only=True)
class Entity(Model):
    kind: str
    name: str
    board: str | None
    session: int
    who: str
    registered_on: datetime = field(metadata=_TIME)
    details: Any
