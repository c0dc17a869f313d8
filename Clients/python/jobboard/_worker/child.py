"""A worker process's side of its supervision."""

from __future__ import annotations

import dataclasses
import os
import time

from jobboard import _integrations
from jobboard._client import Client, Session
from jobboard._tasks.run_state import RunState
from jobboard._worker import processes
from jobboard._worker.actions import Work
from jobboard._worker.blame import Exit, State
from jobboard._worker.isolation import Isolation
from jobboard._worker.processes import REPLACEMENT, Command, Role
from jobboard._worker.settings import WorkerSettings
from jobboard._worker.shared_status import SharedStatus


class Supervision:
    """The caller holds the worker's lock, except for `leave`."""

    def __init__(self, role: Role, command: Command, settings: WorkerSettings) -> None:
        self.settings = dataclasses.replace(settings, is_supervised=True, is_replacement=role.name == REPLACEMENT)
        self.status, self.isolation = SharedStatus(role.channel), Isolation(command, settings)
        os.close(role.channel)
        self._measured = 0.0
        RunState.tell_of_ending = self.status.note_ending
        # Once glibc has freed a block of this size, it keeps twice that, instead of paging memory in for each claim's jobs.
        bytes(1 << 20)
        self.status.advance(State.SERVING)

    def tend(self, client: Client, session: Session) -> None:
        self.status.publish(client, session)
        self.status.pulse()
        self.isolation.trim()

    def measure(self) -> int:
        """This process's memory, or 0 if it was just measured."""
        if time.monotonic() - self._measured < 0.01:
            return 0
        self._measured = time.monotonic()
        return processes.memory()

    def leave(self, unended: list[Work]) -> None:
        if unended:
            # An isolated run may outlast this process.
            self.status.name_unended([job for work in unended if not work.run.is_alone for job in work.jobs])
            _integrations.flush()
        self.status.leave(Exit.FORCED if unended else Exit.CLEAN)
        self.isolation.close(self.status.pulse)
