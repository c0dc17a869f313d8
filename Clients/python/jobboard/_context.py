"""What a running task can see and do."""

from __future__ import annotations

import inspect
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from itertools import islice
from typing import TYPE_CHECKING, Any, ParamSpec, TypeVar, overload

from jobboard import _convert
from jobboard._checkpoint import STEPS, VALUE, Checkpoint, copied
from jobboard._client import Client, Session
from jobboard._core import calls, formats, values
from jobboard._core.endings import check_follow_up
from jobboard._core.posts import NewJob
from jobboard._core.running import running
from jobboard._rules import DEFAULT, final
from jobboard.errors import ClaimLost, Forgotten, InvalidArgument, JobboardError, ReadOnly, TooLarge, Unavailable, Unsupported
from jobboard.models import Job

if TYPE_CHECKING:
    from jobboard._task import Postable

_P = ParamSpec("_P")
_T = TypeVar("_T")
_running_step: ContextVar[_Step | None] = ContextVar("jobboard_step", default=None)


class Retry(Exception):
    """Raise it in a task to run the job again.

    `delay`: how long the job waits. None means the task's backoff with `failure`, and otherwise no delay.
    `failure`: count it towards `max_failures`, and record the exception that caused it.
    """

    delay: values.Duration | None = 1
    failure = False

    def __init__(self, delay: values.Duration | None = 1, *, failure: bool = False) -> None:
        values.milliseconds(delay, "delay")
        super().__init__(delay)
        self.delay, self.failure = delay, failure

    def __str__(self) -> str:
        return "the task asked to run again" if self.failure else super().__str__()


class Reject(Exception):
    """Raise it in a task, with a reason, to move the job to the trash."""

    #: Like an error from `_rules.final`, it also counts inside an exception group.
    _jobboard_is_final = True


class Failure(Exception):
    """A failure that was logged already, and is recorded with this text instead of a traceback. Raise it from its cause."""


class Parents:
    """A job's parents, for `for` and `async for`. Each loop reads them again."""

    def __init__(self, client: Client, job: Job, is_lost: Callable[[], bool] = lambda: True) -> None:
        self._client, self._job, self._is_lost = client, job, is_lost

    def __iter__(self) -> Iterator[Job]:
        seen = 0
        while True:
            try:
                for job in islice(self._client.parents(self._job), seen, None):
                    seen += 1
                    yield job
                return
            except Forgotten as error:
                final(error)
                raise
            except Unavailable as error:
                # Failing would use up the job's attempts while the node with its parents is away.
                if not calls.is_of_archive(error) or self._is_lost():
                    raise
                time.sleep(calls.backoff(5))

    async def __aiter__(self) -> AsyncIterator[Job]:
        import asyncio

        # In a thread, since coroutine tasks must work without aiohttp.
        jobs = iter(self)
        while some := await asyncio.to_thread(lambda: list(islice(jobs, 100))):
            for job in some:
                yield job


