from __future__ import annotations

import argparse
import io
import logging
import sys
from typing import Any, NoReturn

from django.conf import settings
from django.core.management.base import BaseCommand, CommandError, CommandParser, OutputWrapper
from django.db import connections
from django.tasks import task_backends
from django.utils.module_loading import autodiscover_modules
from jobboard._app import App
from jobboard._core.visible import make_visible, visible
from jobboard._worker import command, logs, processes, supervisor
from jobboard._worker.pool import INVALID
from jobboard._worker.settings import WorkerSettings
from jobboard.django._startup import early_threads, taken_resource
from jobboard.django.backend import JobboardBackend
from jobboard.errors import JobboardError


class Command(BaseCommand):
    """Works like `jobboard-worker`, for the backend whose key in `TASKS` is `--backend`.

    It imports tasks only from installed apps and the package of your settings. Configure its logs with Django's `LOGGING`.

    The supervisor sets up Django too, so `AppConfig.ready` runs an extra time. With `call_command` and one process, there is no
    supervisor.

    That startup may take what a worker process needs: it listens on a socket, holds a file lock (seen only on Linux), starts a
    thread or registers an `atexit` handler in an app, or fails the second time. The supervisor then logs a warning, runs the
    `atexit` handlers, and goes on without Django, so it reports crashes on standard error. `--keep-django` prevents that.

    A daemon thread that the settings or an import have started runs in the supervisor too, and is named on standard error. With
    `--drop-django`, the supervisor always goes on without Django, and so without such threads.
    """

    help = "Runs the tasks of a jobboard backend. Each queue is a board; the default is all of the backend's QUEUES."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--backend", default="default", help="the backend's key in TASKS (default: default)")
        keep = "keep Django and LOGGING in the supervisor, even if the startup holds a port, lock or thread"
        drop = "run the supervisor without Django, and without any thread that the startup has started"
        choice = parser.add_mutually_exclusive_group()
        choice.add_argument("--keep-django", action="store_true", help=keep)
        choice.add_argument("--drop-django", action="store_true", help=drop)
        command.add_arguments(parser)

    def check(self, *args: Any, **kwargs: Any) -> None:
        """The supervisor has printed the warnings. Its children still run the checks, since those import the URLconf."""
        stderr = self.stderr
        if processes.role() is not None:
            self.stderr = OutputWrapper(io.StringIO())
        try:
            super().check(*args, **kwargs)
        finally:
            self.stderr = stderr

    def handle(self, *args: Any, **options: Any) -> None:
        alias = options["backend"]
        if alias not in task_backends or not isinstance(backend := task_backends[alias], JobboardBackend):
            raise CommandError(f"TASKS[{alias!r}] must have the BACKEND jobboard.django.JobboardBackend", returncode=INVALID)

        def load() -> App:
            autodiscover_modules("tasks")
            return backend.app

        def set_up_logs() -> None:
            # Django logs a task's last failure itself.
            logging.getLogger("django.tasks").addFilter(make_visible)
            if (log := logging.getLogger("jobboard")).hasHandlers():
                return
            level = "INFO" if options["verbosity"] else "WARNING"
            if settings.LOGGING:
                log.addHandler(logs.handler())
                log.setLevel(level)
                return
            logs.configure(level, is_asked_for=False)
            # With DEBUG, Django's own handler would print its records a second time.
            for handler in [each for each in logging.getLogger("django").handlers if each.name == "console"]:
                logging.getLogger("django").removeHandler(handler)

        # A program that uses call_command keeps its tasks in its own process.
        is_command = getattr(self, "_called_from_command_line", False)
        again = _command_line() if is_command or options["processes"] > 1 else None
        if again is not None:
            # The startup may have opened them, and this thread has no more use for them.
            connections.close_all()
        supervise = _supervise if is_command and not options["keep_django"] else supervisor.supervise
        if is_command and options["drop_django"]:
            supervise = supervisor.supervise_afresh
        try:
            status = command.work(load, set_up_logs, argparse.Namespace(**options), again, supervise)
        except JobboardError as error:
            raise CommandError(visible(str(error)), returncode=command.exit_code(error)) from None
        if status:
            sys.exit(status)


def _supervise(again: processes.Command, worker_settings: WorkerSettings, /) -> int:
    def drop_django(reason: str) -> NoReturn:
        effect = "runs the atexit handlers now and reports crashes on standard error; --keep-django prevents that"
        logs.log.warning("Django's startup %s, so the supervisor %s", reason, effect)
        supervisor.supervise_afresh(again, worker_settings)

    if (resource := taken_resource()) is not None:
        drop_django(f"holds {resource}")
    if threads := early_threads():
        advice = "--drop-django ends them there, and --keep-django only ends this warning"
        print(f"jobboard: these threads run in the supervisor too: {', '.join(threads)}; {advice}", file=sys.stderr)
    return supervisor.supervise(again, worker_settings, lambda: drop_django("fails in a second process"))


def _command_line() -> list[str]:
    """With the full path of manage.py, since the settings may have changed the working directory."""
    line, main = [sys.executable, *sys.orig_argv[1:]], sys.modules["__main__"]
    if main.__spec__ is None and (script := getattr(main, "__file__", None)) and sys.argv[0] in line[1:]:
        line[line.index(sys.argv[0], 1)] = script
    return line
