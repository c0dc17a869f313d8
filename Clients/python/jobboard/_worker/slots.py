"""How many jobs a worker may claim."""

from __future__ import annotations

import time

from jobboard._client import Client
from jobboard._worker.crashes import most_lost_claims
from jobboard._worker.lead import Lead
from jobboard.errors import JobboardError
from jobboard.models import GroupPolicy, Job

#: Seconds that a board's policies are remembered, and that nothing is claimed ahead after a job that must not wait.
_MEMORY = 10


class Slots:
    """A slot is free, reserved by a claim in flight, or taken by a job until its ending is being reported.

    The caller holds the worker's lock. `quota`: how many jobs may be claimed in all. `lead`: replaces `prefetch`.
    """

    def __init__(self, concurrency: int, prefetch: int, quota: float, lead: Lead | None) -> None:
        self._concurrency, self.prefetch, self._quota = concurrency, prefetch, quota
        self._lead = lead
        self.taken = 0
        self._reserved = 0
        self._prefetch_from = 0.0

    @property
    def free(self) -> int:
        return self._room(self.prefetch if self.prefetch and time.monotonic() >= self._prefetch_from else 0)

    def _room(self, ahead: int) -> int:
        return int(max(min(self._concurrency + ahead - self.taken, self._quota) - self._reserved, 0))

    @property
    def is_ahead(self) -> bool:
        return self.taken + self._reserved > self._concurrency

    @property
    def is_spent(self) -> bool:
        return self._quota <= 0

    @property
    def is_empty(self) -> bool:
        return not self.taken and not self._reserved

    def reserve(self) -> int:
        """For a claim that may wait. It has no lead, since nothing is known about the jobs that end its wait."""
        self._reserved += (count := self.free)
        return count

    def replace(self, ended: int) -> int:
        """Frees the slots of jobs that are being reported, and reserves for the claim in the same request."""
        self.taken -= ended
        count = self._room(self._lead.size) if self._lead and self._lead.size else min(self.free, ended)
        self._reserved += count
        return count

    def fill(self, reserved: int, claimed: int) -> None:
        self._reserved -= reserved
        self.taken += claimed
        self._quota -= claimed

    def pause_prefetch(self) -> None:
        self._prefetch_from = time.monotonic() + _MEMORY
        if self._lead is not None:
            self._lead.rest(self._prefetch_from)


class Limits:
    """Knows the jobs that must start when they are claimed: their group has a limit, or they may lose no further claim.

    A rate spaces their claims. Under other limits a waiting job holds up its group, which `only_rates` accepts.
    """

    def __init__(self, client: Client, *, only_rates: bool) -> None:
        self._client, self._only_rates = client, only_rates
        #: By board: until when they count, and the policies. None if they can't be read, as without the role read.
        self._known: dict[str, tuple[float, list[GroupPolicy] | None]] = {}

    def apply_to(self, job: Job) -> bool:
        if not self._only_rates and most_lost_claims(job) == job.lost_claims + 1:
            # It would be trashed without a run if this machine failed.
            return True
        if (group := job.group) is None:
            return False
        until, policies = self._known.get(job.board, (0, None))
        if time.monotonic() >= until:
            try:
                policies = self._client.using(board=job.board, timeout=1).group_policies()
            except JobboardError:
                policies = None
            self._known[job.board] = time.monotonic() + _MEMORY, policies
        return policies is None or any(self._limits(policy) and _matches(policy.pattern, group) for policy in policies)

    def _limits(self, policy: GroupPolicy) -> bool:
        return bool(policy.rates) or (not self._only_rates and (policy.running is not None or policy.order == "fifo"))


def _matches(pattern: str, group: str) -> bool:
    return group.startswith(pattern[:-1]) if pattern.endswith("*") else group == pattern
