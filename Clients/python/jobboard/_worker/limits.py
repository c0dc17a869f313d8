from __future__ import annotations

import time

from jobboard._client import Client
from jobboard._core.patterns import Patterns
from jobboard._worker.crashes import max_lost_claims
from jobboard.errors import JobboardError
from jobboard.models import Claim, GroupPolicy, Job

#: Seconds that a board's policies are remembered.
_MEMORY = 10


class Limits:
    """Knows the jobs that must start when they are claimed: their group has a limit, or they may lose no further claim.

    A rate spaces their claims. Under other limits a waiting job holds up its group, which `only_rates` accepts.
    """

    def __init__(self, client: Client, *, only_rates: bool) -> None:
        self._client, self._only_rates = client, only_rates
        #: By board: until when they count, and the policies with a limit. None if they can't be read, as without the role read.
        self._known: dict[str, tuple[float, Patterns | None]] = {}

    def apply_to(self, job: Job) -> bool:
        if not self._only_rates and max_lost_claims(job) == job.lost_claims + 1:
            # It would be trashed without a run if this machine failed.
            return True
        if (group := job.group) is None:
            return False
        until, policies = self._known.get(job.board, (0, None))
        if time.monotonic() >= until:
            try:
                policies = Patterns(filter(self._limits, self._client.using(board=job.board, timeout=1).group_policies()))
            except JobboardError:
                policies = None
            self._known[job.board] = time.monotonic() + _MEMORY, policies
        return policies is None or policies.find(group) is not None

    def _limits(self, policy: GroupPolicy) -> bool:
        return bool(policy.rates) or (not self._only_rates and (policy.running is not None or policy.order == "fifo"))


def takes_group_slot(client: Client, job: Claim | Job) -> bool:
    """Whether the job's group limits its running jobs. It may if the policies can't be read."""
    if not isinstance(job, Job) or job.group is None:
        return False
    try:
        policies = client.using(board=job.board, timeout=1).group_policies()
    except JobboardError:
        return True
    return Patterns(policy for policy in policies if policy.running is not None).find(job.group) is not None
