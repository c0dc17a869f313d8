"""Records a run's waits and looks for their ends, while the job stays claimed."""

from __future__ import annotations

import math
import time
from contextlib import suppress

from jobboard._wait import Wait
from jobboard._wait_journal import WaitJournal
from jobboard._waits import Waits
from jobboard.errors import JobboardError

#: Seconds after which a wait is recorded although the claim goes on. Most runs are suspended sooner, and save the request.
_EARLY = 0.05
#: The bounds of the growing interval.
_SHORTEST, _LONGEST = 0.004, 1
#: From this many steps, a run waits for a child for about as long as a resumption would take.
_MANY_STEPS = 200
#: That also sends and parses the steps, so it takes several times the replay: at least these seconds a step, and at most these.
_REPLAYS, _FOR_EACH_STEP, _LONGEST_LINGER = 4, 200e-6, 1
#: For how many such waits' time a run may go on in that way. Then other jobs get its slot.
_MAX_LINGERS = 10


class Poller:
    def __init__(self, journal: WaitJournal, waits: Waits) -> None:
        self._journal, self._waits = journal, waits
        self._send_at = self._read_at = math.inf
        self._interval, self._records = _SHORTEST, journal.records

    def open(self, wait: Wait) -> None:
        self._waits.open[wait] = None
        self._send_at, self._interval = min(self._send_at, time.monotonic() + _EARLY), _EARLY / 2

    def close(self, wait: Wait) -> None:
        del self._waits.open[wait]

    @property
    def is_due(self) -> bool:
        has_news = self._records != self._journal.records and bool(self._journal.order.pending)
        return bool(self._waits.open) and (has_news or time.monotonic() >= min(self._send_at, self._read_at))

    def poll(self) -> bool:
        """Returns False if the cluster can't be reached."""
        journal, order = self._journal, self._journal.order
        if time.monotonic() >= self._send_at:
            self._send_at = math.inf
            self._waits.start_early([wait for wait in list(self._waits.open) if not wait.was_sent])
        self._records = journal.records
        is_read = not (order.pending or order.unplaced) or journal.refresh()
        self._interval = min(2 * self._interval, _LONGEST)
        # The clocks may differ, so a deadline that has passed is tried at growing intervals too.
        pauses = [abs(deadline - time.time()) + _SHORTEST for deadline in journal.deadlines()]
        self._read_at = time.monotonic() + min([self._interval, *pauses])
        return is_read

    def time_to_linger(self, wait: Wait) -> float:
        """Seconds that a new child may take before a suspension is cheaper than keeping the claim."""
        journal, count = self._journal, len(self._journal.steps)
        if count < _MANY_STEPS or wait.kind != "child" or len(wait.new) != 1:
            return 0
        seconds = min(max(_REPLAYS * journal.replay_time, count * _FOR_EACH_STEP), _LONGEST_LINGER)
        return seconds if time.monotonic() - journal.began < _MAX_LINGERS * seconds else 0

    def linger(self, wait: Wait, seconds: float) -> None:
        with suppress(JobboardError):
            self._journal.record_waits(wait.missing, is_race=False)
            end, pause = time.monotonic() + seconds, _SHORTEST
            while wait.pending and (left := end - time.monotonic()) > 0:
                time.sleep(min(pause, left))
                self._journal.refresh()
                pause *= 1.5
