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
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import astuple
from importlib.metadata import version

import boards
import posting
import servers
import workers
from Comparison import machine, processes, tools

TABLES = ("workers", "posting", "taskflow")


@contextmanager
def running(server: str) -> Iterator[processes.Stage]:
    with tempfile.TemporaryDirectory(prefix="jobboard-python-") as folder:
        stage = processes.Stage(f"{folder}/stage")
        try:
            servers.start(server, stage)
            yield stage
        finally:
            stage.stop()


def print_table(headings: list[str], runs: dict[str, list[tuple[float, ...]]]) -> None:
    if not runs:
        return
    print(f"\n| {' | '.join(headings)} |\n|---|{'---:|' * (len(headings) - 1)}")
    for title, figures in runs.items():
        rates, *others = zip(*figures, strict=True)
        rate = f"{statistics.median(rates):,.0f} ({min(rates):,.0f} to {max(rates):,.0f})"
        medians = (f"{median:,.0f}" if median >= 30 else f"{median:.1f}" for median in map(statistics.median, others))
        print(f"| {title} | {rate} | {' | '.join(medians)} |")


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/compare-python", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="about 4 minutes each (default: 3)")
    parser.add_argument("--only", default="", metavar="REGEX", help="only candidates whose title matches this")
    parser.add_argument("--tables", nargs="+", choices=TABLES, default=TABLES, help="only these tables")
    options = parser.parse_args()

    def is_chosen(table: str, title: str) -> bool:
        return table in options.tables and re.search(options.only, title) is not None

    candidates = [each for each in workers.ALL if is_chosen("workers", each.title)]
    producers = [each for each in posting.ALL if is_chosen("posting", each.title)]
    backends = [each for each in boards.ALL if is_chosen("taskflow", each.title)]
    if not (candidates or producers or backends):
        parser.error(f"no candidate's title matches {options.only}")
    servers.install()
    host = machine.look(tempfile.gettempdir())
    worker_runs: dict[str, list[tuple[float, ...]]] = defaultdict(list)
    posting_runs: dict[str, list[tuple[float, ...]]] = defaultdict(list)
    board_runs: dict[str, list[tuple[float, ...]]] = defaultdict(list)
    for _ in range(options.rounds):
        for worker in candidates:
            with running(worker.server) as stage:
                worker_runs[worker.title].append(astuple(worker.run(stage)))
            print(f"{worker.title}: {worker_runs[worker.title][-1][0]:,.0f} jobs/s", file=sys.stderr)
        for producer in producers:
            with running(producer.server) as stage:
                posting_runs[producer.title].append(producer.run(stage))
            print(f"posting with {producer.title}: {posting_runs[producer.title][-1][0]:,.0f} posts/s", file=sys.stderr)
        for board in backends:
            with running(board.server) as stage:
                alone, together = board.rate(stage, 1), board.rate(stage, 8)
                board_runs[board.title].append((*astuple(together), alone.jobs_per_second, board.recovery()))
            print(f"TaskFlow on {board.title}: {together.jobs_per_second:,.0f} jobs/s", file=sys.stderr)
    versions = [f"{name} {version(name)}" for name in ("rq", "dramatiq", "celery", "taskflow")]
    versions += [f"{name} {tools.version(name)}" for name in ("redis-server", "zookeeper")]
    print(f"{host['cores']} cores of {host['processor']}; a sync takes {host['sync_p50_us']} µs on {host['file_system']}.")
    print(f"Python {platform.python_version()}, {', '.join(versions)}. Medians of {options.rounds} rounds.")
    if any(each.server == "released" for each in candidates) or any(each.server == "released" for each in producers):
        server = "the server in JOBBOARD_RELEASED" if os.environ.get("JOBBOARD_RELEASED") else "the same server as the others"
        print(f"The rows for 0.2.0 use its package and {server}.")
    costs = ["Python, µs of CPU per job", "servers, µs of CPU per job"]
    print_table(["worker", "jobs/s", *costs], worker_runs)
    latencies = ["median, µs", "p99, µs"]
    print_table(["posting with", "posts/s, 8 threads", *latencies, "posts/s, 1 thread", *latencies], posting_runs)
    print_table(["TaskFlow backend", "jobs/s, 8 threads", *costs, "jobs/s, 1 thread", "dead worker, s"], board_runs)


if __name__ == "__main__":
    main()
