"""One call of a batch task's handler, and how the claims of its jobs end."""

from __future__ import annotations

import contextvars
import copy
import functools
import inspect
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from typing import Any, NoReturn

from jobboard import _integrations
from jobboard._app import App
from jobboard._client import Client, Session
from jobboard._convert import ItemConverter
from jobboard._core.endings import Abandon, Consume, Ending
from jobboard._core.running import running
from jobboard._tasks.arguments import item_of
from jobboard._tasks.run_state import RunState, in_thread
from jobboard._worker.actions import Batch
from jobboard._worker.run import Run
from jobboard._workflows.context import Context
from jobboard.errors import InvalidArgument
from jobboard.models import Job


class _BatchContext(Context):
    """It has none of the public methods, which all store or read something of one job."""

    def __init__(self, state: RunState, jobs: Sequence[Job]) -> None:
        self.job, self.follow_ups, self._state, self._jobs = state.job, [], state, tuple(jobs)

    @property
    def jobs(self) -> tuple[Job, ...]:
        return self._jobs

    def _refuse(self, method: str, /, *_: object, **__: object) -> NoReturn:
        raise InvalidArgument(f"{self.job.name} takes a batch, so it can't use current().{method}; post a job for that work")

    def _emit(self, topic: str, text: bytes) -> None:
        """A `LogHandler` has no job to send a line to."""


for _name, _member in vars(Context).items():
    if inspect.isfunction(_member) and not _name.startswith("_"):
        setattr(_BatchContext, _name, functools.partialmethod(_BatchContext._refuse, _name))


class _GatheredState(RunState):
    """Its `job` is a copy of the first, so that nothing takes the batch's fate for that job's."""

    def __init__(self, jobs: list[Job], client: Client, session: Session) -> None:
        super().__init__(copy.copy(jobs[0]), client, session)
        self._jobs, self._first_held = jobs, 0

    @property
    def is_lost(self) -> bool:
        index = self._first_held
        while index < len(self._jobs) and not self.session.holds(self._jobs[index]):
            index = self._first_held = index + 1
        return self.is_over or index == len(self._jobs)

    def fate(self) -> str:
        return super().fate() + (f", like all {len(self._jobs)} jobs of its batch" if len(self._jobs) > 1 else "")


def new_run(app: App, context: Context) -> Run:
    """For a job that runs by itself."""
    if (task := app.tasks.get(context.job.name)) is not None and task._rules.batch:
        return BatchRun(app, context._state, Batch([context.job]))
    return Run(app, context)


def gathered_run(app: App, batch: Batch, client: Client, session: Session) -> Run:
    return BatchRun(app, _GatheredState(batch.jobs, client, session), batch)


class BatchRun(Run):
    """Its ending holds for all jobs that get none of their own in the `Batch`. A job that runs by itself has only that."""

    context: _BatchContext

    def __init__(self, app: App, state: RunState, batch: Batch) -> None:
        self._task, self._batch = app.tasks[state.job.name], batch
        super().__init__(app, _BatchContext(state, batch.jobs))
        self.is_async = inspect.iscoroutinefunction(self._task.function)
        self.batch = () if batch.jobs[0] is self.job else batch.jobs
        if self._handler is not None:
            self._handler = self._acall_handler if self.is_async else self._call_handler

    def _call_handler(self) -> Any:
        items, misfits = self._items()
        self._leave_out(misfits)
        return self._task.function(items) if items else None

    async def _acall_handler(self) -> Any:
        items, misfits = self._items()
        if misfits:
            await in_thread(self._leave_out, misfits)
        return await self._task.function(items) if items else None

    def _items(self) -> tuple[list[Any], list[tuple[Job, Exception]]]:
        """Also returns the jobs whose details don't fit."""
        converter = self._task._converter
        if not self.batch:
            return [item_of(self.job, converter)], []
        if converter is not None:
            converter.check()
        load = converter.item.load if isinstance(converter, ItemConverter) else None
        items, jobs, misfits, holds = [], [], [], self.state.session.holds
        for job in self.batch:
            if not holds(job):
                self._batch.left_out[id(job)] = Abandon(job, unstarted=True)
                continue
            try:
                items.append(job.details if load is None else load(job.details))
                jobs.append(job)
            except Exception as error:
                misfits.append((job, error))
        self.context._jobs = tuple(jobs)
        return items, misfits

    def _leave_out(self, misfits: list[tuple[Job, Exception]]) -> None:
        def refuse(error: Exception, run: Run) -> Ending:
            # In the job's own context, this raises what an ordinary task would get.
            item_of(run.job, self._task._converter)
            raise error

        for job, error in misfits:
            self._batch.left_out[id(job)] = self._apart(job, functools.partial(refuse, error))

    def _consumed(self, result: Any) -> Ending:
        self._check_not_suspending()
        jobs, name = self.context.jobs, self.job.name
        if result is None:
            return Consume(self.job)
        if not isinstance(result, list | tuple) or len(result) != len(jobs):
            found = f"a list of {len(result)}" if isinstance(result, list | tuple) else type(result).__name__
            raise InvalidArgument(f"{name} must return None or a list of {len(jobs)}, one outcome for each item; got {found}")
        if not self.batch:
            return self._ending_for(self.job, result[0])
        self._batch.outcomes = {id(job): self._ending_for(job, outcome) for job, outcome in zip(jobs, result, strict=True)}
        return Consume(self.job)

    def _ending_for(self, job: Job, outcome: Any) -> Ending:
        if isinstance(outcome, BaseException):
            return self._apart(job, lambda run: run._raised(outcome))
        try:
            converter = self._task._converter
            return Consume(job, outcome if converter is None else converter.result.dump_loosely(outcome))
        except Exception:
            return self._apart(job, lambda run: Run._consumed(run, outcome))

    def _apart(self, job: Job, end: Callable[[Run], Ending]) -> Ending:
        """Ends one job as a run of its own would, with its own log record and span."""
        run = self if job is self.job else Run(self._app, Context(job, self.state.client, self.state.session))

        def call() -> Ending:
            running.set(run.context)
            with nullcontext() if run is self else _integrations.observing(job):
                try:
                    return end(run)
                except Exception as error:
                    return run._raised(error)

        return contextvars.copy_context().run(call)
