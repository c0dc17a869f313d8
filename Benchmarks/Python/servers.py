"""The servers under test, and what a run costs them."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import jobboard
from Comparison import processes, tools
from Comparison.systems import redis, zookeeper

JOBBOARD_URLS = ",".join(f"127.0.0.1:{23720 + node}" for node in (1, 2, 3))
REDIS_PORT = redis.PORT + 1
ZOOKEEPER_HOSTS = ",".join(f"127.0.0.1:{zookeeper.PORT + node}" for node in (1, 2, 3))


def install() -> None:
    tools.install([*redis.Redis.packages, *zookeeper.ZooKeeper.packages], print)


def start(kind: str, stage: processes.Stage) -> None:
    if kind == "redis":
        redis.RedisSingle().start(stage)
    elif kind == "zookeeper":
        ensemble = zookeeper.ZooKeeper()
        ensemble.build(stage.folder)
        ensemble.start(stage)
    else:
        ports = {"peer_port": 23700, "client_port": 23710, "http_port": 23720}
        nodes = [{"id": n, "host": "127.0.0.1", **{key: port + n for key, port in ports.items()}} for n in (1, 2, 3)]
        Path(stage.folder, "cluster.json").write_text(json.dumps({"cluster": "benchmark", "nodes": nodes}))
        for n in "123":
            stage.spawn(f"n{n}", [os.environ["JOBBOARD"], "serve", "--config", "cluster.json", "--node", n, "--data", f"n{n}"])
        for url in JOBBOARD_URLS.split(","):
            jobboard.Client(url, timeout=60).count()


@dataclass
class Figures:
    jobs_per_second: float
    #: Processor time per job, in microseconds.
    client: float
    servers: float


def measure(done: Callable[[], int], until: Callable[[], object], client_pids: list[int], server_pids: list[int]) -> Figures:
    """Measures from now until `until` returns. `done` counts the finished jobs."""

    def sample() -> tuple[float, ...]:
        times = (sum(map(processes.processor_seconds, pids)) for pids in (client_pids, server_pids))
        return done(), time.monotonic(), *times

    before = sample()
    until()
    jobs, seconds, client, servers = (new - old for old, new in zip(before, sample(), strict=True))
    return Figures(jobs / seconds, client / jobs * 1e6, servers / jobs * 1e6)
