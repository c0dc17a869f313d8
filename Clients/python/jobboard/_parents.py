"""Reads the parents of a running job."""

from __future__ import annotations

import time
from collections.abc import AsyncIterator, Iterator
from itertools import islice

from jobboard._core import calls
from jobboard._run_state import RunState, in_thread
from jobboard.errors import Forbidden, Forgotten, NotFound, Unavailable
from jobboard.models import Job


class Parents:
    """A job's parents, for `for` and `async for`. Each loop reads them again."""

    def __init__(self, context: RunState) -> None:
        self._context = context

    def __iter__(self) -> Iterator[Job]:
        context, seen = self._context, 0
        while True:
            try:
                for job in islice(context._client.parents(context.job), seen, None):
                    parent, seen = job if job.state == "COMPLETE" else self._with_results(job), seen + 1
                    yield parent
                return
            except Forgotten as error:
                context._finals.mark(error)
                raise
            except Unavailable as error:
                # Failing would use up the job's attempts while the node with its parents is away.
                if not calls.is_of_archive(error) or context.lost:
                    raise
                time.sleep(calls.backoff(5))

    def _with_results(self, parent: Job) -> Job:
        """A compensation needs those of its parent's children, also if the steps only refer to them."""
        if any(step.referenced for step in parent.steps):
            try:
                full = {(step.name, step.child): step for step in self._context._client.steps(parent) if step.state == "done"}
            except (Forbidden, NotFound) as error:
                calls.log.warning("the steps of the parent %s lack the results of children: %s", parent.uuid, error)
            else:
                steps = (full.get((step.name, step.child), step) if step.referenced else step for step in parent.steps)
                vars(parent)["steps"] = tuple(steps)
        return parent

    async def __aiter__(self) -> AsyncIterator[Job]:
        # In a thread, since coroutine tasks must work without aiohttp.
        jobs = iter(self)
        while some := await in_thread(lambda: list(islice(jobs, 100))):
            for job in some:
                yield job
