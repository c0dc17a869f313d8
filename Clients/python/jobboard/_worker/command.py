"""What `jobboard-worker` and Django's `jobboard_worker` have in common."""

from __future__ import annotations

import argparse
import dataclasses
import math
import os
import re
import signal
import subprocess
import sys
import time
from argparse import Namespace
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from jobboard._core import durations, running
from jobboard._core.security import CA_VARIABLE, TOKEN_VARIABLE, _load_authorities, _load_token
from jobboard._core.visible import visible
from jobboard._worker import logs, processes, supervisor
from jobboard._worker.pool import INVALID, NO_ACCESS, UNAVAILABLE
from jobboard._worker.processes import Command
from jobboard._worker.settings import DEFAULT_GRACE, UNSET, WorkerSettings, grace_seconds
from jobboard._worker.shared_status import SharedStatus
from jobboard._worker.signals import handling_stops, share_own_stops
from jobboard.errors import InvalidArgument, JobboardError

# A supervisor starts its processes before it has imported the client, so what needs that is imported where it is used.
if TYPE_CHECKING:
    from jobboard._app import App


def exit_code(error: JobboardError) -> int:
    from jobboard._core.calls import DENIED, TRANSIENT

    return NO_ACCESS if isinstance(error, DENIED) else UNAVAILABLE if isinstance(error, TRANSIENT) else INVALID


def duration(text: str) -> float:
    try:
        return durations.parse(text)
    except InvalidArgument as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def _size(text: str) -> float:
    match = re.fullmatch(r"\s*(\d+\.?\d*|\.\d+)\s*([kmgt])(?:i|b|ib)?\s*", text.lower(), re.ASCII)
    if not match or not float(match[1]):
        raise argparse.ArgumentTypeError(f"{text!r} is not a size; write it like 500M or 2G")
    return float(match[1]) * (1024 << 10 * "kmgt".index(match[2]))


def _count(text: str, maximum: float = math.inf) -> int:
    if not text.isdecimal() or not 1 <= int(text) <= maximum:
        bounds = "a number of at least 1" if maximum == math.inf else f"between 1 and {maximum}"
        raise argparse.ArgumentTypeError(f"must be {bounds}, not {text!r}")
    return int(text)


def _boards(text: str) -> list[tuple[str, int]]:
    matches = [re.fullmatch(r"([\w.-]{1,128})(?::(\d+))?", item.strip(), re.ASCII) for item in text.split(",")]
    boards = [(match[1], int(match[2] or 1)) for match in matches if match]
    if len(boards) < len(matches) or not all(1 <= weight <= 1000 for _, weight in boards):
        raise argparse.ArgumentTypeError(f"{text!r} is not a board with an optional weight of 1 to 1000, like mail:3")
    return boards


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    serves = "a board to serve; can be repeated. Higher weights go first more often (default: those of the app and its tasks)"
    add("--board", action="extend", type=_boards, metavar="BOARD[:WEIGHT]", help=serves)
    add("--in-order", action="store_true", help="take jobs from a --board only while the earlier ones have none ready")
    add("--concurrency", type=int, default=8, metavar="N", help="tasks at a time in each process (default: 8)")
    ahead = "jobs to claim beyond those (default: some while tasks are very short)"
    add("--prefetch", type=int, default=UNSET, metavar="N", help=ahead)
    replaced = "worker processes; one that dies is replaced (default: 1)"
    add("--processes", type=lambda text: _count(text, 256), default=1, metavar="N", help=replaced)
    add("--max-jobs-per-process", type=_count, metavar="N", help="replace a process after this many jobs")
    add("--max-memory", type=_size, metavar="SIZE", help="replace a process that uses more after a job, such as 500M")
    owner = "the owner of its claims; must have the token's prefix (default: the token's prefix, host name and process id)"
    add("--who", metavar="NAME", help=owner)
    add("--ttl", type=duration, default=30, metavar="TIME", help="how long a dead worker keeps its jobs (default: 30s)")
    grace = "time for tasks to finish after SIGTERM (default: JOBBOARD_WORK_DRAIN, or 30s)"
    add("--grace", type=duration, default=DEFAULT_GRACE, metavar="TIME", help=grace)
    idle = "exit when there has been no job for this long, or with code 5 if the cluster is unreachable"
    add("--until-idle", type=duration, metavar="TIME", help=idle)
    add("--tls-ca", metavar="FILE", help=f"the cluster's certificate authority (default: the app's, or {CA_VARIABLE})")
    add("--token-file", metavar="FILE", help=f"a file with the worker's token (default: the app's, or {TOKEN_VARIABLE})")
    checks = "run no job, but list the jobs that this code would hold or break, and exit with 1 if there are any"
    add("--check", action="store_true", help=f"{checks}. It writes nothing and runs no step, but the code between steps does run")
    source = "like --check, for the jobs in a file with the output of 'jobboard list --with-steps -o json'"
    add("--check-file", metavar="FILE", help=source)


def _export_credentials(options: Namespace, has_children: bool) -> None:
    """For the worker's processes, and for other clients and programs that the tasks start, perhaps in another folder."""
    for given, variable, load in (
        (options.tls_ca, CA_VARIABLE, _load_authorities),
        (options.token_file, TOKEN_VARIABLE, _load_token),
    ):
        if given is not None:
            os.environ[variable] = given and os.path.abspath(given)
        if has_children and ((path := Path(os.environ.get(variable, ""))).is_fifo() or path.is_char_device()):
            # A pipe can be read only once. The copy has no name, so only this process and its children can open it.
            os.set_inheritable(copy := processes.anonymous_file(), True)
            os.pwrite(copy, load(str(path)).encode(), 0)
            os.environ[variable] = f"/dev/fd/{copy}"
            processes.inherited().add(copy)


