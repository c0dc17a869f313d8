from __future__ import annotations

import json
import logging
import math
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from typing import Any

import jobboard
from jobboard._core.sessions import checked_ttl
from jobboard._core.values import Duration, seconds
from oslo_serialization import jsonutils
from taskflow import exceptions
from taskflow.jobs import base
from taskflow_jobboard import _claims, _notifications
from taskflow_jobboard._errors import translated
from taskflow_jobboard._outages import outlasting
from taskflow_jobboard.job import JobboardJob

LOG = logging.getLogger(__name__)

#: Seconds after which a waiting call notices that its board was closed.
_SLICE = 5.0
_SCALARS = (str, int, bool, float, type(None))


def _seconds(conf: Mapping[str, Any], key: str, default: float) -> float:
    return default if (value := conf.get(key)) is None else seconds(value, key)


def _signed_seconds(duration: Duration, what: str) -> float:
    """TaskFlow's methods give negative numbers a meaning of their own."""
    return duration if isinstance(duration, int | float) else seconds(duration, what)


def _encodable(value: Any) -> Any:
    """Converts what only oslo can encode, such as times and sets."""
    if type(value) is dict and all(type(key) is str and type(item) in _SCALARS for key, item in value.items()):
        return value
    return json.loads(jsonutils.dumps(value))


def _check_who(who: object) -> None:
    if not isinstance(who, str):
        raise TypeError("Job applicant must be a string type")
    if not who:
        raise ValueError("Job applicant must be non-empty")


