"""The latency of small posts: alone, and while the same client has claims waiting or posts, claims and consumes jobs of 256 KiB.

Prints as Markdown the medians of the rounds, for the Python client and for the Swift client of `jobboard bench`.
"""

from __future__ import annotations

import argparse
import json
import os
import sys
import threading
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import jobboard
import posting
import servers
from Comparison.ratios import spread
from Comparison.systems.jobboard import DETAILS, Jobboard
from nodes import Failure, Nodes

#: The large jobs come last, since the nodes are still busy with them afterwards.
NEIGHBOURS = {"nothing": "nothing", "waiting": "waiting claims", "large": "256 KiB jobs"}
LEVELS = (1, 16)
#: As in `jobboard bench --beside`.
WAITING_CLAIMS = 64
SECONDS = 1


def _details(size: int) -> dict[str, str]:
    return {"text": os.urandom(size).hex()[: size - len('{"text":""}')]}


@contextmanager
def beside(neighbour: str, client: jobboard.Client) -> Iterator[None]:
    """Keeps the client busy from other threads, and raises their errors at the end."""
    has_ended, large = threading.Event(), _details(256 << 10)

    def cycle_large() -> None:
        while not has_ended.is_set():
            client.consume(client.claim(client.post("large", large)))

    def wait() -> None:
        client.claim_next(wait=None, boards=["idle"])

    calls = {"nothing": [], "waiting": [wait] * WAITING_CLAIMS, "large": [cycle_large]}[neighbour]
    with ThreadPoolExecutor(WAITING_CLAIMS) as pool:
        futures = [pool.submit(call) for call in calls]
        try:
            yield
        finally:
            has_ended.set()
            if neighbour == "waiting":
                client.using(board="idle").post_many(jobboard.NewJob("wake") for _ in calls)
    for future in futures:
        future.result()


def python(cluster: Nodes, neighbour: str, level: int) -> list[float]:
    small = _details(DETAILS)
    with jobboard.Client(map(cluster.url, cluster.nodes), "bench") as client:
        # The first call connects, which can outlast the warm-up.
        client.post("bench", small)
        with beside(neighbour, client):
            return posting.measure(lambda number: client.post("bench", small), level, SECONDS)


def swift(cluster: Nodes, neighbour: str, level: int) -> list[float]:
    load = ["--mode", "post", "--concurrency", level, "--seconds", SECONDS, "--warm-up", posting.WARM_UP]
    load += ["--details-bytes", DETAILS, *([] if neighbour == "nothing" else ["--beside", neighbour])]
    result = json.loads(cluster.succeed("bench", "--config", "cluster.json", "--json", *load).stdout)["results"][0]
    times = result["latencies_us"][0]
    return [result["per_second"]["median"], times["p50"]["median"], times["p99"]["median"]]


CLIENTS = {"Python": python, "Swift": swift}


def compare(clients: list[str], rounds: int) -> None:
    runs: dict[tuple[str, int, str], list[list[float]]] = defaultdict(list)
    for number in range(rounds):
        print(f"==> round {number + 1} of {rounds}", file=sys.stderr)
        for name in clients:
            with servers.empty_stage() as stage:
                system = Jobboard(os.environ["JOBBOARD"])
                # The large jobs would cause snapshots, which are no cost of the client.
                system.settings["snapshot_bytes"] = 1 << 40
                system.start(stage)
                for neighbour in NEIGHBOURS:
                    for level in LEVELS:
                        runs[name, level, neighbour].append(CLIENTS[name](system.cluster, neighbour, level))
    print("| client | in flight | beside | posts/s | median, µs | p99, µs |\n|---|--:|---|--:|--:|--:|")
    for (name, level, neighbour), figures in sorted(runs.items(), key=lambda item: item[0][:2]):
        cells = map(spread, zip(*figures, strict=True))
        print(f"| {name} | {level} | {NEIGHBOURS[neighbour]} | {' | '.join(cells)} |")


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/compare-python latency", description=__doc__)
    parser.add_argument("--clients", nargs="+", choices=CLIENTS, default=list(CLIENTS), help="only these clients")
    parser.add_argument("--rounds", type=int, default=3, help="about 25 s each (default: 3)")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    try:
        compare(options.clients, options.rounds)
    except (Failure, OSError, jobboard.JobboardError) as error:
        sys.exit(f"compare-python: {error}")


if __name__ == "__main__":
    main()
