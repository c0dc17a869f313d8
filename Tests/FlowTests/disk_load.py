"""Producers and workers of large jobs, which use the Python library and check all that it tells them."""

import itertools
import random
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from typing import Any, Self

import jobboard
from burst_proof import Jobs
from flow import Flowing
from jobboard._nodes import wait_for
from jobboard.errors import ClaimLost, JobboardError, NotFound, Overloaded, ReadOnly, Unavailable
from results_proof import job_id

WORKERS = 3
#: What a cluster that is full, or has no majority, may answer.
REFUSALS = (ReadOnly, Overloaded, Unavailable)


@dataclass
class Calls:
    """The workers' calls that began in a period."""

    count: int = 0
    longest: float = 0.0
    failures: list[str] = field(default_factory=list)


class Load:
    """Runs during a `with` block. `timeout` is that of the library's calls, and a lease lasts six times as long."""

    def __init__(self, cluster: Flowing, seed: int, jobs_per_second: float, timeout: float = 10) -> None:
        self.cluster, self.seed, self.interval, self.lease = cluster, seed, 1 / jobs_per_second, 6 * timeout
        self.client = jobboard.Client([cluster.url(node) for node in cluster.nodes], "default", timeout=timeout)
        self.accepted, self.refused = set[int](), set[int]()
        #: The fence of each job's consume, in the order of their acknowledgements.
        self.consumed: dict[int, int] = {}
        #: While this is set, a backlog grows.
        self.are_workers_away = False
        self._calls, self._begun = Calls(), dict[int, float]()
        self._stop_posting, self._stop = threading.Event(), threading.Event()

    def __enter__(self) -> Self:
        self._pool = ThreadPoolExecutor(1 + WORKERS)
        self._threads = [self._pool.submit(self._produce), *(self._pool.submit(self._work, f"w{n}") for n in range(WORKERS))]
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        self._stop_posting.set()
        self._stop.set()
        self._pool.shutdown()
        self.client.close()
        if kind is None:
            self.check()

    def check(self) -> None:
        self.cluster.check()
        for thread in self._threads:
            if thread.done():
                thread.result()

    def shapes(self, number: int) -> tuple[Jobs, Jobs]:
        """Those of a job's details, of 1 KB to 1 MB, and of its result, of 100 bytes to 100 KB."""
        chance = random.Random(f"{self.seed}/{number}")
        size, result = int(1000 ** (1 + chance.random())), int(100 * 1000 ** chance.random())
        return Jobs("default", size, size * chance.choice((0, 1, 8)) // 8), Jobs("default", result, result, "result")

    def result(self, number: int, fence: int) -> dict[str, Any]:
        return self.shapes(number)[1].details(number) | {"fence": fence}

    def await_consumed(self, count: int) -> None:
        """Waits for `count` more jobs, and fails only if the workers make no progress."""
        goal = len(self.consumed) + count
        while (before := len(self.consumed)) < goal:
            wait_for(lambda: self.check() or len(self.consumed) > before, f"job {before + 1} to be consumed")

    def finish(self) -> None:
        """Stops posting, and waits until the board is drained."""
        self.are_workers_away = False
        self._stop_posting.set()
        self._threads[0].result()

        def is_drained() -> bool:
            self.check()
            with suppress(*REFUSALS):
                return (status := self.client.status()).unclaimed + status.claimed == 0
            return False

        while not is_drained():
            before = len(self.consumed)
            wait_for(lambda before=before: len(self.consumed) > before or is_drained(), "the workers to drain the board")
        self._stop.set()
        for thread in self._threads:
            thread.result()
        assert not (lost := sorted(self.accepted - self.consumed.keys())), f"accepted, but never consumed: {lost}"
        assert not (ran := sorted(self.refused & self.consumed.keys())), f"refused, but consumed: {ran}"

    @contextmanager
    def measuring(self, calls: Calls | None = None) -> Iterator[Calls]:
        """Counts the workers' calls that begin in the block. Those that are still running at its end are waited for."""
        self._calls = calls = calls or Calls()
        yield calls
        self._calls, end = Calls(), time.monotonic()
        wait_for(lambda: all(start > end for start in list(self._begun.values())), "the workers' calls")

    def _call(self, function: Callable[..., Any], *arguments: Any, **options: Any) -> Any:
        """Repeats a worker's call until the cluster takes it."""
        while not self._stop.is_set():
            start = self._begun[threading.get_ident()] = time.monotonic()
            calls = self._calls
            try:
                return function(*arguments, **options)
            except JobboardError as error:
                calls.failures.append(f"{function.__name__}: {error.code}: {error}")
                if not isinstance(error, REFUSALS):
                    raise
            finally:
                calls.count += 1
                calls.longest = max(calls.longest, time.monotonic() - start)
                del self._begun[threading.get_ident()]
            self._stop.wait(0.5)
        return None

    def _produce(self) -> None:
        for number in itertools.count():
            start = time.monotonic()
            try:
                self.client.post("job", self.shapes(number)[0].details(number), uuid=job_id(number))
                self.accepted.add(number)
            except REFUSALS as error:
                if error.outcome == "not_applied":
                    self.refused.add(number)
            if self._stop_posting.wait(start + self.interval - time.monotonic()):
                return

    def _work(self, who: str) -> None:
        while not self._stop.is_set():
            # A claim that waits for a job would hide a pause of the cluster.
            jobs = None if self.are_workers_away else self._call(self.client.claim_next, who=who, lease=self.lease)
            if jobs:
                self._consume(jobs[0])
            # So that a backlog is drained at a few times the rate of posts.
            self._stop.wait(self.interval if jobs else 0.4)

    def _consume(self, job: jobboard.Job) -> None:
        number = job.details["n"]
        assert (str(job.uuid), job.details) == (job_id(number), self.shapes(number)[0].details(number)), f"job {number} differs"
        assert self.consumed.get(number, job.fence + 1) > job.fence, f"job {number} is claimed after it was consumed"
        result = self.result(number, job.fence)
        try:
            if self._call(self.client.consume, job, result) is None:
                return
        except (ClaimLost, NotFound):
            # Either the lease has ended, or an attempt that timed out has succeeded.
            if (found := self._call(self.client.get, job.uuid)) is None or found.result != result:
                return
        assert self.consumed.setdefault(number, job.fence) == job.fence, f"job {number} is consumed twice"
