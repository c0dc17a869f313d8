"""What a running task can see and do."""

from __future__ import annotations

import sys
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterable
from typing import TYPE_CHECKING, Any, NoReturn, ParamSpec, TypeVar, overload

from jobboard._client import Client, Session
from jobboard._core import output, values
from jobboard._core.posts import NewJob
from jobboard._core.running import running
from jobboard._members import Member
from jobboard._replay.history import copied
from jobboard._rules import Exceptions, StepOptions
from jobboard._tasks.checkpoint import VALUE
from jobboard._tasks.follow_ups import Postable, add_follow_up
from jobboard._tasks.lazy import Lazy
from jobboard._tasks.parents import Parents
from jobboard._tasks.run_state import RunState, in_thread
from jobboard._workflows import emitting
from jobboard._workflows.answering import Request, taken_request
from jobboard._workflows.journal import Journal
from jobboard._workflows.open_steps import OpenSteps
from jobboard._workflows.requests import Requests
from jobboard._workflows.running_step import note_seen_loss, running_step
from jobboard._workflows.workflow import Workflow
from jobboard.errors import InvalidArgument
from jobboard.models import Job

if TYPE_CHECKING:
    from typing_extensions import Unpack
elif sys.version_info >= (3, 11):
    from typing import Unpack
else:
    # `get_type_hints` evaluates the annotations of `step`.
    Unpack = defaultdict(lambda: Any)

_P = ParamSpec("_P")
_T = TypeVar("_T")


class _AstepOptions(StepOptions, total=False):
    returns: Any
    keep_on: Exceptions
    stand_in: bool


