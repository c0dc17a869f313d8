"""A worker process as its supervisor sees it. One thread looks after it from its start until its jobs are given back."""

from __future__ import annotations

import math
import os
import threading
import time
from dataclasses import dataclass
from typing import Any

from jobboard._client import Client
from jobboard._core import calls
from jobboard._core.calls import Request
from jobboard._core.endings import Abandon, Ending
from jobboard._worker import crashes, outcomes
from jobboard._worker.logs import log
from jobboard._worker.processes import Command, Process, anonymous_file
from jobboard._worker.shared_status import Access, Exit, SharedStatus, State
from jobboard.errors import JobboardError, SessionExpired
from jobboard.models import Claim

#: Seconds without a pulse from which a process counts as unresponsive.
_SILENCE = 2
#: Seconds that a process gets to exit after its work; and beyond the grace period, for its last reports.
_EXIT, _LAST_REPORTS = 2, 10


@dataclass(frozen=True)
class WorkerSettings:
    concurrency: int
    ttl: float
    grace: float


class SupervisedProcess:
    def __init__(self, command: Command, role: str, settings: WorkerSettings) -> None:
        file = anonymous_file()
        try:
            self.shared = SharedStatus(file, settings.concurrency)
            self.process = Process(command, role, file)
        finally:
            os.close(file)
        self._settings, self.started = settings, time.monotonic()
        #: The end of the grace period, once the worker is stopping.
        self.deadline = math.inf
        #: The supervisor wants it gone now, for this reason.
        self.eviction: str | None = None
        #: How it has ended, unless by its own decision or at the end of the grace period.
        self.cause: str | None = None
        self.had_runs = False
        #: Signals that the worker has passed on. One that ends the process is no task's fault.
        self.forwarded: set[int] = set()
        #: Fences that it runs, but that its session no longer holds.
        self._lost: set[int] = set()
        self._beat: threading.Thread | None = None
        self._next_beat = 0.0
        self._client: Client | None = None
        self.thread = threading.Thread(target=self._look_after, name="jobboard-supervisor", daemon=True)
        self.thread.start()

    def _look_after(self) -> None:
        shared, process, culprit = self.shared, self.process, None
        while process.status is None:
            if self._is_overdue():
                break
            if (cause := self.eviction or self._fault()) is not None:
                self.cause = cause
                culprit = self._culprit()
                break
            self._stand_in()
            time.sleep(0.05)
        else:
            is_intended = shared.exit != Exit.NONE or -process.status in self.forwarded
            if not is_intended and (shared.state != State.STARTING or process.status):
                self.cause = process.cause()
        process.kill(spare_detached=shared.exit == Exit.CLEAN)
        self.had_runs = bool(shared.runs())
        if self.cause is not None and shared.state != State.STARTING:
            stack, _, summary = self.cause.rpartition("\n")
            log.error("worker process %d has ended: %s%s", process.pid, summary, stack and f"\n{stack}")
        if shared.exit != Exit.CLEAN and (access := shared.access()) is not None:
            self._give_back(access, culprit)
        if self._client is not None:
            self._client.close()

    def _is_overdue(self) -> bool:
        shared, now = self.shared, time.monotonic()
        if shared.exit != Exit.NONE and shared.silence > (_EXIT if shared.exit == Exit.FORCED else max(self._settings.grace, 5)):
            return True
        is_deaf = shared.exit == Exit.NONE and shared.silence > _SILENCE
        return now > self.deadline + (0 if is_deaf else _LAST_REPORTS)

    def _fault(self) -> str | None:
        """A responsive process handles all of these itself."""
        shared, now = self.shared, time.monotonic()
        if shared.state == State.STARTING or shared.exit != Exit.NONE or shared.silence < _SILENCE:
            return None
        runs = shared.runs()
        if any(now > deadline + 1 for _, deadline, _ in runs):
            return "it was unresponsive when a task exceeded its timeout"
        if any(fence in self._lost for fence, _, _ in runs):
            return "it was unresponsive when a job was cancelled or lost its claim"
        if now > shared.expires and shared.silence > self._settings.ttl / 2:
            return "it was unresponsive until its session ended"
        return None

    def _culprit(self) -> tuple[int, str] | None:
        """A timeout is a task's own fault if no other ran in the process."""
        here = [(fence, deadline) for fence, deadline, is_here in self.shared.runs() if is_here]
        if len(here) != 1 or time.monotonic() < here[0][1] or self.shared.state == State.STUCK:
            return None
        return here[0][0], f"{self.process.stacks()}{outcomes.timeout_text(None)}"

    def _stand_in(self) -> None:
        """Sends the heartbeats of a process that is too busy for them, as long as it runs tasks."""
        shared, ttl, now = self.shared, self._settings.ttl, time.monotonic()
        interval = min(ttl / 4, 1)
        if now < self._next_beat or (self._beat is not None and self._beat.is_alive()):
            return
        if (
            (shared.silence > interval or shared.expires - now < ttl / 2)
            and shared.runs()
            and (access := shared.access()) is not None
        ):
            self._next_beat = now + interval
            self._beat = threading.Thread(target=self._send_beat, args=(access,), name="jobboard-heartbeat", daemon=True)
            self._beat.start()

    def _send_beat(self, access: Access) -> None:
        known, sent = {fence for fence, _, _ in self.shared.runs()}, time.monotonic()
        try:
            self._lost = known.difference(self._send(access, "PUT", self._settings.ttl / 4)["fences"])
            self.shared.vouch(access, sent + self._settings.ttl)
        except SessionExpired:
            self._lost = known
        except JobboardError as error:
            log.debug("can't send a heartbeat for process %d: %s", self.process.pid, error)

    def _connect(self, access: Access) -> Client:
        self._client = self._client or Client(access.urls, "default", **access.credentials)
        return self._client

    def _send(self, access: Access, method: str, timeout: float) -> Any:
        client = self._connect(access)
        request = Request(method, f"/v1/sessions/{access.token}")
        return client._transport.run(calls.send(client._cluster, request, timeout=timeout))

    def _give_back(self, access: Access, culprit: tuple[int, str] | None) -> None:
        """The process and its programs have ended. Closing its session returns all claims without a failure."""
        try:
            if self.cause is not None:
                if (held := self._send(access, "PUT", self._settings.ttl).get("claims")) is None:
                    # A node of 0.1.0 doesn't name them. They count as lost when the session expires.
                    return
                claims = [Claim(each["board"], each["uuid"], access.who, each["fence"]) for each in held]
                self._mark(self._connect(access), claims, self.cause, culprit)
            self._send(access, "DELETE", 10)
        except SessionExpired:
            pass
        except JobboardError as error:
            log.warning("the jobs of process %d return when its session expires: %s", self.process.pid, error)

    def _mark(self, client: Client, claims: list[Claim], cause: str, culprit: tuple[int, str] | None) -> None:
        here = {fence for fence, _, is_here in self.shared.runs() if is_here}
        # Without a run, the crash may have come from reading a job.
        suspects = [claim for claim in claims if claim.fence in here] if here or self.eviction else claims
        for claim in suspects:
            if culprit is not None and claim.fence == culprit[0]:
                log.error("job %s failed:\n%s", claim.uuid, culprit[1])
                ending: Ending = Abandon(claim, failure=culprit[1])
            else:
                log.warning("job %s was in that process, and will run alone", claim.uuid)
                ending = crashes.marked(client, crashes.Crashed(claim, cause, is_guilty=False))
            client.finish([ending])