class JobboardJobBoard(base.NotifyingJobBoard):
    """A TaskFlow job board, for any number of threads. These are the keys of its `conf`.

    `hosts`: the HTTP addresses of all nodes, as a list or separated by commas. Default: JOBBOARD_URL, or 127.0.0.1:7301.
    `path`: the board, with slashes for its dots. Default: /taskflow/jobs, which is the board `taskflow.jobs`.
    `ttl`: how long a dead process keeps its claims. Use 10 s or more. Default: 30 s.
    `timeout`: how long a call keeps trying before it raises `JobFailure`. Conductors keep retrying. Default: 10 s.
    `tls_ca`: a PEM file with the only authorities to trust. Default: JOBBOARD_TLS_CA, or the system's.
    `token`: the access token.
    `token_file`: a file with the token; instead of `token`. Default: JOBBOARD_TOKEN_FILE.

    Other keys are ignored. As a URI, write jobboard://node1:7301?path=/taskflow/jobs, since TaskFlow drops a URI's own path.
    The argument `client` is a `jobboard.Client` to use instead of `hosts` and the credentials. The board doesn't close it.

    Lists and states are always fresh, and waits don't poll. Only the process that claimed a job can end the claim. Each lost
    claim delays the job, by 1 s, then 2 s and so on. A job prints only the keys of its details, since they may hold secrets.

    No notification is missed during an outage. A job that is consumed before its POSTED is delivered has no details there.

    `JobFailure` is raised for details over 1 MiB, a name over 255 bytes, a book whose uuid is not a canonical UUID, and
    more than 16 entities. For a refused token, its `cause` is `Unauthorized` or `Forbidden`; that also ends notifications,
    and the `run` of the jobboard conductor.

    If the token has a `who_prefix`, the names of the board object and the conductor must both start with it.
    """

    def __init__(
        self,
        name: str,
        conf: Mapping[str, Any],
        client: jobboard.Client | None = None,
        persistence: Any = None,
        emit_notifications: bool = True,
    ) -> None:
        super().__init__(name, conf)  # type: ignore[no-untyped-call]
        if client is not None and not isinstance(client, jobboard.Client):
            raise TypeError(f"'client' must be a jobboard.Client or None, not {type(client).__name__}")
        board = ".".join(filter(None, str(conf.get("path", "/taskflow/jobs")).split("/")))
        if not board:
            raise ValueError("'path' must name a board, such as /taskflow/jobs")
        self._ttl = checked_ttl(_seconds(conf, "ttl", 30))
        self._timeout = _seconds(conf, "timeout", 10)
        self._owns_client = client is None
        # A URI gives "hostname", with its port.
        hosts = conf.get("hosts") or conf.get("hostname")
        client = client or jobboard.Client(hosts, **{key: conf[key] for key in ("tls_ca", "token", "token_file") if key in conf})
        self._client = client.using(board=board, timeout=self._timeout)
        self._persistence = persistence
        self._emit_notifications = bool(emit_notifications)
        self._claims = _claims.Claims()
        self._lock = threading.RLock()
        self._session: jobboard.Session | None = None
        self._watcher: _notifications.Watcher | None = None
        self.notifier = _notifications.Notifier(self._watch)

    @property
    def connected(self) -> bool:
        return self._session is not None

    def connect(self) -> None:
        with self._lock:
            if self._session is not None:
                return
            # A token that may only post or work is refused, which also shows that the cluster knows it.
            with translated("connect"), suppress(jobboard.errors.Forbidden):
                self._client.count()
            # It is opened by the first claim or entity, so a board that only posts costs no session.
            self._session = self._client.session(self.name or None, ttl=self._ttl)
            try:
                self._watch()
            except BaseException:
                self._session = None
                raise

    def close(self) -> None:
        with self._lock:
            session, self._session = self._session, None
            watcher, self._watcher = self._watcher, None
        if watcher is not None:
            watcher.stop()
        if session is not None:
            session.close()
        if self._owns_client:
            self._client.close()

    def _watch(self) -> None:
        with self._lock:
            if self.connected and self._emit_notifications and self._watcher is None and len(self.notifier):
                with translated("watch the board"):
                    self._watcher = _notifications.Watcher(self._client, self._notify)

    def _notify(self, kind: str, job: jobboard.Job) -> None:
        self.notifier.notify(kind, {"job": JobboardJob(self, job)})

    def _open_session(self) -> jobboard.Session:
        if (session := self._session) is None:
            raise exceptions.JobFailure(f"Job board '{self.name}' is not connected")
        return session

    def _connection(self) -> jobboard.Client:
        self._open_session()
        return self._client

    def _slices(self, timeout: Duration | None) -> Iterator[tuple[jobboard.Client, float]]:
        """Splits a wait into at least one part. Its client gives up on a silent cluster about when the wait ends."""
        end = math.inf if timeout is None else time.monotonic() + _signed_seconds(timeout, "timeout")
        while True:
            rest = max(end - time.monotonic(), 0)
            wait = min(rest, _SLICE)
            yield self._connection().using(timeout=min(self._timeout, max(rest - wait, 1))), wait
            if time.monotonic() >= end:
                return

    # Reading

    @property
    def job_count(self) -> int:
        with translated("count jobs"):
            return self._connection().count()

    def _listed(self, jobs: list[jobboard.Job]) -> list[JobboardJob]:
        listed = [JobboardJob(self, job) for job in jobs]
        for each, job in zip(listed, jobs, strict=True):
            each._listed_state = job.state
        return listed

    def _fetch_jobs(self, ensure_fresh: bool = False, only_unclaimed: bool = False) -> list[JobboardJob]:
        """Every list is fresh."""
        with translated("list jobs"):
            return self._listed(_notifications.list_jobs(self._connection(), only_unclaimed)[0])

    def iterjobs(self, only_unclaimed: bool = False, ensure_fresh: bool = False) -> base.JobBoardIterator:
        def fetch(ensure_fresh: bool) -> list[JobboardJob]:
            return outlasting(lambda: self._fetch_jobs(ensure_fresh=ensure_fresh, only_unclaimed=iterator.only_unclaimed)) or []

        iterator = base.JobBoardIterator(self, LOG, fetch, only_unclaimed=only_unclaimed, ensure_fresh=ensure_fresh)
        return iterator

    def wait(self, timeout: Duration | None = None) -> base.JobBoardIterator:
        timeout = None if timeout is None else _signed_seconds(timeout, "timeout")
        for client, wait in self._slices(timeout):
            with translated("wait for jobs"):
                jobs, position = _notifications.list_jobs(client)
                try:
                    if not jobs and client.events(position + 1, wait=wait, limit=1, kinds=_notifications.ARRIVALS).events:
                        jobs, _ = _notifications.list_jobs(client)
                    elif not jobs:
                        continue
                except jobboard.errors.Compacted:
                    continue
            return base.JobBoardIterator(self, LOG, lambda ensure_fresh, jobs=jobs: self._listed(jobs))
        raise exceptions.NotFound(f"Expired waiting for jobs to arrive; waited {timeout} seconds")

    def find_owner(self, job: base.Job) -> str | None:
        try:
            with translated(f"find the owner of job {job.uuid}"):
                return self._connection().owner(job.uuid)
        except exceptions.NotFound:
            return None

    # Posting and claiming

    def post(
        self, name: str, book: Any = None, details: Any = None, priority: base.JobPriority | str = base.JobPriority.NORMAL
    ) -> JobboardJob:
        level = base.JobPriority.convert(priority).value
        encodable = _encodable(details or {})
        with translated(f"post job '{name}'"):
            reference = None if book is None else jobboard.Book(book.uuid, book.name or "")
            new = jobboard.NewJob(name, encodable, priority=level, book=reference)
            if reference is not None and new.fields["book"]["uuid"] != book.uuid:
                # It would come back in another spelling, under which the persistence backend can't find it.
                raise exceptions.JobFailure(f"A book's uuid must be lowercase and have dashes, unlike '{book.uuid}'")
            job = JobboardJob(self, self._connection().post_many([new])[0], book)
        job._details = details or {}
        return job

    def claim(self, job: base.Job, who: str, expiry: Duration | None = None) -> None:
        """With `expiry`, the claim ends after that long unless `job.extend_expiry` renews it."""
        _check_who(who)
        if expiry is not None and _signed_seconds(expiry, "expiry") <= 0:
            raise ValueError(f"Provided expiry (when converted to milliseconds) must be greater than zero instead of {expiry}")
        if outlasting(lambda: self._claim(job, who, expiry)) is None:
            raise exceptions.UnclaimableJob(f"Can't claim job {job.uuid}: the conductor was stopped during an outage")

    def _claim(self, job: base.Job, who: str, expiry: Duration | None) -> jobboard.Job:
        session = self._open_session()
        with translated(f"claim job {job.uuid}"):
            claimed = session.claim(job.uuid, who=who) if expiry is None else self._client.claim(job.uuid, who=who, lease=expiry)
        self._remember(job, claimed, session if expiry is None else None)
        return claimed

    def claim_next(self, who: str, wait: Duration | None = 0) -> JobboardJob | None:
        """Claims the first claimable job. Waits for one at the server for up to `wait`; None waits forever."""
        _check_who(who)
        session = self._open_session()
        with translated("claim a job"):
            for claimed in session.claim_next(wait=wait, who=who):
                job = JobboardJob(self, claimed)
                self._remember(job, claimed, session)
                return job
        return None

    def _remember(self, job: base.Job, claimed: jobboard.Job, session: jobboard.Session | None) -> None:
        record = _claims.Record(jobboard.Claim(claimed.board, claimed.uuid, claimed.owner or "", claimed.fence or 0), session)
        if isinstance(job, JobboardJob):
            job._record = record
        self._claims.add(record)
        _claims.of_process.add(record)

    def _record_of(self, job: base.Job) -> _claims.Record | None:
        """The nearest record wins, so that a newer claim elsewhere in the process doesn't lend its fence to an older one."""
        own, key = job._record if isinstance(job, JobboardJob) else None, (self._client.board, job.uuid)
        if own and not own.has_ended:
            return own
        records = self._claims.get(*key), _claims.of_process.get(*key)
        return next((record for record in records if record and not record.has_ended), None)

    def register_entity(self, entity: Any) -> None:
        details = _encodable(entity.metadata)

        def register() -> None:
            with translated(f"register {entity.kind} '{entity.name}'"):
                self._open_session().register(entity.kind, entity.name, details, board=self._client.board)

        outlasting(register)

    # Ending claims

    def _end(self, action: str, end: Callable[[jobboard.Claim], object], job: base.Job, who: str) -> None:
        _check_who(who)
        self._open_session()
        known = self._record_of(job)
        # Without a fence the server would go by the name alone, and let anyone trash an unclaimed job.
        with translated(f"{action} job {job.uuid}"):
            end(jobboard.Claim(self._client.board, job.uuid, who, known.claim.fence if known else 0))
        if known is not None:
            known.has_ended = True
            self._claims.remove(known)
            _claims.of_process.remove(known)

    def consume(self, job: base.Job, who: str) -> None:
        self._end("consume", self._client._consume_without_answer, job, who)

    def abandon(self, job: base.Job, who: str) -> None:
        delay = job._retry_delay if isinstance(job, JobboardJob) else None
        self._end("abandon", lambda claim: self._client.abandon(claim, delay=delay), job, who)

    def _abandon_unstarted(self, job: base.Job, who: str) -> None:
        self._end("abandon", lambda claim: self._client.abandon(claim, unstarted=True), job, who)

    def trash(self, job: base.Job, who: str) -> None:
        self._end("trash", self._client.trash, job, who)

    def force_release(self, job: base.Job, reason: str) -> None:
        """Takes a job away from its owner; for operators."""
        with translated(f"release job {job.uuid}"):
            self._connection().release(job.uuid, reason)
