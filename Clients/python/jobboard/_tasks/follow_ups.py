"""Checks the jobs that a run posts together with its result."""

from __future__ import annotations

from typing import Any, ParamSpec, Protocol

from jobboard._client import Client
from jobboard._core import constant_keys
from jobboard._core.calls import log
from jobboard._core.endings import check_follow_up
from jobboard._core.posts import NewJob
from jobboard._replay.final_errors import refusal
from jobboard._tasks.run_state import RunState
from jobboard.errors import InvalidArgument, TooLarge

_P = ParamSpec("_P")
#: The limits of one consume.
_MAX_FOLLOW_UPS = 4096
_MAX_BYTES = 4 << 20
#: The least that a follow-up takes besides its details.
_JOB_BYTES = 12


class Postable(Protocol[_P]):
    """A `Task`, or a Django task."""

    @property
    def client(self) -> Client: ...

    def job(self, /, *args: _P.args, **kwargs: _P.kwargs) -> NewJob: ...


def add_follow_up(state: RunState, jobs: list[NewJob], task: Postable[...], args: Any, kwargs: Any) -> None:
    parent = state.job
    with state.finals.marking((InvalidArgument, TooLarge, TypeError)):
        if not hasattr(task, "job"):
            # Not final: a newer worker may have the task that this one failed to look up.
            kind = type(task).__name__
            raise AttributeError(f"post takes a task of a jobboard app or backend, as in post(resize, 7); got {kind}")
        job = task.job(*args, **kwargs)
        check_follow_up(parent, job)
        try:
            job = constant_keys.follow_up(job, parent, jobs)
            if job._board is None:
                state.app._check_move(job, parent.board, "a follow-up")
        except InvalidArgument as error:
            state.refuse(refusal(error))
            raise
    jobs.append(job)
    state.follow_up_bytes += len(job._details or b"") + _JOB_BYTES
    if not state.has_too_many_follow_ups and (len(jobs) > _MAX_FOLLOW_UPS or state.follow_up_bytes > _MAX_BYTES):
        state.has_too_many_follow_ups = True
        limit = f"{_MAX_FOLLOW_UPS} follow-ups or {_MAX_BYTES >> 20} MiB of them"
        advice = "so it will be trashed when it returns; post them in steps, with Client.post_many"
        log.warning("%s %s has over %s, %s", parent.name, parent.uuid, limit, advice)
