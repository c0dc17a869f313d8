"""What a worker and its supervisor are set to."""

from __future__ import annotations

import math
import os
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from jobboard._core import values
from jobboard._core.values import Duration
from jobboard.errors import InvalidArgument

#: Of one session.
MAX_CLAIMS = 1000


class Unset(float):
    """A default that equals that of earlier releases, yet can be told from the same number that the user has given."""


UNSET: Any = Unset()
DEFAULT_GRACE = Unset(30)


def grace_seconds(given: Duration) -> float:
    if isinstance(given, Unset):
        with suppress(InvalidArgument):
            return values.seconds(os.environ.get("JOBBOARD_WORK_DRAIN", ""), "grace")
    return values.seconds(given, "grace")


@dataclass(frozen=True)
class WorkerSettings:
    concurrency: int
    ttl: float
    grace: float
    until_idle: float | None
    #: None adapts it to the tasks.
    prefetch: int | None = None
    processes: int = 1
    #: After how many jobs and beyond how many bytes a process is replaced.
    quota: float = math.inf
    memory: float = math.inf
    #: The process can be replaced. In a program's own process, no thread can be ended.
    is_supervised: bool = False
    #: An earlier process has reached the cluster, so an outage is no wrong setting.
    is_replacement: bool = False
