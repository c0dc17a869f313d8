"""How many jobs a worker may claim."""

from __future__ import annotations

import math
import time

from jobboard._client import Client
from jobboard.errors import JobboardError
from jobboard.models import GroupPolicy, Job

#: Seconds that a board's policies are remembered, and that nothing is claimed ahead after a job that must not wait.
_MEMORY = 10


class Slots:
    """A slot is free, reserved by a claim in flight, or taken by a job until its ending is being reported.

    The caller holds the worker's lock. `quota`: how many jobs may be claimed in all.
    """

    def __init__(self, concurrency: int, prefetch: int, quota: float) -> None:
        self._concurrency, self.prefetch, self._quota = concurrency, prefetch, quota
        self.taken = 0
        self._reserved = 0
        self._prefetch_from = 0.0

    @property
    def free(self) -> int:
        ahead = self.prefetch if self.prefetch and time.monotonic() >= self._prefetch_from else 0
        return int(max(min(self._concurrency + ahead - self.taken, self._quota) - self._reserved, 0))

    @property
    def is_spent(self) -> bool:
        return self._quota <= 0

    @property
    def is_empty(self) -> bool:
        return not self.taken and not self._reserved

    def reserve(self, most: float = math.inf) -> int:
        count = int(min(self.free, most))
        self._reserved += count
        return count

    def fill(self, reserved: int, claimed: int) -> None:
        self._reserved -= reserved
        self.taken += claimed
        self._quota -= claimed

    def pause_prefetch(self) -> None:
        self._prefetch_from = time.monotonic() + _MEMORY


class Rates:
    """Knows the jobs whose group has a rate. The rate spaces their claims, so each must start when it is claimed."""

    def __init__(self, client: Client) -> None:
        self._client = client
        #: By board: until when they count, and the policies. None if they can't be read, as without the role read.
        self._known: dict[str, tuple[float, list[GroupPolicy] | None]] = {}

    def applies(self, job: Job) -> bool:
        if (group := job.group) is None:
            return False
        until, policies = self._known.get(job.board, (0, None))
        if time.monotonic() >= until:
            try:
                policies = self._client.using(board=job.board, timeout=1).group_policies()
            except JobboardError:
                policies = None
            self._known[job.board] = time.monotonic() + _MEMORY, policies
        return policies is None or any(policy.rates and _matches(policy.pattern, group) for policy in policies)


def _matches(pattern: str, group: str) -> bool:
    return group.startswith(pattern[:-1]) if pattern.endswith("*") else group == pattern
