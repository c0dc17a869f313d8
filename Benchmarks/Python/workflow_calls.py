"""What one job costs that calls many children in a row, on three nodes. Prints as Markdown the medians of the rounds."""

from __future__ import annotations

import argparse
import os
import sys
import time
from collections import defaultdict

import jobboard
import servers
from Comparison import processes
from Comparison.ratios import spread
from nodes import Failure
from workflow_jobboard import WORKER
from workflow_steps import Runs, expected
from workflow_tasks import caller

#: Seconds for one job.
_LONGEST = 1800


def measure(client: jobboard.Client, runs: Runs, worker: int, calls: int) -> list[float]:
    """Milliseconds of the worker's processor time, and until the job is complete."""

    def sample() -> tuple[float, float]:
        return sum(map(processes.processor_seconds, processes.tree(worker))), time.monotonic()

    before = sample()
    job = client.wait(client.post_many([caller.job(calls)])[0], _LONGEST)
    after = sample()
    if job.result != sum(expected(index, 1) for index in range(calls)) or runs.count() != calls:
        raise Failure(f"a job of {calls:,} calls is {job.state} after {runs.count():,}: {job.last_failure or job.result}")
    return [(new - old) * 1000 for old, new in zip(before, after, strict=True)]


def compare(sizes: list[int], rounds: int, commit: str | None) -> None:
    figures: dict[int, list[list[float]]] = defaultdict(list)
    with servers.running("jobboard") as stage, jobboard.Client(board="default") as client:
        package = servers.package_of(commit, stage.folder) if commit else {}
        worker = stage.spawn("worker", [sys.executable, *WORKER], env=os.environ | package).pid
        # The worker's first job connects and imports.
        measure(client, Runs(stage.folder), worker, 10)
        for number in range(rounds):
            for calls in sizes[:: -1 if number % 2 else 1]:
                figures[calls].append(measure(client, Runs(stage.folder), worker, calls))
    print("| calls in a row | the worker's processor time, ms | elapsed, ms |\n|--:|--:|--:|")
    for calls, runs in figures.items():
        print(f"| {calls:,} | {' | '.join(map(spread, zip(*runs, strict=True)))} |")


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/workflows calls", description=__doc__)
    parser.add_argument("--calls", type=int, nargs="+", default=[100, 1000], help="the jobs' sizes (default: 100 1000)")
    parser.add_argument("--rounds", type=int, default=3, help="default: 3")
    parser.add_argument("--worker-of", metavar="COMMIT", help="run the worker with that commit's Python package")
    options = parser.parse_args()
    if options.rounds < 1 or min(options.calls) < 1:
        parser.error("--rounds and --calls must be at least 1")
    try:
        compare(options.calls, options.rounds, options.worker_of)
    except (Failure, OSError, jobboard.JobboardError) as error:
        sys.exit(f"workflows: {error}")


if __name__ == "__main__":
    main()
