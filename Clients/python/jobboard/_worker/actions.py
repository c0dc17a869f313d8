"""What the worker's core knows of a job, and what it asks its threads to do."""

from __future__ import annotations

import enum
import math
from dataclasses import dataclass
from typing import Any, NamedTuple

from jobboard._core.endings import Ending
from jobboard.models import Job


@dataclass(eq=False, slots=True)
class Work:
    """A claimed job, until it has an ending and its handler has returned. The core never looks into `run`."""

    job: Job
    run: Any
    #: Infinite without a limit.
    timeout: float
    is_async: bool
    #: It must not wait for a slot: see `Limits`.
    is_urgent: bool
    claimed: float = 0
    told_to_end: float = math.inf
    #: What to report, whatever the handler does from now on.
    verdict: Ending | None = None
    #: It has lost much of its time, perhaps to another task.
    is_delayed: bool = False


class Activity(NamedTuple):
    """What a run is doing at a tick."""

    #: Infinite until the handler is called.
    began: float
    #: It has a process to itself, which enforces its timeout.
    is_isolated: bool
    #: It is in a coroutine, and that is the one that the event loop is running.
    is_in_coroutine: bool
    holds_loop: bool
    waits_for_jobs: bool


class Claim(NamedTuple):
    """Answered by `claimed` or `claim_failed`. `failures`: of the claims before it, to back off by."""

    jobs: int
    wait: float
    failures: int


class Report(NamedTuple):
    """Ends claims, and claims up to `jobs` more in the same request. Answered by `reported`."""

    endings: list[Ending]
    jobs: int


class Gather(NamedTuple):
    """Answered by `gathered` after that time, unless a `Report` comes first."""

    seconds: float


class Start(NamedTuple):
    """Answered by `finished`."""

    work: Work


class TimeOut(NamedTuple):
    """Answered at once by `timed_out`, with the handler's stack."""

    work: Work


class End(NamedTuple):
    """Tells the handler to return."""

    work: Work


class Forget(NamedTuple):
    """The job is being reported, though its handler is still running."""

    work: Work


class Retire(NamedTuple):
    """Asks the supervisor for another process."""

    is_stuck: bool


class Nudge(enum.Enum):
    #: The next tick is due earlier than was planned.
    TICK = enum.auto()
    #: Ask the cluster which claims still last. Answered by `lost`, if any don't.
    CHECK_CLAIMS = enum.auto()


Action = Claim | Report | Gather | Start | TimeOut | End | Forget | Retire | Nudge
