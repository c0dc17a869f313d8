"""The time for each step of one job that has many, on three nodes. Prints as Markdown the medians of the rounds."""

from __future__ import annotations

import argparse
import sys
from collections import defaultdict

import jobboard
import servers
from Comparison.ratios import spread
from nodes import TIMEOUT, Failure
from workflow_jobboard import WORKER
from workflow_steps import Runs, expected
from workflow_tasks import long


def measure(client: jobboard.Client, runs: Runs, steps: int) -> list[float]:
    """Microseconds for each step: of all, of the first hundred, and of the last hundred."""
    job = client.wait(client.post_many([long.job(steps)])[0], TIMEOUT)
    if job.result != sum(expected(index, 1) for index in range(steps)) or runs.count() != steps:
        raise Failure(f"a job of {steps:,} steps is {job.state} after {runs.count():,}: {job.last_failure or job.result}")
    times = runs.times()
    return [(part[-1] - part[0]) / (len(part) - 1) * 1e6 for part in (times, times[:100], times[-100:])]


def compare(sizes: list[int], rounds: int) -> None:
    figures: dict[int, list[list[float]]] = defaultdict(list)
    with servers.running("jobboard") as stage, jobboard.Client(board="default") as client:
        stage.spawn("worker", [sys.executable, *WORKER])
        # The worker's first job connects and imports.
        measure(client, Runs(stage.folder), 100)
        for number in range(rounds):
            for steps in sizes[:: -1 if number % 2 else 1]:
                figures[steps].append(measure(client, Runs(stage.folder), steps))
    print("| steps of the job | µs per step | in the first 100 | in the last 100 |\n|--:|--:|--:|--:|")
    for steps, runs in figures.items():
        print(f"| {steps:,} | {' | '.join(map(spread, zip(*runs, strict=True)))} |")


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/workflows long", description=__doc__)
    parser.add_argument("--steps", type=int, nargs="+", default=[1000, 10_000], help="the jobs' sizes (default: 1000 10000)")
    parser.add_argument("--rounds", type=int, default=3, help="about 15 s each (default: 3)")
    options = parser.parse_args()
    if options.rounds < 1 or min(options.steps) < 2:
        parser.error("--rounds must be at least 1, and --steps at least 2")
    try:
        compare(options.steps, options.rounds)
    except (Failure, OSError, jobboard.JobboardError) as error:
        sys.exit(f"workflows: {error}")


if __name__ == "__main__":
    main()
