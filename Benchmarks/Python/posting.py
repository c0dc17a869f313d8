"""Threads post one job at a time with each library's usual call, which returns when the server has the job on disk."""

from __future__ import annotations

import json
import statistics
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

import servers
from Comparison import processes, tools

WARM_UP = 0.5
SECONDS = 2


def _poster(library: str) -> Callable[..., object]:
    if library == "rq":
        import redis
        import rq

        queue = rq.Queue(connection=redis.Redis(port=servers.REDIS_PORT))
        return lambda number: queue.enqueue("builtins.int", number)
    method = {"jobboard": "post", "dramatiq": "send", "celery": "delay"}[library]
    post: Callable[..., object] = getattr(__import__(f"tasks_{library}").nothing, method)
    return post


def measure(post: Callable[..., object], threads: int, seconds: float = SECONDS) -> list[float]:
    """Posts per second, and the median and 99th percentile of their latency in microseconds."""

    def repeat(end: float) -> list[float]:
        latencies: list[float] = []
        while (began := time.perf_counter()) < end:
            post(number=len(latencies))
            latencies.append((time.perf_counter() - began) * 1e6)
        return latencies

    with ThreadPoolExecutor(threads) as pool:
        list(pool.map(repeat, [time.perf_counter() + WARM_UP] * threads))
        began = time.perf_counter()
        latencies = [latency for some in pool.map(repeat, [began + seconds] * threads) for latency in some]
        rate = len(latencies) / (time.perf_counter() - began)
    return [rate, statistics.median(latencies), statistics.quantiles(latencies, n=100, method="inclusive")[98]]


@dataclass
class Producer:
    title: str
    server: str
    library: str
    variables: dict[str, str] = field(default_factory=dict)

    def run(self, stage: processes.Stage) -> tuple[float, ...]:
        """The figures for eight threads, then for one. A process of its own can import another version of a library."""
        command = [sys.executable, __file__, self.library]
        variables = servers.environment(self.server, stage) | self.variables
        return tuple(json.loads(tools.run(command, f"posting with {self.title}", env=variables)))


DEFAULT = Producer("jobboard", "jobboard", "jobboard")
ALL = [
    DEFAULT,
    Producer("jobboard 0.2.0", "released", "jobboard"),
    Producer("dramatiq", "redis", "dramatiq"),
    Producer("Celery", "redis", "celery"),
    Producer("rq", "redis", "rq"),
]

if __name__ == "__main__":
    poster = _poster(sys.argv[1])
    # The first call connects and imports, which can outlast the warm-up.
    poster(number=0)
    alone = measure(poster, 1)
    print(json.dumps(measure(poster, 8) + alone))
