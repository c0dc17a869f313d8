from __future__ import annotations

from collections.abc import Mapping

from jobboard._core.calls import TRANSIENT, log
from jobboard._core.endings import Ending
from jobboard.errors import JobboardError


class Outbox:
    """Endings on their way to the cluster. One batch is in flight at a time, and the next one gathers meanwhile.

    It does no I/O, and its owner guards it with a lock. `passing`: the errors after which an ending is sent again.
    """

    def __init__(self, purpose: str, passing: tuple[type[JobboardError], ...] = TRANSIENT) -> None:
        self._purpose, self.passing = purpose, passing
        self.waiting: list[Ending] = []
        self.sent: list[Ending] = []
        #: Seconds to wait before the next batch. Some errors come at once, not after the timeout.
        self.pause = 0

    def __len__(self) -> int:
        return len(self.waiting) + len(self.sent)

    def take(self) -> list[Ending]:
        self.sent, self.waiting = self.waiting, []
        return self.sent

    def sends_again(self, ending: Ending, error: JobboardError) -> bool:
        return isinstance(error, self.passing) and not ending._is_postponed_by(error)

    def settle(self, errors: Mapping[Ending, JobboardError]) -> set[Ending]:
        """Takes the errors of the batch in flight. Returns the endings that it will send again."""
        again = [ending for ending, error in errors.items() if self.sends_again(ending, error)]
        if again:
            log.warning("can't %s yet (%d): %s", self._purpose, len(again), errors[again[0]])
        self.sent, self.waiting, self.pause = [], again + self.waiting, 1 if again else 0
        return set(again)
