"""Each library's own worker command empties a queue of jobs that do nothing."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable
from dataclasses import dataclass, field

import jobboard
import redis
import servers
from Comparison import processes
from nodes import wait_for

_redis = redis.Redis(port=servers.REDIS_PORT)


def _fill_jobboard(count: int, name: str = "nothing") -> Callable[[], int]:
    from tasks_jobboard import app

    client = jobboard.Client(board="default")
    for _ in range(count // 1000):
        client.post_many(app.tasks[name].job(number=number) for number in range(1000))
    return client.count


def _fill_rq(count: int) -> Callable[[], int]:
    import rq

    queue = rq.Queue(connection=_redis)
    queue.enqueue_many([queue.prepare_data("builtins.int", (number,)) for number in range(count)])
    return lambda: len(queue)


def _fill_dramatiq(count: int) -> Callable[[], int]:
    from tasks_dramatiq import nothing

    for number in range(count):
        nothing.send(number=number)
    return lambda: int(_redis.hlen("dramatiq:default.msgs"))


def _fill_celery(count: int) -> Callable[[], int]:
    from tasks_celery import nothing

    for number in range(count):
        nothing.delay(number=number)
    return lambda: int(_redis.llen("celery"))


def _fill_bullmq(count: int) -> Callable[[], int]:
    from tasks_bullmq import QUEUE, fill

    asyncio.run(fill(count))
    return lambda: count - int(_redis.zcard(f"bull:{QUEUE}:completed"))


def _fill_list(count: int) -> Callable[[], int]:
    _redis.rpush("jobs", *(f'{{"number": {number}}}' for number in range(count)))
    return lambda: int(_redis.llen("jobs"))


_LOOP = f"""
import json, redis
server = redis.Redis(port={servers.REDIS_PORT})
while True:
    job = server.blmove("jobs", "running", 0)
    json.loads(job)
    server.lrem("running", 1, job)
"""


@dataclass
class Worker:
    title: str
    server: str
    fill: Callable[[int], Callable[[], int]]
    jobs: int
    command: list[str]
    prefetch: int = 0
    variables: dict[str, str] = field(default_factory=dict)
    program: str = sys.executable

    def run(self, stage: processes.Stage) -> servers.Figures:
        server_pids = stage.all_pids()
        left = self.fill(self.jobs)
        variables = servers.environment(self.server, stage) | {"dramatiq_queue_prefetch": str(self.prefetch)} | self.variables
        worker = stage.spawn("worker", [self.program, *self.command], env=variables)

        def until(share: float) -> None:
            def is_reached() -> bool:
                stage.check()
                return left() <= share * self.jobs

            wait_for(is_reached, f"{self.title} did not finish", 300)

        # The first and last tenth are left out: the worker starts, and its threads run dry.
        until(0.9)
        return servers.measure(lambda: -left(), lambda: until(0.1), processes.tree(worker.pid), server_pids)


_OURS = ["-m", "jobboard", "tasks_jobboard"]
_DRAMATIQ = ["-m", "dramatiq", "tasks_dramatiq", "--processes", "1", "--threads", "8"]
CELERY = ["-m", "celery", "-A", "tasks_celery", "worker", "--concurrency", "8", "--without-mingle", "--without-gossip"]
_RQ = ["--url", f"redis://127.0.0.1:{servers.REDIS_PORT}", "--worker-class", "rq.worker.SimpleWorker", "--quiet"]
DEFAULT = Worker("jobboard, 8 threads (default)", "jobboard", _fill_jobboard, 20_000, _OURS)
# The default worker runs 8 jobs and holds up to 128. BullMQ has one setting for both.
BULLMQ = [
    Worker(f"BullMQ, concurrency {number}", "redis", _fill_bullmq, 3000, ["-m", "tasks_bullmq", str(number)])
    for number in (8, 128)
]
ALL = [
    DEFAULT,
    Worker("jobboard 0.2.0, 8 threads (default)", "released", _fill_jobboard, 8000, _OURS),
    Worker("jobboard, 8 isolated processes", "jobboard", lambda count: _fill_jobboard(count, "alone"), 10_000, _OURS),
    Worker("Celery, 8 prefork processes", "redis", _fill_celery, 3000, CELERY),
    Worker("jobboard, 8 threads, --prefetch 0", "jobboard", _fill_jobboard, 8000, [*_OURS, "--prefetch", "0"]),
    Worker("jobboard, 8 threads, 64 claimed", "jobboard", _fill_jobboard, 30_000, [*_OURS, "--prefetch", "56"]),
    Worker("dramatiq, 8 threads, 16 fetched (default)", "redis", _fill_dramatiq, 8000, _DRAMATIQ),
    Worker("dramatiq, 8 threads, 64 fetched", "redis", _fill_dramatiq, 8000, _DRAMATIQ, prefetch=64),
    *BULLMQ,
    Worker("rq, 1 process, no forks", "redis", _fill_rq, 600, ["-m", "rq.cli", "worker", *_RQ]),
    Worker("rq, 8 processes, no forks", "redis", _fill_rq, 1500, ["-m", "rq.cli", "worker-pool", "-n", "8", *_RQ]),
    Worker("a plain redis-py loop", "redis", _fill_list, 6000, ["-c", _LOOP]),
]