class Context:
    """What `current()` returns in a task. Each run starts with fresh context variables.

    `job`: the job as it was claimed.
    `follow_ups`: the jobs that `post` has collected.
    """

    job: Job
    follow_ups: list[NewJob]
    _rules = DEFAULT
    #: The worker has given up on this run.
    _is_over = False
    #: The task has ended its own claim, which is no reason to stop it.
    _has_ended_job = False
    #: How many of its calls are waiting for other jobs.
    _waits = 0

    def __init__(self, job: Job, client: Client, session: Session) -> None:
        self.job, self.follow_ups = job, []
        self._client, self._session = client, session
        self._checkpoint = Checkpoint(job, client)
        #: The steps that this run has begun.
        self._steps: dict[str, object] = {}

    @property
    def fence(self) -> int:
        """Increases with every claim. Pass it to the systems you write to, so that they can refuse an earlier owner."""
        return self.job.fence or 0

    @property
    def lost(self) -> bool:
        """True once the claim has ended, as by a cancel or a time limit. A long task should check it and return."""
        return self._is_over or not self._session.holds(self.job)

    def progress(self, value: Any) -> None:
        """Records up to 1 KiB of JSON. If this run ends early, the next one finds it in `job.last_progress`."""
        self._client.extend(self.job, progress=value)

    async def aprogress(self, value: Any) -> None:
        """`progress` for coroutines."""
        import asyncio

        await asyncio.to_thread(self.progress, value)

    @property
    def checkpoint(self) -> Any:
        """What this or an earlier run has saved last, or None."""
        return copied(self._checkpoint.members.get(VALUE), "the checkpoint")

    def save_checkpoint(self, value: Any) -> None:
        """Stores up to 64 KiB of JSON with the job until it is complete. Raises `ClaimLost` if this run no longer owns it."""
        if value is None:
            raise InvalidArgument("a checkpoint can't be None; to start over, save an empty value such as {}")
        self._checkpoint.save_value(copied(value, "the checkpoint"))

    async def asave_checkpoint(self, value: Any) -> None:
        """`save_checkpoint` for coroutines."""
        import asyncio

        await asyncio.to_thread(self.save_checkpoint, value)

    def step(self, name: str, function: Callable[[], _T], *, returns: Any = None) -> _T:
        """Calls the function and stores its result with the job. A later run gets that result without the call.

        The result comes back as JSON would give it, or converted to `returns`. With `convert`, the default for that is
        the function's return annotation, which a lambda lacks.

        A step that raised can be tried again under its name. Results share the checkpoint's 64 KiB, and survive the trash.
        Unless the task catches the error, the job is trashed if a name is used twice in one run, a result can't be stored,
        `post` is called inside a step, or the cluster is not finalized to format 3.
        """
        with _Step(self, name, function, returns) as step:
            if not step.is_recorded:
                step.prepare()
                result = function()
                if inspect.iscoroutine(result):
                    result.close()
                    raise final(InvalidArgument(f"the step {name!r} is a coroutine; use astep"))
                step.record(result)
            value: _T = step.result()
            return value

    @overload
    async def astep(self, name: str, function: Callable[[], Awaitable[_T]], *, returns: Any = None) -> _T: ...

    @overload
    async def astep(self, name: str, function: Callable[[], _T], *, returns: Any = None) -> _T: ...

    async def astep(self, name: str, function: Callable[[], Any], *, returns: Any = None) -> Any:
        """`step` for coroutines. It awaits what the function returns. Steps may run concurrently."""
        import asyncio

        with _Step(self, name, function, returns) as step:
            if not step.is_recorded:
                await asyncio.to_thread(step.prepare)
                result = function()
                result = await result if inspect.isawaitable(result) else result
                # The work is done, so a cancel must not keep it from being recorded.
                await asyncio.shield(asyncio.get_running_loop().run_in_executor(None, step.record, result))
            return step.result()

    def parents(self) -> Parents:
        """The jobs that this one was posted after, with state and result. A loop raises `Forgotten` rather than leave one out."""
        return Parents(self._client, self.job, lambda: self.lost)

    def post(self, task: Postable[_P], /, *args: _P.args, **kwargs: _P.kwargs) -> None:
        """Posts a follow-up job to this job's board if this run succeeds, atomically with its result.

        An invalid follow-up trashes this job. To make one follow-up wait for another, give that one a `uuid`.
        """
        try:
            if (step := _running_step.get()) is not None:
                raise InvalidArgument(f"a follow-up in the step {step.name!r} would be lost when a run skips it; post it after")
            job = task.job(*args, **kwargs)
            check_follow_up(self.job, job)
        except (InvalidArgument, TooLarge, TypeError) as error:
            final(error)
            raise
        self.follow_ups.append(job)

    def _insist(self, call: Callable[[], _T]) -> _T:
        """Outlasts an outage for as long as the claim does."""
        while True:
            try:
                return call()
            except (*calls.TRANSIENT, ReadOnly):
                if self.lost:
                    raise
                time.sleep(calls.backoff(5))

    @contextmanager
    def _waiting(self) -> Iterator[None]:
        self._count_waits(1)
        try:
            yield
        finally:
            self._count_waits(-1)

    def _count_waits(self, change: int) -> None:
        self._waits += change


class _Step:
    """One call of `step` or `astep`. Its name is taken inside `with`, and stays so unless the step fails."""

    def __init__(self, context: Context, name: str, function: Callable[[], Any], returns: Any) -> None:
        if not isinstance(name, str) or not name or not callable(function):
            raise final(InvalidArgument('a step takes a name and a function, as in step("charge", lambda: charge(order))'))
        self._context, self.name, self._what = context, name, f"the result of the step {name!r}"
        self._type: _convert.Type | None = None
        with _without_retry():
            if returns is not None:
                self._type = _convert.Type(returns, self._what)
            elif context._rules.convert:
                self._type = _convert.result_of(function, self._what)

    def __enter__(self) -> _Step:
        if self._context._steps.setdefault(self.name, self) is not self:
            raise final(InvalidArgument(f"the step {self.name!r} is used twice in one run; give each its own name"))
        self._outer = _running_step.set(self)
        return self

    def __exit__(self, *_: object) -> None:
        _running_step.reset(self._outer)
        if not self.is_recorded:
            del self._context._steps[self.name]

    @property
    def is_recorded(self) -> bool:
        return self.name in self._context._checkpoint.members[STEPS]

    def prepare(self) -> None:
        context, client = self._context, self._context._client
        if not context._insist(lambda: client._transport.run(formats.has_format_3(client._cluster, context.job, fresh=True))):
            raise final(Unsupported("steps need format 3: upgrade all nodes, then run 'jobboard upgrade finalize'"))
        if context.lost:
            raise ClaimLost(f"the step {self.name!r} was not started, since the job's claim has ended")

    def record(self, result: Any) -> None:
        try:
            with _without_retry():
                plain = copied(result if self._type is None else self._type.dump_loosely(result), "it")
            self._context._insist(lambda: self._context._checkpoint.save_step(self.name, plain))
        except (InvalidArgument, TooLarge) as error:
            cause: JobboardError = _convert.advised(error) if isinstance(error, InvalidArgument) else error
            raise final(type(cause)(f"the step {self.name!r} has run, but its result can't be stored: {cause}")) from None

    def result(self) -> Any:
        plain = copied(self._context._checkpoint.members[STEPS][self.name], self._what)
        with _without_retry():
            return plain if self._type is None else self._type.load(plain)


@contextmanager
def _without_retry() -> Iterator[None]:
    """Around conversions, which include the user's validators and serializers. Another run would only fail again."""
    try:
        yield
    except Exception as error:
        final(error)
        raise


def current() -> Context:
    """The context of the job that this thread or coroutine is running."""
    if (context := running.get()) is None:
        raise RuntimeError("jobboard.current() only works inside a task that a worker runs")
    return context
