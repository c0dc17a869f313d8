"""Memory that a worker process shares with its supervisor. It outlasts a crash, and a job costs it no system call."""

from __future__ import annotations

import enum
import json
import mmap
import os
import time
from dataclasses import asdict, dataclass
from typing import Any

from jobboard._client import Client
from jobboard._core.ledger import Ledger

MOST_RUNS = 1000
_PULSE, _STATE, _EXIT, _EXPIRES, _SERIAL, _VOUCHED, _VOUCHED_SERIAL, _TEXT_BYTES, _FIRST_RUN = range(9)
_NUMBERS = _FIRST_RUN + 2 * MOST_RUNS
_BYTES = 1 << 20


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

    def __init__(self, file: int, runs: int) -> None:
        os.ftruncate(file, _BYTES)
        self._memory = mmap.mmap(file, _BYTES)
        self._numbers = memoryview(self._memory)[: 8 * _NUMBERS].cast("d")
        self._places = range(_FIRST_RUN, _FIRST_RUN + 2 * min(max(runs, 0), MOST_RUNS), 2)
        self._free = list(self._places)
        self._taken: dict[int, int] = {}
        self._ledger: Ledger | None = None

    # The worker's side.

    def pulse(self) -> None:
        self._numbers[_PULSE] = time.monotonic()
        self._numbers[_EXPIRES] = 0 if self._ledger is None else self._ledger.expires

    def advance(self, state: State) -> None:
        self.pulse()
        self._numbers[_STATE] = max(state, self.state)

    def leave(self, how: Exit) -> None:
        self.pulse()
        self._numbers[_EXIT] = how

    def publish(self, client: Client, who: str, ledger: Ledger | None) -> None:
        if ledger is self._ledger or ledger is None:
            return
        numbers, self._ledger = self._numbers, ledger
        serial = int(numbers[_SERIAL]) + 1
        access = Access(list(client.urls), vars(client._cluster.security.credentials), who, ledger.token, serial)
        text = json.dumps(asdict(access)).encode()
        numbers[_TEXT_BYTES] = 0
        self._memory[8 * _NUMBERS : 8 * _NUMBERS + len(text)] = text
        numbers[_SERIAL], numbers[_TEXT_BYTES] = serial, len(text)
        ledger.vouched = lambda: numbers[_VOUCHED] if numbers[_VOUCHED_SERIAL] == serial else 0
        self.pulse()

    def enter(self, key: int, fence: int, deadline: float, is_here: bool) -> None:
        """A run begins, in this process or another."""
        place = self._taken[key] = self._free.pop()
        self._numbers[place + 1] = deadline
        self._numbers[place] = fence if is_here else -fence

    def move_here(self, key: int, deadline: float) -> None:
        if (place := self._taken.get(key)) is not None:
            self._numbers[place + 1] = deadline
            self._numbers[place] = abs(self._numbers[place])

    def remove(self, key: int) -> None:
        self._free.append(place := self._taken.pop(key))
        self._numbers[place] = 0

    # The supervisor's side.

    @property
    def state(self) -> State:
        return State(int(self._numbers[_STATE]))

    @property
    def exit(self) -> Exit:
        return Exit(int(self._numbers[_EXIT]))

    @property
    def silence(self) -> float:
        return time.monotonic() - self._numbers[_PULSE]

    @property
    def expires(self) -> float:
        """When the session ends without another heartbeat."""
        numbers = self._numbers
        return max(numbers[_EXPIRES], numbers[_VOUCHED] if numbers[_VOUCHED_SERIAL] == numbers[_SERIAL] else 0)

    def runs(self) -> list[tuple[int, float, bool]]:
        """Each one's fence, deadline, and whether it runs in the process itself."""
        found = ((int(self._numbers[place]), self._numbers[place + 1]) for place in self._places)
        return [(abs(fence), deadline, fence > 0) for fence, deadline in found if fence]

    def access(self) -> Access | None:
        try:
            return Access(**json.loads(self._memory[8 * _NUMBERS : 8 * _NUMBERS + int(self._numbers[_TEXT_BYTES])]))
        except ValueError:
            # There is no session yet, or it is being replaced.
            return None

    def vouch(self, access: Access, expires: float) -> None:
        self._numbers[_VOUCHED] = expires
        self._numbers[_VOUCHED_SERIAL] = access.serial
