"""What a running task can see and do."""

from __future__ import annotations

import inspect
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from itertools import islice
from typing import Any, ParamSpec, Protocol, TypeVar, overload

from jobboard import _convert
from jobboard._checkpoint import ERRORS, STEPS, UNSTORED, VALUE, Checkpoint, copied
from jobboard._client import Client, Session
from jobboard._core import calls, formats, values
from jobboard._core.endings import check_follow_up
from jobboard._core.posts import NewJob
from jobboard._core.running import running
from jobboard._rules import DEFAULT, Exceptions, FinalErrors, classes, summary, warn_once
from jobboard.errors import ClaimLost, Forgotten, InvalidArgument, ReadOnly, StepFailed, TooLarge, Unavailable, Unsupported
from jobboard.models import Job

_P = ParamSpec("_P")
_T = TypeVar("_T")
running_step: ContextVar[_Step | None] = ContextVar("jobboard_step", default=None)
#: Seconds until a job that this worker's code doesn't know is offered again, and how often, if it is only the values.
UNKNOWN_DELAY, _MOST_DELAYS = 10, 360
#: Seconds after a run's failure at which its open `astep`s are cancelled. They may be waiting for the part that has failed.
_STEP_GRACE = 60


class Postable(Protocol[_P]):
    """A `Task`, or a Django task."""

    @property
    def client(self) -> Client: ...

    def job(self, /, *args: _P.args, **kwargs: _P.kwargs) -> NewJob: ...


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

    #: Like one of the `FinalErrors`, it also counts inside an exception group.
    _jobboard_is_final = True


class Failure(Exception):
    """A failure that was logged already, and is recorded with this text instead of a traceback. Raise it from its cause."""


async def in_thread(function: Callable[_P, _T], *args: _P.args, **kwargs: _P.kwargs) -> _T:
    import asyncio

    return await asyncio.to_thread(function, *args, **kwargs)


def _leave_to_another(job: Job, problem: str) -> None:
    """During a deployment, another worker may have the code that the values were written for."""
    if (job.claims or 0) < _MOST_DELAYS:
        calls.log.warning("%s; job %s is delayed by %d s, for a worker with other code", problem, job.uuid, UNKNOWN_DELAY)
        raise Retry(UNKNOWN_DELAY)


def arguments(job: Job, converter: _convert.Converter, args: list[Any], kwargs: dict[str, Any]) -> _convert.Arguments:
    converter.check()
    try:
        return converter.load(args, kwargs)
    except (InvalidArgument, TypeError) as error:
        problem = f"the details don't fit {job.name}: {error}"
        # A task's post has checked the values by its own version of the code, and by default sets `max_failures`.
        if job.max_failures is not None or getattr(error, "details", {}).get(_convert.UNKNOWN):
            _leave_to_another(job, problem)
        raise Reject(problem) from error


