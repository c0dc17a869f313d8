"""What a job's checkpoint holds: the task's own value, the results of its steps, and an outcome that was refused for now."""

from __future__ import annotations

import threading
from typing import Any

from jobboard._client import Client
from jobboard._core import values
from jobboard.models import Job

#: An object with the first key is an envelope. Any other checkpoint is the task's value alone.
STEPS, VALUE, OUTCOME = "$steps", "$checkpoint", "$outcome"


def _is_envelope(stored: Any) -> bool:
    return isinstance(stored, dict) and STEPS in stored


class Checkpoint:
    def __init__(self, job: Job, client: Client) -> None:
        self._job, self._client = job, client
        is_opened = _is_envelope(job.checkpoint) and isinstance(job.checkpoint[STEPS], dict)
        self.members: dict[str, Any] = job.checkpoint if is_opened else {STEPS: {}, VALUE: job.checkpoint}
        # Each write replaces the whole checkpoint.
        self._lock = threading.Lock()

    def save_value(self, value: Any) -> None:
        with self._lock:
            self._save(self.members | {VALUE: value})

    def save_step(self, name: str, result: Any) -> None:
        with self._lock:
            self._save(self.members | {STEPS: self.members[STEPS] | {name: result}})

    def _save(self, members: dict[str, Any]) -> None:
        stored = {key: value for key, value in members.items() if value is not None}
        if stored.keys() == {STEPS, VALUE} and not stored[STEPS] and not _is_envelope(stored[VALUE]):
            stored = stored[VALUE]
        self._client.extend(self._job, checkpoint=stored)
        self.members = members


def copied(value: Any, what: str) -> Any:
    """A value as a later run will see it, which shares nothing with the original."""
    return values.decode(values.encode(value, what))
