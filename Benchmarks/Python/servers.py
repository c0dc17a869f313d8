"""The servers under test, and what a run costs them."""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from Comparison import builds, machine, processes, tools
from Comparison.systems import jobboard, redis, zookeeper
from nodes import Failure

RELEASE = "b73c27d2"
REDIS_PORT = redis.PORT + 1
ZOOKEEPER_HOSTS = ",".join(f"127.0.0.1:{zookeeper.PORT + node}" for node in (1, 2, 3))


@contextmanager
def exit_on_failure(command: str, *errors: type[Exception]) -> Iterator[None]:
    """Ends a benchmark with one line instead of a traceback."""
    expected: tuple[type[Exception], ...] = (Failure, OSError, subprocess.SubprocessError, *errors)
    try:
        yield
    except expected as error:
        sys.exit(f"{command}: {error}")
    except KeyboardInterrupt:
        sys.exit(130)


def install(kinds: Iterable[str]) -> None:
    packages = {"redis": redis.Redis.packages, "zookeeper": zookeeper.ZooKeeper.packages, "rabbitmq": ("rabbitmq-server",)}
    tools.install([package for kind in kinds for package in packages.get(kind, ())], partial(print, file=sys.stderr))


def hardware() -> str:
    host = machine.look(tempfile.gettempdir())
    return f"{host['cores']} cores of {host['processor']}; a sync takes {host['sync_p50_us']} µs on {host['file_system']}."


def start_jobboard(stage: processes.Stage, program: str | None = None) -> jobboard.Jobboard:
    system = jobboard.Jobboard(program or os.environ["JOBBOARD"])
    system.start(stage)
    # For clients in this process and its children.
    os.environ["JOBBOARD_URL"] = ",".join(map(system.cluster.url, system.cluster.nodes))
    return system


def _start(kind: str, stage: processes.Stage, program: str | None) -> None:
    if kind == "redis":
        redis.RedisSingle().start(stage)
    elif kind == "zookeeper":
        ensemble = zookeeper.ZooKeeper()
        ensemble.build(stage.folder)
        ensemble.start(stage)
    else:
        released = os.environ.get("JOBBOARD_RELEASED") if kind == "released" else None
        start_jobboard(stage, program or released)


@contextmanager
def empty_stage() -> Iterator[processes.Stage]:
    with tempfile.TemporaryDirectory(prefix="jobboard-python-") as folder:
        stage = processes.Stage(f"{folder}/stage")
        try:
            yield stage
        finally:
            stage.stop()


@contextmanager
def running(kind: str, program: str | None = None) -> Iterator[processes.Stage]:
    """`program` replaces the jobboard that the environment names."""
    with empty_stage() as stage:
        _start(kind, stage, program)
        yield stage


def package_of(commit: str, folder: Path) -> dict[str, str]:
    """Unpacks a commit's Python package. Returns the variables with which a process imports it."""
    builds.unpack(commit, folder, "Clients/python")
    return {"PYTHONPATH": os.pathsep.join([f"{folder}/Clients/python", os.environ["PYTHONPATH"]])}


def environment(kind: str, stage: processes.Stage) -> dict[str, str]:
    """For a client's process. With the kind "released", it imports the Python package of 0.2.0."""
    return os.environ | (package_of(RELEASE, stage.folder) if kind == "released" else {})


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
    if jobs <= 0:
        raise Failure("no job was finished during the measurement; make it longer")
    return Figures(jobs / seconds, client / jobs * 1e6, servers / jobs * 1e6)
