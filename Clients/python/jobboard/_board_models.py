"""The models of boards, groups, schedules and bulk notices. `jobboard.models` exports them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any, Literal

from jobboard._model import _TIME, Model, _many, _read, _seconds, _time


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class Pause(Model):
    name: str | None
    posts: bool = field(metadata=_read(bool, "in"))
    claims: bool = field(metadata=_read(bool, "out"))
    reason: str | None
    since: datetime | None = field(metadata=_TIME)
    until: datetime | None = field(metadata=_TIME)


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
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
    max_bytes: int | None = None


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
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
    #: The size of the unclaimed and claimed jobs; None unless the board has `max_bytes`, and in a list of boards.
    bytes: int | None = None


@dataclass(frozen=True, eq=False, repr=False)
class Rate(Model):
    """`count` claims in each period `per`, evenly spaced. After a quiet time, `burst` may come at once."""

    count: int
    per: float | timedelta | str = field(metadata=_seconds("per_ms"))
    burst: int | None = None


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class GroupPolicy(Model):
    """Holds for each group that matches `pattern` separately; with `together`, it is a shared limit for their sum."""

    pattern: str
    running: int | None
    rates: tuple[Rate, ...] = field(default=(), metadata=_many(Rate))
    weight: int | None
    order: str | None
    max_jobs: int | None
    together: bool = False


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class Group(Model):
    """`limited_by` is why it must wait: group_limit, group_rate, group_order, group_paused, shared_limit or shared_rate."""

    group: str
    unclaimed: int
    ready: int
    claimed: int
    trashed: int
    limited_by: str | None
    limited_until: datetime | None = field(metadata=_TIME)
    policy: GroupPolicy | None = field(metadata=_read(GroupPolicy.from_json))
    #: How many of its jobs have succeeded. None before format 7.
    complete: int | None = None
    pause_reason: str | None = None


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class ScheduleOutcome(Model):
    """How an attempt at a schedule's job ended."""

    kind: Literal["complete", "failed", "trashed"]
    job: str
    time: datetime = field(metadata=_TIME)


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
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


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class ScheduleTimes(Model):
    """`warning` is set if the expression may not mean what its author thinks."""

    times: tuple[datetime, ...] = field(default=(), metadata=_read(lambda texts: tuple(map(_time, texts))))
    warning: str | None


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class BulkNotice(Model):
    """A warning or a refusal that one job of a bulk operation gets."""

    uuid: str
    kind: str
    text: str
    #: How many notices of this kind were left out after this one.
    more: int


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class SessionSummary(Model):
    session: int
    who: str
    ttl: float = field(metadata=_seconds("ttl_ms"))
    claims: int
    opened_on: datetime = field(metadata=_TIME)
    silent: float | None = field(metadata=_seconds("silent_ms"))


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class Entity(Model):
    kind: str
    name: str
    board: str | None
    session: int
    who: str
    registered_on: datetime = field(metadata=_TIME)
    details: Any