class Parents:
    """A job's parents, for `for` and `async for`. Each loop reads them again."""

    def __init__(self, context: Context) -> None:
        self._context = context

    def __iter__(self) -> Iterator[Job]:
        context, seen = self._context, 0
        while True:
            try:
                for job in islice(context._client.parents(context.job), seen, None):
                    seen += 1
                    yield job
                return
            except Forgotten as error:
                context._finals.mark(error)
                raise
            except Unavailable as error:
                # Failing would use up the job's attempts while the node with its parents is away.
                if not calls.is_of_archive(error) or context.lost:
                    raise
                time.sleep(calls.backoff(5))

    async def __aiter__(self) -> AsyncIterator[Job]:
        # In a thread, since coroutine tasks must work without aiohttp.
        jobs = iter(self)
        while some := await in_thread(lambda: list(islice(jobs, 100))):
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
    #: Passes that on to the process that watches this one.
    _tell_of_ending: Callable[[int], None] = staticmethod(lambda fence: None)
    #: How many of its calls are waiting for other jobs.
    _waits = 0
    #: The task has raised an exception, so no further step starts.
    _has_failed = False

    def __init__(self, job: Job, client: Client, session: Session) -> None:
        self.job, self.follow_ups = job, []
        self._client, self._session = client, session
        self._checkpoint = Checkpoint(job, client)
        #: The steps that this run has begun.
        self._steps: dict[str, _Step] = {}
        #: Its calls in the event loop's threads, which a cancel doesn't end.
        self._threads: set[object] = set()
        self._finals = FinalErrors()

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
        await in_thread(self.progress, value)

    @property
    def checkpoint(self) -> Any:
        """What this or an earlier run has saved last, or None."""
        return copied(self._checkpoint.members.get(VALUE), "the checkpoint")

    def save_checkpoint(self, value: Any) -> None:
        """Stores up to 64 KiB of JSON with the job until it is complete. Raises `ClaimLost` if this run no longer owns it."""
        if value is None:
            raise InvalidArgument("a checkpoint can't be None; to start over, save an empty value such as {}")
        self._checkpoint.save(VALUE, None, copied(value, "the checkpoint"))

    async def asave_checkpoint(self, value: Any) -> None:
        """`save_checkpoint` for coroutines."""
        await in_thread(self.save_checkpoint, value)

    def step(self, name: str, function: Callable[[], _T], *, returns: Any = None, keep_on: Exceptions = ()) -> _T:
        """Calls the function and stores its result with the job. A later run gets that result without the call.

        The result comes back as JSON would give it, or converted to `returns`. With `convert`, the default for that is
        the function's return annotation, which a lambda lacks.

        A step that raised can be tried again under its name, unless the error is one of `keep_on`: that is stored, and
        this run and all later ones get `StepFailed`. Results share the checkpoint's 64 KiB, and survive the trash.
        Unless the task catches the error, the job is trashed after `StepFailed`, or if a name is used twice in one run, a
        result can't be stored, `post` is called inside a step, or the cluster is not finalized to format 3.
        """
        with _Step(self, name, function, returns, keep_on) as step:
            if not step.is_recorded:
                step.prepare()
                try:
                    result: Any = function()
                except step.keep_on as error:
                    step.kept = result = error
                step.record(result)
            value: _T = step.result()
            return value

    @overload
    async def astep(
        self, name: str, function: Callable[[], Awaitable[_T]], *, returns: Any = None, keep_on: Exceptions = ()
    ) -> _T: ...

    @overload
    async def astep(self, name: str, function: Callable[[], _T], *, returns: Any = None, keep_on: Exceptions = ()) -> _T: ...

    async def astep(self, name: str, function: Callable[[], Any], *, returns: Any = None, keep_on: Exceptions = ()) -> Any:
        """`step` for coroutines. It awaits what the function returns. Steps may run concurrently."""
        import asyncio

        with _Step(self, name, function, returns, keep_on) as step:
            if not step.is_recorded:
                step.task = asyncio.current_task()
                await asyncio.to_thread(step.prepare)
                try:
                    result = function()
                    result = await result if inspect.isawaitable(result) else result
                except step.keep_on as error:
                    step.kept = result = error
                # The work is done, so a cancel must not keep it from being recorded.
                await asyncio.shield(asyncio.get_running_loop().run_in_executor(None, step.record, result))
            return step.result()

    def parents(self) -> Parents:
        """The jobs that this one was posted after, with state and result. A loop raises `Forgotten` rather than leave one out."""
        return Parents(self)

    def post(self, task: Postable[_P], /, *args: _P.args, **kwargs: _P.kwargs) -> None:
        """Posts a follow-up job to this job's board if this run succeeds, atomically with its result.

        An invalid follow-up trashes this job. To make one follow-up wait for another, give that one a `uuid`.
        """
        with self._finals.marking((InvalidArgument, TooLarge, TypeError)):
            if (step := running_step.get()) is not None:
                raise InvalidArgument(f"a follow-up in the step {step.name!r} would be lost when a run skips it; post it after")
            job = task.job(*args, **kwargs)
            check_follow_up(self.job, job)
        if job._board is None and (own := task.client.board) != self.job.board:
            warn_once(f"as a follow-up, {job.fields['name']} runs on the board {self.job.board}, without the limits of {own}")
        self.follow_ups.append(job)

    def _ending_steps(self) -> Iterator[float]:
        """After a failure, yields pauses until the open steps have ended. The next run would do them a second time."""
        self._has_failed, end = True, time.monotonic() + _STEP_GRACE
        while steps := [step for step in list(self._steps.values()) if step.is_open]:
            for step in steps if self.lost or time.monotonic() > end else ():
                step.cancel()
            yield 0.02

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

    has_failed = _has_ended = _is_cancelled = False
    task: Any = None
    #: The error of `keep_on` that it has raised.
    kept: BaseException | None = None

    def __init__(self, context: Context, name: str, function: Callable[[], Any], returns: Any, keep_on: Exceptions) -> None:
        self._context, self._saved, self._finals, self.name = context, context._checkpoint, context._finals, name
        self._threads: set[object] = set()
        with self._finals.marking():
            if not isinstance(name, str) or not name or not callable(function):
                raise InvalidArgument('a step takes a name and a function, as in step("charge", lambda: charge(order))')
            self.keep_on, what = classes(keep_on or (), "keep_on"), f"the result of the step {name!r}"
            self._type = None if returns is None else _convert.Type(returns, what)
            if returns is None and context._rules.convert:
                self._type = _convert.result_of(function, what)

    def __enter__(self) -> _Step:
        if (earlier := self._context._steps.setdefault(self.name, self)) is not self and not earlier.has_failed:
            raise self._finals.mark(InvalidArgument(f"the step {self.name!r} is used twice in one run; give each its own name"))
        self._context._steps[self.name], self._threads = self, earlier._threads
        self._is_nested, self._is_replayed = running_step.get() is not None, self.is_recorded
        self._outer = running_step.set(self)
        return self

    def __exit__(self, *_: object) -> None:
        running_step.reset(self._outer)
        self.has_failed, self._has_ended = not self.is_recorded, True

    @property
    def is_open(self) -> bool:
        if self._has_ended:
            return self.has_failed and bool(self._threads)
        # A task that runs its own event loop may have stopped it.
        return self.task is None or bool(self.task.get_loop().is_running())

    @property
    def is_recorded(self) -> bool:
        members = self._saved.members
        return self.name in members[STEPS] or (bool(self.keep_on) and self.name in members.get(ERRORS, ()))

    def cancel(self) -> None:
        """From any thread, and only once so that it can clean up."""
        if self.task and not (self._has_ended or self._is_cancelled or getattr(self.task, "cancelling", bool)()):
            self._is_cancelled = True
            self.task.get_loop().call_soon_threadsafe(self.task.cancel)

    def prepare(self) -> None:
        context, client = self._context, self._context._client
        if not context._insist(lambda: client._transport.run(formats.has_format_3(client._cluster, context.job, fresh=True))):
            raise self._finals.mark(Unsupported("steps need format 3: upgrade all nodes, then run 'jobboard upgrade finalize'"))
        if self._saved.is_unstored(self.name):
            problem = "an earlier run may have done it, but couldn't store its result; to repeat it, make room and rename it"
            raise self._finals.mark(TooLarge(f"the step {self.name!r} was not started: {problem}"))
        if context.lost or (context._has_failed and not self._is_nested):
            raise ClaimLost(f"the step {self.name!r} was not started, since the job's claim or run has ended")

    def record(self, result: Any) -> None:
        if inspect.iscoroutine(result):
            result.close()
            raise self._finals.mark(InvalidArgument(f"the step {self.name!r} is a coroutine; use astep"))
        section, kind = STEPS, self._type
        if self.kept is not None:
            section, kind, result = ERRORS, None, {"type": type(result).__name__, "message": values.failure_text(str(result))}
        try:
            with self._finals.marking():
                plain = result if kind is None else kind.dump_loosely(result, omits_unset=True)
            self._context._insist(lambda: self._saved.save(section, self.name, copied(plain, "it")))
        except (InvalidArgument, TooLarge) as error:
            # It is replaced by one that says more.
            self._finals.discard(summary(error))
            with suppress(TooLarge):
                self._context._insist(lambda: self._saved.save(UNSTORED, self.name, 1))
            text = f"the step {self.name!r} has run, but its result can't be stored: {_convert.advised(error)}"
            raise self._finals.mark(type(error)(text)) from None

    def result(self) -> Any:
        if self.name not in (members := self._saved.members)[STEPS]:
            text = "the step {!r} has raised {type}: {message}".format(self.name, **members[ERRORS][self.name])
            raise StepFailed(text, details=members[ERRORS][self.name]) from self.kept
        plain = copied(members[STEPS][self.name], "the result")
        try:
            return plain if self._type is None else self._type.load(plain)
        except Exception as error:
            if self._is_replayed and isinstance(error, InvalidArgument):
                _leave_to_another(self._context.job, str(error))
            self._finals.mark(error)
            raise


def current() -> Context:
    """The context of the job that this thread or coroutine is running."""
    if not isinstance(context := running.get(), Context):
        raise RuntimeError("jobboard.current() only works inside a task that a worker runs")
    return context
