"""The check of a deployment: replays jobs with this code, and finds those that it would hold or break."""

from __future__ import annotations

import dataclasses
import functools
import json
import os
from collections.abc import Callable, Container, Iterable, Iterator, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, cast

from jobboard._app import App
from jobboard._client import Client, Session
from jobboard._context import Retry
from jobboard._core import running
from jobboard._core.endings import Abandon, Ending
from jobboard._core.steps import NewStep
from jobboard._core.workflows import STEPS_VERSION
from jobboard._replay.final_errors import steps_behind, summary
from jobboard._replay.history import INTERNAL, copied
from jobboard._tasks.checkpoint import VALUE
from jobboard._tasks.run_state import RunState
from jobboard._worker.logs import log
from jobboard._worker.run import Run
from jobboard._workflows import emitting
from jobboard._workflows.context import Context
from jobboard._workflows.holds import HoldJob, reason_to_hold
from jobboard._workflows.journal import Journal, new_step
from jobboard.errors import InvalidArgument, NotFound
from jobboard.models import Job

if TYPE_CHECKING:
    from jobboard._worker.loop import Loop

Source = str | os.PathLike[str] | Iterable[Job | Mapping[str, Any]]


class Misfit(NamedTuple):
    uuid: str
    name: str
    reason: str


class _State(RunState):
    is_check = True

    @property
    def is_lost(self) -> bool:
        return False


class _Journal(Journal):
    """Stands in for a cluster that accepts every record, and settles nothing."""

    def record(self, steps: list[NewStep], *, is_race: bool = False, needs_room: bool = True) -> None:
        pass

    def store(self, name: str, state: str, value: Any, duration: float | None = None) -> None:
        self.note(new_step(name, state, value), state)

    def return_unread(self) -> None:
        pass

    def refresh(self) -> bool:
        with self.lock:
            for name in list(self.history.order.unplaced):
                self.history.order.place(name)
        return True


class _Context(Context):
    """Progress and checkpoints are dropped, since an error would end the replay early."""

    def __init__(self, job: Job, client: Client) -> None:
        super().__init__(job, client, cast(Session, None))
        self._state = _State(job, client, cast(Session, None))

    def _new_journal(self) -> Journal:
        return _Journal(self._state)

    def progress(self, value: Any) -> None:
        pass

    def save_checkpoint(self, value: Any) -> None:
        emitting.before_checkpoint(self._state, self._workflow if self._is_workflow else None)
        self._state.checkpoint.members = self._state.checkpoint.members | {VALUE: copied(value, "the checkpoint")}


class _Run(Run):
    error: BaseException | None = None

    def _raised(self, error: BaseException) -> Ending:
        if isinstance(error, KeyboardInterrupt):
            raise error
        if self.state.is_suspending:
            return self.context._workflow.interruption()
        if (reason := reason_to_hold(self.state, error)) is not None:
            return HoldJob(self.job, reason)
        if not isinstance(error, Retry) or error.failure:
            self.error = error
        log.warning("the replay of %s %s has ended with an error: %s", self.job.name, self.job.uuid, summary(error))
        return Abandon(self.job)


def find_misfits(app: App, boards: list[str], source: Source | None) -> tuple[list[Misfit], int]:
    """Also returns how many jobs it has replayed."""
    from jobboard._worker.loop import Loop

    found, count, loop = [], 0, functools.cache(Loop)
    try:
        for job in _live_jobs(app, boards) if source is None else _given_jobs(source):
            if job.state not in ("UNCLAIMED", "CLAIMED"):
                continue
            if job.omitted_steps:
                raise InvalidArgument(f"job {job.uuid} lacks its steps; take it from 'jobboard list --with-steps -o json'")
            if not (job.steps or job.checkpoint):
                continue
            # A claim drops the late steps.
            steps = tuple(step for step in job.steps if not step.late)
            claimed = dataclasses.replace(job, steps=steps, owner="check", fence=job.fence or 0, steps_version=STEPS_VERSION)
            count += 1
            if (reason := _finding(app, claimed, loop)) is not None:
                found.append(Misfit(job.uuid, job.name, reason))
    finally:
        if loop.cache_info().currsize:
            loop().close()
    return found, count


def _finding(app: App, job: Job, loop: Callable[[], Loop]) -> str | None:
    context = _Context(job, app._connection())
    strays = len(running.stray_writes or ())
    run = _Run(app, context)
    if isinstance(ending := run.call(loop), HoldJob):
        return ending.reason
    if context._state.has_tried_write or len(running.stray_writes or ()) > strays:
        # The refusal may have ended the replay, or led it elsewhere.
        last = next((step.name for step in reversed(job.steps) if not INTERNAL.match(step.name)), None)
        if last is not None and last not in context._workflow.journal.replay.asked:
            return f"it writes outside a step, so the check has not come to the step {last!r}"
    if run.error is None:
        return None
    # The old code gets a recorded error too, which may keep other branches from their steps.
    behind = set(steps_behind(run.error))
    if any(step.name in behind and not step.handled for step in job.steps):
        return None
    name = _first_unreached(job, context._workflow.journal.replay.asked)
    return None if name is None else f"it fails before the step {name!r}: {summary(run.error)}"


def _first_unreached(job: Job, asked: Container[str]) -> str | None:
    """A settled step before a replayed result doesn't count: it may be inside that step, where no replay asks for it."""
    first, is_before_result = None, False
    for step in reversed(job.steps):
        name = step.attempt_of or step.name
        if step.state in ("reopened", "withdrawn") or INTERNAL.match(name):
            continue
        if name in asked:
            is_before_result |= step.kind == "value"
        elif step.state == "pending" or not is_before_result:
            first = name
    return first


def _live_jobs(app: App, boards: list[str]) -> Iterator[Job]:
    for board in boards:
        client = app._connection().using(board=board)
        for job in client.jobs():
            if job.omitted_steps or job.checkpoint:
                try:
                    yield client.get(job)
                except NotFound:
                    continue


def _given_jobs(source: Source) -> Iterator[Job]:
    for each in _values_in(Path(source)) if isinstance(source, str | os.PathLike) else source:
        if not (isinstance(each, Job) or (isinstance(each, Mapping) and {"uuid", "name", "board", "state"} <= each.keys())):
            raise InvalidArgument(f"a check takes jobs as 'jobboard list --with-steps -o json' prints them; got {each!r:.80}")
        yield each if isinstance(each, Job) else Job.from_json(each)


def _values_in(path: Path) -> list[Any]:
    """The file has objects or arrays, one after another."""
    found: list[Any] = []
    try:
        text = path.read_text(encoding="utf-8")
        while text := text.lstrip():
            value, end = json.JSONDecoder().raw_decode(text)
            found += value if isinstance(value, list) else [value]
            text = text[end:]
    except (OSError, ValueError) as error:
        raise InvalidArgument(f"can't read jobs from {path}: {error}") from None
    return found
