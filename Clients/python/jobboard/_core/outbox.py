from __future__ import annotations

from collections.abc import Iterable, Mapping

from jobboard._core.calls import TRANSIENT, log
from jobboard._core.endings import Ending
from jobboard.errors import JobboardError

#: Seconds between two tries of a refused ending, at most.
_LONGEST_PAUSE = 10
#: With this many refused endings, they may also take a worker's last slot.
_MAX_REFUSED = 64


class Outbox:
    """Endings on their way to the cluster. One report is in flight at a time, and the next one gathers meanwhile.

    It does no I/O, and its owner guards it with a lock. `passing`: the errors after which an ending is sent again.
    """

    def __init__(self, purpose: str, passing: tuple[type[JobboardError], ...] = TRANSIENT) -> None:
        self._purpose, self.passing = purpose, passing
        self.waiting: list[Ending] = []
        self.sent: list[Ending] = []
        #: Endings that were refused for now, and when each is sent again. They hold up no others, and don't count in `len`.
        self.refused: dict[Ending, float] = {}
        #: Those that have left `refused` for another try.
        self._retried: set[Ending] = set()
        #: Seconds to wait before the next report. Some errors come at once, not after the timeout.
        self.pause = 0

    def __len__(self) -> int:
        return len(self.waiting) + len(self.sent)

    def take(self) -> list[Ending]:
        self.sent, self.waiting = self.waiting, []
        return self.sent

    def add(self, endings: Iterable[Ending], now: float) -> None:
        for ending in endings:
            if ending._refusals:
                self.refused[ending] = now + min(2 ** (ending._refusals - 1), _LONGEST_PAUSE)
            else:
                self.waiting.append(ending)

    def release(self, now: float, *, is_stopping: bool) -> None:
        """Queues the refused endings that are due. A worker that stops tries each once more."""
        for ending in [ending for ending, due in self.refused.items() if is_stopping or now >= due]:
            del self.refused[ending]
            ending._is_last_try = is_stopping
            self._retried.add(ending)
            self.waiting.append(ending)

    def slots(self, concurrency: int) -> int:
        """How many its endings take. Refused ones leave one free, since they may wait for jobs that this worker must run."""
        refused = len(self.refused) + len(self._retried)
        return len(self.waiting) + (refused if refused >= _MAX_REFUSED else min(refused, concurrency - 1))

    @property
    def room_for_refused(self) -> int:
        """How many more it can hold without taking the last slot."""
        return _MAX_REFUSED - 1 - len(self.refused) - len(self._retried)

    def sends_again(self, ending: Ending, error: JobboardError) -> bool:
        return isinstance(error, self.passing) and not ending._is_postponed_by(error)

    def settle(self, errors: Mapping[Ending, JobboardError]) -> set[Ending]:
        """Takes the errors of the report in flight. Returns the endings that it will send again."""
        again = [ending for ending, error in errors.items() if self.sends_again(ending, error)]
        if again:
            log.warning("can't %s yet (%d): %s", self._purpose, len(again), errors[again[0]])
        if self._retried:
            self._retried -= set(self.sent).difference(again)
        self.sent, self.waiting, self.pause = [], again + self.waiting, 1 if again else 0
        return set(again)