def _prefer_credentials(options: Namespace, app: App) -> None:
    if options.tls_ca is not None:
        app._credentials, app._client = dataclasses.replace(app._credentials, tls_ca=None), None
    if options.token_file is not None:
        app._credentials, app._client = dataclasses.replace(app._credentials, token=None, token_file=None), None


def _check(load: Callable[[], App], set_up_logs: Callable[[], None], options: Namespace) -> int:
    """Prints the jobs that the app would hold or break, and returns the exit code."""
    from jobboard._worker.check import find_misfits
    from jobboard._worker.worker import Worker

    _export_credentials(options, has_children=False)
    logs.name_jobs()
    app = load()
    set_up_logs()
    _prefer_credentials(options, app)
    # A task's threads may lack its context.
    running.stray_writes = []
    try:
        worker = Worker(app, _weights(options.board) if options.board else None)
        misfits, count = find_misfits(app, list(worker._boards), options.check_file)
    finally:
        running.stray_writes = None
    for misfit in misfits:
        print(visible(f"{misfit.uuid} {misfit.name}: {misfit.reason}"), flush=True)
    print(f"checked {count} {'job' if count == 1 else 'jobs'}", file=sys.stderr)
    return 1 if misfits else 0


def work(
    load: Callable[[], App],
    set_up_logs: Callable[[], None],
    options: Namespace,
    again: Sequence[str] | None,
    supervise: Callable[[Command, WorkerSettings], int] = supervisor.supervise,
) -> int:
    """Runs the worker, and returns its exit code. `load` imports the app; only processes that run tasks call it.

    `again`: the command line that leads here in another process. Without one, the tasks run in this process.
    """
    if options.check or options.check_file is not None:
        return _check(load, set_up_logs, options)
    if (role := processes.role()) is None:
        _export_credentials(options, again is not None and os.name == "posix")
    command = Command(again or (), os.getcwd(), dict(os.environ), processes.inherited())
    quota, memory = options.max_jobs_per_process or math.inf, options.max_memory or math.inf
    times = options.ttl, grace_seconds(options.grace), options.until_idle
    settings = WorkerSettings(options.concurrency, *times, processes=options.processes, quota=quota, memory=memory)
    logs.name_jobs()
    if role is None and again is not None and (os.name == "posix" or options.processes > 1):
        set_up_logs()
        if os.name != "posix":
            return _restart_plainly([*again, "--processes=1"], options.processes)
        return supervise(command, settings)
    # Before the app, which may patch the standard library or shadow its modules.
    from jobboard._worker import isolation
    from jobboard._worker.child import Supervision
    from jobboard._worker.worker import Worker

    if role is not None and options.processes == 1:
        share_own_stops(role.supervisor)
    if role is not None and role.name == processes.FIRST:
        # Whatever fails from here on is not for something that the supervisor holds.
        SharedStatus(role.channel).pulse()
    logs.show_prints_at_once()
    app = load()
    if role is not None:
        processes.end_with_parent(role.parent)
    set_up_logs()
    _prefer_credentials(options, app)
    if role is not None and role.name == isolation.ROLE:
        isolation.serve(app, role)
        return 0
    worker = Worker(
        app,
        _in_order(options) if options.in_order else _weights(options.board) if options.board else None,
        in_order=options.in_order,
        concurrency=options.concurrency,
        prefetch=options.prefetch,
        who=options.who,
        ttl=options.ttl,
        grace=options.grace,
        until_idle=options.until_idle,
    )
    interrupts = 0

    def stop(number: int, _: object) -> None:
        nonlocal interrupts
        # SIGTERM can arrive twice, from systemd and from the parent.
        interrupts += number == signal.SIGINT
        worker.stop(now=interrupts > 1)

    with handling_stops(stop):
        if role is not None:
            worker._supervision = Supervision(role, command, settings)
        elif min(quota, memory) != math.inf:
            raise InvalidArgument("--max-jobs-per-process and --max-memory need a supervisor, which this worker can't have")
        worker.run()
    return 0


def _in_order(options: Namespace) -> list[str]:
    if not options.board or any(weight != 1 for _, weight in options.board):
        raise InvalidArgument("--in-order needs boards without weights, the most urgent first, like --board urgent,bulk")
    return [board for board, _ in options.board]


def _weights(boards: list[tuple[str, int]]) -> dict[str, int]:
    weights = dict(boards)
    for board, weight in boards:
        if weight != weights[board]:
            logs.log.warning("--board names %s twice; its weight is %d", board, weights[board])
    return weights


def _restart_plainly(command: Sequence[str], count: int) -> int:
    """Windows lacks what supervision needs."""
    from concurrent.futures import ThreadPoolExecutor

    def keep(_: int) -> int:
        while (status := subprocess.call(command)) not in (0, INVALID, UNAVAILABLE, NO_ACCESS):
            logs.log.error("a worker process ended with exit code %d; starting another", status)
            time.sleep(1)
        return status

    # The console sends Ctrl-C to the children too.
    signal.signal(signal.SIGINT, lambda *_: None)
    with ThreadPoolExecutor(count) as threads:
        return max(threads.map(keep, range(count)))
