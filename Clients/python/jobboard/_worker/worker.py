"""A worker, and the threads that tell its core what happens and carry out what it decides."""

from __future__ import annotations

import dataclasses
import math
import os
import socket
import threading
import time
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

from jobboard import _integrations
from jobboard._app import App
from jobboard._core import calls, claims, exchange_sessions, values
from jobboard._core.claims import Boards
from jobboard._core.endings import Ending
from jobboard._core.sessions import checked_ttl
from jobboard._core.values import Duration
from jobboard._core.workflows import STEPS_VERSION
from jobboard._worker import crashes, logs, outcomes, workflows
from jobboard._worker.actions import Action, Work
from jobboard._worker.batch_run import gathered_run, new_run
from jobboard._worker.batching_core import BatchingCore
from jobboard._worker.blame import State
from jobboard._worker.check import Misfit, Source, find_misfits
from jobboard._worker.core import WorkerCore
from jobboard._worker.gathering import kind_of
from jobboard._worker.intake import Intake
from jobboard._worker.limits import Limits
from jobboard._worker.names import listed
from jobboard._worker.request_thread import RequestThread
from jobboard._worker.run import Run
from jobboard._worker.runners import Runners
from jobboard._worker.settings import DEFAULT_GRACE, MAX_CLAIMS, UNSET, Unset, WorkerSettings, grace_seconds
from jobboard._worker.turns import Turn
from jobboard._workflows.context import Context
from jobboard.errors import InvalidArgument, JobboardError
from jobboard.models import Job

if TYPE_CHECKING:
    from jobboard._worker.child import Supervision

MAX_BOARDS = 16


class Worker:
    """Runs an app's tasks under one session, in the caller's process. Unlike `jobboard-worker`, it can't end a thread.

    A cancelled thread keeps its slot until it returns, and a thread can outlast `grace`. A timeout still fails the job, but
    `isolated` only logs a warning. A crash costs every job in the process a lost claim, and so does holding the GIL for longer
    than `ttl`. On Windows, `jobboard-worker` works this way too.

    `app`: the app whose tasks it runs.
    `boards`: names, or names with weights. Default: the boards of the app and its tasks.
    `in_order`: take jobs from a board only while the earlier ones of `boards` have none ready. It doesn't prefetch.
    `concurrency`: handlers at a time, threads and coroutines together. A batch counts as one.
    `prefetch`: jobs that are claimed beyond the free slots. Default: some while tasks are very short.
    `who`: the owner of its claims. Default: the token's prefix, host name and process id.
    `ttl`: how long a dead worker keeps its jobs.
    `grace`: how long running handlers get after `stop`. Default: JOBBOARD_WORK_DRAIN, or 30 s.
    `until_idle`: stop when there has been no job for this long.
    """

    def __init__(
        self,
        app: App,
        boards: Boards | None = None,
        *,
        in_order: bool = False,
        concurrency: int = 8,
        prefetch: int = UNSET,
        who: str | None = None,
        ttl: Duration = 30,
        grace: Duration = DEFAULT_GRACE,
        until_idle: Duration | None = None,
    ) -> None:
        if concurrency < 1 or prefetch < 0 or concurrency + prefetch > MAX_CLAIMS:
            raise InvalidArgument(f"concurrency must be at least 1, prefetch at least 0, and their sum at most {MAX_CLAIMS}")
        if in_order:
            if prefetch:
                raise InvalidArgument("in_order can't be used with prefetch, whose jobs would overtake more urgent ones")
            boards, prefetch = claims.ordered(boards), 0
        boards = app.boards if boards is None else boards
        self._boards = dict(boards) if isinstance(boards, Mapping) else dict.fromkeys(values.strings(boards), 1)
        if not 1 <= len(self._boards) <= MAX_BOARDS:
            raise InvalidArgument(f"a worker serves 1 to {MAX_BOARDS} boards, not {len(self._boards)}")
        self._wanted: dict[str, Any] = {"boards": self._boards}
        if in_order and len(self._boards) > 1:
            self._wanted = {"boards": list(self._boards), "in_order": True}
        self._app, self._who = app, who or None
        ahead = None if isinstance(prefetch, Unset) else int(prefetch)
        idle = None if until_idle is None else values.seconds(until_idle, "until_idle")
        self._settings = WorkerSettings(concurrency, checked_ttl(ttl), grace_seconds(grace), idle, ahead)
        #: By the monotonic clock: when running handlers are given up. It is polled, since a signal handler can't notify.
        self._deadline = math.inf
        self._has_run = False
        #: The variable may have been meant for `jobboard work` alone.
        self._has_shortened_grace = isinstance(grace, Unset) and self._settings.grace < DEFAULT_GRACE
        #: For tests: the kinds of waits that end at once.
        self._skipped: frozenset[str] = frozenset()
        #: Also for tests: a job that has no task is delayed, and so is not left ready.
        self._delays_unknown = False
        self._supervision: Supervision | None = None

    def stop(self, *, now: bool = False) -> None:
        """Makes `run` return once the running handlers have finished, or at once. Safe in a signal handler."""
        deadline = time.monotonic() + (0 if now else self._settings.grace)
        self._deadline = min(deadline, self._deadline)

    def run(self) -> None:
        """Works until it is stopped or idle. An unreachable cluster is retried forever, except with `until_idle`."""
        if self._has_run:
            raise RuntimeError("a Worker can only run once")
        self._has_run = True
        logs.name_jobs()
        if self._has_shortened_grace:
            text = "JOBBOARD_WORK_DRAIN has shortened this worker's grace period to %g s; to choose another, set grace or --grace"
            calls.log.warning(text, self._settings.grace)
        _integrations.start()
        WorkerLoop(self).run()

    def check(self, jobs: Source | None = None) -> list[Misfit]:
        """Replays the unfinished jobs of its boards, and returns those that this code would hold or break.

        It breaks a job if it raises before the end of the job's recorded steps. The check needs the role read.

        Each job has a `uuid`, a `name` and a `reason`. No step's function runs, and the library writes nothing for a task; a job
        whose replay that cuts short is returned too. But the code between steps does run, and a thread that lacks the run's
        context can write, unlike with `jobboard-worker --check`. `jobs` replaces the boards: a file with the output of
        `jobboard list --with-steps -o json`, or the jobs in it.
        """
        return find_misfits(self._app, list(self._boards), jobs)[0]


