"""Rows a second from three nodes into PostgreSQL, with batches and without, in alternating rounds on fresh servers."""

from __future__ import annotations

import argparse
import platform
import statistics
import sys
import time
from collections.abc import Callable
from functools import partial

import jobboard
import psycopg
import servers
from batch_tasks import BATCH, insert_many, insert_one
from Comparison import processes, tools
from Comparison.ratios import ratio, spread
from Comparison.systems import postgresql
from conversation_cluster import Cluster, fresh_cluster, print_table
from nodes import TIMEOUT, Failure

TEXT = "The quick brown fox jumps over the lazy dog. " * 3
ALONE, BATCHED = "a commit for each job", f"batches of {BATCH}"
JOBS: dict[str, Callable[[int], jobboard.NewJob]] = {
    ALONE: lambda number: insert_one.job(number, TEXT),
    BATCHED: lambda number: insert_many.job({"number": number, "text": TEXT}),
}


def wait_until_left(cluster: Cluster, count: int) -> None:
    """It asks at a fixed pace, so that the end is as exact for the faster task."""
    left, changed = -1, 0.0
    while (found := cluster.client.count()) > count:
        cluster.stage.check()
        if found != left:
            left, changed = found, time.monotonic()
        elif time.monotonic() - changed > TIMEOUT:
            raise Failure(f"the worker leaves {left:,} jobs: {cluster.stage.last_words('worker')}")
        time.sleep(0.02)


def measure(title: str, rows: int, concurrency: int) -> servers.Figures:
    """Empties a backlog. The first tenth is left out, since the worker starts and connects."""
    with fresh_cluster() as cluster:
        stage = cluster.stage
        # PostgreSQL may run as another user.
        stage.folder.parent.chmod(0o755)
        postgresql.PostgreSQLSingle().start(stage)
        with psycopg.connect(postgresql.ADDRESS, autocommit=True) as database:
            # Without a key, so that a row can arrive twice.
            database.execute("create table arrivals(number bigint not null, text text not null)")
            cluster.post(map(JOBS[title], range(rows)))
            worker = stage.spawn("worker", [sys.executable, "-m", "jobboard", "batch_tasks", "--concurrency", str(concurrency)])
            wait_until_left(cluster, rows - rows // 10)
            python = processes.tree(worker.pid)
            others = [pid for pid in stage.all_pids() if pid not in python]
            figures = servers.measure(lambda: rows - cluster.client.count(), lambda: wait_until_left(cluster, 0), python, others)
            right = "count(distinct number) filter (where number between 0 and %s and text = %s)"
            ((arrived, distinct),) = database.execute(f"select count(*), {right} from arrivals", (rows - 1, TEXT))
    if arrived != rows or distinct != rows:
        raise Failure(f"{title}: {arrived:,} rows have arrived, with {distinct:,} of the {rows:,} that were posted")
    return figures


def compare(rounds: int, rows: int, concurrency: int) -> None:
    tools.install(["postgresql-15"], partial(print, file=sys.stderr))
    runs: dict[str, list[servers.Figures]] = {title: [] for title in JOBS}
    for number in range(rounds):
        print(f"==> round {number + 1} of {rounds}", file=sys.stderr)
        for title in list(JOBS)[:: -1 if number % 2 else 1]:
            runs[title].append(measure(title, rows, concurrency))
            print(f"{title}: {runs[title][-1].jobs_per_second:,.0f} rows/s", file=sys.stderr)
    print(servers.hardware())
    print(f"Python {platform.python_version()}, psycopg {psycopg.__version__}, PostgreSQL {tools.version('postgresql-15')}.")
    print(f"Medians of {rounds} rounds of {rows:,} rows, each of which has arrived once; one worker with {concurrency} threads.")
    rates = {title: [run.jobs_per_second for run in figures] for title, figures in runs.items()}

    def cost(title: str, side: str) -> str:
        return f"{statistics.median(getattr(run, side) for run in runs[title]):,.0f}"

    headings = ["", "rows/s", "Python, µs of CPU per row", "nodes and PostgreSQL, µs of CPU per row"]
    print_table(headings, ([title, spread(rates[title]), cost(title, "client"), cost(title, "servers")] for title in JOBS))
    print(f"\nWith batches, as a multiple of the rate without: {ratio(rates[BATCHED], rates[ALONE])}")


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/batches", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="about a minute each (default: 5)")
    parser.add_argument("--rows", type=int, default=60_000, help="in each backlog, at least 5,000 (default: 60,000)")
    parser.add_argument("--threads", type=int, default=8, help="the worker's concurrency, up to 256 (default: 8)")
    options = parser.parse_args()
    if options.rounds < 1 or options.rows < 5000 or not 1 <= options.threads <= 256:
        parser.error("--rounds must be positive, --rows at least 5,000, and --threads from 1 to 256")
    with servers.exit_on_failure("batches", psycopg.Error, jobboard.JobboardError):
        compare(options.rounds, options.rows, options.threads)


if __name__ == "__main__":
    main()
