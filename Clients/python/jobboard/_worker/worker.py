from __future__ import annotations

import math
import os
import socket
import threading
import time
from collections.abc import Callable, Mapping
from contextlib import suppress

from jobboard._app import App
from jobboard._context import Context
from jobboard._core import calls, values
from jobboard._core.claims import Boards
from jobboard._core.endings import Abandon, Consume, Ending
from jobboard._core.sessions import checked_ttl
from jobboard._core.values import Duration
from jobboard._worker.run import Run, log
from jobboard._worker.runners import Runners
from jobboard.errors import CertificateError, ClaimLost, InvalidArgument, JobboardError, NotFound, SessionExpired
from jobboard.models import Job

_MOST_CLAIMS = 1000
_MOST_BOARDS = 16
#: Seconds that a report waits for handlers that are still running. Short tasks then share one request.
_GATHERING = 0.002
#: Once a handler has run for this many seconds, the claims are checked at an interval, to notice a cancel or max_run.
_LONG_RUN = 0.25
_CHECK_INTERVAL = 0.7


class Worker:
    """Runs an app's tasks under one session.

    `boards`: names, or names with weights; by default the boards of the app and its tasks.
    `concurrency`: handlers at a time, threads and coroutines together.
    `prefetch`: jobs that are claimed beyond those.
    `ttl`: how long a dead worker keeps its jobs.
    `grace`: how long running handlers get after `stop`.
    `until_idle`: stop when there has been no job for this long.
    """

    def __init__(
        self,
        app: App,
        boards: Boards | None = None,
        *,
        concurrency: int = 8,
        prefetch: int = 0,
        who: str | None = None,
        ttl: Duration = 30,
        grace: Duration = 30,
        until_idle: Duration | None = None,
    ) -> None:
        if concurrency < 1 or prefetch < 0 or concurrency + prefetch > _MOST_CLAIMS:
            raise InvalidArgument(f"concurrency must be at least 1, prefetch at least 0, and their sum at most {_MOST_CLAIMS}")
        boards = app.boards if boards is None else boards
        self._boards = dict(boards) if isinstance(boards, Mapping) else dict.fromkeys(values.strings(boards), 1)
        if not 1 <= len(self._boards) <= _MOST_BOARDS:
            raise InvalidArgument(f"a worker serves 1 to {_MOST_BOARDS} boards, not {len(self._boards)}")
        self._app, self._who, self._ttl = app, who, checked_ttl(ttl)
        self._concurrency, self._capacity = concurrency, concurrency + prefetch
        self._grace = values.seconds(grace, "grace")
        self._until_idle = None if until_idle is None else values.seconds(until_idle, "until_idle")
        #: By the monotonic clock: when running handlers are given up. None until `stop`.
        self._deadline: float | None = None
        self._has_run = False

    def stop(self, *, now: bool = False) -> None:
        """Makes `run` return once the running handlers have finished, or at once. Safe in a signal handler."""
        deadline = time.monotonic() + (0 if now else self._grace)
        self._deadline = min(deadline, self._deadline or math.inf)

    def run(self) -> None:
        """Works until it is stopped or idle. An unreachable cluster is retried forever, except with `until_idle`."""
        if self._has_run:
            raise RuntimeError("a Worker can only run once")
        self._has_run = True
        _Shift(self).run()


def _may_pass(error: JobboardError, has_started: bool) -> bool:
    """A certificate may be renewed, and a proxy may answer anything for a while. At the start, both mean a wrong setting."""
    if isinstance(error, calls.DENIED):
        return False
    if isinstance(error, CertificateError):
        return has_started
    return isinstance(error, (*calls.TRANSIENT, SessionExpired)) or (has_started and error.outcome == "unknown")


