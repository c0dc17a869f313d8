"""What the parts of Benchmarks/conversations and tenants share: the options, three nodes, the rounds, and the tables."""

from __future__ import annotations

import argparse
import itertools
import json
import math
import os
import signal
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any, TypeVar

import jobboard
import servers
from Comparison import processes
from FaultInjection.analysis import percentile
from nodes import TIMEOUT, Failure, wait_for

_T = TypeVar("_T")
PYTHON_WORKER = [sys.executable, "-m", "jobboard", "conversation_tasks"]


@dataclass(frozen=True)
class Settings:
    rounds: int
    scale: float
    #: The command of the Go load, for the parts that have one.
    load: list[str] = field(default_factory=list)

    def __str__(self) -> str:
        return f"--rounds {self.rounds} --scale {self.scale:g}"

    def scaled(self, count: int, least: int = 1) -> int:
        return max(round(count * self.scale), least)

    def turns(self, cases: Sequence[_T]) -> Iterator[_T]:
        """Each case once in each round. The order reverses from round to round."""
        for number in range(self.rounds):
            print(f"==> round {number + 1} of {self.rounds}", file=sys.stderr)
            yield from cases[:: -1 if number % 2 else 1]


Part = Callable[[Settings], None]


def chosen_part(command: str, description: str, parts: Mapping[str, tuple[Part, int]], scaled: str) -> tuple[Part, Settings]:
    """Reads the command line. Each part comes with its default number of rounds; `scaled` is what --scale multiplies."""
    listing = "\n".join(f"  {name:10}{part.__doc__}" for name, (part, _) in parts.items())
    defaults = ", ".join(f"{rounds} for {name}" for name, (_, rounds) in parts.items())
    parser = argparse.ArgumentParser(
        prog=command, description=description, epilog=f"parts, of up to 4 minutes each:\n{listing}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("part", choices=parts)
    parser.add_argument("--rounds", type=int, help=f"each on fresh servers (default: {defaults})")
    parser.add_argument("--scale", type=float, default=1, help=f"multiplies the {scaled} (default: 1)")
    options = parser.parse_args()
    part, rounds = parts[options.part]
    rounds = rounds if options.rounds is None else options.rounds
    if rounds < 1 or not 0 < options.scale < math.inf:
        parser.error("--rounds and --scale must be above 0")
    return part, Settings(rounds, options.scale)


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

    def wait_for(self, condition: Callable[[], _T | None], what: str) -> _T:
        """Fails at once if a node or a worker has ended."""

        def checked() -> _T | None:
            self.stage.check()
            return condition()

        return wait_for(checked, what)

    def post(self, jobs: Iterable[jobboard.NewJob]) -> None:
        rest = iter(jobs)
        while some := list(itertools.islice(rest, 1000)):
            self.client.post_many(some)

    def events(self, *kinds: str) -> list[jobboard.Event]:
        """All of these kinds so far. The workers must have ended."""
        events: list[jobboard.Event] = []
        cursor: int | str = 0
        # A page can be empty before the end.
        while (page := self.client.events(cursor, kinds=kinds)).cursor != cursor:
            events += page.events
            cursor = page.cursor
        return events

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
