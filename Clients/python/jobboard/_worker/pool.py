"""A supervisor's decisions: which processes to start, signal and end. Nothing here reads a clock, waits or sends."""

from __future__ import annotations

import math
import signal
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Literal

from jobboard._core.durations import backoff
from jobboard._worker.blame import Exit, Record, Snapshot, State, Verdict
from jobboard._worker.logs import log
from jobboard._worker.settings import WorkerSettings
from jobboard._worker.turns import Turns

#: The exit codes of a worker that has stopped deliberately, as `jobboard` has them.
INVALID, UNAVAILABLE, NO_ACCESS = 2, 5, 6
#: What to do, the key of the process, and an argument. `SupervisedProcess` has the meanings.
Action = tuple[Literal["start", "send", "order", "stand_in", "end"], int, Any]


class Pool:
    def __init__(self, settings: WorkerSettings) -> None:
        self._settings, self._turns = settings, Turns()
        self._records: dict[int, Record] = {}
        #: Fewer than the settings say once some have found the boards idle.
        self._wanted = settings.processes
        #: When jobs last came back from a process, and the earliest time for the next start.
        self._last_return = self._next_start = 0.0
        self._starts = self._crashes = self._interrupts = self.exit_code = 0
        self._has_loaded = self._has_served = False
        #: The first process has ended before it reached the worker's code, which the supervisor has reached.
        self.has_failed_early = False
        #: The end of the grace period, once the worker is stopping.
        self._deadline = math.inf

    @property
    def is_over(self) -> bool:
        return not self._records and (not self._wanted or self._deadline != math.inf)

    def step(self, snapshots: Mapping[int, Snapshot], signals: Iterable[int], now: float) -> list[Action]:
        """`snapshots` lacks a process that could not be started. `signals`: those received since the last step."""
        for key in self._records.keys() - snapshots.keys():
            del self._records[key]
            self._pause(now)
        actions = [action for number in signals for action in self._signalled(number, snapshots, now)]
        for key, seen in snapshots.items():
            self._has_loaded |= seen.state != State.STARTING
            self._has_served |= seen.expires > 0
            actions += self._ended(self._records.pop(key), seen, now) if seen.is_gone else self._look_after(key, seen, now)
        present = {key: snapshots[key] for key in self._records}
        jobless = [key for key, seen in present.items() if seen.state == State.STARTING or seen.exit == Exit.CLEAN]
        orders = self._turns.orders({key: seen.request for key, seen in present.items()}, jobless)
        actions += [("order", key, order) for key, order in orders.items()]
        if self._deadline == math.inf and now >= self._next_start:
            actions += self._replenish(present, now)
        return actions

    def _signalled(self, number: int, snapshots: Mapping[int, Snapshot], now: float) -> Iterator[Action]:
        if is_stop := number in (signal.SIGTERM, signal.SIGINT):
            # SIGTERM can arrive twice, from a service manager and from a wrapper.
            self._interrupts += number == signal.SIGINT
            self._deadline = min(self._deadline, now + (0 if self._interrupts > 1 else self._settings.grace))
        for key, record in self._records.items():
            if is_stop or snapshots[key].state != State.STARTING:
                record.forwarded.add(number)
                yield "send", key, number

    def _look_after(self, key: int, seen: Snapshot, now: float) -> Iterator[Action]:
        if (record := self._records[key]).verdict is not None:
            return
        ttl, interval = self._settings.ttl, min(self._settings.ttl / 4, 1)
        record.verdict = record.judge(seen, ttl, self._settings.grace, self._deadline, now)
        if record.verdict is not None:
            yield "end", key, record.verdict
        elif seen.runs and now >= record.next_beat and (now - seen.pulse > interval or seen.expires - now < ttl / 2):
            record.next_beat = now + interval
            yield "stand_in", key, [run.fence for run in seen.runs]

    def _replenish(self, present: Mapping[int, Snapshot], now: float) -> Iterator[Action]:
        draining = [key for key, seen in present.items() if seen.state >= State.RETIRED]
        # One goes first, so that a mistake in the app or the options is reported once.
        if len(present) - len(draining) >= (self._wanted if self._has_loaded else 1):
            return
        stuck = [key for key in draining if present[key].state == State.STUCK]
        if len(draining) <= max(self._settings.processes, 4):
            self._starts += 1
            self._records[self._starts] = Record(now)
            yield "start", self._starts, self._has_served
        elif stuck and not any(self._records[key].verdict or present[key].exit for key in draining):
            verdict = Verdict("it had a stuck task, and too many processes were waiting for their last jobs")
            self._records[stuck[0]].verdict = verdict
            yield "end", stuck[0], verdict

    def _ended(self, record: Record, last: Snapshot, now: float) -> Iterator[Action]:
        code, cause = last.code or 0, record.verdict and record.verdict.cause
        if self._deadline != math.inf:
            return
        if not self._has_loaded or -code in record.forwarded or (last.exit and code in (INVALID, UNAVAILABLE, NO_ACCESS)):
            if code < 0 and not self._has_loaded:
                log.error("the app could not be loaded: %s", cause)
            self.has_failed_early = not (self._has_loaded or last.pulse)
            self.exit_code = code if code >= 0 else 128 - code
            yield from self._signalled(signal.SIGTERM, {}, now)
        elif last.state == State.STARTING:
            log.error("a new worker process could not start: %s", cause or "it exited")
            self._pause(now)
        elif last.exit != Exit.CLEAN or last.state != State.SERVING or code:
            self._wanted, self._last_return = self._settings.processes, now
            # A crash among runs is theirs, and they run alone from now on.
            if (cause and not last.runs) or (last.exit == Exit.CLEAN and code > 0):
                self._pause(now)
        elif self._settings.until_idle is not None and record.started >= self._last_return:
            self._wanted -= 1

    def _pause(self, now: float) -> None:
        self._crashes = self._crashes + 1 if now - self._next_start < 60 else 1
        self._next_start = now + backoff(self._crashes + 2, longest=10)
