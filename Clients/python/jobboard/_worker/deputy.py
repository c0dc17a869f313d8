"""The requests that a supervisor makes in the session of a worker process that is busy or has ended."""

from __future__ import annotations

import time
from collections.abc import Collection
from contextlib import suppress
from typing import Any

from jobboard._client import Client
from jobboard._core import calls, failure_texts
from jobboard._core.endings import Abandon
from jobboard._worker import crashes, outcomes, workflows
from jobboard._worker.blame import Snapshot, Verdict
from jobboard._worker.logs import log
from jobboard._worker.shared_status import Access, SharedStatus
from jobboard.errors import JobboardError, SessionExpired
from jobboard.models import Claim

#: Seconds for reporting the end of killed runs. A worker that is stopping must not wait long for a slow cluster.
_WIND_UPS = 2


class Deputy:
    def __init__(self, status: SharedStatus, pid: int, ttl: float) -> None:
        self._status, self._pid, self._ttl = status, pid, ttl
        #: The fences of running jobs that its last heartbeat lacked.
        self.lost: Collection[int] = ()
        self._client: Client | None = None

    def beat(self, access: Access, running: list[int]) -> None:
        sent = time.monotonic()
        try:
            self.lost = set(running).difference(self._request(access, "PUT", self._ttl / 4)["fences"])
            self._status.vouch(access, sent + self._ttl)
        except SessionExpired:
            self.lost = running
        except JobboardError as error:
            log.debug("can't send a heartbeat for process %d: %s", self._pid, error)

    def clean_up(self, access: Access, verdict: Verdict, last: Snapshot, stacks: str) -> None:
        """After an end that was not clean. `stacks`: where the culprit stood, if there is one."""
        try:
            with suppress(SessionExpired):
                self._abandon_jobs(access, verdict, last, stacks + outcomes.timeout_text(None))
            client = self._connect(access).using(timeout=_WIND_UPS)
            unended = [Claim(board, uuid, access.who, fence) for board, uuid, fence in self._status.unended()]
            workflows.WindUps(client, unended).send(time.monotonic() + _WIND_UPS)
        except JobboardError as error:
            log.warning("the jobs of process %d return when its session expires: %s", self._pid, error)

    def close(self) -> None:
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