class WorkerLoop:
    def __init__(self, worker: Worker) -> None:
        settings, supervision = worker._settings, worker._supervision
        if supervision is not None:
            settings = dataclasses.replace(supervision.settings, prefetch=settings.prefetch)
        self._worker, self._supervision, self._client = worker, supervision, worker._app._connection()
        claiming = self._client.using()
        claiming._cluster.promise(STEPS_VERSION)
        self._intake = Intake(claiming, self._work)
        self._session = claiming.session(worker._who, ttl=settings.ttl, on_lost=self._lost)
        self._wind_ups = workflows.WindUps(self._client)
        self._batch_rules = {name: task._rules for name, task in worker._app.tasks.items() if task._rules.batch}
        self._lock, now = threading.Lock(), time.monotonic()
        self._core = BatchingCore(settings, bool(self._plain_names()), now) if self._batch_rules else WorkerCore(settings, now)
        self._is_due = threading.Condition(self._lock)
        self._runners = Runners(self._lock, self._finished, supervision)
        self._limits = Limits(self._client, only_rates=settings.prefetch is not None)
        self._threads = [RequestThread(self._lock, self._fail) for _ in range(4 if self._batch_rules else 3)]
        self._claims, self._reports, self._checks, *self._fills = self._threads
        self._measure = supervision.measure if supervision is not None and settings.memory != math.inf else None
        self._is_registered = False

    def run(self) -> None:
        core, supervision = self._core, self._supervision
        try:
            with self._lock:
                while not core.is_over:
                    self._tick()
                    self._is_due.wait(0 if core.is_over else core.next_tick - time.monotonic())
        finally:
            with self._lock:
                core.is_over = True
                for thread in self._threads:
                    thread.put(None)
                # A handler that returns from now on may leave threads and programs behind.
                unended = [*core.stuck, *core.running.values()]
                for work in core.running.values():
                    work.run.state.is_over = True
            self._runners.close()
            self._wind_ups.send()
            if not unended or supervision is None:
                self._session.close()
                self._client._transport.run(exchange_sessions.close(self._client._cluster))
            if supervision is not None:
                supervision.leave(unended)
                self._wind_ups.send()
        if core.error is not None:
            raise core.error

    def _step(self, event: Callable[..., list[Action]], *arguments: Any) -> None:
        """The caller holds the lock."""
        if (deadline := self._worker._deadline) < self._core.deadline:
            self._core.stop(deadline)
        for action in event(*arguments, time.monotonic()):
            self._perform(action)

    def _tell(self, event: Callable[..., list[Action]], *arguments: Any) -> None:
        with self._lock:
            if self._supervision is not None:
                self._supervision.status.publish(self._client, self._session)
            self._step(event, *arguments)

    def _perform(self, action: Action) -> None:
        match action:
            case "start", work:
                if work.batch is not None:
                    run = work.run = gathered_run(self._worker._app, work.batch, self._client, self._session)
                    work.timeout, work.is_async = run.rules.timeout or math.inf, run.is_async
                self._runners.start(work)
            case "gather", seconds:
                self._reports.put(lambda: self._tell(self._core.gathered), seconds)
            case "report", endings, count:
                self._reports.put(lambda: self._report(endings, count))
            case "claim", count, wait, failures:
                self._claims.put(lambda: self._claim(count, wait), calls.backoff(failures) if failures else 0)
            case "fill", name, count:
                self._fills[0].put(lambda: self._fill(name, count))
            case "read", work:
                self._intake.read(work.job, lambda whole: self._tell(self._core.was_read, work, whole), self._fail)
            case ("check_claims",):
                self._checks.put(self._session._check_claims)
            case ("tick",):
                self._is_due.notify()
            case "time_out", work:
                self._step(self._core.timed_out, work, work.run.timed_out(work.run.stack(self._runners.loop)))
            case "end", work:
                work.run.end(work.verdict)
            case "forget", work:
                self._runners.forget(work)
            case "retire", is_stuck if self._supervision is not None:
                self._supervision.status.advance(State.STUCK if is_stuck else State.RETIRED)

    def _tick(self) -> None:
        core, (wants_alone, is_busy) = self._core, self._core.turn_needs
        turn = Turn.ALONE if wants_alone else Turn.SHARED
        if self._supervision is not None:
            self._supervision.tend(self._client, self._session)
            turn = self._supervision.status.turn(wants_alone, is_busy)
        activities = {work: self._runners.activity(work) for work in (*core.running.values(), *core.stuck)}
        self._step(core.tick, activities, self._runners.blocked_for(), turn)

    def _fail(self, error: BaseException) -> None:
        self._tell(self._core.fail, error)

    def _lost(self, job: Job) -> None:
        with self._lock:
            if (work := self._core.running.get(id(job))) is None or not (work.batch or work.run.state.has_ended_job):
                self._step(self._core.lost, job)
            for each in list(self._core.running.values()) if self._batch_rules else ():
                if each.batch is not None and each.run.state.is_lost:
                    self._step(self._core.lost, each.job)

    def _finished(self, work: Work, ending: Ending) -> None:
        run: Run = work.run
        if run.interrupt is not None:
            if self._supervision is not None:
                logs.log.warning("%s has raised KeyboardInterrupt, which replaces only its process", run.job.name)
            self._step(self._core.fail, run.interrupt)
        # No report follows for these.
        if self._core.is_over or work in self._core.stuck:
            for job, each in zip(work.jobs, [ending] if work.batch is None else work.batch.endings(ending), strict=True):
                self._wind_ups.add(job, each)
            if not self._core.is_over:
                self._wind_ups.send_later()
        if self._measure is not None and (memory := self._measure()):
            self._step(self._core.measured, memory)
        # An isolated run takes its slot while its process starts.
        self._step(self._core.finished, work, ending, work.claimed if run.is_alone else run.began)

    def _work(self, job: Job, count: int) -> Work:
        """`count`: how many jobs have come with its claim."""
        is_unsupported = (job.steps_version or 0) < STEPS_VERSION
        if job.name in self._batch_rules and (kind := kind_of(job, self._batch_rules[job.name])) is not None:
            return Work(job, None, math.inf, False, False, False, is_unsupported, kind)
        run = new_run(self._worker._app, Context(job, self._client, self._session))
        if self._worker._skipped:
            run.state.skipped = self._worker._skipped
        if job.steps:
            run.state.has_free_slot = self._has_free_slot
        run.state.is_stopping = self._is_stopping
        may_wait = self._core.prefetch.is_possible or count + len(self._core.running) > self._worker._settings.concurrency
        is_unknown, is_urgent = run.is_unknown and self._names() is not None, may_wait and self._limits.apply_to(job)
        return Work(job, run, run.rules.timeout or math.inf, run.is_async, is_urgent, is_unknown, is_unsupported)

    def _is_stopping(self) -> bool:
        return min(self._worker._deadline, self._core.deadline) < math.inf

    def _has_free_slot(self) -> bool:
        return len(self._core.running) < self._worker._settings.concurrency and not self._core.is_stopping

    def _names(self) -> list[str] | None:
        """None if a claim can't list the jobs that the app takes. One with its own `handler`, like Django's, may take any."""
        app = self._worker._app
        is_listed = getattr(app.handler, "__func__", None) is App.handler and not self._worker._delays_unknown
        return listed(app.tasks) if is_listed else None

    def _plain_names(self) -> list[str] | None:
        return listed([name for name in self._worker._app.tasks if name not in self._batch_rules])

    def _claim(self, count: int, wait: float) -> None:
        try:
            if not self._is_registered:
                self._register()
            names = self._names() if self._core.names.in_claim else None
            names = self._plain_names() if self._core.omits_batch_tasks else names
            jobs = self._session.claim_next(count, wait=wait, names=names, **self._worker._wanted)
        except JobboardError as error:
            self._tell(self._core.claim_failed, error, self._is_registered)
        else:
            self._tell(self._core.claimed, self._intake.works(jobs))

    def _fill(self, name: str, count: int) -> None:
        assert isinstance(self._core, BatchingCore)
        try:
            jobs = self._session.claim_next(count, name=name, **self._worker._wanted)
        except JobboardError as error:
            # The next ordinary claim meets the same problem, and handles it.
            logs.log.debug("can't fill a batch of %s: %s", name, error)
            jobs = []
        self._tell(self._core.filled, self._intake.works(jobs))

    def _register(self) -> None:
        who = self._client._transport.run(calls.worker_name(self._client._cluster, self._worker._who))
        boards, slots = list(self._worker._boards), self._worker._settings.concurrency
        details = {"host": socket.gethostname(), "pid": os.getpid(), "boards": boards, "concurrency": slots}
        self._session.register("worker", who, details, board=boards[0] if len(boards) == 1 else None)
        self._is_registered = True
        logs.log.info("%s is serving %s with %d slots", who, ", ".join(boards), slots)

    def _report(self, endings: list[Ending], count: int) -> None:
        endings = [crashes.marked(self._client, each) if isinstance(each, crashes.Crashed) else each for each in endings]
        names = self._names() if self._core.names.in_report else None
        finished = self._session.finish(endings, count, names=names, **self._worker._wanted)
        if finished.claim_error is not None:
            with self._lock:
                self._core.names.explains(finished.claim_error, names is not None, time.monotonic())
        for ending in endings:
            if (ending._lost_signals or ending._signal_warning) and ending not in finished.errors:
                workflows.warn_of_signals(ending)
        self._intake.cache.drop_ended(each for each in endings if each not in finished.errors)
        self._wind_ups.add_refused(endings, finished.errors, [job for work in self._core.stuck.copy() for job in work.jobs])
        self._wind_ups.send()
        instead: list[Ending] = []
        room = self._core.outbox.room_for_refused
        for ending, error in finished.errors.items():
            if self._core.outbox.sends_again(ending, error):
                self._session._keep([ending.claim] if isinstance(ending.claim, Job) else [])
            elif (other := outcomes.instead(self._client, ending, error, has_room=room > 0)) is not None:
                instead.append(other)
                if isinstance(other.claim, Job) and not ending._is_refused_by(error):
                    self._session._keep([other.claim])
                room -= other._refusals == 1
            if isinstance(error, calls.DENIED) and not ending._is_refused_by(error):
                self._fail(error)
        self._tell(self._core.reported, finished.errors, instead, self._intake.works(finished.jobs))
