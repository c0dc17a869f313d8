"""A worker that shares a board with other services asks for its own tasks' jobs, but only after it has met one of theirs.

So it still learns of names that no worker knows, and a worker with a board to itself sends plain claims.
"""

from __future__ import annotations

import math
from collections.abc import Collection

from jobboard._core import values
from jobboard.errors import InvalidArgument, JobboardError

#: Of one claim, the second as JSON. A claim that waits has at most 16 KiB in all.
_MAX_NAMES, _MAX_BYTES = 1024, 12 << 10
#: Seconds for which claims have the names, or go without them because they are of no use.
_PERIOD = 60
#: Seconds after which the unknown names are logged again.
_QUIET = 3600


def listed(names: Collection[str]) -> list[str] | None:
    """None if they don't fit into a claim."""
    return list(names) if 0 < len(names) <= _MAX_NAMES and len(values.encode(list(names))) <= _MAX_BYTES else None


class NameFilter:
    def __init__(self) -> None:
        self._on_until = self._useless_until = self._quiet_until = -math.inf
        self._logged: set[str] = set()
        #: Whether the claim in flight has the names, and whether the one that goes with the report has.
        self.in_claim = self.in_report = False

    def is_on(self, now: float) -> bool:
        return self._useless_until <= now < self._on_until

    def met_unknown(self, was_filtered: bool, now: float) -> bool:
        """Returns whether the job can go back at once. Otherwise it needs a delay, or this worker would get it again."""
        if was_filtered:
            self._useless_until = now + _PERIOD
        elif now >= self._useless_until:
            self._on_until = now + _PERIOD
        return self.is_on(now)

    def is_news(self, name: str, now: float) -> bool:
        """Whether to log an unknown name. On a shared board, the same ones come back whenever claims go without names."""
        if now >= self._quiet_until:
            self._logged, self._quiet_until = set(), now + _QUIET
        is_new = name not in self._logged
        self._logged.add(name)
        return is_new

    def explains(self, error: JobboardError | None, was_filtered: bool, now: float) -> bool:
        """Whether a claim was refused for its names, as for one that no job can have. Any other cause shows in the next claim."""
        if is_refused := was_filtered and isinstance(error, InvalidArgument):
            self._useless_until = now + _PERIOD
        return is_refused
