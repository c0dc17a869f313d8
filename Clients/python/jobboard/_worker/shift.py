"""A running worker's dealings with the cluster."""

from __future__ import annotations

import math
import os
import socket
import threading
import time
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

from jobboard._context import Context
from jobboard._core import calls
from jobboard._core.endings import Abandon, Consume, Ending
from jobboard._worker import crashes, outcomes
from jobboard._worker.lead import LONGEST_WAIT, Lead
from jobboard._worker.logs import log
from jobboard._worker.run import Run
from jobboard._worker.runners import Runners
from jobboard._worker.slots import Limits, Slots
from jobboard._worker.watch import Watch
from jobboard.errors import CertificateError, ClaimLost, JobboardError, NotFound, SessionExpired
from jobboard.models import Job

if TYPE_CHECKING:
    from jobboard._worker.child import Supervision
    from jobboard._worker.worker import Worker

MOST_CLAIMS = 1000
#: Seconds that a report waits for handlers that are still running. Short tasks then share one request.
_GATHERING = 0.002
_CHECK_INTERVAL = 0.7
#: Seconds that a job with `max_run` may wait for a slot under a set `prefetch`, since that limit counts from the claim.
_PREFETCH_WAIT = 1


def _may_pass(error: JobboardError, has_started: bool) -> bool:
    """A certificate may be renewed, and a proxy may answer anything for a while. At the start, both mean a wrong setting."""
    if isinstance(error, calls.DENIED):
        return False
    if isinstance(error, CertificateError):
        return has_started
    return isinstance(error, (*calls.TRANSIENT, SessionExpired)) or (has_started and error.outcome == "unknown")


