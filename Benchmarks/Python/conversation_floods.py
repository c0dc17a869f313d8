"""Another board's jobs and the nodes' memory, beside a follower that stops reading and beside jobs that emit without a pause."""

from __future__ import annotations

import http.client
import os
import signal
import socket
import statistics
import sys
import time
from collections import defaultdict, deque
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, closing, contextmanager, nullcontext
from dataclasses import dataclass
from typing import Any

import jobboard
from Comparison import processes
from Comparison.ratios import ratio, spread
from conversation_cluster import Cluster, Settings, fresh_cluster, print_table
from nodes import TIMEOUT, Failure, wait_for

#: A case has this many periods, and memory is read before the first and after each.
PERIODS = 4
IN_FLIGHT = 64
#: A period has `IN_FLIGHT` jobs for this long, and then lone jobs. Those are counted, since a run of fixed length would leave out
#: a post that outlasts it.
SECONDS, LONE_JOBS = 1.5, 300
NODES = ("leader", "follower 1", "follower 2")


@contextmanager
def _emitting(cluster: Cluster, settings: Settings, count: int, pause: float, size: int) -> Iterator[list[jobboard.Job]]:
    """Runs jobs that emit values of that size without an end, on at most one core. Fails unless their output kept arriving."""
    client = cluster.client
    cluster.stage.spawn("worker", [*settings.load, "work"], env=os.environ | {"GOMAXPROCS": "1"})
    jobs = [client.post("stream", {"count": 1 << 60, "pause": pause, "bytes": size}) for _ in range(count)]
    wait_for(lambda: all(client.output(job, limit=1).entries for job in jobs), "the jobs emit nothing")
    start = time.time()
    yield jobs
    middle = (start + time.time()) / 2
    cluster.stage.check()
    cluster.stage.end("worker", signal.SIGKILL)
    for job in jobs:
        client.cancel(job)
        last = deque((entry for entry in client.follow(job) if entry.kind == "value"), 1)
        if not last or last[0].time is None or last[0].time.timestamp() < middle:
            raise Failure(f"no value of the job {job.uuid} has arrived in the second half of the measurement")


@contextmanager
def _stalled_follower(cluster: Cluster, settings: Settings) -> Iterator[None]:
    """Its job stays below its rate limit, but fills the connection's buffers within seconds."""
    port = cluster.nodes.nodes[cluster.leader()]["http_port"]
    with (
        _emitting(cluster, settings, 1, 1 / 400, 4096) as (job,),
        closing(http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)) as connection,
    ):
        connection.connect()
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 << 10)
        connection.request("GET", f"/v1/boards/default/jobs/{job.uuid}/output", headers={"Accept": "text/event-stream"})
        response = connection.getresponse()
        if response.status != http.client.OK or not any(line.startswith(b"data:") for line in response):
            raise Failure(f"the stream of output has the status {response.status}, and no event")
        yield


def _busy_process(cluster: Cluster, _: Settings) -> AbstractContextManager[object]:
    """A job that emits without a pause takes a core from the nodes. This shows what that alone costs."""
    return nullcontext(cluster.stage.spawn("busy", [sys.executable, "-c", "while True: pass"]))


CASES: dict[str, Callable[[Cluster, Settings], AbstractContextManager[object]]] = {
    "alone": lambda *_: nullcontext(),
    "beside a follower that stops reading": _stalled_follower,
    "beside 4 jobs that emit without a pause": lambda cluster, settings: _emitting(cluster, settings, 4, 0, 100),
    "beside a process that only spins": _busy_process,
}


@dataclass
class Period:
    jobs_per_second: float
    #: Of a lone job's post, in milliseconds.
    median: float
    p99: float


def _period(cluster: Cluster, settings: Settings) -> Period:
    def bench(concurrency: int, *length: object) -> Any:
        load = ["--board", "other", "--concurrency", concurrency, "--warm-up", 0.1, *length]
        return cluster.run(cluster.nodes.program, "bench", "--config", "cluster.json", "--json", *load)["results"][0]

    many = bench(IN_FLIGHT, "--seconds", max(SECONDS * settings.scale, 1))
    lone = bench(1, "--jobs", settings.scaled(LONE_JOBS))
    post = next(each for each in lone["latencies_us"] if each["operation"] == "post")
    return Period(many["per_second"]["median"], post["p50"]["median"] / 1000, post["p99"]["median"] / 1000)


def _resident_mebibytes(cluster: Cluster, nodes: list[int]) -> list[float]:
    cluster.stage.check()
    return [processes.memory(cluster.nodes.running[node].pid) / 2**20 for node in nodes]


def flood(settings: Settings) -> None:
    """another board and the nodes' memory, beside a follower that stops reading and jobs that emit without a pause"""
    periods, memory = defaultdict[str, list[Period]](list), defaultdict[tuple[str, str], list[tuple[float, ...]]](list)
    for title, neighbour in settings.turns(list(CASES.items())):
        with fresh_cluster() as cluster:
            leader = cluster.leader()
            nodes = sorted(cluster.nodes.nodes, key=lambda node: node != leader)
            samples = [_resident_mebibytes(cluster, nodes)]
            with neighbour(cluster, settings):
                for _ in range(PERIODS):
                    periods[title].append(_period(cluster, settings))
                    samples.append(_resident_mebibytes(cluster, nodes))
            if cluster.leader() != leader:
                raise Failure(f"{title}, the leader has changed")
        for node, series in zip(NODES, zip(*samples, strict=True), strict=True):
            memory[title, node].append(series)
    rates = {title: [each.jobs_per_second for each in found] for title, found in periods.items()}
    rows = [
        [
            title, spread(rates[title]), ratio(rates[title], rates["alone"]),
            spread([each.median for each in found], 2), spread([each.p99 for each in found], 2),
        ]
        for title, found in periods.items()
    ]
    print_table(["another board", "jobs/s", "share of its rate alone", "a lone post: median, ms", "p99, ms"], rows)
    rows = [
        [f"{title}: {node}", *(f"{statistics.median(moment):,.0f}" for moment in zip(*rounds, strict=True))]
        for (title, node), rounds in memory.items()
    ]
    print_table(["resident MiB", "before", *(f"after period {number + 1}" for number in range(PERIODS))], rows)
