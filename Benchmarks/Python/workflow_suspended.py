"""Suspends many jobs on three nodes, with sleeps that end at the same moment. Prints their memory and the time to wake them."""

from __future__ import annotations

import argparse
import http.client
import json
import os
import statistics
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from typing import Any

import servers
from Comparison import processes
from Comparison.systems.jobboard import Jobboard
from nodes import TIMEOUT, Failure, wait_for

BATCH = 1000
#: The jobs that are timed on a cluster of their own, to choose the end of the sleeps.
TRIAL = 30_000


class Board:
    def __init__(self, stage: processes.Stage) -> None:
        self._stage, system = stage, Jobboard(os.environ["JOBBOARD"])
        system.start(stage)
        self._cluster = system.cluster
        self._port = self._cluster.nodes[1]["http_port"]
        self._port = self._cluster.nodes[self.call("/v1/cluster")["leader"]]["http_port"]

    def call(self, path: str, body: object = None) -> Any:
        self._stage.check()
        connection = http.client.HTTPConnection("127.0.0.1", self._port, timeout=TIMEOUT)
        try:
            headers = {"Content-Type": "application/json", "Jobboard-Steps": "1"}
            connection.request("POST" if body else "GET", path, json.dumps(body).encode() if body else None, headers)
            response = connection.getresponse()
            if response.status != 200:
                raise Failure(f"{path}: {response.status} {response.read().decode()}")
            return json.load(response)
        finally:
            connection.close()

    def exchange(self, operations: list[dict[str, Any]]) -> list[Any]:
        answer = self.call("/v1/exchange", {"who": "bench", "board": "default", "operations": operations})
        for operation, outcome in zip(operations, answer["outcomes"], strict=True):
            if "error" in outcome:
                raise Failure(f"{operation['action']}: {outcome['error']}")
        return list(answer["outcomes"])

    def counts(self) -> tuple[int, int]:
        """The suspended jobs, and the ready ones."""
        board = self.call("/v1/boards/default")
        return board.get("suspended", 0), board["ready"]

    def memory(self) -> tuple[float, float]:
        """The resident bytes and those that count towards `memory_bytes`, of the median node, once all have caught up."""

        def statuses() -> list[Any]:
            reports = json.loads(self._cluster.succeed("status", "-o", "json", "--config", "cluster.json").stdout)
            found = [report["status"] for report in reports]
            return found if all(found) and len({status["position"] for status in found}) == 1 else []

        budgeted = [status["budgets"]["memory"]["used"] for status in wait_for(statuses, "the nodes don't catch up")]
        pages = [int(processes.text(f"/proc/{node.pid}/statm").split()[1]) for node in self._cluster.running.values()]
        return statistics.median(pages) * os.sysconf("SC_PAGE_SIZE"), statistics.median(budgeted)

    def suspend(self, jobs: int, until: float) -> float:
        """Posts, claims and suspends them. Returns the seconds that it took."""
        began, sleep = time.monotonic(), {"name": "nap", "kind": "sleep", "until": datetime.fromtimestamp(until, UTC).isoformat()}
        record = {"action": "record", "steps": [sleep], "suspend": {"all": ["nap"]}}
        for first in range(0, jobs, BATCH):
            new = [{"name": "remind", "details": {"number": number}} for number in range(first, min(first + BATCH, jobs))]
            _, claimed = self.exchange([{"action": "post", "jobs": new}, {"action": "claim_next", "count": len(new)}])
            self.exchange([record | {"uuid": job["uuid"], "fence": job["fence"]} for job in claimed["jobs"]])
            if time.time() > until:
                raise Failure(f"the sleeps ended when only {first:,} jobs were suspended; raise --sleep")
        return time.monotonic() - began

    def time_waking(self, jobs: int, until: float) -> tuple[float, float]:
        """The seconds from the end of the sleeps until all jobs are ready, and the longest that a read took meanwhile."""
        time.sleep(max(until - 1 - time.time(), 0))
        if (counts := self.counts()) != (jobs, 0) or time.time() > until:
            raise Failure(f"{counts[0]:,} of {jobs:,} jobs are suspended, with {until - time.time():.1f} s left; raise --sleep")
        reads = []

        def are_awake() -> bool:
            began, counts = time.monotonic(), self.counts()
            reads.append(time.monotonic() - began)
            return counts == (0, jobs)

        wait_for(are_awake, "the jobs don't wake")
        seconds = time.time() - until
        (claimed,) = self.exchange([{"action": "claim_next", "count": BATCH}])
        if [[step["state"] for step in job["steps"]] for job in claimed["jobs"]] != [["done"]] * min(jobs, BATCH):
            raise Failure("the woken jobs can't be claimed with their sleeps settled")
        return seconds, max(reads)


@contextmanager
def fresh_board() -> Iterator[Board]:
    with servers.empty_stage() as stage:
        yield Board(stage)


def measure(jobs: int, sleep: float | None) -> None:
    if sleep is None:
        with fresh_board() as board:
            trial = min(jobs, TRIAL)
            # The real run also writes snapshots.
            sleep = board.suspend(trial, time.time() + 86400) * jobs / trial * 1.6 + 10
    with fresh_board() as board:
        print(f"The sleeps end in {sleep:.0f} s.", file=sys.stderr)
        before, until = board.memory(), round(time.time() + sleep)
        seconds = board.suspend(jobs, until)
        print(f"Suspending took {seconds:.0f} s.", file=sys.stderr)
        # As late as possible, so that a snapshot has ended.
        time.sleep(max(until - 5 - time.time(), 0))
        resident, budgeted = ((new - old) / jobs for old, new in zip(before, board.memory(), strict=True))
        waking, read = board.time_waking(jobs, until)
    print("| suspended jobs | suspended/s | resident bytes each | budgeted bytes each | waking all, s | slowest read, ms |")
    print("|--:|--:|--:|--:|--:|--:|")
    print(f"| {jobs:,} | {jobs / seconds:,.0f} | {resident:,.0f} | {budgeted:,.0f} | {waking:.2f} | {read * 1000:,.0f} |")


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/workflows suspended", description=__doc__)
    parser.add_argument("--jobs", type=int, default=1_000_000, help="(default: 1000000)")
    parser.add_argument("--sleep", type=int, metavar="SECONDS", help="from the start to the sleeps' end (default: by a trial)")
    options = parser.parse_args()
    if options.jobs < 1 or (options.sleep is not None and not 1 <= options.sleep <= 86400):
        parser.error("--jobs must be at least 1, and --sleep from 1 to 86400")
    try:
        measure(options.jobs, options.sleep)
    except (Failure, OSError, http.client.HTTPException) as error:
        sys.exit(f"workflows: {error}")


if __name__ == "__main__":
    main()
