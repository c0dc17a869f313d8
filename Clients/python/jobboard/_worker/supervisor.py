"""Keeps worker processes running. It runs no task, so nothing that tasks do can harm it."""

from __future__ import annotations

import atexit
import os
import pickle
import select
import signal
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING, NoReturn

from jobboard._worker import logs, processes
from jobboard._worker.blame import Exit, Snapshot, State, Verdict
from jobboard._worker.logs import log
from jobboard._worker.pool import Pool
from jobboard._worker.processes import FIRST, REPLACEMENT, Command, Process
from jobboard._worker.settings import WorkerSettings
from jobboard._worker.shared_status import SharedStatus

if TYPE_CHECKING:
    from jobboard._worker.deputy import Deputy

#: Seconds for which the first processes have the processor to themselves. With a short `ttl`, a deputy may be needed sooner.
_HEAD_START = 2


def _deputy_class() -> type[Deputy]:
    """It needs most of the package, which takes as long to import as a worker process does to start."""
    from jobboard._worker.deputy import Deputy

    return Deputy


class SupervisedProcess:
    """A worker process as its supervisor sees it. Whatever may take a while happens in a thread."""

    def __init__(self, command: Command, settings: WorkerSettings, is_replacement: bool) -> None:
        file = processes.anonymous_file()
        try:
            self._status = SharedStatus(file)
            self.process = Process(command, REPLACEMENT if is_replacement else FIRST, file)
        finally:
            os.close(file)
        self.send, self.order, self._ttl = self.process.send, self._status.order, settings.ttl
        self._beat: threading.Thread | None = None
        self._ending: threading.Thread | None = None
        self._deputy: Deputy | None = None

    def _deputize(self) -> Deputy:
        kind = _deputy_class()
        self._deputy = self._deputy or kind(self._status, self.process.pid, self._ttl)
        return self._deputy

    def look(self) -> Snapshot:
        is_gone, code = self._ending is not None and not self._ending.is_alive(), self.process.status
        death = "" if code is None or self._ending else self.process.cause()
        lost = () if self._deputy is None else self._deputy.lost
        return replace(self._status.read(), code=code, death=death, lost=lost, is_gone=is_gone)

    def stand_in(self, running: list[int]) -> None:
        """Sends a heartbeat for a process that is too busy for it."""
        if not (self._beat and self._beat.is_alive()) and (access := self._status.access()) is not None:
            beat = self._deputize().beat
            self._beat = threading.Thread(target=beat, args=(access, running), name="jobboard-heartbeat", daemon=True)
            self._beat.start()

    def end(self, verdict: Verdict) -> None:
        """Ends the process and its programs, and only then abandons its jobs."""
        self._ending = threading.Thread(target=self._end, args=(verdict,), name="jobboard-supervisor", daemon=True)
        self._ending.start()

    def _end(self, verdict: Verdict) -> None:
        process, seen = self.process, self._status.read()
        stacks = "" if verdict.culprit is None else process.stacks()
        if seen.exit == Exit.CLEAN and seen.state == State.SERVING and process.status is not None:
            if process.leaves_programs():
                log.warning("worker process %d has left programs running; with isolated=True, they would end", process.pid)
            process.close()
        else:
            process.send(signal.SIGKILL)
            process.kill(min(self._ttl / 4, 2), spare_detached=seen.exit == Exit.CLEAN)
        last = self._status.read()
        if verdict.cause is not None and last.state != State.STARTING:
            stack, _, summary = verdict.cause.rpartition("\n")
            log.error("worker process %d has ended: %s%s", process.pid, summary, stack and f"\n{stack}")
        if last.exit != Exit.CLEAN and (access := self._status.access()) is not None:
            self._deputize().clean_up(access, verdict, last, stacks)
        if self._deputy is not None:
            self._deputy.close()


def supervise(command: Command, settings: WorkerSettings, on_early_failure: Callable[[], None] | None = None) -> int:
    """Tells a `Pool` what happens, and carries out what it decides. Returns the exit code."""
    pool, (received, receiving) = Pool(settings), os.pipe()
    children: dict[int, SupervisedProcess] = {}
    # The app may handle these. Under nohup, one stays ignored.
    passed_on = [each for each in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2) if signal.getsignal(each) != signal.SIG_IGN]
    for number in (signal.SIGTERM, signal.SIGINT, *passed_on):
        signal.signal(number, lambda number, _: os.write(receiving, bytes([number])))
    head_start = time.monotonic() + min(_HEAD_START, settings.ttl / 16)
    while not pool.is_over:
        signals = os.read(received, 64) if select.select([received], [], [], 0.05)[0] else b""
        # In this order, a pause of this process is not taken for another's silence.
        now, snapshots = time.monotonic(), {key: child.look() for key, child in children.items()}
        for name, key, argument in pool.step(snapshots, signals, now):
            if name != "start":
                getattr(children[key], name)(argument)
                continue
            try:
                children[key] = SupervisedProcess(command, settings, is_replacement=argument)
            except OSError as error:
                log.error("can't start a worker process: %s", error)
        children = {key: child for key, child in children.items() if key not in snapshots or not snapshots[key].is_gone}
        if now >= head_start:
            # Later on, memory may be short, or an upgrade may have replaced the package's files.
            _deputy_class()
        # The first process of a container inherits the programs that tasks leave behind.
        with suppress(ChildProcessError):
            while os.getpid() == 1 and (found := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)) is not None:
                if any(child.process.pid == found.si_pid for child in children.values()):
                    break
                os.waitpid(found.si_pid, 0)
    if pool.has_failed_early and on_early_failure is not None:
        # It starts over, so a stop must not be left in the pipe.
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, signal.SIG_DFL)
        if not select.select([received], [], [], 0)[0]:
            on_early_failure()
    return pool.exit_code


def supervise_afresh(command: Command, settings: WorkerSettings) -> NoReturn:
    """Replaces this process's program, which frees the ports, locks and threads of an app that it has imported."""
    atexit._run_exitfuncs()
    sys.stdout.flush()
    for descriptor in processes.inheritable() - command.descriptors:
        os.set_inheritable(descriptor, False)
    os.set_inheritable(file := processes.anonymous_file(), True)
    os.pwrite(file, pickle.dumps((command, settings)), 0)
    # The original arguments are for `ps`.
    arguments = [sys.executable, "-m", __name__, str(file), *command.arguments[1:]]
    os.execve(sys.executable, arguments, os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)})


if __name__ == "__main__":
    logs.configure("info", is_asked_for=False)
    with open(int(sys.argv[1]), "rb") as given:
        arguments = pickle.load(given)
    sys.exit(supervise(*arguments))
