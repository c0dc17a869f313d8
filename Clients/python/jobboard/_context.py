"""What a running task can see and do."""

from __future__ import annotations

import functools
import inspect
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Iterator
from contextlib import contextmanager
from itertools import islice
from typing import Any, ParamSpec, Protocol, TypeVar, overload

from jobboard import _convert
from jobboard._checkpoint import VALUE, Checkpoint, copied, warn_of_transaction
from jobboard._client import Client, Session
from jobboard._core import calls, values
from jobboard._core.endings import check_follow_up
from jobboard._core.posts import NewJob, new_jobs
from jobboard._core.running import running
from jobboard._core.steps import checked_name
from jobboard._journal import Journal
from jobboard._rules import DEFAULT, Exceptions, FinalErrors, warn_once
from jobboard._step import StepCall, running_step
from jobboard._waits import Suspended, Wait, Waits
from jobboard.errors import ClaimLost, Forgotten, InvalidArgument, ReadOnly, TooLarge, Unavailable
from jobboard.models import Job

_P = ParamSpec("_P")
_T = TypeVar("_T")
#: Seconds until a job that this worker's code doesn't know is offered again, and how often, if it is only the values.
UNKNOWN_DELAY, _MOST_DELAYS = 10, 360
#: Seconds after a run's failure at which its open `astep`s are cancelled. They may be waiting for the part that has failed.
_STEP_GRACE = 60
#: What a wait may raise that a retry would not cure.
_MISTAKES = (InvalidArgument, TooLarge, Forgotten)


class Postable(Protocol[_P]):
    """A `Task`, or a Django task."""

    @property
    def client(self) -> Client: ...

    def job(self, /, *args: _P.args, **kwargs: _P.kwargs) -> NewJob: ...


