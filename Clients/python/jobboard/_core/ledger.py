from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from jobboard.models import Claim, Job

_MAX_DISOWNED = 10_000


class Ledger:
    """The claims of one session at the server, as the client knows them."""

    def __init__(self, token: str, expires: float) -> None:
        self.token = token
        #: By the monotonic clock: the time to live after the last answered heartbeat was sent.
        self.expires = expires
        #: The same for the heartbeats of a supervisor, which sends them while this process can't.
        self.vouched: Callable[[], float] = lambda: 0
        self._lock = threading.Lock()
        self._jobs: dict[int | None, Job] = {}
        #: Fences that their owner is ending, so a heartbeat that lacks them shows no loss.
        self._ending: set[int | None] = set()
        #: Fences that the last heartbeat named and that no answer has brought.
        self._unknown: set[int] = set()
        #: Fences that were abandoned for that reason, oldest first. Their answer may still arrive.
        self._disowned: dict[int, None] = {}
        #: The highest fence whose ending has failed. A stray above it has never reached its caller.
        self.last_doubted = 0
        self._has_ended = False
        #: One item for each call that may bring claims.
        self.claimers: set[object] = set()

    @contextmanager
    def claiming(self) -> Iterator[None]:
        """Around a request that may claim, and the `add` of its jobs."""
        self.claimers.add(call := object())
        try:
            yield
        finally:
            self.claimers.discard(call)

    @property
    def is_live(self) -> bool:
        if (now := time.monotonic()) >= self.expires:
            self.expires = max(self.expires, self.vouched())
        return not self._has_ended and now < self.expires

    def holds(self, claim: Claim | Job) -> bool:
        job = self._jobs.get(claim.fence)
        return job is not None and job.uuid == claim.uuid and self.is_live

    def add(self, jobs: Iterable[Job]) -> list[Job]:
        """Records the answer to a claim. Returns the jobs that may be worked on."""
        with self._lock:
            kept = [job for job in jobs if not job.gone and job.fence not in self._disowned] if self.is_live else []
            self._jobs.update({job.fence: job for job in kept})
            return kept

    def start_ending(self, claims: Iterable[Claim | Job]) -> None:
        with self._lock:
            for claim in claims:
                job = self._jobs.get(claim.fence)
                if job is claim or (job is not None and (job.uuid, job.owner) == (claim.uuid, claim.owner)):
                    self._ending.add(claim.fence)

    def doubt(self, claims: Iterable[Claim | Job]) -> None:
        with self._lock:
            self.last_doubted = max([self.last_doubted, *(claim.fence or 0 for claim in claims if claim.fence in self._ending)])

    def stop_ending(self, claims: Iterable[Claim | Job], kept: set[int | None]) -> None:
        with self._lock:
            fences = self._ending.intersection([claim.fence for claim in claims])
            self._ending -= fences
            for fence in fences - kept:
                self._jobs.pop(fence, None)

    def fences(self) -> set[int | None]:
        with self._lock:
            return set(self._jobs)

    def take_lost(self, known: set[int | None], heartbeat: Mapping[str, Any]) -> list[Job]:
        """`known`: the fences from before the heartbeat was sent. The heartbeat may be older than any other claim."""
        with self._lock:
            missing = known.difference(heartbeat["fences"], self._ending)
            return [self._jobs.pop(fence) for fence in missing if fence in self._jobs]

    def unknown(self, heartbeat: Mapping[str, Any]) -> list[Mapping[str, Any]]:
        return [claim for claim in heartbeat.get("claims", ()) if claim["fence"] not in self._jobs]

    def take_strays(self, heartbeat: Mapping[str, Any], *, is_certain: bool = False) -> list[Mapping[str, Any]]:
        """The claims to abandon because their answer was lost. Unless that `is_certain`, it takes two heartbeats."""
        with self._lock:
            unknown = self.unknown(heartbeat)
            # One whose ending has failed may be ended again.
            certain_above = self.last_doubted if is_certain else math.inf
            strays = [claim for claim in unknown if claim["fence"] > certain_above or claim["fence"] in self._unknown]
            self._unknown = {claim["fence"] for claim in unknown}
            self._disowned.update((claim["fence"], None) for claim in strays)
            while len(self._disowned) > _MAX_DISOWNED:
                del self._disowned[next(iter(self._disowned))]
            return strays

    def end(self) -> list[Job]:
        """Returns the jobs that are lost with the session."""
        with self._lock:
            self._has_ended = True
            lost, self._jobs = list(self._jobs.values()), {}
            return lost
