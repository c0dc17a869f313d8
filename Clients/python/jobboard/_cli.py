"""The command `jobboard-worker`."""

from __future__ import annotations

import argparse
import functools
import importlib
import os
import sys
from collections.abc import Sequence
from typing import NoReturn

import jobboard
from jobboard._app import App
from jobboard._core.security import without_tokens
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


def _load(target: str) -> App:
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
    apps = {key: value for key, value in vars(module).items() if isinstance(value, App)}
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

    def load() -> App:
        app = _load(options.app)
        if options.url is not None:
            app._urls, app._client = options.url, None
        if not app.tasks and type(app) is App:
            raise InvalidArgument(f"{options.app} has no tasks; import the modules that define them")
        return app

    # A program that calls this function keeps its tasks in its own process.
    is_supervised = arguments is None or options.processes > 1
    try:
        set_up_logs = functools.partial(logs.configure, options.log_level, has_level)
        return command.work(load, set_up_logs, options, [sys.executable, *again] if is_supervised else None, afresh=False)
    except JobboardError as error:
        print(f"jobboard-worker: {without_tokens(str(error))}", file=sys.stderr)
        return command.exit_code(error)
    except KeyboardInterrupt:
        return 130
