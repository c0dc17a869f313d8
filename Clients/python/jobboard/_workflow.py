"""The calls of a `Context` that make its job a workflow."""

from __future__ import annotations

import abc
from collections.abc import Iterable
from typing import Any, NoReturn, Protocol

from jobboard._askers import Asker
from jobboard._core import formats, values
from jobboard._core.endings import Abandon, Ending
from jobboard._core.posts import NewJob, new_jobs
from jobboard._core.workflows import Continue
from jobboard._members import Call, Member
from jobboard._step import current_step
from jobboard._waiting import MakeWait, Waiting
from jobboard._waits import Suspended
from jobboard.errors import InvalidArgument, TooLarge, Unsupported
from jobboard.models import Job


class _App(Protocol):
    def _task_of(self, job: Job) -> Any: ...
    def _function_of(self, name: str) -> object: ...
    def _board_of(self, child: NewJob) -> str | None: ...
    def _result_of(self, child: NewJob, plain: Any) -> Any: ...


class Workflow(Waiting):
    _app: _App
    #: What `continue_with` has made of its arguments.
    _successor: NewJob | None = None

    def sleep(self, name: str, duration: values.Duration | None = None, *, until: values.Time | None = None) -> None:
        """Suspends the job for a duration, or until a time. It holds no worker meanwhile, and then runs again from the top.

        A name that sleeps or waits have used in this run gets a number, as in "poll#2". Like `wait_for` and `call`, this
        needs format 4 and can't be used inside a step. A negative duration or timeout counts as 0.

        Concurrent branches can share a name: a later run gives each the wait with its signal or duration, or else the one that
        followed the same step. If it can't tell, the worker warns that the wait is ambiguous.
        """
        self._wait(lambda waits, asking: waits.sleep(asking, name, duration, until))

    async def asleep(self, name: str, duration: values.Duration | None = None, *, until: values.Time | None = None) -> None:
        """`sleep` for coroutines. Several can wait at once; the job is suspended when no branch can go on."""
        await self._await(lambda waits, asking: waits.sleep(asking, name, duration, until))

    def wait_for(
        self, name: str, timeout: values.Duration | None = None, *, until: values.Time | None = None, signal: str | None = None
    ) -> Any:
        """Returns the value of the oldest signal with the name `signal`, by default the step's. Suspends the job until then.

        After `timeout` or at `until`, this run and all later ones get `TimeoutError`, which trashes the job unless it is caught.
        """
        return self._wait(lambda waits, asking: waits.signal(asking, name, signal, timeout, until))[0]

    async def await_for(
        self, name: str, timeout: values.Duration | None = None, *, until: values.Time | None = None, signal: str | None = None
    ) -> Any:
        """`wait_for` for coroutines."""
        return (await self._await(lambda waits, asking: waits.signal(asking, name, signal, timeout, until)))[0]

    def call(self, name: str, job: NewJob, *, detach: bool = False) -> Any:
        """Posts a child, as in `call("label", print_label.job(7))`, and suspends this job until it has the child's result.

        If the child is trashed, it raises `JobFailed` or `JobCancelled`, which trashes this job unless it is caught.
        Trashing this job cancels the child, unless `detach` is set or another job waits for it.

        A child goes to the board where `Task.post` would send it. If a quota, a pause or a busy or read-only cluster refuses it,
        this job tries again a few seconds later, without a failure. Each call of a run needs its own name.

        A job with over 200 steps first waits up to 1 s for the child, as long as resuming would take. That needs a free
        slot in the worker, and a task without `timeout`, `max_run` or `isolated`.
        """
        return self._loaded([job], self._wait(self._calling(name, job, detach)))[0]

    async def acall(self, name: str, job: NewJob, *, detach: bool = False) -> Any:
        """`call` for coroutines."""
        return self._loaded([job], await self._await(self._calling(name, job, detach)))[0]

    def call_all(self, name: str, jobs: Iterable[NewJob], *, detach: bool = False) -> list[Any]:
        """Calls children side by side, as the steps "NAME[0]", "NAME[1]" and so on.

        When all have ended, it returns their results in order, or raises for the first that has failed.

        Children that don't fit a quota together are called in parts. From format 5 on, a later run may pass the jobs in another
        order, as from a set. One whose name or details have changed gets the result at its position, with a warning.
        """
        jobs = values.one_or_many(jobs)
        return self._loaded(jobs, self._wait(self._calling_all(name, jobs, detach)))

    async def acall_all(self, name: str, jobs: Iterable[NewJob], *, detach: bool = False) -> list[Any]:
        """`call_all` for coroutines."""
        jobs = values.one_or_many(jobs)
        return self._loaded(jobs, await self._await(self._calling_all(name, jobs, detach)))

    def first(self, name: str, /, *waits: Member) -> tuple[int, Any]:
        """Waits for the first of several `WaitFor`, `Sleep` and `Call`. Returns its index, and its signal's value or result.

        The winner is recorded, so every run gets the same. The others take no signal, and their children are cancelled. If a
        failed child wins, it raises as `call` does. A signal that is in the inbox wins at once, the oldest first.

        The steps are named "NAME[0]", "NAME[1]" and so on, and in a loop "NAME#2[0]". All children must be for one board. It
        needs format 5.
        """
        return self._winner(waits, self._wait(lambda own, asking: own.race(asking, name, waits, self._app._board_of)))

    async def afirst(self, name: str, /, *waits: Member) -> tuple[int, Any]:
        """`first` for coroutines."""
        return self._winner(waits, await self._await(lambda own, asking: own.race(asking, name, waits, self._app._board_of)))

    def continue_with(self, /, *args: Any, **kwargs: Any) -> NoReturn:
        """Starts the job again with these arguments for its task, and without its steps and checkpoint. Also for coroutines.

        The job keeps its uuid, key, callers, `on_trash` and the signals that the task has not received. Its unfinished children
        are cancelled, unless they are detached.

        It raises `Suspended`, and open steps end first, unless a `TaskGroup` cancels them. It needs format 5, and can't be used
        inside a step or after `post`.
        """
        self._check_outside_step("continue")
        with self._finals.marking((InvalidArgument, TooLarge, TypeError)):
            if self.follow_ups:
                raise InvalidArgument("continue_with would drop the follow-ups of this run; post them in a step instead")
            if (task := self._app._task_of(self.job)) is None and args:
                raise TypeError(f"{self.job.name} has no task, so continue_with takes only keywords")
            successor = NewJob(self.job.name, kwargs) if task is None else task.job(*args, **kwargs)
        if not self._journal.is_format_5:
            raise formats.unsupported("continue_with needs", 5)
        if self._journal.unread():
            # Another thread may have received one of them in an earlier run.
            self._let_others_replay(self._askers.current())
        if not self._is_suspending:
            self._successor, self._is_suspending = successor, True
        raise Suspended

    def version(self, name: str) -> bool:
        """False for a job that had passed this point before the call was deployed, and True for all others.

        Put the new code under `if run.version("name")`, and the old under `else`. The answer is recorded as the step
        "$version:NAME", and you can ask again. A job has passed the point if it has steps that this run hasn't asked for, so
        the old code must have a step. Steps that you have removed may count too, as do those of branches that are slow to replay.

        A result that was recorded before one that this run has asked for doesn't count, since it may be from a step inside that.
        So ask for the version before any `step` that you add with it.
        """
        step, asker = self._checked(self._versions.ask, name), self._askers.current()
        if (found := self._versions.find(step)) is not None:
            return found
        if self._versions.has_passed(asker):
            self._let_others_replay(asker)
        return bool(self._blocking(self._record_version, step, asker))

    async def aversion(self, name: str) -> bool:
        """`version` for coroutines."""
        step, asker, is_nested = self._checked(self._versions.ask, name), self._askers.current(), current_step(self) is not None
        if (found := self._versions.find(step)) is None:
            if self._versions.has_passed(asker) and self._askers.has_company(asker):
                await self._parking().replayed(by_all=True)
            found = await self._aside(self._record_version, step, asker)
        # A false one was recorded after the steps that follow it.
        if found and not is_nested:
            await self._turn_of(step, asker)
        return bool(found)

    def _record_version(self, step: str, asker: Asker) -> bool:
        if self._is_suspending and current_step(self) is None:
            raise Suspended
        self._check_claim(step)
        self._note_step(False)
        with self._finals.marking((TooLarge, Unsupported)):
            return self._versions.record(step, not self._versions.has_passed(asker))

    def _calling(self, name: str, job: NewJob, detach: bool) -> MakeWait:
        return lambda waits, asking: waits.child(asking, name, job, self._app._board_of, detach)

    def _calling_all(self, name: str, jobs: list[NewJob], detach: bool) -> MakeWait:
        return lambda waits, asking: waits.children(asking, name, new_jobs(jobs, "call_all"), self._app._board_of, detach)

    def _winner(self, waits: tuple[Member, ...], results: list[Any]) -> tuple[int, Any]:
        index, value = results
        return index, self._loaded([wait.job], [value])[0] if isinstance(wait := waits[index], Call) else value

    def _loaded(self, jobs: list[NewJob], results: list[Any]) -> list[Any]:
        try:
            return [self._app._result_of(job, plain) for job, plain in zip(jobs, results, strict=True)]
        except InvalidArgument as error:
            self._leave_to_another(str(error))
            raise self._finals.mark(error) from None

    @abc.abstractmethod
    def _leave_to_another(self, problem: str) -> None: ...

    def _interruption(self) -> Ending:
        """The ending of a run that `Suspended` has unwound."""
        if self._locked_steps is not None:
            # Otherwise a step that always fails would be repeated without a limit.
            failed = next((step.name for step in self._locked_steps if step.has_failed), None)
            failure = None if failed is None else f"the step {failed!r} has failed while the task was unwound for its locks"
            return Abandon(self.job, failure=failure, unstarted=failure is None)
        if self._successor is None:
            return self._waiting_steps.ending()
        return Continue(self.job, self._successor._details, self._journal.unread())
