"""Keeps worker processes running. It runs no task and doesn't import the app, so nothing that tasks do can harm it."""

from __future__ import annotations

import math
import os
import signal
import time
from contextlib import suppress

from jobboard._core.calls import DENIED, TRANSIENT, backoff
from jobboard._worker.child import FIRST, REPLACEMENT
from jobboard._worker.logs import log
from jobboard._worker.processes import Command
from jobboard._worker.shared_status import Exit, State
from jobboard._worker.supervised_process import SupervisedProcess, WorkerSettings
from jobboard.errors import JobboardError

#: The exit codes of a worker that has stopped deliberately, as `jobboard` has them.
INVALID, UNAVAILABLE, NO_ACCESS = 2, 5, 6


def exit_code(error: JobboardError) -> int:
    return NO_ACCESS if isinstance(error, DENIED) else UNAVAILABLE if isinstance(error, TRANSIENT) else INVALID


class Supervisor:
    def __init__(self, command: Command, count: int, settings: WorkerSettings, *, until_idle: bool) -> None:
        self._command, self._count, self._settings, self._until_idle = command, count, settings, until_idle
        self._children: list[SupervisedProcess] = []
        #: Processes beyond `count` that may be finishing their last jobs.
        self._most_draining = max(count, 4)
        #: Fewer than `count` once some have found the boards idle.
        self._wanted = count
        #: By the monotonic clock: when jobs last came back from a process, and the earliest time for the next start.
        self._last_return = self._next_start = 0.0
        self._crashes = self._interrupts = self._status = 0
        self._has_loaded = self._has_served = False
        self._deadline = math.inf

    def run(self) -> int:
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, self._stop)
        # The app may handle these. Under nohup, one stays ignored.
        for number in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2):
            if signal.getsignal(number) != signal.SIG_IGN:
                signal.signal(number, self._forward)
        while self._children or (self._wanted and self._deadline == math.inf):
            for child in list(self._children):
                has_ended = not child.thread.is_alive()
                self._has_loaded |= child.shared.state != State.STARTING
                self._has_served = self._has_served or child.shared.expires > 0
                if has_ended:
                    self._children.remove(child)
                    self._ended(child)
            if self._deadline == math.inf and time.monotonic() >= self._next_start:
                self._replenish()
            if os.getpid() == 1:
                self._reap_orphans()
            time.sleep(0.05)
        return self._status

    def _stop(self, number: int, _: object = None) -> None:
        # SIGTERM can arrive twice, from a service manager and from a wrapper.
        self._interrupts += number == signal.SIGINT
        self._deadline = min(self._deadline, time.monotonic() + (0 if self._interrupts > 1 else self._settings.grace))
        for child in list(self._children):
            child.deadline = self._deadline
            child.process.send(number)

    def _forward(self, number: int, _: object) -> None:
        for child in list(self._children):
            if child.shared.state != State.STARTING:
                child.forwarded.add(number)
                child.process.send(number)

    def _replenish(self) -> None:
        draining = [child for child in self._children if child.shared.state >= State.RETIRED]
        # One goes first, so that a mistake in the app or the options is reported once.
        if len(self._children) - len(draining) >= (self._wanted if self._has_loaded else 1):
            return
        if len(draining) > self._most_draining:
            stuck = [child for child in draining if child.shared.state == State.STUCK]
            if stuck and not any(child.eviction or child.shared.exit for child in draining):
                stuck[0].eviction = "it had a stuck task, and too many processes were waiting for their last jobs"
            return
        try:
            self._children.append(SupervisedProcess(self._command, REPLACEMENT if self._has_served else FIRST, self._settings))
        except OSError as error:
            log.error("can't start a worker process: %s", error)
            self._pause()
        if self._deadline != math.inf:
            self._stop(signal.SIGTERM)

    def _ended(self, child: SupervisedProcess) -> None:
        status, shared = child.process.status or 0, child.shared
        if self._deadline != math.inf:
            return
        if not self._has_loaded or -status in child.forwarded or (shared.exit and status in (INVALID, UNAVAILABLE, NO_ACCESS)):
            if status < 0 and not self._has_loaded:
                log.error("the app could not be loaded: %s", child.cause)
            self._status = status if status >= 0 else 128 - status
            self._stop(signal.SIGTERM)
        elif shared.state == State.STARTING:
            log.error("a new worker process could not start: %s", child.cause or "it exited")
            self._pause()
        elif shared.exit != Exit.CLEAN or shared.state != State.SERVING or status:
            self._wanted, self._last_return = self._count, time.monotonic()
            # A crash among runs is theirs, and they run alone from now on.
            if (child.cause is not None and not child.had_runs) or (shared.exit == Exit.CLEAN and status > 0):
                self._pause()
        elif self._until_idle and child.started > self._last_return:
            self._wanted -= 1

    def _pause(self) -> None:
        now = time.monotonic()
        self._crashes = self._crashes + 1 if now - self._next_start < 60 else 1
        self._next_start = now + backoff(self._crashes + 2, longest=10)

    def _reap_orphans(self) -> None:
        """The first process of a container inherits the programs that tasks leave behind."""
        with suppress(ChildProcessError):
            while (found := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)) is not None:
                if any(child.process.pid == found.si_pid for child in self._children):
                    return
                os.waitpid(found.si_pid, 0)
