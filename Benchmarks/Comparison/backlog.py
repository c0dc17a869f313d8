"""The backlog: posts many jobs, kills and starts all nodes, drains the jobs, and lets the nodes rest."""

import argparse
import itertools
import os
import shutil
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

from . import machine
from .deadline import deadline
from .measuring import figures, run_load
from .processes import Stage, memory, processor_seconds, written_bytes
from .systems.base import DETAILS, System

#: The figures of a run; backlog_report.py describes them.
Figures = dict[str, Any]
#: A step counts as hanging if it takes this much longer than the timeout, for each job and for each byte of details.
SECONDS_PER_JOB, SECONDS_PER_BYTE = 1e-3, 5e-7


def within(lowest: int, highest: int) -> Callable[[str], int]:
    def number(word: str) -> int:
        if not lowest <= int(word) <= highest:
            raise argparse.ArgumentTypeError(f"must be from {lowest} to {highest}")
        return int(word)

    return number


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--details-bytes", type=within(32, 100_000), default=DETAILS, help="a job's details (%(default)s)")
    parser.add_argument("--timeout", type=within(1, 3600), default=120, help="seconds until a step is a hang (%(default)s)")
    group = parser.add_argument_group("the backlog")
    group.add_argument("--jobs", type=within(1, 10**9), default=200_000, help="its size (%(default)s)")
    group.add_argument("--rest", type=within(0, 3600), default=60, help="seconds from the drain to the end (%(default)s)")
    group.add_argument("--overlap", action="store_true", help="start the next run during the rest, which disturbs it a little")


class Usage(NamedTuple):
    """What the running servers have used since their start."""

    seconds: float
    written: int
    #: Of the largest node, in MiB.
    memory: float


def usage(stage: Stage) -> Usage:
    stage.check()
    pids = stage.all_pids()
    largest = max(memory(process.pid) for _, process in stage.servers)
    return Usage(sum(map(processor_seconds, pids)), sum(map(written_bytes, pids)), largest / 2**20)


def remove(stage: Stage) -> list[str]:
    """Returns the servers that had to be killed."""
    hanging = stage.stop()
    shutil.rmtree(stage.folder, ignore_errors=True)
    return hanging


class Runner:
    """Runs backlogs. Closing it ends the servers that still rest."""

    def __init__(self, options: argparse.Namespace, folder: Path) -> None:
        self._options, self._folder = options, folder
        self._numbers = itertools.count(1)
        self._resting = ThreadPoolExecutor(1024)
        self._closed = threading.Event()

    def __enter__(self) -> "Runner":
        return self

    def __exit__(self, *_: object) -> None:
        self._closed.set()
        self._resting.shutdown()

    def run(self, name: str, system: System, generator: str) -> Future[Figures]:
        """With --overlap, it returns after the drain, and the figures follow after the rest."""
        stage = Stage(self._folder / f"backlog-{next(self._numbers)}")
        try:
            found, drained = self._work(name, system, generator, stage)
            result = self._resting.submit(self._rest, stage, found, drained)
        except BaseException:
            remove(stage)
            raise
        if not self._options.overlap:
            result.result()
        return result

    def _work(self, name: str, system: System, generator: str, stage: Stage) -> tuple[Figures, Usage]:
        jobs, details = self._options.jobs, self._options.details_bytes
        allowed = self._options.timeout + jobs * (SECONDS_PER_JOB + details * SECONDS_PER_BYTE)

        def announce(step: str) -> None:
            pids = ",".join(str(process.pid) for _, process in stage.servers)
            print(f"==> {name}: {step}; pids {pids}", file=sys.stderr, flush=True)

        def load(address: object, step: str) -> Figures:
            announce(step)
            with deadline(allowed, f"the {step}"):
                printed, seconds = run_load([generator, str(address), step, str(jobs)], stage.folder, allowed)
            return figures(printed) | {"cpu": seconds}

        with deadline(self._options.timeout, "the start"):
            system.start_backlog(stage)
            address = system.address(stage)
        os.sync()
        empty, device_before, began = usage(stage), machine.device_bytes(stage.folder), time.monotonic()
        post = load(address, "post")
        full = usage(stage)
        stage.kill()
        restarted = time.monotonic()
        with deadline(allowed, "the restart"):
            system.restart(stage)
            announce("restart")
            address = system.address(stage)
        restart_seconds = sum(map(processor_seconds, stage.all_pids()))
        drain = load(address, "drain")
        drained = usage(stage)
        os.sync()
        device_after, stored = machine.device_bytes(stage.folder), jobs * details * system.nodes
        found = {
            "cpu_us": (full.seconds - empty.seconds + drained.seconds) * 1e6 / jobs,
            "post_cpu_us": (full.seconds - empty.seconds) * 1e6 / jobs,
            "restart_cpu_us": restart_seconds * 1e6 / jobs,
            "drain_cpu_us": (drained.seconds - restart_seconds) * 1e6 / jobs,
            "client_cpu_us": (post["cpu"] + drain["cpu"]) * 1e6 / jobs,
            "post_s": post["end"] - began,
            "restart_s": drain["first_job"] - restarted,
            "drain_s": drain["end"] - drain["first_job"],
            "full_mib": full.memory,
            "drained_mib": drained.memory,
            "written": (full.written - empty.written + drained.written) / stored,
            "retries": post["retries"] + drain["retries"],
        }
        if device_before is not None and device_after is not None:
            found["device_written"] = (device_after - device_before) / stored
        announce(f"rest, after {found['cpu_us']:,.0f} µs a job and a restart of {found['restart_s']:.2f} s")
        return found | {"drained_at": drain["end"]}, drained

    def _rest(self, stage: Stage, found: Figures, drained: Usage) -> Figures:
        try:
            self._closed.wait(found.pop("drained_at") + self._options.rest - time.monotonic())
            rested = usage(stage)
        finally:
            hanging = remove(stage)
        seconds = rested.seconds - drained.seconds
        return found | {"rested_mib": rested.memory, "rest_cpu_us": seconds * 1e6 / self._options.jobs, "killed": hanging}
