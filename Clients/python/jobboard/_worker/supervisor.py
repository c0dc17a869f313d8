"""Keeps several worker processes running. They start as new programs, since forking is unsafe after importing an app."""

from __future__ import annotations

import os
import signal
import subprocess
import time
from collections.abc import Sequence

from jobboard._core.calls import DENIED, TRANSIENT, backoff
from jobboard._worker.run import log
from jobboard.errors import JobboardError

#: Tells a child that it is one, and of which process.
PARENT_VARIABLE = "JOBBOARD_WORKER_PARENT"
#: The exit codes of a worker that has stopped deliberately, as `jobboard` has them.
INVALID, UNAVAILABLE, NO_ACCESS = 2, 5, 6


def exit_code(error: JobboardError) -> int:
    return NO_ACCESS if isinstance(error, DENIED) else UNAVAILABLE if isinstance(error, TRANSIENT) else INVALID


def supervise(command: Sequence[str], count: int, *, until_idle: bool) -> int:
    is_stopping, status, crashes, last_crash = False, 0, 0, 0.0
    children: list[subprocess.Popen[bytes]] = []

    def start() -> subprocess.Popen[bytes]:
        # In its own session, so that Ctrl-C reaches it only once, through this process.
        environment = {**os.environ, PARENT_VARIABLE: str(os.getpid())}
        return subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, start_new_session=True)

    def stop(number: int, _: object = None) -> None:
        nonlocal is_stopping
        is_stopping = True
        for child in list(children):
            child.send_signal(number)

    starts = [0.0] * count
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, stop)
    while children or (starts and not is_stopping):
        now = time.monotonic()
        while starts and starts[0] <= now and not is_stopping:
            starts.pop(0)
            children.append(start())
            if is_stopping:
                stop(signal.SIGTERM)
        for child in [child for child in children if child.poll() is not None]:
            children.remove(child)
            if child.returncode in (INVALID, UNAVAILABLE, NO_ACCESS):
                status = child.returncode
                stop(signal.SIGTERM)
            elif (child.returncode or not until_idle) and not is_stopping:
                crashes, last_crash = crashes + 1 if now - last_crash < 60 else 1, now
                how = f"signal {-child.returncode}" if child.returncode < 0 else f"exit code {child.returncode}"
                log.error("worker process %d ended with %s; starting another", child.pid, how)
                starts.append(now + backoff(crashes + 2, longest=10))
        time.sleep(0.05)
    return status