class Context:
    """What `current()` returns in a task. Each run starts with fresh context variables.

    `job`: the job as it was claimed; in a batch, the first.
    `follow_ups`: the jobs that `post` has collected.

    A failure trashes the job if `job.failures + 1 >= job.max_failures`. The default limit counts from the last new step. Where
    that would make this test true too early, `max_failures` includes the earlier failures, and `overcome_failures` is 0. That
    holds up to the last run, and also after a step of this run.

    Some errors would recur in every run, such as an invalid follow-up or a step's name used twice. They trash the job unless the
    task catches them. If it does, the worker warns of them when the run ends.
    """

    job: Job
    follow_ups: list[NewJob]
    _is_workflow = False

    def __init__(self, job: Job, client: Client, session: Session) -> None:
        self.job = job
        self.follow_ups = []
        self._state = RunState(job, client, session)

    @Lazy
    def _steps(self) -> OpenSteps:
        return OpenSteps(self._state)

    @Lazy
    def _workflow(self) -> Workflow:
        workflow, self._is_workflow = Workflow(self._state, self._steps, self._new_journal()), True
        return workflow

    def _new_journal(self) -> Journal:
        return Journal(self._state)

    @property
    def jobs(self) -> tuple[Job, ...]:
        """In a task that takes a batch, the job of each item, in their order. Otherwise only `job`."""
        return (self.job,)

    @property
    def lost(self) -> bool:
        """True once the claim has ended, as by a cancel or a time limit. A long task should check it and return.

        A step that has seen it true may have stopped early, so the next run does it again, and the worker warns. A read in a
        thread that lacks the step's context, such as a pool's, counts for all open steps.

        It is also true in a step that has exceeded its timeout. If that sees it, the attempt has failed.
        """
        if is_lost := self._state.is_lost:
            note_seen_loss(self._state, list(self._steps.calls.values()))
        return is_lost or self._is_step_late()

    def _is_step_late(self) -> bool:
        return (step := running_step.get()) is not None and step.note_if_late()

    def _check_post(self, what: str) -> None:
        if running_step.get() is None:
            self._state.note_post(what)

    def sleep(self, name: str, duration: values.Duration | None = None, *, until: values.Time | None = None) -> None:
        """Suspends the job for a duration, or until a time. It holds no worker meanwhile, and then runs again from the top.

        A name that sleeps or waits have used in this run gets a number, as in "poll#2". Like `wait_for` and `call`, this
        can't be used inside a step. A negative duration or timeout counts as 0.

        Concurrent branches can share a name: a later run gives each the wait with its signal or duration, or else the one that
        followed the same step. If it can't tell, that is an error.
        """
        self._workflow.waiting.wait(Requests.sleep, name, duration, until)

    async def asleep(self, name: str, duration: values.Duration | None = None, *, until: values.Time | None = None) -> None:
        """`sleep` for coroutines. Several can wait at once; the job is suspended when no branch can go on."""
        async with self._steps:
            await self._workflow.waiting.await_(Requests.sleep, name, duration, until)

    def wait_for(
        self, name: str, timeout: values.Duration | None = None, *, until: values.Time | None = None, signal: str | None = None
    ) -> Any:
        """Returns the value of the oldest signal with the name `signal`, by default the step's. Suspends the job until then.

        After `timeout` or at `until`, this run and all later ones get `TimeoutError`, which trashes the job unless it is caught.
        """
        return self._workflow.waiting.wait(Requests.signal, name, signal, timeout, until)[0]

    async def await_for(
        self, name: str, timeout: values.Duration | None = None, *, until: values.Time | None = None, signal: str | None = None
    ) -> Any:
        """`wait_for` for coroutines."""
        async with self._steps:
            return (await self._workflow.waiting.await_(Requests.signal, name, signal, timeout, until))[0]

    def next_request(
        self, name: str, timeout: values.Duration | None = None, *, until: values.Time | None = None
    ) -> Request | None:
        """`wait_for` for a signal that `ask` has sent, or a plain one. Returns None after `timeout` or at `until`.

        If the job ends or continues without answering a request that it has taken, the asker gets `Unanswered`.
        """
        try:
            self._workflow.waiting.wait(Requests.signal, name, None, timeout, until)
        except TimeoutError:
            return None
        return taken_request(self._workflow, name)

    async def anext_request(
        self, name: str, timeout: values.Duration | None = None, *, until: values.Time | None = None
    ) -> Request | None:
        """`next_request` for coroutines."""
        async with self._steps:
            try:
                await self._workflow.waiting.await_(Requests.signal, name, None, timeout, until)
            except TimeoutError:
                return None
        return taken_request(self._workflow, name)

    def call(self, name: str, job: NewJob, *, detach: bool = False) -> Any:
        """Posts a child, as in `call("label", print_label.job(7))`, and suspends this job until it has the child's result.

        If the child is trashed, it raises `JobFailed` or `JobCancelled`, which trashes this job unless it is caught.
        Trashing this job cancels the child, unless `detach` is set or another job waits for it.

        A child goes to the board where `Task.post` would send it. If a quota, a pause or a busy or read-only cluster refuses it,
        this job tries again a few seconds later, without a failure. Each call of a run needs its own name.

        If a later run calls another task, or changes an argument, the job is held. It may add or drop arguments. A value from a
        model's `default_factory` doesn't count, unless it is a list or an object.

        A job with over 200 steps first waits up to 1 s for the child, as long as resuming would take. That needs a free
        slot in the worker, and a task without `timeout`, `max_run` or `isolated`.
        """
        return self._workflow.loaded([job], self._workflow.waiting.wait(Requests.child, name, job, detach))[0]

    async def acall(self, name: str, job: NewJob, *, detach: bool = False) -> Any:
        """`call` for coroutines."""
        async with self._steps:
            return self._workflow.loaded([job], await self._workflow.waiting.await_(Requests.child, name, job, detach))[0]

    def call_all(self, name: str, jobs: Iterable[NewJob], *, detach: bool = False) -> list[Any]:
        """Calls children side by side, as the steps "NAME[0]", "NAME[1]" and so on.

        When all have ended, it returns their results in order, or raises for the first that has failed.

        Children that don't fit a quota together are called in parts. A later run may pass the jobs in another order, as from
        a set. Each must fit a recorded child, as for `call`.
        """
        jobs = values.one_or_many(jobs)
        return self._workflow.loaded(jobs, self._workflow.waiting.wait(Requests.children, name, jobs, detach))

    async def acall_all(self, name: str, jobs: Iterable[NewJob], *, detach: bool = False) -> list[Any]:
        """`call_all` for coroutines."""
        jobs = values.one_or_many(jobs)
        async with self._steps:
            return self._workflow.loaded(jobs, await self._workflow.waiting.await_(Requests.children, name, jobs, detach))

    def first(self, name: str, /, *waits: Member) -> tuple[int, Any]:
        """Waits for the first of several `WaitFor`, `Sleep` and `Call`. Returns its index, and its signal's value or result.

        The winner is recorded, so every run gets the same. The others take no signal, and their children are cancelled. If a
        failed child wins, it raises as `call` does. A signal that is in the inbox wins at once, the oldest first.

        The steps are named "NAME[0]", "NAME[1]" and so on, and in a loop "NAME#2[0]". All children must be for one board.
        """
        return self._workflow.winner(waits, self._workflow.waiting.wait(Requests.race, name, waits))

    async def afirst(self, name: str, /, *waits: Member) -> tuple[int, Any]:
        """`first` for coroutines."""
        async with self._steps:
            return self._workflow.winner(waits, await self._workflow.waiting.await_(Requests.race, name, waits))

    def continue_with(self, /, *args: Any, **kwargs: Any) -> NoReturn:
        """Starts the job again with these arguments for its task, and without its steps and checkpoint. Also for coroutines.

        The job keeps its uuid, key, callers, `on_trash` and the signals that the task has not received. Its unfinished children
        are cancelled, unless they are detached.

        It raises `Suspended`, and open steps end first. It can't be used inside a step or after `post`.
        """
        self._workflow.continue_with(args, kwargs, has_follow_ups=bool(self.follow_ups))

    def version(self, name: str) -> bool:
        """False for a job that had passed this point before the call was deployed, and True for all others.

        Put the new code under `if run.version("name")`, and the old under `else`. The answer is recorded as the step
        "$version:NAME", and you can ask again. A job has passed the point if it has steps that this run hasn't asked for, so
        the old code must have a step. Steps that you have removed may count too, as do those of branches that are slow to replay.

        A result that was recorded before one that this run has asked for doesn't count, since it may be from a step inside that.
        So ask for the version before any `step` that you have added while old jobs exist.

        Code without the call, as after a rollback, must ask for the steps of the job's path. Otherwise the job is held.
        """
        return self._workflow.version(name)

    async def aversion(self, name: str) -> bool:
        """`version` for coroutines."""
        async with self._steps:
            return await self._workflow.aversion(name)

    @property
    def fence(self) -> int:
        """Increases with every claim. Pass it to the systems you write to, so that they can refuse an earlier owner."""
        return self.job.fence or 0

    @property
    def is_replaying(self) -> bool:
        """True until this run reaches the steps that earlier ones have finished or tried, or begins new work. Never in a step.

        Meanwhile it reports no progress and no lines to a `LogHandler`. Check it before logs or metrics of your own.
        """
        if not self.job.steps or running_step.get() is not None:
            return False
        return (journal := self._workflow.journal).apply(journal.replay.catching_up.is_replaying)

    def emit(self, topic: str, value: Any) -> None:
        """Adds up to 64 KiB of JSON to the job's output, for `JobHandle.follow`. It never blocks, so coroutines use it too.

        A topic is a name of up to 255 bytes that doesn't begin with `$`. Values reach the cluster before the step, suspension or
        end that follows them. A job keeps its last 4 MiB, and readers are told of what was dropped.

        If a step fails, or a run ends before its next step, wait or checkpoint, readers are told that those values are void.
        Outside steps, a later run skips as many values of each topic as earlier runs have emitted, so emit the same ones there.

        A job with steps is held if it also saves a checkpoint there, or if two threads share a topic.

        Give a thread its step's context with `contextvars.copy_context().run`, or it emits for the only open step, if any.
        """
        self._emit(output.checked_topic(topic), output.encoded(value))

    def _emit(self, topic: str, text: bytes) -> None:
        emitting.emit(self._state, self._workflow if self._is_workflow else None, topic, text)

    def progress(self, value: Any) -> None:
        """Records up to 1 KiB of JSON, unless the run is replaying or being suspended.

        Once this run has ended, as by a suspension, readers and the next run find it in `job.last_progress`.
        """
        self._steps.check_storing()
        if not (self.is_replaying or (self._state.is_suspending and running_step.get() is None)):
            self._state.client.extend(self.job, progress=value)

    async def aprogress(self, value: Any) -> None:
        """`progress` for coroutines."""
        await in_thread(self.progress, value)

    @property
    def checkpoint(self) -> Any:
        """What this or an earlier run has saved last, or None."""
        return copied(self._state.checkpoint.members.get(VALUE), "the checkpoint")

    def save_checkpoint(self, value: Any) -> None:
        """Stores up to 64 KiB of JSON with the job until it is complete. Raises `ClaimLost` if this run no longer owns it."""
        if value is None:
            raise InvalidArgument("a checkpoint can't be None; to start over, save an empty value such as {}")
        self._steps.check_storing()
        self._state.check_transaction("the checkpoint", "save it after the atomic() block")
        # Only a retry would get the changed keys.
        values.refuse_changed_keys(value, values.encode(value, "the checkpoint"), "the checkpoint")
        emitting.before_checkpoint(self._state, self._workflow if self._is_workflow else None)
        self._state.checkpoint.save(VALUE, copied(value, "the checkpoint"))

    async def asave_checkpoint(self, value: Any) -> None:
        """`save_checkpoint` for coroutines."""
        await in_thread(self.save_checkpoint, value)

    def step(
        self,
        name: str,
        function: Callable[[], _T],
        *,
        returns: Any = None,
        keep_on: Exceptions = (),
        stand_in: bool = True,
        **options: Unpack[StepOptions],
    ) -> _T:
        """Calls the function and stores its result with the job. A later run gets that result without the call.

        The result comes back as JSON would give it, or converted to `returns`. With `convert`, the default for that is
        the function's return annotation, which a lambda lacks. A `JobHandle` or `Job` in it comes back as a `JobHandle`, and
        the result of Django's `enqueue` or Celery's `delay` as its id.

        A function that fails is retried by the `StepOptions`. Its last error is recorded, and this run and all later ones get
        `StepFailed`, without a cause, so `stand_in` has no effect. `Reject` is a last error, and so is one of `keep_on`; `Retry`
        is an attempt with that delay. A step inside another has no attempts of its own.

        Unless the task catches the error, the job is trashed after `StepFailed`, or if a name is used twice in one run or `post`
        is called inside a step. A step needs the claim, so it raises `ClaimLost` in the cleanup after a timeout or a cancel. If
        one is running when the job is cancelled, `on_trash` waits up to 60 s, and sees its result. This needs a function that the
        cancel doesn't interrupt. After a restore, that step runs again.

        An attempt that still runs 60 s after its timeout, or whose isolated process dies, has failed with the type `Timeout` or
        `Crashed`, and a message that starts with "outcome unknown". A step inside Django's `atomic()` is refused.

        A result has up to 1 MiB. If the job has no room for another step, the step is refused before its function runs. A result
        that can't be stored trashes the job, and a restore doesn't repeat that step unless you rename it or pass `from_step`.

        Steps can run concurrently, in threads or under `gather`. If the task raises an exception, no further step starts, and the
        job stays claimed until the open ones have ended. Coroutines among them are cancelled after 60 s, or when the claim ends;
        only a `timeout` limits the wait for threads. If it returns, its job waits for the open steps, and gets their errors.
        """
        result: _T = self._workflow.step(name, function, returns, keep_on, options)
        return result

    @overload
    async def astep(self, name: str, function: Callable[[], Awaitable[_T]], **options: Unpack[_AstepOptions]) -> _T: ...

    @overload
    async def astep(self, name: str, function: Callable[[], _T], **options: Unpack[_AstepOptions]) -> _T: ...

    async def astep(
        self,
        name: str,
        function: Callable[[], Any],
        *,
        returns: Any = None,
        keep_on: Exceptions = (),
        stand_in: bool = True,
        **options: Unpack[StepOptions],
    ) -> Any:
        """`step` for coroutines. It awaits what the function returns. Steps may run concurrently."""
        async with self._steps:
            return await self._workflow.astep(name, function, returns, keep_on, options)

    def parents(self) -> Parents:
        """The jobs that this one was posted after, with state and result, for `for` and `async for`.

        In an `on_trash` task, that is the trashed job, with its `steps` and `last_failure`.

        If the cluster knows that a parent is missing, the loop raises `Forgotten`, which trashes the job unless it is caught.
        While no node with an archived parent can be reached, the loop waits.
        """
        return Parents(self._state)

    def post(self, task: Postable[_P], /, *args: _P.args, **kwargs: _P.kwargs) -> None:
        """Posts a follow-up job to this job's board if this run succeeds, atomically with its result.

        An invalid follow-up trashes this job, as do more than 4,096 or 4 MiB. To make one wait for another, give that a `uuid`.
        If `task` isn't a task, the call raises `AttributeError`, which is an ordinary failure.

        A task that names another board is refused. If its app's board is another, the worker warns, or refuses a task that its
        own app lacks. To reach that board, call `Task.post` in a step, or `call` the task as a child.

        The job fails if its follow-ups are refused for now: by a quota, a key's holder, an unknown dependency or a read-only
        cluster. The next attempt submits the saved result and follow-ups without running the task. To trash the job at once for a
        key's holder or a dependency, name `Duplicate` or `NotFound` in `reject_on`.

        If they exceed 64 KiB, the worker keeps the claim instead, and submits them again for up to an hour.
        When it stops, or nears `max_run`, it saves them as a step. If that fails, as above 1 MiB, it trashes the job. A worker
        saves them as a step at once, if they fit, when it holds 63 outcomes or the job's group has a limit of running jobs.
        In such a group the job then waits on the board, and counts no failure for as long as the worker would have kept it.
        """
        if (step := running_step.get()) is not None:
            problem = f"a follow-up in the step {step.name!r} would be lost when a run skips it; post it after"
            raise self._state.finals.mark(InvalidArgument(problem))
        add_follow_up(self._state, self.follow_ups, task, args, kwargs)


def current() -> Context:
    """The context of the job that this thread or coroutine is running.

    No thread inherits it, not even in free-threaded Python. Pass it on, or use `contextvars.copy_context().run`.
    """
    if not isinstance(context := running.get(), Context):
        raise RuntimeError("jobboard.current() only works inside a task that a worker runs")
    return context
