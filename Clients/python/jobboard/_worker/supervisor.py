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
from collections.abc import Callable, Collection
from contextlib import suppress
from dataclasses import replace
from typing import Any, NoReturn

from jobboard._client import Client
from jobboard._core import calls, failure_texts
from jobboard._core.endings import Abandon
from jobboard._worker import crashes, logs, outcomes, processes, workflows
from jobboard._worker.actions import WorkerSettings
from jobboard._worker.blame import Exit, Snapshot, State, Verdict
from jobboard._worker.logs import log
from jobboard._worker.pool import Pool
from jobboard._worker.processes import FIRST, REPLACEMENT, Command, Process
from jobboard._worker.shared_status import Access, SharedStatus
from jobboard.errors import JobboardError, SessionExpired
from jobboard.models import Claim

#: Seconds for reporting the end of killed runs. A worker that is stopping must not wait long for a slow cluster.
_WIND_UPS = 2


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
        self._lost: Collection[int] = ()
        self._beat: threading.Thread | None = None
        self._ending: threading.Thread | None = None
        self._client: Client | None = None

    def look(self) -> Snapshot:
        is_gone, code = self._ending is not None and not self._ending.is_alive(), self.process.status
        death = "" if code is None or self._ending else self.process.cause()
        return replace(self._status.read(), code=code, death=death, lost=self._lost, is_gone=is_gone)

    def stand_in(self, running: list[int]) -> None:
        """Sends a heartbeat for a process that is too busy for it."""
        if not (self._beat and self._beat.is_alive()) and (access := self._status.access()) is not None:
            self._beat = threading.Thread(target=self._send_beat, args=(access, running), name="jobboard-heartbeat", daemon=True)
            self._beat.start()

    def _send_beat(self, access: Access, running: list[int]) -> None:
        sent = time.monotonic()
        try:
            self._lost = set(running).difference(self._request(access, "PUT", self._ttl / 4)["fences"])
            self._status.vouch(access, sent + self._ttl)
        except SessionExpired:
            self._lost = running
        except JobboardError as error:
            log.debug("can't send a heartbeat for process %d: %s", self.process.pid, error)

    def end(self, verdict: Verdict) -> None:
        """Ends the process and its programs, and only then abandons its jobs."""
        self._ending = threading.Thread(target=self._end, args=(verdict,), name="jobboard-supervisor", daemon=True)
        self._ending.start()

    def _end(self, verdict: Verdict) -> None:
        process, seen = self.process, self._status.read()
        failure = "" if verdict.culprit is None else process.stacks() + outcomes.timeout_text(None)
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
        try:
            if last.exit != Exit.CLEAN and (access := self._status.access()) is not None:
                with suppress(SessionExpired):
                    self._abandon_jobs(access, verdict, last, failure)
                client = self._connect(access).using(timeout=_WIND_UPS)
                workflows.WindUps(client, self._status.unended(access.who)).send(time.monotonic() + _WIND_UPS)
        except JobboardError as error:
            log.warning("the jobs of process %d return when its session expires: %s", process.pid, error)
        if self._client is not None:
            self._client.close()

    def _abandon_jobs(self, access: Access, verdict: Verdict, last: Snapshot, failure: str) -> None:
        """Closing the session returns all claims without a failure."""
        if verdict.cause is not None:
            owned = self._request(access, "PUT", self._ttl)["claims"]
            client = self._connect(access)
            claims = {each["fence"]: Claim(each["board"], each["uuid"], access.who, each["fence"]) for each in owned}
            for claim in map(claims.__getitem__, verdict.suspects(last, claims)):
                if claim.fence == verdict.culprit:
                    log.error("job %s failed:\n%s", claim.uuid, failure)
                    client.finish([Abandon(claim, failure=failure_texts.of_stack(failure))])
                else:
                    log.warning("job %s was in that process, and will run alone, unless it has at_most_once", claim.uuid)
                    client.finish([crashes.marked(client, crashes.Crashed(claim, verdict.cause, is_guilty=False))])
        self._request(access, "DELETE", 10)

    def _connect(self, access: Access) -> Client:
        self._client = self._client or Client(access.urls, "default", **access.credentials)
        return self._client

    def _request(self, access: Access, method: str, timeout: float) -> Any:
        client, request = self._connect(access), calls.Request(method, f"/v1/sessions/{access.token}")
        return client._transport.run(calls.send(client._cluster, request, timeout=timeout))


def supervise(command: Command, settings: WorkerSettings, on_early_failure: Callable[[], None] | None = None) -> int:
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
                log.error("can't start a worker process: %s", error)
        children = {key: child for key, child in children.items() if key not in snapshots or not snapshots[key].is_gone}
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
