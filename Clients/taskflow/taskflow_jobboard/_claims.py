"""TaskFlow's calls carry no fence, so the driver remembers them."""

from __future__ import annotations

import threading
from dataclasses import dataclass

from jobboard import Claim, Session
from jobboard._core.forking import PerProcess

# Lost claims stay, so that their owner doesn't borrow the fence of a newer claim. This bounds them.
_MAX_CLAIMS = 20_000


@dataclass
class Record:
    """One claim, shared by the job object and the tables."""

    claim: Claim
    #: None for a claim with an expiry.
    session: Session | None
    has_ended: bool = False


class Claims:
    """The latest claim of each job. A forked child has none."""

    def __init__(self) -> None:
        self._state: PerProcess[tuple[threading.Lock, dict[tuple[str, str], Record]]] = PerProcess(lambda: (threading.Lock(), {}))

    def get(self, board: str, uuid: str) -> Record | None:
        return self._state.get()[1].get((board, uuid))

    def add(self, record: Record) -> None:
        (lock, records), key = self._state.get(), (record.claim.board, record.claim.uuid)
        with lock:
            records.pop(key, None)
            records[key] = record
            if len(records) > _MAX_CLAIMS:
                del records[next(iter(records))]

    def remove(self, record: Record) -> None:
        (lock, records), key = self._state.get(), (record.claim.board, record.claim.uuid)
        with lock:
            if records.get(key) is record:
                del records[key]


#: Octavia extends claims through a second board object.
of_process = Claims()
