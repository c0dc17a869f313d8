"""Keeps worker processes running. It runs no task and doesn't import the app, so nothing that tasks do can harm it."""

from __future__ import annotations

import atexit
import os
import pickle
import select
import signal
import sys
import time
from contextlib import suppress
from typing import NoReturn

from jobboard._worker import logs, processes
from jobboard._worker.pool import Pool, WorkerSettings
from jobboard._worker.processes import Command
from jobboard._worker.supervised_process import SupervisedProcess


def supervise(command: Command, settings: WorkerSettings) -> int:
    """Tells a `Pool` what happens, and carries out what it decides. Returns the exit code."""
    pool, (received, receiving) = Pool(settings), os.pipe()
    children: dict[int, SupervisedProcess] = {}
    # The app may handle these. Under nohup, one stays ignored.
    passed_on = [each for each in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2) if signal.getsignal(each) != signal.SIG_IGN]
    for number in (signal.SIGTERM, signal.SIGINT, *passed_on):
        signal.signal(number, lambda number, _: os.write(receiving, bytes([number])))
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
                logs.log.error("can't start a worker process: %s", error)
        children = {key: child for key, child in children.items() if key not in snapshots or not snapshots[key].is_gone}
        # The first process of a container inherits the programs that tasks leave behind.
        with suppress(ChildProcessError):
            while os.getpid() == 1 and (found := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)) is not None:
                if any(child.process.pid == found.si_pid for child in children.values()):
                    break
                os.waitpid(found.si_pid, 0)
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