class _App(Protocol):
    def _board_of(self, child: NewJob) -> str | None: ...
    def _result_of(self, child: NewJob, plain: Any) -> Any: ...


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
    #: How many of its waits are asking the cluster. Their branches may go on, however long that takes.
    _preparing = 0
    #: The task has raised an exception, so no further step starts.
    _has_failed = False
    #: The task is being unwound, and the job will be suspended; and its coroutine has ended, one way or another.
    _is_suspending = _has_returned = False
    #: The kinds of waits that a test lets end at once.
    _skipped: frozenset[str] = frozenset()
    _app: _App

    def __init__(self, job: Job, client: Client, session: Session) -> None:
        self.job, self.follow_ups = job, []
        self._client, self._session = client, session
        self._checkpoint = Checkpoint(job, client)
        #: The steps that this run has begun.
        self._steps: dict[str, StepCall] = {}
        #: Its calls in the event loop's threads, which a cancel doesn't end.
        self._threads: set[object] = set()
        self._finals = FinalErrors()
        #: Its asyncio tasks.
        self._branches: set[Any] = set()

    # Most jobs need none of these. If two threads make one, both get the first.
    @functools.cached_property
    def _journal(self) -> Journal:
        journal: Journal = vars(self).setdefault("_journal", Journal(self.job, self._client, self._checkpoint, self._insist))
        return journal

    @functools.cached_property
    def _waiting_steps(self) -> Waits:
        waits: Waits = vars(self).setdefault("_waiting_steps", Waits(self._journal, self._steps.__contains__, self._skipped))
        return waits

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
        warn_of_transaction(self.job)

    async def asave_checkpoint(self, value: Any) -> None:
        """`save_checkpoint` for coroutines."""
        await in_thread(self.save_checkpoint, value)

    def step(self, name: str, function: Callable[[], _T], *, returns: Any = None, keep_on: Exceptions = ()) -> _T:
        """Calls the function and stores its result with the job. A later run gets that result without the call.

        The result comes back as JSON would give it, or converted to `returns`. With `convert`, the default for that is
        the function's return annotation, which a lambda lacks.

        A step that raised can be tried again under its name, unless the error is one of `keep_on`: that is stored, and
        this run and all later ones get `StepFailed`. A result has up to 1 MiB; before format 4, all share the checkpoint.
        Unless the task catches the error, the job is trashed after `StepFailed`, or if a name is used twice in one run, a
        result can't be stored, `post` is called inside a step, or the cluster is not finalized to format 3.
        """
        with StepCall(self, name, function, returns, keep_on) as step:
            if not step.is_replayed:
                step.prepare()
                try:
                    result: Any = function()
                except step.keep_on as error:
                    step.kept = result = error
                step.record(result)
                warn_of_transaction(self.job)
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

        with StepCall(self, name, function, returns, keep_on) as step:
            if not step.is_replayed:
                step.task = asyncio.current_task()
                if self._journal.is_known_to_record and self._journal.has_own_place(name):
                    step.prepare()
                else:
                    await asyncio.to_thread(step.prepare)
                try:
                    result = function()
                    result = await result if inspect.isawaitable(result) else result
                except step.keep_on as error:
                    step.kept = result = error
                # The work is done, so a cancel must not keep it from being recorded.
                await asyncio.shield(step.start_recording(result))
            return step.result()

    def sleep(self, name: str, duration: values.Duration | None = None, *, until: values.Time | None = None) -> None:
        """Suspends the job for a duration, or until a time. It holds no worker meanwhile, and then runs again from the top.

        A name that sleeps or waits have used in this run gets a number, as in "poll#2". Like `wait_for` and `call`, this
        needs format 4 and can't be used inside a step.
        """
        self._wait(lambda waits: waits.sleep(name, duration, until))

    async def asleep(self, name: str, duration: values.Duration | None = None, *, until: values.Time | None = None) -> None:
        """`sleep` for coroutines. Several can wait at once; the job is suspended when no branch can go on."""
        await self._await(lambda waits: waits.sleep(name, duration, until))

    def wait_for(
        self, name: str, timeout: values.Duration | None = None, *, until: values.Time | None = None, signal: str | None = None
    ) -> Any:
        """Returns the value of the oldest signal with the name `signal`, by default the step's. Suspends the job until then.

        After `timeout` or at `until`, this run and all later ones get `TimeoutError`, which trashes the job unless it is caught.
        """
        return self._wait(lambda waits: waits.signal(name, signal, timeout, until))[0]

    async def await_for(
        self, name: str, timeout: values.Duration | None = None, *, until: values.Time | None = None, signal: str | None = None
    ) -> Any:
        """`wait_for` for coroutines."""
        return (await self._await(lambda waits: waits.signal(name, signal, timeout, until)))[0]

    def call(self, name: str, job: NewJob, *, detach: bool = False) -> Any:
        """Posts a child, as in `call("label", print_label.job(7))`, and suspends this job until it has the child's result.

        If the child is trashed, it raises `JobFailed` or `JobCancelled`, which trashes this job unless it is caught.
        Trashing this job cancels the child, unless `detach` is set.
        """
        return self._loaded([job], self._wait(self._calling(name, [job], detach, is_single=True)))[0]

    async def acall(self, name: str, job: NewJob, *, detach: bool = False) -> Any:
        """`call` for coroutines."""
        return self._loaded([job], await self._await(self._calling(name, [job], detach, is_single=True)))[0]

    def call_all(self, name: str, jobs: Iterable[NewJob], *, detach: bool = False) -> list[Any]:
        """Calls children side by side, as the steps "NAME[0]", "NAME[1]" and so on.

        When all have ended, it returns their results in order, or raises for the first that has failed.
        """
        jobs = values.one_or_many(jobs)
        return self._loaded(jobs, self._wait(self._calling(name, jobs, detach, is_single=False)))

    async def acall_all(self, name: str, jobs: Iterable[NewJob], *, detach: bool = False) -> list[Any]:
        """`call_all` for coroutines."""
        jobs = values.one_or_many(jobs)
        return self._loaded(jobs, await self._await(self._calling(name, jobs, detach, is_single=False)))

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

    def _calling(self, name: str, jobs: list[NewJob], detach: bool, *, is_single: bool) -> Callable[[Waits], Wait]:
        def make(waits: Waits) -> Wait:
            if is_single and not isinstance(jobs[0], NewJob):
                raise InvalidArgument('a call takes a name and a job, as in call("label", print_label.job(7))')
            names = [name] if is_single else [f"{checked_name(name)}[{index}]" for index in range(len(jobs))]
            return waits.children(zip(names, new_jobs(jobs, "call_all"), strict=True), self._app._board_of, detach)

        return make

    def _loaded(self, jobs: list[NewJob], results: list[Any]) -> list[Any]:
        try:
            return [self._app._result_of(job, plain) for job, plain in zip(jobs, results, strict=True)]
        except InvalidArgument as error:
            self._leave_to_another(str(error))
            raise self._finals.mark(error) from None

    def _leave_to_another(self, problem: str) -> None:
        _leave_to_another(self.job, problem)

    def _begin_wait(self, make: Callable[[Waits], Wait]) -> Wait:
        if self._is_suspending:
            raise Suspended
        with self._finals.marking(_MISTAKES):
            if (step := running_step.get()) is not None:
                raise InvalidArgument(f"a job can't wait inside the step {step.name!r}, whose work would be repeated; wait after")
            return make(self._waiting_steps)

    def _prepare(self, wait: Wait) -> None:
        if wait.pending and (self.lost or self._has_failed) and not self._is_suspending:
            raise ClaimLost(f"the step {wait.names[0]!r} was not started, since the job's claim or run has ended")
        with self._finals.marking(_MISTAKES):
            wait.prepare()

    def _wait(self, make: Callable[[Waits], Wait]) -> list[Any]:
        self._prepare(wait := self._begin_wait(make))
        if wait.pending:
            self._waiting_steps.awaited.append(wait)
            self._is_suspending = True
            raise Suspended
        return wait.results()

    async def _await(self, make: Callable[[Waits], Wait]) -> list[Any]:
        import asyncio

        from jobboard._parking import Parking

        if (wait := self._begin_wait(make)).may_block:
            self._preparing += 1
            try:
                await asyncio.to_thread(self._prepare, wait)
            finally:
                self._preparing -= 1
        else:
            self._prepare(wait)
        if wait.pending:
            parkings, loop = vars(self).setdefault("_parkings", {}), asyncio.get_running_loop()
            await (parkings.get(loop) or parkings.setdefault(loop, Parking(self))).park(wait)
        return wait.results()

    def _has_open_steps(self) -> bool:
        return self._preparing > 0 or any(step.is_open for step in reversed(list(self._steps.values())))

    def _ending_steps(self) -> Iterator[float]:
        """After an exception, yields pauses until the open steps have ended. The next run would do them a second time."""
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


def current() -> Context:
    """The context of the job that this thread or coroutine is running."""
    if not isinstance(context := running.get(), Context):
        raise RuntimeError("jobboard.current() only works inside a task that a worker runs")
    return context
