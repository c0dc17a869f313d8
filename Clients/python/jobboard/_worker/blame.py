"""When a worker process must end, and whose fault that is. Nothing here reads a clock, waits or sends."""

from __future__ import annotations

import enum
import math
from collections.abc import Collection
from dataclasses import dataclass, field
from typing import NamedTuple

from jobboard._worker.turns import TurnRequest

#: Seconds without a pulse from which a process counts as unresponsive.
_SILENCE = 2
#: Seconds that a process gets to exit after its work; and beyond the grace period, for its last reports.
_EXIT, _LAST_REPORTS = 2, 10


class State(enum.IntEnum):
    STARTING = 0
    SERVING = 1
    #: It takes no more jobs, and ends with its last one.
    RETIRED = 2
    #: Likewise, and it has a task that didn't end when it was told to.
    STUCK = 3


class Exit(enum.IntEnum):
    NONE = 0
    CLEAN = 1
    #: Tasks are still running. The supervisor kills them, and then closes the session.
    FORCED = 2


class Running(NamedTuple):
    fence: int
    deadline: float
    #: It is not isolated.
    is_here: bool
    has_ended_job: bool


@dataclass
class Snapshot:
    """A worker process at one moment: what it says of itself, and from `code` on, what its supervisor has found."""

    state: State
    exit: Exit
    pulse: float
    #: When its session ends without another heartbeat.
    expires: float
    runs: list[Running]
    request: TurnRequest
    #: Its exit code, negative for a signal, and the same in words.
    code: int | None = None
    death: str = ""
    #: Fences that its session lacked at the supervisor's last heartbeat.
    lost: Collection[int] = ()
    #: Its programs have ended too, and its jobs are abandoned.
    is_gone: bool = False


@dataclass(frozen=True)
class Verdict:
    #: None if no job can have caused the end.
    cause: str | None = None
    #: The fence of the one job that fails.
    culprit: int | None = None

    def suspects(self, last: Snapshot, owned: Collection[int]) -> set[int]:
        """Which of the fences that the dead process holds may have caused its end."""
        here = {run.fence for run in last.runs if run.is_here}
        # Without a run or a stuck task, the crash may have come from reading a job.
        return here.intersection(owned) if here or last.state == State.STUCK else set(owned)


@dataclass
class Record:
    """What a supervisor remembers of a worker process."""

    started: float
    next_beat: float = 0
    #: Signals that it has passed on. One that ends the process is no task's fault.
    forwarded: set[int] = field(default_factory=set)
    #: By fence: since when a run is known to lack its claim.
    lost: dict[int, float] = field(default_factory=dict)
    verdict: Verdict | None = None

    def judge(self, seen: Snapshot, ttl: float, grace: float, deadline: float, now: float) -> Verdict | None:
        """None lets the process run on. `deadline`: the end of the grace period, if the worker is stopping."""
        if seen.code is not None:
            is_intended = seen.exit or -seen.code in self.forwarded or (seen.state == State.STARTING and not seen.code)
            return Verdict(None if is_intended else seen.death)
        silence = now - seen.pulse
        is_deaf = not seen.exit and silence > _SILENCE
        longest = {Exit.NONE: math.inf, Exit.CLEAN: max(grace, 5), Exit.FORCED: _EXIT}[seen.exit]
        if silence > longest or now > deadline + (0 if is_deaf else _LAST_REPORTS):
            return Verdict()
        # A responsive process handles all faults itself.
        if not is_deaf or seen.state == State.STARTING or (fault := self._fault(seen, ttl, grace, now)) is None:
            return None
        # A timeout is a task's own fault if no other ran in the process.
        here = [run for run in seen.runs if run.is_here]
        is_guilty = len(here) == 1 and now >= here[0].deadline and seen.state != State.STUCK
        return Verdict(f"it was unresponsive {fault}", here[0].fence if is_guilty else None)

    def _fault(self, seen: Snapshot, ttl: float, grace: float, now: float) -> str | None:
        if any(now > run.deadline + 1 for run in seen.runs):
            return "when a task exceeded its timeout"
        has_expired = now > seen.expires and now - seen.pulse > ttl / 2
        lost = [run for run in seen.runs if (has_expired or run.fence in seen.lost) and not run.has_ended_job]
        self.lost = {run.fence: self.lost.get(run.fence, now) for run in lost}
        # A thread gets the same time to clean up as in a responsive process.
        if any(now >= self.lost[run.fence] + (grace if run.is_here else 0) for run in lost) or (has_expired and not seen.runs):
            return "until its session ended" if has_expired else "when a job was cancelled or lost its claim"
        return None
