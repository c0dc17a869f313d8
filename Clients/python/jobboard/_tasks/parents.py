"""Reads the parents of a running job."""

from __future__ import annotations

import time
from collections.abc import AsyncIterator, Iterator
from itertools import islice

from jobboard._core import calls
from jobboard._replay import marks
from jobboard._tasks.run_state import RunState, in_thread
from jobboard.errors import Forgotten, Unavailable
from jobboard.models import Job


def _without_marks(job: Job) -> Job:
    """A compensation may undo each step that is done."""
    if job.steps:
        vars(job)["steps"] = tuple(step for step in job.steps if not step.name.startswith(marks.PREFIX))
    return job


class Parents:
    """A job's parents, for `for` and `async for`. Each loop reads them again."""

    def __init__(self, state: RunState) -> None:
        self._state = state

    def __iter__(self) -> Iterator[Job]:
        state = self._state
        seen = 0
        while True:
            try:
                for job in islice(state.client.parents(state.job), seen, None):
                    seen += 1
                    yield _without_marks(job)
                return
            except Forgotten as error:
                state.finals.mark(error)
                raise
            except Unavailable as error:
                # Failing would use up the job's attempts while the node with its parents is away.
                if not calls.is_of_archive(error) or state.is_lost:
                    raise
                time.sleep(calls.backoff(5))

    async def __aiter__(self) -> AsyncIterator[Job]:
        # In a thread, since coroutine tasks must work without aiohttp.
        jobs = iter(self)
        while some := await in_thread(lambda: list(islice(jobs, 100))):
            for job in some:
                yield job
