"""Five-step workflows a second, and the time from a signal to the next step, in alternating rounds on fresh servers."""

from __future__ import annotations

import argparse
import platform
import statistics
import sys
from collections import defaultdict
from collections.abc import Callable
from importlib.metadata import version
from pathlib import Path

import jobboard
import servers
from Comparison import builds, tools
from Comparison.ratios import spread
from nodes import Failure
from workflow_dbos import Dbos
from workflow_jobboard import Jobboard
from workflow_system import System
from workflow_temporal import Temporal

SYSTEMS: dict[str, Callable[[list[int]], System]] = {
    "jobboard": Jobboard,
    "dbos": Dbos,
    "temporal": lambda _: Temporal(),
}
OTHERS = "The commands `suspended` and `long` measure jobboard alone; each has its own --help."


def print_setting(systems: list[System], options: argparse.Namespace) -> None:
    versions = [f"Python {platform.python_version()}"]
    for system in systems:
        if isinstance(system, Dbos):
            versions += [f"DBOS {version('dbos')}", f"PostgreSQL {tools.version('postgresql-15')}"]
        elif isinstance(system, Temporal):
            versions += [f"temporalio {version('temporalio')}", builds.output(system.program, "--version")]
    print(servers.hardware())
    print(f"{', '.join(versions)}. Medians of {options.rounds} rounds; worker processes: {options.processes}.")


def compare(systems: list[System], options: argparse.Namespace) -> None:
    rates: dict[str, list[servers.Figures]] = defaultdict(list)
    latencies: dict[str, list[float]] = defaultdict(list)
    for number in range(options.rounds):
        print(f"==> round {number + 1} of {options.rounds}", file=sys.stderr)
        for system in systems[:: -1 if number % 2 else 1]:
            with system.running():
                for variant in system.variants:
                    figures = system.rate(variant, max(round(variant.workflows * options.scale), 50), options.processes)
                    rates[variant.title].append(figures)
                    print(f"{variant.title}: {figures.jobs_per_second:,.0f} workflows/s", file=sys.stderr)
                if options.signals and (times := system.latencies(options.signals)):
                    latencies[system.title] += times
                    print(f"{system.title}: {statistics.median(times):.1f} ms after a signal", file=sys.stderr)
    print_setting(systems, options)
    print("\n| | workflows/s | Python, µs of CPU per workflow | servers, µs of CPU per workflow |\n|---|--:|--:|--:|")
    for title, runs in rates.items():
        costs = (f"{statistics.median(getattr(run, side) for run in runs):,.0f}" for side in ("client", "servers"))
        print(f"| {title} | {spread([run.jobs_per_second for run in runs])} | {' | '.join(costs)} |")
    if latencies:
        print("\n| from a signal to the next step | median, ms | p99, ms | signals |\n|---|--:|--:|--:|")
    for title, times in latencies.items():
        p99 = statistics.quantiles(times, n=100, method="inclusive")[98]
        print(f"| {title} | {statistics.median(times):.1f} | {p99:.1f} | {len(times):,} |")


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/workflows", description=__doc__, epilog=OTHERS)
    parser.add_argument("--systems", nargs="+", choices=SYSTEMS, default=list(SYSTEMS), help="only these systems")
    parser.add_argument("--before", metavar="PROGRAM", help="also run the package of 0.3.0, with this build of that release")
    parser.add_argument("--rounds", type=int, default=3, help="about 2 minutes each (default: 3)")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the backlogs, of at least 50 workflows (default: 1)")
    parser.add_argument("--signals", type=int, default=100, help="for each system and round; 0 for none (default: 100)")
    parser.add_argument("--threads", type=int, nargs="+", default=[8, 64], help="of jobboard and DBOS (default: 8 64)")
    parser.add_argument("--processes", type=int, default=1, help="workers that share a backlog (default: 1)")
    options = parser.parse_args()
    if min(options.rounds, options.processes, *options.threads) < 1 or not 0 < options.scale < 1e6:
        parser.error("--rounds, --scale, --threads and --processes must be positive")
    if options.signals < 0 or options.signals == 1:
        parser.error("--signals must be 0, or at least 2")
    if options.before and not Path(options.before).is_file():
        parser.error(f"--before: there is no file {options.before}")
    try:
        systems = [SYSTEMS[name](options.threads) for name in dict.fromkeys(options.systems)]
        if options.before:
            systems.insert(1, Jobboard(options.threads, options.before))
        compare(systems, options)
    except (Failure, OSError, jobboard.JobboardError) as error:
        sys.exit(f"workflows: {error}")


if __name__ == "__main__":
    main()
