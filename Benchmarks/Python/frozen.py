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
from functools import partial

import jobboard
from Comparison.ratios import spread
from nodes import TIMEOUT, Failure, Nodes, wait_for

#: Long enough for every client to start, give up on the leader and finish its post.
SECONDS = 5
#: No election is over this soon after the freeze.
SHORTEST_MS = 400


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


def python(urls: list[str], board: str) -> float:
    with jobboard.Client(urls, board) as client:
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
    with ThreadPoolExecutor() as pool, Nodes(os.environ["JOBBOARD"], 3) as cluster:
        cluster.start()
        reports = json.loads(cluster.succeed("status", "--config", "cluster.json", "--output", "json").stdout)
        leader = reports[0]["status"]["leader"]
        followers = [node for node in cluster.nodes if node != leader]
        urls = [cluster.url(node) for node in (*followers, leader)]
        clients = {
            "HTTP, at a follower": partial(plain_http, cluster.nodes[followers[0]]["http_port"]),
            "Python, with a follower's URL first": partial(python, urls),
            "Python, with the leader's URL first": partial(python, urls[::-1]),
            "Swift": partial(swift, cluster),
        }
        loads = {f"b{number}": pool.submit(run, f"b{number}") for number, run in enumerate(clients.values())}
        with jobboard.Client(urls) as client:

            def have_begun() -> bool:
                return all(load.done() or client.using(board=board).count() > 10 for board, load in loads.items())

            wait_for(have_begun, "the first posts", SECONDS / 2)
        cluster.running[leader].send_signal(signal.SIGSTOP)
        times = [load.result() for load in loads.values()]
    # `bench` leaves out a post that outlasts its run.
    if min(times) < SHORTEST_MS:
        raise Failure("a client measured no pause: the leader had changed, or the pause outlasted the run")
    return dict(zip(clients, times, strict=True))


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/compare-python frozen", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="about 12 s each (default: 5)")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    try:
        rounds = [measure() for _ in range(options.rounds)]
    except (Failure, OSError, http.client.HTTPException, jobboard.JobboardError) as error:
        sys.exit(f"compare-python: {error}")
    print("| client | longest post, ms |\n|---|--:|")
    for name in rounds[0]:
        print(f"| {name} | {spread([found[name] for found in rounds])} |")


if __name__ == "__main__":
    main()
