"""The command `jobboard-worker`: a supervisor, and the processes that run an app's tasks.

Stopping a task:
- An isolated task gets `SystemExit`, or is cancelled if it is a coroutine, and its programs get SIGTERM. Whatever still runs 5 s
  later is killed.
- After a timeout, a thread has 1 s to return and a coroutine 5 s. After a cancel or a lost claim, both have `--grace`, or the
  rest of their time limit if that is shorter. Meanwhile their process doesn't start the same job again.
- An `on_trash` job must not start beside the work that it undoes. So a timeout beside a thread of a job that has one, or in a
  child below such a job, is reported when the task returns, but after 60 s at most. If `max_run` comes first, that is the
  failure.
- If the task hasn't returned by then, a new process takes over, and the old one is killed once its other tasks finish.
- Cancelling a coroutine doesn't end its programs. The worker logs a warning for each one that `asyncio` has started.
- A task that consumes, abandons or trashes its own job is not stopped for that.
- A task that holds the GIL, or computes under gevent or eventlet, blocks its whole process. The process keeps its claims, but is
  killed if one of its jobs times out, or `--grace` after one is cancelled.
- If a coroutine blocks the event loop until another one times out, both run again isolated.

Crashed and replaced processes:
- When a process crashes, its isolated tasks are killed with it, without cleanup.
- A job that has lost two claims, as when it gets its whole container killed, runs as the only job in all of the worker's
  processes. Such jobs together hold others back for at most 24 s, and then run beside them for at least a minute.
- Once one of them has lost half of its `max_lost_claims`, each gets its own turn, and the worker logs a warning. Other jobs are
  held back for up to a minute before it starts, and a minute after; each lost claim beyond the second doubles both. They also go
  on if a task waits for a result.
- If importing the app binds a port or takes a lock, isolated tasks fail, and a replacement waits for the old process to end.
- Four replaced processes may be finishing their tasks at once, or `--processes` if that is more. Beyond that, the oldest with a
  stuck task is killed, and its other jobs run again isolated. If none is stuck, the replacement waits.
- Programs that a task leaves running survive a worker that stops with no task left, which logs a warning. They end with a process
  that is isolated, replaced for a limit or a fault, or killed. One started with `start_new_session=True` survives unless its
  process crashes or is killed by the worker, and always on macOS.

Unix signals:
- After SIGTERM or Ctrl-C, tasks that outlast `--grace` are killed, isolated ones after up to 5 s for their cleanup.
- SIGHUP, SIGUSR1 and SIGUSR2 are passed to the worker processes. Unless your app handles the signal, the worker ends at once.
- SIGKILL to the supervisor ends all processes.
- SIGTERM to a single worker process replaces only that process. But with `--processes 1`, a task that signals its own process
  with `os.kill` or `signal.raise_signal` stops the whole worker, unless it has installed a handler.
- A signal to a task's process group, as from `os.killpg(0, SIGTERM)`, ends the programs of all tasks in its process. The worker
  goes on, and replaces the process unless it is isolated. A `KeyboardInterrupt` from a task replaces its process too.

Prefetch:
- Without `--prefetch`, a process claims up to 120 extra jobs while tasks take less time than a request. It abandons any that
  haven't started within 50 ms, and stops claiming ahead when it gets a job whose group has a limit.
- A claim that is abandoned unstarted doesn't count, so the job's first run sees `claims == 1`. It does count if the process
  crashes.
- Either way, the claim frees a key that has `key_until="claimed"`, and becomes a lost claim if the machine fails.

Refused tokens and certificates:
- If the cluster refuses its token, a worker lets its running tasks finish and exits with code 6.
- If no node has an acceptable certificate, a starting worker exits with code 5, while a running one keeps trying.
- Replaced files are read again. But a pipe, as in `--token-file <(command)`, is read once and kept in memory for all processes.
"""

from __future__ import annotations

import argparse
import functools
import importlib
import os
import sys
from collections.abc import Sequence
from typing import NoReturn

import jobboard
from jobboard._core.security import without_tokens
from jobboard._core.visible import visible
from jobboard._worker import command, logs
from jobboard._worker.pool import INVALID
from jobboard.errors import InvalidArgument, JobboardError


class _Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        self.exit(INVALID, f"jobboard-worker: {without_tokens(message)}; see --help\n")


def _parser() -> argparse.ArgumentParser:
    parser = _Parser(
        prog="jobboard-worker",
        description="Runs the tasks of a jobboard.App.",
        epilog="SIGTERM or Ctrl-C lets running tasks finish. A second Ctrl-C returns their jobs to the board at once.",
    )
    parser.add_argument("app", metavar="MODULE[:APP]", help="where the app is, such as tasks:app")
    parser.add_argument("--url", help="the nodes, separated by commas (default: the app's, JOBBOARD_URL or 127.0.0.1:7301)")
    command.add_arguments(parser)
    levels = ["debug", "info", "warning", "error"]
    parser.add_argument("--log-level", type=str.lower, choices=levels, default="info", help="what to log, also for tasks")
    parser.add_argument("--version", action="version", version=jobboard.__version__)
    return parser


def _load(target: str) -> jobboard.App:
    name, _, attribute = target.partition(":")
    name = os.path.normpath(name).removesuffix(".py").replace(os.sep, ".")
    if not all(name.split(".")):
        raise InvalidArgument(f"{target!r} is not a module in the current folder; write it like tasks:app")
    sys.path.insert(0, os.getcwd())
    try:
        module = importlib.import_module(name)
    except ModuleNotFoundError as error:
        # A module that the app itself lacks deserves its traceback.
        if not f"{name}.".startswith(f"{error.name}."):
            raise
        raise InvalidArgument(f"no module named {name!r} is installed or in {os.getcwd()}") from None
    apps = {key: value for key, value in vars(module).items() if isinstance(value, jobboard.App)}
    if not attribute and len({id(app) for app in apps.values()}) == 1:
        return next(iter(apps.values()))
    if attribute not in apps:
        advice = f"use {' or '.join(f'{name}:{key}' for key in apps)}" if apps else f"{name} has none"
        raise InvalidArgument(f"{target} does not name one jobboard.App; {advice}")
    return apps[attribute]


def main(arguments: Sequence[str] | None = None) -> int:
    # Children start as this process did, so that interpreter options and gevent's patching apply to them too.
    again = sys.orig_argv[1:] if arguments is None else ["-m", "jobboard", *arguments]
    parser = _parser()
    options = parser.parse_args(arguments)
    has_level = parser.parse_args(arguments, argparse.Namespace(log_level=None)).log_level is not None
    if options.url is not None:
        # Also for other clients that the tasks create.
        os.environ["JOBBOARD_URL"] = options.url

    def load() -> jobboard.App:
        app = _load(options.app)
        if options.url is not None:
            app._urls, app._client = options.url, None
        if not app.tasks and type(app) is jobboard.App:
            raise InvalidArgument(f"{options.app} has no tasks; import the modules that define them")
        return app

    # A program that calls this function keeps its tasks in its own process.
    is_supervised = arguments is None or options.processes > 1
    try:
        set_up_logs = functools.partial(logs.configure, options.log_level, has_level)
        return command.work(load, set_up_logs, options, [sys.executable, *again] if is_supervised else None)
    except JobboardError as error:
        print(f"jobboard-worker: {visible(without_tokens(str(error)))}", file=sys.stderr)
        return command.exit_code(error)
    except KeyboardInterrupt:
        return 130
