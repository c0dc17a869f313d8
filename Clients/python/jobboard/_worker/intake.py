"""Makes claimed jobs ready for the worker's core."""

from __future__ import annotations

import math
import threading
from collections.abc import Callable

from jobboard._client import Client
from jobboard._core import claims, values
from jobboard._worker.actions import Work
from jobboard._worker.logs import log
from jobboard._worker.step_cache import StepCache
from jobboard.errors import JobboardError, NotFound
from jobboard.models import Job


def _partial(job: Job) -> Work:
    return Work(job, None, math.inf, False, False, is_partial=True)


class Intake:
    """All claims of `client` get only the steps that the cache lacks, so each of their jobs must pass through `works`.

    `prepare`: makes the work for a job that has all its steps.
    """

    def __init__(self, client: Client, prepare: Callable[[Job, int], Work]) -> None:
        self._client, self._prepare, self.cache = client, prepare, StepCache()
        client._cluster.steps_cache = values.new_uuid()

    def works(self, jobs: list[Job]) -> list[Work]:
        return [self._prepare(job, len(jobs)) if self.cache.complete(job) else _partial(job) for job in jobs]

    def read(self, job: Job, done: Callable[[Work | None], None], fail: Callable[[BaseException], None]) -> None:
        """Gets all steps of a partial job, in a thread. `done` is given None if the job must go back to the board."""

        def read() -> None:
            try:
                done(self._prepare(job, 1) if self._read(job) else None)
            except BaseException as error:
                fail(error)

        threading.Thread(target=read, name="jobboard-worker", daemon=True).start()

    def _read(self, job: Job) -> bool:
        try:
            found = self._client._transport.run(claims.read_for_cache(self._client._cluster, job))
        except NotFound:
            return False
        except JobboardError as error:
            log.warning("can't read the steps of %s %s, so it goes back to the board: %s", job.name, job.uuid, error)
            return False
        if not self.cache.complete(found):
            return False
        # The session knows its claims by their objects.
        vars(job).update(steps=found.steps, signals=found.signals)
        return (found.state, found.fence) == ("CLAIMED", job.fence)
