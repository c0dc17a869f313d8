"""TaskFlow's calls carry no fence, so the driver remembers them."""

from __future__ import annotations

import threading

from jobboard import Claim
from jobboard._core.forking import PerProcess

# Lost claims stay, so that their owner doesn't borrow the fence of a newer claim. This bounds them.
_MOST_CLAIMS = 20_000


class Claims:
    """The latest claim of each job. A forked child has none."""

    def __init__(self) -> None:
        self._state: PerProcess[tuple[threading.Lock, dict[tuple[str, str], Claim]]] = PerProcess(lambda: (threading.Lock(), {}))

    def get(self, board: str, uuid: str) -> Claim | None:
        return self._state.get()[1].get((board, uuid))

    def add(self, claim: Claim) -> None:
        lock, claims = self._state.get()
        with lock:
            claims.pop((claim.board, claim.uuid), None)
            claims[claim.board, claim.uuid] = claim
            if len(claims) > _MOST_CLAIMS:
                del claims[next(iter(claims))]

    def remove(self, claim: Claim) -> None:
        lock, claims = self._state.get()
        with lock:
            if claims.get((claim.board, claim.uuid)) == claim:
                del claims[claim.board, claim.uuid]


#: Octavia extends claims through a second board object.
of_process = Claims()
