"""What the worker's core knows of its jobs, and what it asks its threads to do."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

from jobboard._core.endings import Consume, Ending
from jobboard.models import Job

#: The name, the size and the wait that the jobs of one batch have in common.
BatchKind = tuple[str, int, float]


@dataclass(eq=False)
class Batch:
    jobs: list[Job]
    #: By the `id` of their job: the endings of those that the handler has not got, and those that it has returned.
    left_out: dict[int, Ending] = field(default_factory=dict)
    outcomes: dict[int, Ending] = field(default_factory=dict)

    def endings(self, ending: Ending) -> list[Ending]:
        """`ending`: the run's. It may have failed after its handler has returned, as in a middleware."""
        own = self.left_out | self.outcomes if isinstance(ending, Consume) else self.left_out
        return [own.get(id(job)) or ending._for(job) for job in self.jobs]


@dataclass(eq=False, slots=True)
class Work:
    """A claimed job or a batch, until it has an ending and its handler has returned. The core never looks into `run`."""

    #: Of a batch, the first.
    job: Job
    run: Any
    #: Infinite without a limit.
    timeout: float
    is_async: bool
    #: It must not wait for a slot: see `Limits`.
    is_urgent: bool
    #: No task has its name, and the worker could ask for those that have one.
    is_unknown: bool = False
    #: Its cluster can't record attempts and holds.
    is_unsupported: bool = False
    #: It is to be gathered, and has no run of its own.
    kind: BatchKind | None = None
    #: Its job lacks steps, so it has no run. Another takes its place once they are read.
    is_partial: bool = False
    batch: Batch | None = None
    claimed: float = 0
    told_to_end: float = math.inf
    #: What to report, whatever the handler does from now on.
    verdict: Ending | None = None
    #: It has lost much of its time, perhaps to another task.
    is_delayed: bool = False
    #: It has outlasted the shortest time for a cleanup.
    is_lingering: bool = False

    @property
    def jobs(self) -> Sequence[Job]:
        return (self.job,) if self.batch is None else self.batch.jobs


class Activity(NamedTuple):
    """What a run is doing at a tick."""

    #: Infinite until the handler is called.
    began: float
    #: It has a process to itself, which enforces its timeout.
    is_isolated: bool
    #: It is in a coroutine, and that is the one that the event loop is running.
    is_in_coroutine: bool
    occupies_loop: bool
    waits_for_jobs: bool
    #: It has timed out in the middle of work that its own or a caller's `on_trash` job may have to undo.
    delays_hook: bool = False


Action = (
    # How many jobs, how long to wait for them, and the failures to back off by. Answered by `claimed` or `claim_failed`.
    tuple[Literal["claim"], int, float, int]
    # Claims up to this many jobs of a name, without a wait. Answered by `filled`.
    | tuple[Literal["fill"], str, int]
    # Ends claims, and claims up to this many more in the same request. Answered by `reported`.
    | tuple[Literal["report"], list[Ending], int]
    # Answered by `gathered` after these seconds, unless a report comes first.
    | tuple[Literal["gather"], float]
    # Answered by `finished`; and at once by `timed_out`, with the handler's stack. A batch gets its run at the start.
    | tuple[Literal["start", "time_out"], Work]
    # Gets the steps that the cache lacks. Answered by `was_read`.
    | tuple[Literal["read"], Work]
    # Tells the handler to return; and that its job is being reported though it has not.
    | tuple[Literal["end", "forget"], Work]
    # Asks the supervisor for another process, and says whether this one has a stuck task.
    | tuple[Literal["retire"], bool]
    # Asks the cluster which claims still last. Answered by `lost`, if any don't.
    | tuple[Literal["check_claims"]]
    # The next tick is due earlier than was planned.
    | tuple[Literal["tick"]]
)
