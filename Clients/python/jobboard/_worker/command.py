"""What `jobboard-worker` and Django's `jobboard_worker` have in common."""

from __future__ import annotations

import argparse
import dataclasses
import os
import re
import signal
import threading
import time
from collections.abc import Sequence

from jobboard._app import App
from jobboard._core.security import CA_VARIABLE, TOKEN_VARIABLE
from jobboard._worker.signals import handling_stops
from jobboard._worker.supervisor import PARENT_VARIABLE, supervise
from jobboard._worker.worker import Worker

LOG_FORMAT = "%(asctime)s %(levelname)s %(name)s: %(message)s"
_UNITS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86_400}


def duration(text: str) -> float:
    if not (match := re.fullmatch(r"\s*(\d+\.?\d*|\.\d+)\s*(ms|s|m|h|d)?\s*", text.lower())):
        raise argparse.ArgumentTypeError(f"{text!r} is not a duration; write it like 500ms, 30s or 5m")
    return float(match[1]) * _UNITS[match[2] or "s"]


def _boards(text: str) -> list[tuple[str, int]]:
    matches = [re.fullmatch(r"([\w.-]{1,128})(?::(\d+))?", item.strip(), re.ASCII) for item in text.split(",")]
    boards = [(match[1], int(match[2] or 1)) for match in matches if match]
    if len(boards) < len(matches) or not all(1 <= weight <= 1000 for _, weight in boards):
        raise argparse.ArgumentTypeError(f"{text!r} is not a board with an optional weight of 1 to 1000, like mail:3")
    return boards


def _processes(text: str) -> int:
    if not text.isdecimal() or not 1 <= int(text) <= 256:
        raise argparse.ArgumentTypeError(f"must be between 1 and 256, not {text!r}")
    return int(text)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--board", action="extend", type=_boards, metavar="BOARD[:WEIGHT]", help="a board to serve; can be repeated")
    add("--concurrency", type=int, default=8, metavar="N", help="tasks at a time in each process (default: 8)")
    add("--prefetch", type=int, default=0, metavar="N", help="jobs to claim beyond those, for short tasks (default: 0)")
    add("--processes", type=_processes, default=1, metavar="N", help="worker processes; one that dies is replaced (default: 1)")
    add("--who", metavar="NAME", help="the owner of its claims (default: the token's prefix, host name and process id)")
    add("--ttl", type=duration, default=30, metavar="TIME", help="how long a dead worker keeps its jobs (default: 30s)")
    add("--grace", type=duration, default=30, metavar="TIME", help="time for tasks to finish after SIGTERM (default: 30s)")
    add("--until-idle", type=duration, metavar="TIME", help="exit when there has been no job for this long")
    add("--tls-ca", metavar="FILE", help=f"the cluster's certificate authority (default: the app's, or {CA_VARIABLE})")
    add("--token-file", metavar="FILE", help=f"a file with the worker's token (default: the app's, or {TOKEN_VARIABLE})")


def export_credentials(options: argparse.Namespace) -> None:
    """For other clients and programs that the tasks start, perhaps in another folder."""
    for option, variable in (("tls_ca", CA_VARIABLE), ("token_file", TOKEN_VARIABLE)):
        if (path := getattr(options, option)) is not None:
            os.environ[variable] = path and os.path.abspath(path)


def work(app: App, options: argparse.Namespace, command: Sequence[str]) -> int:
    """Runs a worker, or several processes of `command`. Returns the exit code. Call `export_credentials` first."""
    if options.tls_ca is not None:
        app._credentials, app._client = dataclasses.replace(app._credentials, tls_ca=None), None
    if options.token_file is not None:
        app._credentials, app._client = dataclasses.replace(app._credentials, token=None, token_file=None), None
    worker = Worker(
        app,
        dict(options.board) if options.board else None,
        concurrency=options.concurrency,
        prefetch=options.prefetch,
        who=options.who,
        ttl=options.ttl,
        grace=options.grace,
        until_idle=options.until_idle,
    )
    parent = os.environ.pop(PARENT_VARIABLE, None)
    if options.processes > 1 and parent is None:
        return supervise(command, options.processes, until_idle=options.until_idle is not None)
    if parent is not None:
        threading.Thread(target=_stop_with_parent, args=(worker, int(parent)), daemon=True).start()
    interrupts = 0

    def stop(number: int, _: object) -> None:
        nonlocal interrupts
        # SIGTERM can arrive twice, from systemd and from the parent.
        interrupts += number == signal.SIGINT
        worker.stop(now=interrupts > 1)

    with handling_stops(stop):
        worker.run()
    return 0


def _stop_with_parent(worker: Worker, parent: int) -> None:
    while os.getppid() == parent:
        time.sleep(0.5)
    worker.stop()
