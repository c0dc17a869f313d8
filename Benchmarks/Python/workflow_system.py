"""What the comparison needs of a workflow system, and its two measurements."""

from __future__ import annotations

import signal
import sys
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass

import servers
from Comparison import processes
from nodes import Failure, wait_for
from workflow_steps import STEPS, Runs, expected


@dataclass
class Variant:
    """A way to run a system's worker."""

    title: str
    #: Enough for a few seconds.
    workflows: int
    #: Python's arguments.
    command: list[str]


class System(ABC):
    """It has two workflows, which take a number. `chain` passes it through five steps.

    `waiter` runs a step, waits for the signal `go`, and returns the result of a step on the sum of the number and the signal.
    """

    title: str
    variants: list[Variant]
    #: The worker for signals, or None if the system has none.
    listener: list[str] | None
    #: For the workers; None for this process's own.
    environment: dict[str, str] | None = None
    stage: processes.Stage

    @abstractmethod
    def running(self) -> AbstractContextManager[None]:
        """Starts fresh servers on `stage`, and connects to them."""

    @abstractmethod
    def start(self, workflow: str, count: int) -> list[str]:
        """Queues a workflow for each number from 0. Returns their ids."""

    @abstractmethod
    def signal(self, workflow: str, value: int) -> None: ...

    @abstractmethod
    def results(self, workflows: Sequence[str]) -> list[object]:
        """Waits for them."""

    def rate(self, variant: Variant, count: int, workers: int) -> servers.Figures:
        """Empties a backlog. The first tenth of the steps is left out, since the workers start and connect."""
        runs, workflows, steps = Runs(self.stage.folder), self.start("chain", count), count * STEPS
        with self._working(variant.command, workers) as roots:
            self._wait(runs, steps // 10)
            # Only now, since PostgreSQL has a process for each connection.
            python = [pid for worker in roots for pid in processes.tree(worker)]
            others = [pid for pid in self.stage.all_pids() if pid not in python]
            # The last pause of the wait makes its end inexact, so the rate is taken from the steps' own times.
            costs = servers.measure(runs.count, lambda: self._wait(runs, steps), python, others)
            self._check(workflows, [expected(number, STEPS) for number in range(count)], runs, STEPS)
        times = runs.times()[steps // 10 :]
        return servers.Figures((len(times) - 1) / STEPS / (times[-1] - times[0]), costs.client * STEPS, costs.servers * STEPS)

    def latencies(self, count: int) -> list[float]:
        """Milliseconds from the call that sends a signal to the start of the next step, for one signal at a time."""
        if self.listener is None:
            return []
        runs, workflows, sent = Runs(self.stage.folder), self.start("waiter", count), []
        with self._working(self.listener, 1):
            self._wait(runs, count)
            # The systems have no common way to say that a workflow has got from its first step to its wait.
            time.sleep(1)
            for workflow in workflows:
                sent.append(time.monotonic())
                self.signal(workflow, 7)
                self._wait(runs, count + len(sent))
                # The workflow ends meanwhile.
                time.sleep(0.02)
            self._check(workflows, [expected(number + 7, 1) for number in range(count)], runs, 2)
        return [(ran - began) * 1000 for began, ran in zip(sent, runs.times()[count:], strict=True)]

    @contextmanager
    def _working(self, command: list[str], count: int) -> Iterator[list[int]]:
        names = [f"worker{number}" for number in range(count)]
        yield [self.stage.spawn(name, [sys.executable, *command], env=self.environment).pid for name in names]
        for name in names:
            self.stage.end(name, signal.SIGTERM)

    def _wait(self, runs: Runs, count: int) -> None:
        def is_reached() -> bool:
            self.stage.check()
            return runs.count() >= count

        try:
            wait_for(is_reached, f"{self.title} did not run {count:,} steps", 120)
        except Failure as failure:
            raise Failure(f"{failure}\n{self.stage.last_words('worker0')}") from None

    def _check(self, workflows: list[str], wanted: list[int], runs: Runs, steps: int) -> None:
        for workflow, result, right in zip(workflows, self.results(workflows), wanted, strict=True):
            if result != right:
                raise Failure(f"{self.title}: the result of {workflow} is {result!r} instead of {right}")
        if runs.count() != steps * len(workflows):
            raise Failure(f"{self.title} ran {runs.count():,} steps instead of {steps * len(workflows):,}")
