from __future__ import annotations

import dataclasses
import time
from collections.abc import Callable, Iterator
from datetime import datetime
from typing import Any, Protocol

import jobboard
from jobboard._core.values import Duration
from taskflow import exceptions, states
from taskflow.jobs import base
from taskflow_jobboard._claims import Record
from taskflow_jobboard._errors import translated

#: What `expires_in` returns without a claim, like the Redis backend.
NOT_CLAIMED = -2
_RANKS = {priority: rank for rank, priority in enumerate(base.JobPriority)}


def _local(moment: datetime) -> datetime:
    """Naive local time, like the ZooKeeper backend."""
    return moment.astimezone().replace(tzinfo=None)


class _Board(Protocol):
    """What a job needs of its `JobboardJobBoard`."""

    _persistence: Any
    _ttl: float

    def _connection(self) -> jobboard.Client: ...
    def _slices(self, timeout: Duration | None) -> Iterator[tuple[jobboard.Client, float]]: ...
    def _record_of(self, job: base.Job) -> Record | None: ...


class JobboardJob(base.Job):
    def __init__(self, board: _Board, job: jobboard.Job, book: Any = None) -> None:
        # Other clients may post any JSON value.
        details = job.details if isinstance(job.details, dict | None) else {"details": job.details}
        book_data = dataclasses.asdict(job.book) if job.book else None
        super().__init__(board, job.name, job.uuid, details, board._persistence, book, book_data)  # type: ignore[no-untyped-call]
        self._board: _Board = board
        self._posted = job
        #: The claim that was made through this object.
        self._record: Record | None = None
        #: Seconds until it can be claimed again if it is abandoned through this object.
        self._retry_delay: float | None = None
        #: Answers the next read of `state`, which is the iterator's.
        self._listed_state: str | None = None

    def _read(self) -> jobboard.Job | None:
        """None if the job has left the board."""
        try:
            with translated(f"read job {self.uuid}"):
                job = self._board._connection().get(self.uuid)
        except exceptions.NotFound:
            return None
        return job if job.state in (states.UNCLAIMED, states.CLAIMED) else None

    @property
    def state(self) -> str:
        listed, self._listed_state = self._listed_state, None
        if listed is not None:
            return listed
        job = self._read()
        return str(job.state if job else states.COMPLETE)

    @property
    def priority(self) -> base.JobPriority:
        return base.JobPriority(self._posted.priority or "NORMAL")

    @property
    def created_on(self) -> datetime | None:
        return self._posted.created_on and _local(self._posted.created_on)

    @property
    def last_modified(self) -> datetime | None:
        job = self._read()
        return _local(job.last_modified) if job else None

    @property
    def fence(self) -> int | None:
        """The number of this process's claim, which increases with every claim; None if it has none."""
        record = self._board._record_of(self)
        return record.claim.fence if record else None

    @property
    def claim_lost(self) -> bool:
        """Whether heartbeats have shown that the claim made through this object is gone. It makes no request."""
        record = self._record
        return bool(record and record.session and not record.has_ended and not record.session.holds(record.claim))

    def wait(
        self,
        timeout: Duration | None = None,
        delay: float = 0.01,
        delay_multiplier: float = 2.0,
        max_delay: float = 60.0,
        sleep_func: Callable[[float], object] = time.sleep,
    ) -> bool:
        """Waits at the server, so the arguments for polling are unused."""
        try:
            for client, wait in self._board._slices(timeout):
                with translated(f"wait for job {self.uuid}"):
                    if client.wait(self.uuid, wait).state in ("COMPLETE", "TRASHED"):
                        return True
        except exceptions.NotFound:
            return True
        return False

    def expires_in(self) -> float:
        """Seconds until the claim ends unless it is renewed; negative if the job is not claimed."""
        try:
            with translated(f"read job {self.uuid}"):
                seconds = self._seconds_left()
        except exceptions.NotFound:
            return NOT_CLAIMED
        return NOT_CLAIMED if seconds is None else seconds

    def _seconds_left(self) -> float | None:
        try:
            return self._board._connection().expires_in(self.uuid)
        except jobboard.errors.Forbidden:
            # Reading a session needs the role read on all boards, but we know our own.
            record = self._record
            if record and record.session and record.session.holds(record.claim):
                return self._board._ttl
            raise

    def extend_expiry(self, expiry: Duration) -> bool:
        """Restarts the lease of this process's claim. False if it has none. A claim without `expiry` never gets a lease."""
        client, record = self._board._connection(), self._board._record_of(self)
        if record is None:
            return False
        with translated(f"extend the claim of job {self.uuid}"):
            try:
                client.extend(record.claim, expiry)
            except (jobboard.errors.ClaimLost, jobboard.errors.NotFound):
                return False
        return True

    def __lt__(self, other: object) -> bool:
        """Jobs that are to run first sort first."""
        if not isinstance(other, JobboardJob):
            return NotImplemented
        return self._order() < other._order()

    def _order(self) -> tuple[str, int, int]:
        return self._posted.board, _RANKS[self.priority], self._posted.position or 0

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, JobboardJob):
            return NotImplemented
        return (self._posted.board, self.uuid) == (other._posted.board, other.uuid)

    def __hash__(self) -> int:
        return hash((self._posted.board, self.uuid))

    def __str__(self) -> str:
        # Only the keys, since Octavia's details hold secrets.
        return f"{type(self).__name__}: {self.name} (priority={self.priority}, uuid={self.uuid}, details={list(self.details)})"

    __repr__ = __str__
