"""A worker process's side of its supervision."""

from __future__ import annotations

import math
import os
import time

from jobboard import _integrations
from jobboard._client import Client, Session
from jobboard._context import Context
from jobboard._worker import processes
from jobboard._worker.blame import Exit, State
from jobboard._worker.isolation import Isolation
from jobboard._worker.logs import log
from jobboard._worker.pool import WorkerSettings
from jobboard._worker.processes import REPLACEMENT, Command, Role
from jobboard._worker.shared_status import SharedStatus


class Supervision:
    """The caller holds the worker's lock, except for `leave`."""

    def __init__(self, role: Role, command: Command, client: Client, settings: WorkerSettings) -> None:
        self.status, self._client = SharedStatus(role.channel, settings.concurrency), client
        os.close(role.channel)
        self.settings, self.isolation, self.turn = settings, Isolation(command, settings), self.status.turn
        self.is_replacement = role.name == REPLACEMENT
        self._measured = 0.0
        Context._tell_of_ending = self.status.note_ending
        self.status.advance(State.SERVING)

    def publish(self, session: Session) -> None:
        state = session._keeper.get().state
        self.status.publish(self._client, state.who, state.ledger)

    def tend(self, session: Session) -> None:
        self.publish(session)
        self.status.pulse()
        self.isolation.trim()

    def is_too_large(self) -> bool:
        """Asked when jobs have ended."""
        if self.settings.memory == math.inf or time.monotonic() - self._measured < 0.01:
            return False
        self._measured, used = time.monotonic(), processes.memory()
        if is_too_large := used > self.settings.memory:
            log.info("this process uses %d MiB, more than --max-memory; replacing it", used >> 20)
        return is_too_large

    def retire(self, is_stuck: bool) -> None:
        self.status.advance(State.STUCK if is_stuck else State.RETIRED)

    def leave(self, is_working: bool) -> None:
        if is_working:
            _integrations.flush()
        self.status.leave(Exit.FORCED if is_working else Exit.CLEAN)
        self.isolation.close(self.status.pulse)