class Shift:
    """One thread waits for jobs; another reports endings and claims their replacements; a third checks the claims of
    long runs. The caller's thread watches the runs.
    """

    def __init__(self, worker: Worker, supervision: Supervision | None) -> None:
        self._worker, self._supervision = worker, supervision
        self._client = worker._app._connection()
        self._session = self._client.session(worker._who or None, ttl=worker._ttl, on_lost=self._lost)
        self._lock = threading.Lock()
        self._has_free, self._has_endings, self._changed = (threading.Condition(self._lock) for _ in range(3))
        self._runners = Runners(worker._concurrency, self._lock, self._done, supervision)
        self._watch = Watch(self._runners, None if supervision is None else lambda: self._retire(is_stuck=True))
        # Jobs that are being reported and their replacements are in the session at the same time.
        self._lead = Lead(worker._concurrency, MOST_CLAIMS // 2 - worker._concurrency) if worker._has_lead else None
        quota = math.inf if supervision is None else supervision.lifetime.jobs
        self._slots = Slots(worker._concurrency, worker._prefetch, quota, self._lead)
        self._limits = Limits(self._client, only_rates=self._lead is None)
        self._endings: list[Ending] = []
        self._is_reporting = False
        #: Counts reports. A claim during which none was made or pending has seen all follow-up jobs.
        self._reports = 0
        self._has_long_run = threading.Event()
        #: Another process takes over, and this one has as long as its runs need.
        self._is_retired = False
        self._is_over = False
        self._error: BaseException | None = None

    @property
    def _is_stopping(self) -> bool:
        return self._worker._deadline is not None or self._is_retired

    def run(self) -> None:
        try:
            for loop in (self._claim_jobs, self._report_endings, self._check_claims):
                threading.Thread(target=self._guarded, args=(loop,), name="jobboard-worker", daemon=True).start()
            with self._lock:
                # A signal handler can't safely notify, so this polls.
                while not self._is_stopping:
                    self._tend()
                self._drain()
        finally:
            self._worker.stop(now=True)
            with self._lock:
                self._is_over = True
                self._has_free.notify()
                self._has_endings.notify()
                # A handler that returns from now on may leave threads and programs behind.
                is_working = bool(self._runners.running or self._runners.stuck)
            self._has_long_run.set()
            self._runners.close()
            if not is_working or self._supervision is None:
                self._session.close()
            if self._supervision is not None:
                self._supervision.leave(is_working)
        if self._error is not None:
            raise self._error

    def _tend(self) -> None:
        """Waits a moment, and looks at everything that depends on time."""
        waiting, lead, due = self._runners.waiting, self._lead, math.inf
        if lead is not None and (waiting or lead.size):
            due = LONGEST_WAIT - (time.monotonic() - waiting[0].claimed if waiting else 0)
        self._changed.wait(min(due, 0.1))
        if self._watch.look():
            self._has_long_run.set()
        self._give_back_late(time.monotonic())
        if self._slots.free:
            self._has_free.notify()
        if self._supervision is not None:
            self._supervision.tend(self._session)

    def _give_back_late(self, now: float) -> None:
        waiting = self._runners.waiting
        if self._lead is None:
            if late := [run for run in waiting if run.job.max_run and now - run.claimed > _PREFETCH_WAIT]:
                self._slots.pause_prefetch()
                self._give_back(late)
        elif waiting and now - waiting[0].claimed >= LONGEST_WAIT:
            self._lead.overshot(now)
            self._give_back(run for run in waiting if now - run.claimed >= LONGEST_WAIT)

    def _retire(self, *, is_stuck: bool = False) -> None:
        assert self._supervision is not None
        self._is_retired = True
        self._supervision.retire(is_stuck)
        self._changed.notify()
        if is_stuck:
            self._give_back(self._runners.waiting)

    def _give_back(self, runs: Iterable[Run]) -> None:
        """For runs that are waiting."""
        for run in list(runs):
            self._runners.waiting.remove(run)
            self._endings.append(Abandon(run.job))
            self._has_endings.notify()

    def _check_claims(self) -> None:
        while not self._is_over and self._has_long_run.wait() and not self._is_over:
            due = time.monotonic() + _CHECK_INTERVAL
            self._session._check_claims()
            time.sleep(max(due - time.monotonic(), 0))
            self._has_long_run.clear()

    def _drain(self) -> None:
        worker, running = self._worker, self._runners.running
        while running and worker._deadline is None:
            self._tend()
        self._give_back(self._runners.waiting)
        if running:
            log.info("stopping; waiting for running jobs: %d", len(running))
        while running and time.monotonic() < (worker._deadline or 0):
            self._tend()
        if running:
            log.warning("stopping; abandoning running jobs: %d", len(running))
        # Finished work gets a moment even after the grace period, or it would run again.
        least = time.monotonic() + 2
        while (self._endings or self._is_reporting) and time.monotonic() < max(least, worker._deadline or least + worker._ttl):
            self._tend()

    def _guarded(self, loop: Callable[[], None]) -> None:
        try:
            loop()
        except BaseException as error:
            with self._lock:
                self._fail(error)

    def _fail(self, error: BaseException) -> None:
        if self._worker._deadline is None:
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
        run.cancel()

    def _done(self, run: Run, ending: Ending) -> None:
        # What a coroutine does about being cancelled at the end is no outcome.
        if self._is_over:
            return
        self._endings.append(ending)
        if len(self._endings) == 1 or not (self._runners.running or self._runners.waiting):
            self._has_endings.notify()
        if self._lead is not None:
            began = min(run.began, now := time.monotonic())
            # An isolated run has begun in another process.
            self._lead.ran(began - run.claimed, now - (run.claimed if run.is_alone else began))
            # A task that has kept the GIL has also kept the watching thread from doing this.
            if self._runners.waiting and self._runners.waiting[0].job.max_run:
                self._give_back_late(now)
        if run.interrupt is not None:
            self._fail(run.interrupt)
        if self._worker._deadline is not None:
            self._give_back(self._runners.waiting)

    def _take(self, jobs: list[Job], reserved: int, *, are_replacements: bool = False) -> None:
        runs = [Run(self._worker._app, Context(job, self._client, self._session)) for job in jobs]
        lead = self._lead
        may_wait = self._slots.prefetch or (lead is not None and (lead.size or lead.are_tasks_short or self._slots.is_ahead))
        urgent = [run for run in runs if self._limits.apply_to(run.job)] if may_wait else []
        with self._lock:
            self._slots.fill(reserved, len(jobs))
            if self._supervision is not None:
                self._supervision.publish(self._session)
            self._runners.waiting += runs
            if self._is_stopping:
                self._give_back(runs)
            self._runners.start_waiting()
            if urgent:
                self._slots.pause_prefetch()
                self._give_back(run for run in urgent if run in self._runners.waiting)
            elif lead is not None and may_wait and are_replacements:
                had_lead = lead.size > 0
                lead.claimed(reserved, len(jobs), time.monotonic())
                if lead.size and not had_lead:
                    self._changed.notify()
            if self._slots.is_spent and not self._is_stopping:
                self._retire()
            if self._slots.free:
                self._has_free.notify()

    def _claim_jobs(self) -> None:
        until_idle, failures, is_registered = self._worker._until_idle, 0, False
        # A replacement must not take an outage for a wrong setting.
        has_started = self._supervision is not None and self._supervision.is_replacement
        last_job = time.monotonic()
        while True:
            with self._lock:
                while not self._slots.free and not self._is_over:
                    self._has_free.wait()
                if self._is_stopping:
                    return
                was_idle, reports = self._slots.is_empty and not self._is_reporting, self._reports
                count = self._slots.reserve()
            jobs: list[Job] = []
            if until_idle is None:
                wait = calls.WAIT_SLICE
            else:
                # The idle time can only start with the next claim, so a wait beside running jobs grows with their age.
                wait = until_idle if was_idle else min(max((time.monotonic() - last_job) / 2, 0.02), 1)
            try:
                if not is_registered:
                    self._register()
                    is_registered = has_started = True
                jobs = self._session.claim_next(count, wait=wait, boards=self._worker._boards)
            except JobboardError as error:
                if self._is_retired:
                    return
                if not _may_pass(error, has_started) or self._is_stopping or (until_idle is not None and was_idle):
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
                if self._supervision is not None and not self._is_stopping and self._supervision.is_too_large():
                    self._retire()
                # The claim runs beside the endings, so the session must have room for both.
                room = MOST_CLAIMS - self._worker._concurrency - self._worker._prefetch
                reserved = self._slots.replace(len(endings))
                count = 0 if self._is_stopping else min(reserved, room)
            endings = [crashes.marked(self._client, each) if isinstance(each, crashes.Crashed) else each for each in endings]
            sent = time.monotonic()
            finished = self._session.finish(endings, count, boards=self._worker._boards)
            if self._lead is not None:
                with self._lock:
                    self._lead.reported(time.monotonic() - sent)
            again = [other for ending, error in finished.errors.items() if (other := self._instead(ending, error))]
            if any(isinstance(error, CertificateError) for error in finished.errors.values()):
                # That error comes at once, not after the timeout.
                time.sleep(1)
            if again:
                with self._lock:
                    self._endings += again
                    self._slots.taken += len(again)
            self._take(finished.jobs, reserved, are_replacements=True)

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
        if is_refused and isinstance(ending, Consume):
            return outcomes.instead(self._client, ending, error)
        if is_refused and (not isinstance(ending, Abandon) or ending._fields["delay_ms"] is not None):
            return Abandon(job, failure=f"the cluster refused the outcome: {error}")
        # Leave it to the heartbeats to abandon the job.
        with self._client._cluster.ending([job]):
            return None