class _Shift:
    """A running worker. One thread waits for jobs; another reports endings and claims their replacements; a third
    checks the claims of long runs.

    A slot is free, reserved by a claim in flight, or taken by a job until its ending is being reported.
    """

    def __init__(self, worker: Worker) -> None:
        self._worker = worker
        self._client = worker._app.client
        self._session = self._client.session(worker._who or None, ttl=worker._ttl, on_lost=self._lost)
        self._lock = threading.Lock()
        self._has_free, self._has_endings, self._changed = (threading.Condition(self._lock) for _ in range(3))
        self._runners = Runners(worker._concurrency, self._lock, self._done)
        self._free = worker._capacity
        self._endings: list[Ending] = []
        self._is_reporting = False
        #: Counts reports. A claim during which none was made or pending has seen all follow-up jobs.
        self._reports = 0
        self._has_long_run = threading.Event()
        self._is_over = False
        self._error: BaseException | None = None

    @property
    def _is_stopping(self) -> bool:
        return self._worker._deadline is not None

    def run(self) -> None:
        try:
            for loop in (self._claim_jobs, self._report_endings, self._check_claims):
                threading.Thread(target=self._guarded, args=(loop,), name="jobboard-worker", daemon=True).start()
            with self._lock:
                # A signal handler can't safely notify, so this polls.
                while not self._is_stopping:
                    self._watch_runs()
                self._drain()
        finally:
            self._worker.stop(now=True)
            with self._lock:
                self._is_over = True
                self._has_free.notify()
                self._has_endings.notify()
            self._has_long_run.set()
            self._session.close()
            self._runners.close()
        if self._error is not None:
            raise self._error

    def _watch_runs(self) -> None:
        """Waits a moment. Looking at the runs here spares each job a timer."""
        self._changed.wait(0.1)
        before = time.monotonic() - _LONG_RUN
        if any(run.began < before and not run.context.lost for run in self._runners.running.values()):
            self._has_long_run.set()

    def _check_claims(self) -> None:
        while not self._is_over and self._has_long_run.wait() and not self._is_over:
            due = time.monotonic() + _CHECK_INTERVAL
            self._session._check_claims()
            time.sleep(max(due - time.monotonic(), 0))
            self._has_long_run.clear()

    def _drain(self) -> None:
        self._endings += [Abandon(run.job) for run in self._runners.waiting]
        self._runners.waiting.clear()
        self._has_endings.notify()
        if running := len(self._runners.running):
            log.info("stopping; waiting for running jobs: %d", running)
        while self._runners.running and time.monotonic() < (self._worker._deadline or 0):
            self._watch_runs()
        if running := len(self._runners.running):
            log.warning("stopping; abandoning running jobs: %d", running)
        # Finished work gets a moment even after the grace period, or it would run again.
        least = time.monotonic() + 2
        while (self._endings or self._is_reporting) and time.monotonic() < max(least, self._worker._deadline or 0):
            self._changed.wait(0.1)

    def _guarded(self, loop: Callable[[], None]) -> None:
        try:
            loop()
        except BaseException as error:
            with self._lock:
                self._fail(error)

    def _fail(self, error: BaseException) -> None:
        if not self._is_stopping:
            self._error = error
            self._worker.stop()
            self._changed.notify()

    def _lost(self, job: Job) -> None:
        with self._lock:
            run = self._runners.running.get(id(job))
        if run is None:
            return
        if not self._is_over:
            log.warning("%s %s has lost its claim", job.name, job.uuid)
        if run.cancel is not None:
            # The event loop may have ended.
            with suppress(RuntimeError):
                run.cancel()

    def _done(self, run: Run, ending: Ending) -> None:
        self._endings.append(ending)
        if len(self._endings) == 1 or not (self._runners.running or self._runners.waiting):
            self._has_endings.notify()
        if run.interrupt is not None:
            self._fail(run.interrupt)
        if self._is_stopping:
            self._endings += [Abandon(waiting.job) for waiting in self._runners.waiting]
            self._runners.waiting.clear()

    def _take(self, jobs: list[Job], reserved: int) -> None:
        runs = [Run(self._worker._app, Context(job, self._client, self._session)) for job in jobs]
        with self._lock:
            self._free += reserved - len(jobs)
            if self._free:
                self._has_free.notify()
            if self._is_stopping and jobs:
                self._endings += map(Abandon, jobs)
                self._has_endings.notify()
            else:
                self._runners.waiting += runs
                self._runners.start_waiting()

    def _claim_jobs(self) -> None:
        until_idle, failures, is_registered = self._worker._until_idle, 0, False
        last_job = time.monotonic()
        while True:
            with self._lock:
                while not self._free and not self._is_over:
                    self._has_free.wait()
                if self._is_stopping:
                    return
                count, self._free = self._free, 0
                was_idle, reports = count == self._worker._capacity and not self._is_reporting, self._reports
            jobs: list[Job] = []
            if until_idle is None:
                wait = calls.WAIT_SLICE
            else:
                # The idle time can only start with the next claim, so a wait beside running jobs grows with their age.
                wait = until_idle if was_idle else min(max((time.monotonic() - last_job) / 2, 0.02), 1)
            try:
                if not is_registered:
                    self._register()
                    is_registered = True
                jobs = self._session.claim_next(count, wait=wait, boards=self._worker._boards)
            except JobboardError as error:
                if not _may_pass(error, is_registered) or self._is_stopping or (until_idle is not None and was_idle):
                    raise
                log.warning("can't claim jobs, retrying: %s", error)
                failures += 1
                time.sleep(calls.backoff(failures))
                continue
            finally:
                self._take(jobs, count)
            if jobs:
                last_job = time.monotonic()
            if failures:
                log.info("the cluster answers again")
                failures = 0
            with self._lock:
                if until_idle is not None and was_idle and not jobs and reports == self._reports:
                    self._worker.stop()
                    self._changed.notify()

    def _register(self) -> None:
        who = self._client._transport.run(calls.worker_name(self._client._cluster, self._worker._who or None))
        boards = list(self._worker._boards)
        details = {"host": socket.gethostname(), "pid": os.getpid(), "boards": boards, "concurrency": self._worker._concurrency}
        self._session.register("worker", who, details, board=boards[0] if len(boards) == 1 else None)
        log.info("%s is serving %s with %d slots", who, ", ".join(boards), self._worker._concurrency)

    def _report_endings(self) -> None:
        while True:
            with self._lock:
                self._is_reporting = False
                if self._is_stopping:
                    self._changed.notify()
                while not self._endings and not self._is_over:
                    self._has_endings.wait()
                if self._runners.running:
                    self._has_endings.wait(_GATHERING)
                if self._is_over:
                    return
                endings, self._endings = self._endings, []
                self._is_reporting = True
                self._reports += 1
            # The claim runs beside the endings, so the session must have room for both.
            count = 0 if self._is_stopping else min(len(endings), _MOST_CLAIMS - self._worker._capacity)
            finished = self._session.finish(endings, count, boards=self._worker._boards)
            again = [other for ending, error in finished.errors.items() if (other := self._instead(ending, error))]
            if any(isinstance(error, CertificateError) for error in finished.errors.values()):
                # That error comes at once, not after the timeout.
                time.sleep(1)
            with self._lock:
                self._endings += again
            self._take(finished.jobs, len(endings) - len(again))

    def _instead(self, ending: Ending, error: JobboardError) -> Ending | None:
        """What to report after an ending has failed."""
        job = ending.claim
        if isinstance(error, calls.TRANSIENT):
            log.warning("can't report job %s, retrying: %s", job.uuid, error)
            return ending
        is_refused = ending._is_refused_by(error)
        if isinstance(error, ClaimLost | NotFound) and not is_refused:
            if isinstance(ending, Consume):
                log.warning("job %s finished after its claim had ended, and may run again: %s", job.uuid, error)
            return None
        log.error("the cluster refused the outcome of job %s: %s", job.uuid, error)
        if isinstance(error, calls.DENIED):
            with self._lock:
                self._fail(error)
        if is_refused and (not isinstance(ending, Abandon) or ending._fields["delay_ms"] is not None):
            return Abandon(job, failure=f"the cluster refused the outcome: {error}")
        # Leave it to the heartbeats to abandon the job.
        with self._client._cluster.ending([job]):
            return None
