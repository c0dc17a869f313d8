"""What the cluster answers with. Times are aware datetimes, and durations are seconds."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Literal

from jobboard._board_models import Board as Board
from jobboard._board_models import BoardSettings as BoardSettings
from jobboard._board_models import BulkNotice as BulkNotice
from jobboard._board_models import Entity as Entity
from jobboard._board_models import Group as Group
from jobboard._board_models import GroupPolicy as GroupPolicy
from jobboard._board_models import Pause as Pause
from jobboard._board_models import Rate as Rate
from jobboard._board_models import Schedule as Schedule
from jobboard._board_models import ScheduleOutcome as ScheduleOutcome
from jobboard._board_models import ScheduleTimes as ScheduleTimes
from jobboard._board_models import SessionSummary as SessionSummary
from jobboard._model import _TIME, _many, _read, _seconds
from jobboard._model import Model as Model
from jobboard._output_models import Answer as Answer
from jobboard._output_models import Entry as Entry
from jobboard._output_models import OutputPage as OutputPage

State = Literal["UNCLAIMED", "CLAIMED", "COMPLETE", "TRASHED"]
Priority = Literal["VERY_HIGH", "HIGH", "NORMAL", "LOW", "VERY_LOW"]


@dataclass(frozen=True, eq=False, repr=False)
class Book(Model):
    """A reference to a logbook."""

    uuid: str
    name: str


@dataclass(frozen=True, eq=False, repr=False)
class Claim(Model):
    """Proves ownership of a job. A claimed `Job` is accepted wherever a `Claim` is."""

    board: str
    uuid: str
    owner: str
    fence: int


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class JobLink(Model):
    """A parent or a child, which may be on another board."""

    uuid: str
    board: str


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class Step(Model):
    """`value` is the result, the kept error, the signal's value, or the child's result or failure."""

    name: str
    kind: Literal["value", "sleep", "signal", "child"]
    state: Literal["pending", "done", "failed", "timed_out", "unstored", "reopened", "withdrawn"]
    value: Any = field(repr=False)
    started_on: datetime = field(metadata=_TIME)
    ended_on: datetime | None = field(metadata=_TIME)
    #: When the sleep ends, or the wait times out.
    until: datetime | None = field(metadata=_TIME)
    signal: str | None
    child: JobLink | None = field(metadata=_read(JobLink.from_json))
    #: The child's result is not in `value`. `Client.steps` has it.
    referenced: bool = False
    #: Rises with each step that is settled.
    order: int | None = None
    #: What later runs recognise a child or a wait by.
    digest: str | None = None
    #: The same for the members of one `first`. Those that have lost are withdrawn.
    race: int | None = None
    #: Its error has ended the job.
    unhandled: bool = False
    #: It was recorded after its run was cancelled. It is there for `on_trash`, and the job's next run repeats it.
    late: bool = False
    #: The job has begun another step after it got this error.
    handled: bool = False
    #: How long its function ran, if its worker has recorded it.
    duration: float | None = field(default=None, metadata=_seconds("duration_ms"))
    #: It is the sleep after a failed attempt of this step, and `value` is the error.
    attempt_of: str | None = None
    #: The id of the request that the wait has taken.
    request: str | None = None


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class Signal(Model):
    """One that no wait has taken yet."""

    name: str
    value: Any = field(repr=False)
    sent_on: datetime = field(metadata=_TIME)
    #: Its id, if it is a request.
    request: str | None = None


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class Suspension(Model):
    """A job waits for `count` steps, of which `step` is the first. Unless `all` is true, any one of them wakes it."""

    since: datetime = field(metadata=_TIME)
    step: Step = field(metadata=_read(Step.from_json))
    count: int
    all: bool


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class Hold(Model):
    """Why a worker couldn't go on with a job, and how often in a row."""

    reason: str
    since: datetime = field(metadata=_TIME)
    count: int


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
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
    #: When the current claim began, and when it reaches `max_run`.
    claimed_on: datetime | None = field(default=None, metadata=_TIME)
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
    #: A lost part of the archive may have had a later run of the job, or its purge.
    may_be_outdated: bool = False
    #: Then the limit leaves out the `overcome_failures`: those before the job's last new step.
    max_failures_is_default: bool = False
    overcome_failures: int = 0
    #: The failed attempts of its steps, which `failures` leaves out. `last_failure` may be from one.
    step_failures: int = 0
    #: The signals that were still in the inbox when it was consumed.
    lost_signals: int = 0
    #: 2 while a worker that knows `first` and `continue_with` holds it; 3 if that also records its steps' errors.
    steps_version: int | None = None
    #: Workers with `steps_version` 3 have recorded its steps, or only those can get it.
    strict: Literal["begun", "required"] | None = None
    held: Hold | None = field(default=None, metadata=_read(Hold.from_json))
    #: From `restore` and `purge`: what that means for the job's workflow.
    warnings: tuple[str, ...] = field(default=(), metadata=_read(tuple))
    #: Its group is its caller's, so it doesn't count for the group's order, `max_jobs` or fan-in.
    group_inherited: bool = False
    #: A newer job has taken its key, so it never runs again.
    superseded: bool = False

    def __repr__(self) -> str:
        # Details may hold secrets, and reprs end up in logs.
        return f"<Job {self.name} {self.uuid} {self.state} on {self.board}>"

    def __hash__(self) -> int:
        return hash((self.board, self.uuid))


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class LostRange(Model):
    """Event positions whose finished jobs no node has any more. Searches and bulk purges skip them."""

    first: int
    last: int


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class JobPage(Model):
    """`cursor` is None on the last page. `position` is the last event that the page reflects."""

    jobs: tuple[Job, ...] = field(default=(), metadata=_many(Job))
    cursor: str | None
    position: int
    lost_ranges: tuple[LostRange, ...] = field(default=(), metadata=_many(LostRange))
    #: For a filter on details: how many jobs this page has examined, and how many of those had details that couldn't be read.
    scanned: int = 0
    unreadable: int = 0


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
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
    #: The steps that were recorded, waited for or settled.
    step: str | None = None
    group: str | None = None
    tags: tuple[str, ...] = field(default=(), metadata=_read(tuple))


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class EventPage(Model):
    """Pass `cursor` as `start` to continue."""

    events: tuple[Event, ...] = field(default=(), metadata=_many(Event))
    cursor: str


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class History(Model):
    """`complete` is false if earlier events were discarded or cut off."""

    events: tuple[Event, ...] = field(default=(), metadata=_many(Event))
    complete: bool
    #: Later events are lost, which may have had another run of the job, or its purge.
    may_be_outdated: bool = False


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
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
    #: Of a descendant that is failing. For group_paused, `name` is the group.
    board: str | None = None
    name: str | None = None


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class Explanation(Model):
    verdict: str
    reasons: tuple[WaitReason, ...] = field(default=(), metadata=_many(WaitReason))
    ahead: int | None
    ahead_is_exact: bool
    waiting_claims: int
    last_claim: datetime | None = field(metadata=_TIME)
    #: What to know before restoring the job with its steps, and before purging it.
    restore_warnings: tuple[str, ...] = field(default=(), metadata=_read(tuple))
    purge_warnings: tuple[str, ...] = field(default=(), metadata=_read(tuple))


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class ClaimExplanation(Model):
    job: Job | None = field(metadata=_read(Job.from_json))
    reasons: tuple[WaitReason, ...] = field(default=(), metadata=_many(WaitReason))
    is_complete: bool
    waiting_claims: int
    last_claim: datetime | None = field(metadata=_TIME)


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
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
    lost_ranges: tuple[LostRange, ...] = field(default=(), metadata=_many(LostRange))
    warnings: tuple[BulkNotice, ...] = field(default=(), metadata=_many(BulkNotice))
    refusals: tuple[BulkNotice, ...] = field(default=(), metadata=_many(BulkNotice))
    partly_checked: bool = False


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class BulkPreview(Model):
    examined: int
    matched: int
    skipped: int
    sample: tuple[Job, ...] = field(default=(), metadata=_many(Job))
    lost_ranges: tuple[LostRange, ...] = field(default=(), metadata=_many(LostRange))
    warnings: tuple[BulkNotice, ...] = field(default=(), metadata=_many(BulkNotice))
    refusals: tuple[BulkNotice, ...] = field(default=(), metadata=_many(BulkNotice))
