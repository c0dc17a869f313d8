"""TaskFlow's job boards: the rate of whole jobs, and how long a dead process keeps its job."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

import servers
from Comparison import processes
from nodes import wait_for
from taskflow import exceptions
from taskflow.jobs import backends

#: The session's time to live, or the claim's expiry.
TTL = 10
_CONFS: dict[str, dict[str, Any]] = {
    "jobboard": {"ttl": TTL},
    # The check of its version needs a command that these servers don't allow.
    "zookeeper": {"hosts": servers.ZOOKEEPER_HOSTS, "timeout": TTL, "check_compatible": False},
    "redis": {"host": "127.0.0.1", "port": servers.REDIS_PORT},
}


def _open(server: str) -> Any:
    return backends.backend("benchmark", {"board": server, **_CONFS[server]})


def _once_known(call: Callable[..., object], job: Any, **options: Any) -> None:
    """The ZooKeeper backend can forget a new job until its next notification arrives."""
    for _ in range(1000):
        with suppress(exceptions.NotFound):
            call(job, "worker", **options)
            return
        time.sleep(0.001)
    raise RuntimeError(f"{job} is gone")


def _claim(server: str, board: Any, job: Any) -> None:
    # Without an expiry, a claim on Redis never ends.
    _once_known(board.claim, job, **({"expiry": TTL} if server == "redis" else {}))


@dataclass
class Board:
    title: str
    server: str

    def rate(self, stage: processes.Stage, threads: int) -> servers.Figures:
        counts, stop = [0] * threads, threading.Event()

        def cycle(thread: int) -> None:
            while not stop.is_set():
                job = board.post("job", details={"number": counts[thread]})
                _claim(self.server, board, job)
                _once_known(board.consume, job)
                counts[thread] += 1

        with _open(self.server) as board, ThreadPoolExecutor(threads) as pool:
            cycles = pool.map(cycle, range(threads))
            try:
                time.sleep(1)
                figures = servers.measure(lambda: sum(counts), lambda: time.sleep(4), [os.getpid()], stage.all_pids())
            finally:
                stop.set()
            list(cycles)
        return figures

    def recovery(self) -> float:
        """Seconds from SIGKILL, right after a claim, until another process has claimed the job."""
        with _open(self.server) as board:
            job = board.post("job")
            if subprocess.run([sys.executable, __file__, self.server, job.uuid]).returncode != -signal.SIGKILL:
                raise RuntimeError("the first owner did not claim the job")
            began = time.monotonic()

            def claims() -> bool:
                try:
                    board.claim(job, "successor")
                except exceptions.UnclaimableJob:
                    return False
                return True

            wait_for(claims, "the job was not released")
            return time.monotonic() - began


ALL = [Board("jobboard, 3 nodes", "jobboard"), Board("ZooKeeper, 3 nodes", "zookeeper"), Board("Redis, 1 node", "redis")]

if __name__ == "__main__":
    with _open(sys.argv[1]) as first:
        _claim(sys.argv[1], first, next(job for job in first.iterjobs(ensure_fresh=True) if job.uuid == sys.argv[2]))
        os.kill(os.getpid(), signal.SIGKILL)
