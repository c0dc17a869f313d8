from __future__ import annotations

import argparse
import logging
import sys
from typing import Any

from django.conf import settings
from django.core.management.base import BaseCommand, CommandError, CommandParser
from django.tasks import task_backends
from django.utils.module_loading import autodiscover_modules
from jobboard._app import App
from jobboard._worker import command, logs
from jobboard._worker.supervisor import INVALID, exit_code
from jobboard.django.backend import JobboardBackend
from jobboard.errors import JobboardError


class Command(BaseCommand):
    help = "Runs the tasks of a jobboard backend. Each queue is a board; the default is all of the backend's QUEUES."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--backend", default="default", help="the backend's key in TASKS (default: default)")
        command.add_arguments(parser)

    def handle(self, *args: Any, **options: Any) -> None:
        alias = options["backend"]
        if alias not in task_backends or not isinstance(backend := task_backends[alias], JobboardBackend):
            raise CommandError(f"TASKS[{alias!r}] must have the BACKEND jobboard.django.JobboardBackend", returncode=INVALID)

        def load() -> App:
            autodiscover_modules("tasks")
            return backend.app

        def set_up_logs() -> None:
            if not (log := logging.getLogger("jobboard")).hasHandlers():
                log.addHandler(handler := logs.handler())
                # Django's own handler prints the lines about tasks only if DEBUG is on.
                if not settings.DEBUG and not settings.LOGGING:
                    logging.getLogger("django.tasks").addHandler(handler)
                log.setLevel(logging.INFO if options["verbosity"] else logging.WARNING)

        # A program that uses call_command keeps its tasks in its own process.
        is_supervised = getattr(self, "_called_from_command_line", False) or options["processes"] > 1
        try:
            again = [sys.executable, *sys.orig_argv[1:]] if is_supervised else None
            status = command.work(load, set_up_logs, argparse.Namespace(**options), again)
        except JobboardError as error:
            raise CommandError(error, returncode=exit_code(error)) from None
        if status:
            sys.exit(status)
