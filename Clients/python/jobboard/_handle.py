from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, Generic, Protocol, cast

from jobboard._client import Client
from jobboard._core import failure_texts
from jobboard._core.calls import log
from jobboard._core.jobs import Handle
from jobboard._core.values import Duration
from jobboard._core.visible import visible
from jobboard._replay.attempts import ATTEMPT
from jobboard.errors import Forgotten, JobCancelled, JobFailed, NotFound
from jobboard.models import Entry, Job

if TYPE_CHECKING:
    from jobboard._async_client import AsyncClient
    from typing_extensions import TypeVar

    # With a default, a bare JobHandle remains a valid annotation.
    _R = TypeVar("_R", default=Any, covariant=True)
else:
    from typing import TypeVar

    _R = TypeVar("_R", covariant=True)


class _App(Protocol):
    def _connection(self) -> Client: ...
    def _async_connection(self) -> AsyncClient: ...
    def _result_type(self, job: Job) -> Any: ...


class JobHandle(Handle, Generic[_R]):
    """A posted job.

    `job`: its state when it was last read.
    `uuid`: its id.
    """

    uuid: str

    def __init__(self, app: _App, job: Job) -> None:
        self.job, self.uuid, self._app = job, job.uuid, app
        # Without the role read, the answer to a repeated post hides the result.
        self._has_result = job.result is not None and not job.duplicate

    def result(self, timeout: Duration | None = None) -> _R:
        """Waits for the task's return value.

        Raises `JobFailed` if the job is trashed (`JobCancelled` if by a cancel), `Forgotten` or `TimeoutError`.
        """
        if not self._has_result:
            with self._known_to_exist():
                self.job = self._app._connection().wait(self.job, timeout)
        return self._result()

    async def aresult(self, timeout: Duration | None = None) -> _R:
        """`result` for coroutines."""
        if not self._has_result:
            with self._known_to_exist():
                self.job = await self._app._async_connection().wait(self.job, timeout)
        return self._result()

    def cancel(self) -> None:
        """Moves the job to the trash, whether it is waiting or running. Raises `Unclaimable` if it is complete."""
        self.job = self._app._connection().cancel(self.job)

    async def acancel(self) -> None:
        """`cancel` for coroutines."""
        self.job = await self._app._async_connection().cancel(self.job)

    def signal(self, name: str, value: Any = None, *, idempotency_key: str | None = None) -> None:
        """Sends up to 64 KiB of JSON to the job's `wait_for`, now or later. Raises `Unclaimable` if the job has ended."""
        self.job = self._app._connection().signal(self.job, name, value, idempotency_key=idempotency_key)

    async def asignal(self, name: str, value: Any = None, *, idempotency_key: str | None = None) -> None:
        """`signal` for coroutines."""
        self.job = await self._app._async_connection().signal(self.job, name, value, idempotency_key=idempotency_key)

    def ask(self, name: str, value: Any = None, *, idempotency_key: str | None = None, timeout: Duration | None = None) -> Any:
        """Sends a request to the job's `next_request`, and returns the answer. `Client.ask` describes the errors."""
        return self._app._connection().ask(self.job, name, value, idempotency_key=idempotency_key, timeout=timeout)

    async def aask(
        self, name: str, value: Any = None, *, idempotency_key: str | None = None, timeout: Duration | None = None
    ) -> Any:
        """`ask` for coroutines."""
        return await self._app._async_connection().ask(self.job, name, value, idempotency_key=idempotency_key, timeout=timeout)

    def follow(self, topic: str | None = None, *, after: int = 0, with_end: bool = False) -> Iterator[Entry]:
        """What the job emits, until it ends; see `Client.follow`. Check each entry's `kind`, since not all are values."""
        return self._app._connection().follow(self.job, topic, after=after, with_end=with_end)

    def afollow(self, topic: str | None = None, *, after: int = 0, with_end: bool = False) -> AsyncIterator[Entry]:
        """`follow` for `async for`."""
        return self._app._async_connection().follow(self.job, topic, after=after, with_end=with_end)

    def logs(self, follow: bool = False, *, after: int = 0) -> Iterator[Entry]:
        """What the job has sent to a `LogHandler` so far; with `follow`, until it ends."""
        return self._app._connection().logs(self.job, follow=follow, after=after)

    def alogs(self, follow: bool = False, *, after: int = 0) -> AsyncIterator[Entry]:
        """`logs` for `async for`."""
        return self._app._async_connection().logs(self.job, follow=follow, after=after)

    @contextmanager
    def _known_to_exist(self) -> Iterator[None]:
        """The cluster can't always tell a forgotten job from one that never existed."""
        try:
            yield
        except Forgotten:
            raise
        except NotFound as error:
            text = f"{self.job.name} {self.uuid} is forgotten: it was purged, or is no longer kept ({error})"
            raise Forgotten(text, details=error.details | {"reason": "forgotten"}) from None

    def _result(self) -> _R:
        job = self.job
        if job.state == "COMPLETE":
            if job.may_be_outdated:
                log.warning("the result of %s %s may be outdated, since a later part of the archive is lost", job.name, job.uuid)
            self._has_result, kind = True, self._app._result_type(job)
            return cast(_R, job.result if kind is None else kind.load(job.result))
        if job.state == "TRASHED" and job.last_failure in failure_texts.CANCELS:
            raise JobCancelled(f"{job.name} {job.uuid} was {job.last_failure}", details={"failure": job.last_failure})
        failure = f": {visible(failure_texts.cause(job.last_failure))}" if job.last_failure else ""
        if job.state == "TRASHED":
            raise JobFailed(f"{job.name} {job.uuid} is in the trash{failure}", details={"failure": job.last_failure})
        if job.suspended and not job.suspended.step.name.startswith(ATTEMPT):
            raise TimeoutError(f"{job.name} {job.uuid} is still waiting for its step {job.suspended.step.name!r}")
        if failures := job.failures + job.step_failures:
            raise TimeoutError(f"{job.name} {job.uuid} is not finished (failures: {failures}){failure}")
        advice = f"; is a worker running on the board {job.board}?" if job.state == "UNCLAIMED" else ""
        raise TimeoutError(f"{job.name} {job.uuid} is still {job.state}{advice}")

    def __repr__(self) -> str:
        return f"<JobHandle {self.job.name} {self.uuid}>"
