"""Runs each candidate once per round, on fresh servers, and prints the medians as Markdown."""

from __future__ import annotations

import argparse
import os
import platform
import re
import statistics
import sys
import tempfile
from collections import defaultdict
from dataclasses import astuple
from importlib.metadata import version

import boards
import brokers
import celery_runs
import posting
import servers
import workers
from Comparison import machine, tools
from Comparison.ratios import spread

TABLES = ("workers", "posting", "taskflow", "celery")
OTHERS = "The commands `change`, `latency` and `frozen` measure jobboard alone; each has its own --help."


def print_table(headings: list[str], runs: dict[str, list[tuple[float, ...]]]) -> None:
    if not runs:
        return
    print(f"\n| {' | '.join(headings)} |\n|---|{'---:|' * (len(headings) - 1)}")
    for title, figures in runs.items():
        rates, *others = zip(*figures, strict=True)
        medians = (f"{median:,.0f}" if median >= 30 else f"{median:.1f}" for median in map(statistics.median, others))
        print(f"| {title} | {spread(rates)} | {' | '.join(medians)} |")


def print_failovers(runs: dict[str, list[celery_runs.Failover]]) -> None:
    """Sums, since a median would hide a loss in one round."""
    if not runs:
        return
    print("\n| fail-overs of | kills | tasks published | calls that raised | lost | doubled | worker crashes |")
    print("|---|" + "---:|" * 6)
    for title, failovers in runs.items():
        sums = (f"{sum(column):,}" for column in zip(*map(astuple, failovers), strict=True))
        print(f"| {title} | {len(failovers)} | {' | '.join(sums)} |")


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/compare-python", description=__doc__, epilog=OTHERS)
    parser.add_argument("--rounds", type=int, default=3, help="about 7 minutes each (default: 3)")
    parser.add_argument("--only", default="", metavar="REGEX", help="only candidates whose title matches this")
    parser.add_argument("--tables", nargs="+", choices=TABLES, default=TABLES, help="only these tables")
    options = parser.parse_args()

    def is_chosen(table: str, title: str) -> bool:
        return table in options.tables and re.search(options.only, title) is not None

    candidates = [each for each in workers.ALL if is_chosen("workers", each.title)]
    producers = [each for each in posting.ALL if is_chosen("posting", each.title)]
    backends = [each for each in boards.ALL if is_chosen("taskflow", each.title)]
    celery_brokers = [each for each in brokers.ALL if is_chosen("celery", each.title)]
    kinds = {each.server for each in candidates} | {each.server for each in producers}
    kinds |= {each.server for each in backends} | {each.server for each in celery_brokers}
    if not kinds:
        parser.error(f"no candidate's title matches {options.only}")
    servers.install(kinds)
    host = machine.look(tempfile.gettempdir())
    worker_runs: dict[str, list[tuple[float, ...]]] = defaultdict(list)
    posting_runs: dict[str, list[tuple[float, ...]]] = defaultdict(list)
    board_runs: dict[str, list[tuple[float, ...]]] = defaultdict(list)
    celery_rates: dict[str, list[tuple[float, ...]]] = defaultdict(list)
    failovers: dict[str, list[celery_runs.Failover]] = defaultdict(list)
    for turn in range(options.rounds):
        for worker in candidates:
            with servers.running(worker.server) as stage:
                worker_runs[worker.title].append(astuple(worker.run(stage)))
            print(f"{worker.title}: {worker_runs[worker.title][-1][0]:,.0f} jobs/s", file=sys.stderr)
        for producer in producers:
            with servers.running(producer.server) as stage:
                posting_runs[producer.title].append(producer.run(stage))
            print(f"posting with {producer.title}: {posting_runs[producer.title][-1][0]:,.0f} posts/s", file=sys.stderr)
        for board in backends:
            with servers.running(board.server) as stage:
                alone, together = board.rate(stage, 1), board.rate(stage, 8)
                board_runs[board.title].append((*astuple(together), alone.jobs_per_second, board.recovery()))
            print(f"TaskFlow on {board.title}: {together.jobs_per_second:,.0f} jobs/s", file=sys.stderr)
        # Each broker is the first in turn.
        for index in range(len(celery_brokers)):
            broker = celery_brokers[(turn + index) % len(celery_brokers)]
            with servers.empty_stage() as stage:
                trial = celery_runs.Trial(broker, stage)
                rates, failover = trial.rates(), trial.failover()
            celery_rates[broker.title].append(rates)
            failovers[broker.failover_title].append(failover)
            print(f"Celery on {broker.title}: {rates[0]:,.0f} tasks/s, {failover}", file=sys.stderr)
    versions = [f"{name} {version(name)}" for name in ("rq", "dramatiq", "celery", "bullmq", "taskflow")]
    versions += [f"{name} {found}" for name in ("redis-server", "zookeeper", "rabbitmq-server") if (found := tools.version(name))]
    print(f"{host['cores']} cores of {host['processor']}; a sync takes {host['sync_p50_us']} µs on {host['file_system']}.")
    print(f"Python {platform.python_version()}, {', '.join(versions)}. Medians of {options.rounds} rounds.")
    if "released" in kinds:
        server = "the server in JOBBOARD_RELEASED" if os.environ.get("JOBBOARD_RELEASED") else "the same server as the others"
        print(f"The rows for 0.2.0 use its package and {server}.")
    costs = ["Python, µs of CPU per job", "servers, µs of CPU per job"]
    print_table(["worker", "jobs/s", *costs], worker_runs)
    latencies = ["median, µs", "p99, µs"]
    print_table(["posting with", "posts/s, 8 threads", *latencies, "posts/s, 1 thread", *latencies], posting_runs)
    print_table(["TaskFlow backend", "jobs/s, 8 threads", *costs, "jobs/s, 1 thread", "dead worker, s"], board_runs)
    print_table(["Celery on", "tasks run/s", *costs, "published/s, 8 threads", "published/s, 1 thread"], celery_rates)
    print_failovers(failovers)


if __name__ == "__main__":
    main()
