"""The longest post of each client when the leader of three nodes freezes, so that its connections stay open.

Prints as Markdown the medians of the rounds. A failed post ends the measurement.
"""

from __future__ import annotations

import argparse
import http.client
import json
import os
import signal
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import jobboard
from Comparison.ratios import spread
from nodes import TIMEOUT, Failure, Nodes, wait_for

#: Long enough for every client to start, give up on the leader and finish its post.
SECONDS = 5


def longest(post: Callable[[], object]) -> float:
    most, end = 0.0, time.monotonic() + SECONDS
    while (start := time.monotonic()) < end:
        post()
        most = max(most, time.monotonic() - start)
    return 1000 * most


def swift(cluster: Nodes, board: str) -> float:
    load = ["--board", board, "--mode", "post", "--concurrency", 1, "--seconds", SECONDS, "--warm-up", 0]
    result = json.loads(cluster.succeed("bench", "--config", "cluster.json", "--json", *load).stdout)["results"][0]
    return float(result["latencies_us"][0]["max"]["median"]) / 1000


def python(cluster: Nodes, board: str) -> float:
    with jobboard.Client(map(cluster.url, cluster.nodes), board) as client:
        return longest(lambda: client.post("bench"))


def plain_http(port: int, board: str) -> float:
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)) as connection:

        def post() -> None:
            connection.request("POST", f"/v1/boards/{board}/jobs", '{"name":"bench"}', {"Content-Type": "application/json"})
            response = connection.getresponse()
            body = response.read()
            if response.status != http.client.CREATED:
                raise Failure(f"a post was answered with {response.status}: {body.decode().strip()}")

        return longest(post)


def measure() -> dict[str, float]:
    with Nodes(os.environ["JOBBOARD"], 3) as cluster, ThreadPoolExecutor() as pool:
        cluster.start()
        reports = json.loads(cluster.succeed("status", "--config", "cluster.json", "--output", "json").stdout)
        leader = reports[0]["status"]["leader"]
        follower = next(node for number, node in cluster.nodes.items() if number != leader)
        loads = {
            "HTTP": pool.submit(plain_http, follower["http_port"], "HTTP"),
            "Python": pool.submit(python, cluster, "Python"),
            "Swift": pool.submit(swift, cluster, "Swift"),
        }
        with jobboard.Client(cluster.url(leader)) as client:
            wait_for(lambda: all(client.using(board=name).count() > 10 for name in loads), "the first posts", SECONDS / 2)
        cluster.running[leader].send_signal(signal.SIGSTOP)
        return {name: load.result() for name, load in loads.items()}


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/compare-python frozen", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="about 12 s each (default: 5)")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    try:
        rounds = [measure() for _ in range(options.rounds)]
    except (Failure, OSError, jobboard.JobboardError) as error:
        sys.exit(f"compare-python: {error}")
    print("| client | longest post, ms |\n|---|--:|")
    for name in rounds[0]:
        print(f"| {name} | {spread([found[name] for found in rounds])} |")


if __name__ == "__main__":
    main()
