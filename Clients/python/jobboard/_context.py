"""What a running task can see and do."""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable
from typing import Any, ParamSpec, Protocol, TypeVar, overload

from jobboard._client import Client
from jobboard._core import calls, values
from jobboard._core.endings import check_follow_up
from jobboard._core.posts import NewJob
from jobboard._core.running import running
from jobboard._rules import Exceptions, warn_once
from jobboard._run_state import in_thread
from jobboard._step import StepCall, current_step
from jobboard._tasks.checkpoint import VALUE, copied, warn_of_transaction
from jobboard._tasks.parents import Parents
from jobboard._workflow import Workflow
from jobboard.errors import ClaimLost, InvalidArgument, JobboardError, TooLarge

_P = ParamSpec("_P")
_T = TypeVar("_T")
#: Seconds until a job that this worker's code doesn't know is offered again, and how often in a row, if it is only the values.
UNKNOWN_DELAY, _MAX_DELAYS = 10, 360
#: Of one consume; and the least that a follow-up takes besides its details.
_MAX_FOLLOW_UPS, _MAX_BYTES, _JOB_BYTES = 4096, 4 << 20, 12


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


class Context(Workflow):
    """What `current()` returns in a task. Each run starts with fresh context variables.

    `job`: the job as it was claimed.
    `follow_ups`: the jobs that `post` has collected.

    Some errors would recur in every run, such as an invalid follow-up or a step's name used twice. They trash the job unless the
    task catches them. If it does, the worker warns of them when the run ends.
    """

    #: Why the job is left to another worker.
    _misfit: str | None = None
    _follow_up_bytes, _has_too_many = 0, False

    @property
    def fence(self) -> int:
        """Increases with every claim. Pass it to the systems you write to, so that they can refuse an earlier owner."""
        return self.job.fence or 0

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
        this run and all later ones get `StepFailed`. Branch on its `details`, or test its `__cause__` with `isinstance`. In
        later runs, that cause has the original's message, and the public attributes that are stored with it: numbers, truth
        values, None, and a text of up to 64 bytes named `code`, also one level down, as in `response.status_code`. Any other
        attribute may hold a secret, and comes back as an empty text, as do its attributes, its items and calls of it.

        Unless the task catches the error, the job is trashed after `StepFailed`, or if a name is used twice in one run, `post` is
        called inside a step, or the cluster is not finalized to format 3. A step needs the claim, so it raises `ClaimLost` in the
        cleanup after a timeout or a cancel. If one is running when the job is cancelled, `on_trash` waits up to 60 s, and sees
        its result. This needs format 5, and a function that the cancel doesn't interrupt. After a restore, that step runs again.

        A result has up to 1 MiB. If the job has no room for another step, the step is refused before its function runs. A result
        that can't be stored trashes the job, and a restore doesn't repeat that step unless you rename it or pass `from_step`.

        Before format 4, all results share the job's checkpoint. So do those of steps whose names have control characters or over
        255 bytes; `Client.steps` doesn't list these.

        Steps can run concurrently, in threads or under `gather`. If the task raises an exception, no further step starts, and the
        job stays claimed until the open ones have ended. Coroutines among them are cancelled after 60 s, or when the claim ends;
        only the task's `timeout` limits the wait for threads. But a thread that the task has given up gets 60 s, and may then
        overlap with the next run. That is one under `wait_for` or `timeout` of asyncio, or the only open step when the task fails
        with the timeout of `Future.result`. A task that returns normally must wait for its steps itself.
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
                if not step.is_nested:
                    await self._after_replay(step.asker)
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
        if not step.is_nested:
            await self._turn_of(name, step.asker)
        return step.result()

    def parents(self) -> Parents:
        """The jobs that this one was posted after, with state and result, for `for` and `async for`.

        In an `on_trash` task, that is the trashed job, with its `steps` and `last_failure`.

        If the cluster knows that a parent is missing, the loop raises `Forgotten`, which trashes the job unless it is caught.
        While no node with an archived parent can be reached, the loop waits.
        """
        return Parents(self)

    def post(self, task: Postable[_P], /, *args: _P.args, **kwargs: _P.kwargs) -> None:
        """Posts a follow-up job to this job's board if this run succeeds, atomically with its result.

        An invalid follow-up trashes this job, as do more than 4,096 or 4 MiB. To make one wait for another, give that a `uuid`.
        If `task` isn't a task, the call raises `AttributeError`, which is an ordinary failure.

        A task that names another board is refused, and if its app's board is another, the worker warns. To reach that board, call
        `Task.post` in a step, or `call` the task as a child.

        The job fails if its follow-ups are refused for now: by a quota, a key's holder, an unknown dependency or a read-only
        cluster. The next attempt submits the saved result and follow-ups without running the task. To trash the job at once for a
        key's holder or a dependency, name `Duplicate` or `NotFound` in `reject_on`.

        If they exceed 64 KiB, or before format 3, the worker keeps the claim instead, and submits them again for up to an hour.
        When it stops, or nears `max_run`, it saves them as a step. If that fails, as above 1 MiB, it trashes the job. A worker
        that holds 63 outcomes saves further ones as steps at once, if they fit.
        """
        with self._finals.marking((InvalidArgument, TooLarge, TypeError)):
            if (step := current_step(self)) is not None:
                raise InvalidArgument(f"a follow-up in the step {step.name!r} would be lost when a run skips it; post it after")
            if not hasattr(task, "job"):
                # Not final: a newer worker may have the task that this one failed to look up.
                kind = type(task).__name__
                raise AttributeError(f"post takes a task of a jobboard app or backend, as in post(resize, 7); got {kind}")
            job = task.job(*args, **kwargs)
            check_follow_up(self.job, job)
        if job._board is None and (own := task.client.board) != self.job.board:
            warn_once(f"as a follow-up, {job.fields['name']} runs on the board {self.job.board}, without the limits of {own}")
        self.follow_ups.append(job)
        self._follow_up_bytes += len(job._details or b"") + _JOB_BYTES
        if not self._has_too_many and (len(self.follow_ups) > _MAX_FOLLOW_UPS or self._follow_up_bytes > _MAX_BYTES):
            self._has_too_many, limit = True, f"{_MAX_FOLLOW_UPS} follow-ups or {_MAX_BYTES >> 20} MiB of them"
            advice = "so it will be trashed when it returns; post them in steps, with Client.post_many"
            calls.log.warning("%s %s has over %s, %s", self.job.name, self.job.uuid, limit, advice)

    @property
    def _function(self) -> object:
        return self._app._function_of(self.job.name)

    def _leave_to_another(self, problem: str) -> None:
        """During a deployment, another worker may have the code that the values were written for."""
        if self._checkpoint.misfits < _MAX_DELAYS:
            self._misfit, uuid = problem, self.job.uuid
            calls.log.warning("%s; job %s is delayed by %d s, for a worker with other code", problem, uuid, UNKNOWN_DELAY)
            raise Retry(UNKNOWN_DELAY)

    def _count_misfit(self) -> bool:
        """Returns whether the job may be delayed. Without a checkpoint for the count, all its claims count."""
        try:
            self._checkpoint.save_misfits()
        except JobboardError as error:
            return isinstance(error, (ClaimLost, *calls.TRANSIENT)) or self.job.claims < _MAX_DELAYS
        return True


def current() -> Context:
    """The context of the job that this thread or coroutine is running."""
    if not isinstance(context := running.get(), Context):
        raise RuntimeError("jobboard.current() only works inside a task that a worker runs")
    return context
