"""Records a run's waits and looks for their ends, while the job stays claimed."""

from __future__ import annotations

import math
import time
from collections.abc import Iterable
from contextlib import suppress

from jobboard._core.steps import batches
from jobboard._replay.history import NewWait
from jobboard._replay.wait import Wait
from jobboard._workflows.journal import Journal
from jobboard.errors import JobboardError

#: Seconds after which a wait is recorded although the claim goes on. Most runs are suspended sooner, and save the request.
_EARLY = 0.05
#: The bounds of the growing interval.
_SHORTEST = 0.004
_LONGEST = 1
#: From this many steps, a run waits for a child for about as long as a resumption would take.
_MANY_STEPS = 200
#: A resumption also sends and parses the steps, so it takes several times the replay, within these bounds in seconds.
_REPLAYS = 4
_FOR_EACH_STEP = 200e-6
_LONGEST_LINGER = 1
#: For how many such waits' time a run may go on in that way. Then other jobs get its slot.
_MAX_LINGERS = 10


def in_requests(waits: Iterable[Wait], board: str) -> list[tuple[list[NewWait], bool]]:
    """The waits' missing steps for each request, and whether they are a race, which needs a request of its own."""
    waits = list(waits)
    plain = {each.step: each for wait in waits if wait.kind != "race" for each in wait.missing}
    found = [([plain[step] for step in batch], False) for batch in batches(list(plain), board) if batch]
    return found + [(missing, True) for wait in waits if wait.kind == "race" and (missing := wait.missing)]


class Poller:
    def __init__(self, journal: Journal) -> None:
        self._journal = journal
        self._replay = journal.replay
        self._order = journal.history.order
        self._send_at = self._read_at = math.inf
        self._interval = _SHORTEST
        self._records = journal.records
        self._has_polled = False

    def open(self, wait: Wait) -> None:
        self._journal.apply(self._replay.block, wait)
        self._send_at = min(self._send_at, time.monotonic() + _EARLY)
        self._interval = _EARLY / 2

    def close(self, wait: Wait) -> None:
        self._journal.apply(self._replay.unblock, wait)

    @property
    def is_due(self) -> bool:
        has_news = self._records != self._journal.records and bool(self._order.pending)
        return bool(self._replay.blocking) and (has_news or time.monotonic() >= min(self._send_at, self._read_at))

    def poll(self) -> bool:
        """Returns False if the cluster can't be reached."""
        journal = self._journal
        if time.monotonic() >= self._send_at:
            self._send_at = math.inf
            self._start_early()
        self._records = journal.records
        is_read = not (self._order.pending or self._order.unplaced) or journal.refresh()
        self._interval = min(2 * self._interval, _LONGEST)
        # The clocks may differ, so a deadline that has passed is tried at growing intervals too.
        pauses = [abs(deadline - time.time()) + _SHORTEST for deadline in journal.history.deadlines()]
        self._read_at = time.monotonic() + min([self._interval, *pauses])
        self._has_polled = True
        return is_read

    def looks_first(self) -> bool:
        """Makes a poll due if a run with many steps has had none. A wait may have ended during its replay."""
        if self._has_polled or not self._order.pending or len(self._journal.history.steps) < _MANY_STEPS:
            return False
        self._read_at = 0
        return True

    def _start_early(self) -> None:
        """Lets clocks and children run while the claim goes on. The ending has to deal with any refusal."""
        requests = in_requests(self._journal.apply(self._replay.start_early), self._journal.job.board)
        if not all(wait.was_sent for wait in list(self._replay.blocking)):
            self._send_at = time.monotonic() + _EARLY
        for new, is_race in requests:
            with suppress(JobboardError):
                self._journal.record_waits(new, is_race=is_race)

    def time_to_linger(self, wait: Wait) -> float:
        """Seconds that a new child may take before a suspension is cheaper than keeping the claim."""
        journal = self._journal
        count = len(journal.history.steps)
        if count < _MANY_STEPS or wait.kind != "child" or len(wait.new) != 1 or self._replay.doubt(wait):
            return 0
        seconds = min(max(_REPLAYS * journal.replay_time, count * _FOR_EACH_STEP), _LONGEST_LINGER)
        return seconds if time.monotonic() - journal.began < _MAX_LINGERS * seconds else 0

    def linger(self, wait: Wait, seconds: float) -> None:
        with suppress(JobboardError):
            self._journal.record_waits(wait.missing, is_race=False)
            end = time.monotonic() + seconds
            pause = _SHORTEST
            while wait.pending and (left := end - time.monotonic()) > 0:
                time.sleep(min(pause, left))
                self._journal.refresh()
                pause *= 1.5
