from __future__ import annotations

import functools
import threading
from collections.abc import Callable
from concurrent.futures import Executor, Future
from contextlib import suppress
from typing import Any

from jobboard._core.calls import DENIED
from taskflow import exceptions
from taskflow.conductors.backends import impl_nonblocking
from taskflow.listeners import claims
from taskflow_jobboard.board import JobboardJobBoard
from taskflow_jobboard.job import JobboardJob


class _ClaimListener(claims.CheckingClaimListener):
    """Goes by the session's heartbeats, instead of making two requests at every change of state."""

    def _has_been_lost(self) -> bool:
        return bool(self._job.claim_lost)


class JobboardConductor(impl_nonblocking.NonBlockingConductor):
    """The nonblocking conductor, except that it waits for jobs at the server and suspends an engine whose claim is lost.

    The engine's running tasks finish first. A job that is abandoned after a storage or execution failure waits `wait_timeout`.
    """

    def __init__(self, name: str, jobboard: JobboardJobBoard, *args: Any, **kwargs: Any) -> None:
        if not isinstance(jobboard, JobboardJobBoard):
            raise TypeError(f"The jobboard conductor needs a JobboardJobBoard, not {type(jobboard).__name__}")
        super().__init__(name, jobboard, *args, **kwargs)  # type: ignore[no-untyped-call]
        self._changed = threading.Condition()

    def stop(self) -> None:
        super().stop()  # type: ignore[no-untyped-call]
        with self._changed:
            self._changed.notify_all()

    def _listeners_from_job(self, job: JobboardJob, engine: Any) -> list[Any]:
        listeners = super()._listeners_from_job(job, engine)  # type: ignore[no-untyped-call]
        return [*listeners, _ClaimListener(engine, job, self._jobboard, self._name)]  # type: ignore[no-untyped-call]

    def _on_job_done(self, job: JobboardJob, fut: Future[bool]) -> None:
        if not self._wait_timeout.is_stopped():
            # Otherwise a job that fails on a storage outage would come straight back to the waiting claim.
            job._retry_delay = self._wait_timeout.value
        try:
            super()._on_job_done(job, fut)  # type: ignore[no-untyped-call]
        finally:
            with self._changed:
                self._changed.notify_all()

    def _run_until_dead(self, executor: Executor, max_dispatches: int | None = None) -> None:
        left = -1 if max_dispatches is None else max_dispatches
        while left != 0 and self._wait_until(functools.partial(self._can_claim_more_jobs, None)):
            try:
                job = self._next_job()
            except exceptions.JobFailure as error:
                if isinstance(error.cause, DENIED):
                    raise
                self._log.warning("%s; retrying", error)
                self._wait_timeout.wait()
                continue
            if job is not None:
                self._submit(executor, job)
                left -= 1

    def _wait_until(self, condition: Callable[[], bool]) -> bool:
        """False if the conductor is stopped."""
        with self._changed:
            # The timeout object may be shared, and interrupted without `stop`.
            while not self._wait_timeout.is_stopped() and not condition():
                self._changed.wait(0.5)
        return not self._wait_timeout.is_stopped()

    def _next_job(self) -> JobboardJob | None:
        """Claims in another thread, since `stop` can't interrupt a request."""
        answer: Future[JobboardJob | None] = Future()

        def claim() -> None:
            try:
                answer.set_result(self._jobboard.claim_next(self._name, wait=5))
            except BaseException as error:
                answer.set_exception(error)
            with self._changed:
                self._changed.notify_all()

        threading.Thread(target=claim, name="jobboard-claim", daemon=True).start()
        is_wanted = False
        try:
            is_wanted = self._wait_until(answer.done)
        finally:
            if not is_wanted:
                answer.add_done_callback(self._abandon_unwanted)
        return answer.result() if is_wanted else None

    def _abandon_unwanted(self, answer: Future[JobboardJob | None]) -> None:
        with suppress(exceptions.JobFailure, exceptions.NotFound):
            if (job := answer.result()) is not None:
                self._jobboard._abandon_unstarted(job, self._name)

    def _submit(self, executor: Executor, job: JobboardJob) -> None:
        try:
            future: Any = executor.submit(self._dispatch_job, job)
        except RuntimeError:
            self._try_finish_job(job, False)  # type: ignore[no-untyped-call]
            raise
        future.job = job
        self._dispatched.add(future)
        future.add_done_callback(functools.partial(self._on_job_done, job))
