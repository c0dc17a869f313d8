"""What the parts of Benchmarks/conversations share: three nodes with their clients, the rounds, and the tables."""

from __future__ import annotations

import json
import os
import signal
import sys
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, TypeVar

import jobboard
import servers
from Comparison import processes
from FaultInjection.analysis import percentile
from nodes import TIMEOUT, Failure

_T = TypeVar("_T")
PYTHON_WORKER = [sys.executable, "-m", "jobboard", "conversation_tasks"]


@dataclass(frozen=True)
class Settings:
    #: The command of the Go load.
    load: list[str]
    rounds: int
    scale: float

    def scaled(self, count: int, least: int = 1) -> int:
        return max(round(count * self.scale), least)

    def turns(self, cases: Sequence[_T]) -> Iterator[_T]:
        """Each case once in each round. The order reverses from round to round."""
        for number in range(self.rounds):
            print(f"==> round {number + 1} of {self.rounds}", file=sys.stderr)
            yield from cases[:: -1 if number % 2 else 1]


class Cluster:
    def __init__(self, stage: processes.Stage) -> None:
        self.stage, self._system = stage, servers.start_jobboard(stage)
        self.nodes = self._system.cluster
        self.client = jobboard.Client(board="default")

    def leader(self) -> int:
        port = self._system.address(self.stage)
        return next(node for node, entry in self.nodes.nodes.items() if entry["http_port"] == port)

    def kill_and_restart(self, node: int) -> None:
        self.stage.end(f"n{node}", signal.SIGKILL)
        self.stage.servers.append((f"n{node}", self.nodes.launch(node)))

    def run(self, program: str, *arguments: object, timeout: float = TIMEOUT) -> Any:
        """Runs a load to its end, and returns the JSON that it has printed."""
        done = self.nodes.run(arguments, program, {"JOBBOARD_URL": os.environ["JOBBOARD_URL"]}, timeout=timeout)
        if done.returncode:
            raise Failure(f"the load `{arguments[0]}` exited with {done.returncode}: {done.stderr.strip()[-300:]}")
        return json.loads(done.stdout)


@contextmanager
def fresh_cluster() -> Iterator[Cluster]:
    with servers.empty_stage() as stage:
        cluster = Cluster(stage)
        with cluster.nodes, cluster.client:
            try:
                yield cluster
            finally:
                # Workers would wait for their jobs.
                stage.kill()


def percentiles(milliseconds: Sequence[float]) -> list[str]:
    """The median and p99."""
    return [f"{percentile(milliseconds, share):,.1f}" for share in (0.5, 0.99)]


def print_table(headings: Sequence[str], rows: Iterable[Sequence[str]]) -> None:
    print(f"\n| {' | '.join(headings)} |\n|---|{'--:|' * (len(headings) - 1)}")
    for row in rows:
        print(f"| {' | '.join(row)} |")
