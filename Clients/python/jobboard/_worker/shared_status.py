"""Memory that a worker process shares with its supervisor. It outlasts a crash, and a job costs it no system call."""

from __future__ import annotations

import json
import mmap
import os
import time
from contextlib import suppress
from dataclasses import asdict, dataclass
from typing import TYPE_CHECKING, Any

from jobboard._worker.blame import Exit, Running, Snapshot, State
from jobboard._worker.settings import MAX_CLAIMS
from jobboard._worker.turns import Turn, TurnRequest

if TYPE_CHECKING:
    from jobboard._client import Client, Session
    from jobboard._core.ledger import Ledger
    from jobboard.models import Job

_PULSE, _STATE, _EXIT, _EXPIRES, _SERIAL, _VOUCHED, _VOUCHED_SERIAL, _TICKET, _QUIET, _ORDER, _TEXT_BYTES, _FIRST_RUN = range(12)
_NUMBERS = _FIRST_RUN + 3 * MAX_CLAIMS
_BYTES = 1 << 20
#: Where the claims of unended runs are written, up to the first zero byte.
_UNENDED = _BYTES // 2


@dataclass
class Access:
    """What it takes to act for a process's session."""

    urls: list[str]
    credentials: dict[str, Any]
    who: str
    token: str
    serial: int


class SharedStatus:
    """Each number has one writer, and is written in one piece. Times are by the monotonic clock, which processes share."""

    def __init__(self, file: int) -> None:
        os.ftruncate(file, _BYTES)
        self._memory = mmap.mmap(file, _BYTES)
        self._numbers = memoryview(self._memory)[: 8 * _NUMBERS].cast("d")
        #: Each has a run's fence, negated if it is isolated; its deadline; and the fence again if the task has ended the claim.
        self._offsets = range(_FIRST_RUN, _NUMBERS, 3)
        #: Each job of a batch counts as a run, since any of them may cause a crash.
        self._free = list(self._offsets)
        self._taken: dict[int, int] = {}
        self._ledger: Ledger | None = None
        self._request = TurnRequest()

    # The worker's side.

    def pulse(self) -> None:
        self._numbers[_PULSE] = time.monotonic()
        self._numbers[_EXPIRES] = 0 if self._ledger is None else self._ledger.expires

    def advance(self, state: State) -> None:
        self.pulse()
        self._numbers[_STATE] = max(state, self._numbers[_STATE])

    def leave(self, how: Exit) -> None:
        self.pulse()
        self._numbers[_EXIT] = how

    def name_unended(self, jobs: list[Job]) -> None:
        """These runs end only with the process, so the supervisor must report that."""
        text = json.dumps([(job.board, job.uuid, job.fence) for job in jobs[:MAX_CLAIMS]]).encode()
        self._memory[_UNENDED : _UNENDED + len(text)] = text

    def publish(self, client: Client, session: Session) -> None:
        state = session._keeper.get().state
        if (ledger := state.ledger) is self._ledger or ledger is None:
            return
        numbers, self._ledger = self._numbers, ledger
        serial = int(numbers[_SERIAL]) + 1
        access = Access(list(client.urls), vars(client._cluster.security.credentials), state.who, ledger.token, serial)
        text = json.dumps(asdict(access)).encode()
        numbers[_TEXT_BYTES] = 0
        self._memory[8 * _NUMBERS : 8 * _NUMBERS + len(text)] = text
        numbers[_SERIAL], numbers[_TEXT_BYTES] = serial, len(text)
        ledger.vouched = lambda: numbers[_VOUCHED] if numbers[_VOUCHED_SERIAL] == serial else 0
        self.pulse()

    def turn(self, wants_alone: bool, is_busy: bool) -> Turn:
        """`is_busy`: this process runs jobs, or may start one before it asks again."""
        turn = self._request.answer(int(self._numbers[_ORDER]), wants_alone, is_busy)
        self._numbers[_TICKET], self._numbers[_QUIET] = self._request.ticket, self._request.quiet
        return turn

    def enter(self, key: int, fence: int, deadline: float, is_here: bool) -> None:
        """A run begins, in this process or another, or moves here."""
        offset = self._taken[key] = self._taken.get(key) or self._free.pop()
        self._numbers[offset + 1] = deadline
        self._numbers[offset] = fence if is_here else -fence

    def note_ending(self, fence: int) -> None:
        """A task ends its own claim. It needs no lock, since the note names the fence."""
        for offset in self._offsets:
            if abs(self._numbers[offset]) == fence:
                self._numbers[offset + 2] = fence

    def remove(self, key: int) -> None:
        if offset := self._taken.pop(key, None):
            self._free.append(offset)
            self._numbers[offset] = 0

    # The supervisor's side.

    def read(self) -> Snapshot:
        numbers = self._numbers
        rows = (numbers[offset : offset + 3].tolist() for offset in self._offsets if numbers[offset])
        runs = [Running(abs(int(fence)), deadline, fence > 0, abs(fence) == ended) for fence, deadline, ended in rows if fence]
        expires = max(numbers[_EXPIRES], numbers[_VOUCHED] if numbers[_VOUCHED_SERIAL] == numbers[_SERIAL] else 0)
        request = TurnRequest(int(numbers[_TICKET]), int(numbers[_QUIET]))
        return Snapshot(State(int(numbers[_STATE])), Exit(int(numbers[_EXIT])), numbers[_PULSE], expires, runs, request)

    def access(self) -> Access | None:
        """None if there is no session yet, or it is being replaced."""
        with suppress(ValueError):
            return Access(**json.loads(self._memory[8 * _NUMBERS : 8 * _NUMBERS + int(self._numbers[_TEXT_BYTES])]))
        return None

    def unended(self) -> list[tuple[str, str, int]]:
        """The board, uuid and fence of each."""
        with suppress(ValueError):
            return list(map(tuple, json.loads(self._memory[_UNENDED : self._memory.find(b"\0", _UNENDED)])))
        return []

    def vouch(self, access: Access, expires: float) -> None:
        self._numbers[_VOUCHED], self._numbers[_VOUCHED_SERIAL] = expires, access.serial

    def order(self, order: int) -> None:
        self._numbers[_ORDER] = order
