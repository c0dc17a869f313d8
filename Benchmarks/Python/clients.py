"""Compares the TypeScript and Go libraries with the Swift client, and their workers with Python's and BullMQ's.

The candidates take turns, each on fresh servers. Prints the medians as Markdown.
"""

from __future__ import annotations

import argparse
import math
import os
import platform
import re
import statistics
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import replace
from importlib.metadata import version
from pathlib import Path

import client_loads
import servers
import workers
from client_loads import IN_FLIGHT, Load, SwiftLoad
from Comparison import tools
from Comparison.ratios import ratio, spread
from nodes import Failure, wait_for

Runs = dict[str, list[servers.Figures]]

SWIFT = "Swift, claims by id"
TABLES = ("clients", "workers")
BUILDS: dict[str, Callable[[Path], tuple[list[str], str]]] = {
    "TypeScript": client_loads.build_typescript,
    "Go": client_loads.build_go,
}


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="Benchmarks/clients", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="about 90 s each (default: 3)")
    parser.add_argument("--seconds", type=float, default=4, help="how long each client is measured (default: 4)")
    parser.add_argument("--warm-up", type=float, default=2, metavar="SECONDS", help="before that (default: 2)")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the jobs on each worker's full board (default: 1)")
    parser.add_argument("--only", default="", metavar="REGEX", help="only candidates whose title matches this")
    parser.add_argument("--tables", nargs="+", choices=TABLES, default=TABLES, help="only these tables")
    options = parser.parse_args()
    sizes = (options.rounds, options.seconds, options.scale)
    if not all(0 < size < math.inf for size in sizes) or not 0 <= options.warm_up < math.inf:
        parser.error("--rounds, --seconds and --scale must be above 0, and --warm-up at least 0")
    try:
        options.only = re.compile(options.only)
    except re.error as error:
        parser.error(f"--only: {error}")
    return options


def candidates(options: argparse.Namespace, folder: Path) -> tuple[list[Load], list[workers.Worker], list[str]]:
    """The chosen loads and workers, and the versions of what was built for them."""

    def is_chosen(table: str, title: str) -> bool:
        return table in options.tables and options.only.search(title) is not None

    bench = [os.environ["JOBBOARD"], "bench", "--mode"]
    loads: list[Load] = [SwiftLoad(SWIFT, [*bench, "cycle"]), SwiftLoad("Swift, claims the next", [*bench, "claim-next"])]
    emptying, versions = [], []
    for language, build in BUILDS.items():
        title = f"{language}, concurrency {IN_FLIGHT}"
        if is_chosen("clients", language) or is_chosen("workers", title):
            (program, *rest), built_with = build(folder)
            versions.append(built_with)
            loads.append(Load(language, [program, *rest]))
            emptying.append(replace(workers.DEFAULT, title=title, jobs=60_000, program=program, command=[*rest, str(IN_FLIGHT)]))
    emptying += [replace(workers.DEFAULT, title="Python, 8 threads (default)"), *workers.BULLMQ]
    # Boards are filled a thousand jobs at a time.
    emptying = [replace(each, jobs=1000 * math.ceil(each.jobs * options.scale / 1000)) for each in emptying]
    return (
        [each for each in loads if is_chosen("clients", each.title)],
        [each for each in emptying if is_chosen("workers", each.title)],
        versions,
    )


def empty_a_board(worker: workers.Worker) -> servers.Figures:
    with servers.running(worker.server) as stage:
        found = worker.run(stage)
        if worker.server == "jobboard":
            wait_for(lambda: client_loads.counts()["complete"] >= worker.jobs, f"{worker.title} does not complete all jobs", 60)
            client_loads.require_complete(worker.title, worker.jobs)
    return found


def measure(loads: Sequence[Load], emptying: Sequence[workers.Worker], options: argparse.Namespace) -> tuple[Runs, Runs]:
    client_runs: Runs = defaultdict(list)
    worker_runs: Runs = defaultdict(list)

    def note(runs: Runs, title: str, found: servers.Figures) -> None:
        runs[title].append(found)
        print(f"{title}: {found.jobs_per_second:,.0f} jobs/s", file=sys.stderr)

    for number in range(options.rounds):
        print(f"==> round {number + 1} of {options.rounds}", file=sys.stderr)
        direction = -1 if number % 2 else 1
        for load in loads[::direction]:
            with servers.running("jobboard") as stage:
                note(client_runs, load.title, load.run(stage, options.warm_up, options.seconds))
        for worker in emptying[::direction]:
            note(worker_runs, worker.title, empty_a_board(worker))
    return client_runs, worker_runs


def print_table(headings: list[str], runs: Runs, share: str, base: str) -> None:
    """The column `share` has each rate divided by the rate of `base`."""
    if not runs:
        return
    rates = {title: [each.jobs_per_second for each in rounds] for title, rounds in runs.items()}
    subject, client, nodes = headings
    print(f"\n| {subject} | jobs/s | {share} | {client}, µs of CPU per job | {nodes}, µs of CPU per job |\n|---|{'---:|' * 4}")
    for title, rounds in runs.items():
        costs = statistics.median(each.client for each in rounds), statistics.median(each.servers for each in rounds)
        relative = ratio(rates[title], rates[base]) if base in rates else "-"
        print(f"| {title} | {spread(rates[title])} | {relative} | {costs[0]:,.1f} | {costs[1]:,.1f} |")


def compare(options: argparse.Namespace) -> None:
    with tempfile.TemporaryDirectory(prefix="jobboard-clients-") as folder:
        loads, emptying, versions = candidates(options, Path(folder))
        if not loads and not emptying:
            raise Failure(f"no candidate's title matches {options.only.pattern}")
        servers.install(each.server for each in emptying)
        host = servers.hardware()
        client_runs, worker_runs = measure(loads, emptying, options)
    versions.append(f"Python {platform.python_version()}")
    if any(each.server == "redis" for each in emptying):
        versions += [f"bullmq {version('bullmq')}", f"Redis {tools.version('redis-server')}"]
    print(host)
    print(f"{', '.join(versions)}. Medians of {options.rounds} rounds.")
    print_table(["posting and working", "client", "nodes"], client_runs, "share of Swift's rate", SWIFT)
    print_table(["emptying a board", "worker", "servers"], worker_runs, "ratio to BullMQ at 8", workers.BULLMQ[0].title)


def main() -> None:
    try:
        compare(arguments())
    except (Failure, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"clients: {error}")
    except KeyboardInterrupt:
        sys.exit(130)


if __name__ == "__main__":
    main()
