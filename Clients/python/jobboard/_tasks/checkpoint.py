"""What a job's checkpoint holds: the task's own value, steps of earlier releases, and an outcome that was refused for now."""

from __future__ import annotations

import sys
import threading
from typing import Any

from jobboard._client import Client
from jobboard._core import claims, stored_outcomes
from jobboard._replay.history import STEPS
from jobboard.models import Job

#: An object with the key `STEPS` is an envelope, which may also have these. Any other checkpoint is the task's value alone.
VALUE = "$checkpoint"
OUTCOME = stored_outcomes.MEMBER
#: How often in a row the job was delayed for values that don't fit, and its `claims` at the last time.
MISFIT = "$misfit"


def _is_envelope(stored: Any) -> bool:
    return isinstance(stored, dict) and STEPS in stored


def own_checkpoint(job: Job) -> Any:
    """Without the recorded steps, which the cluster shows in it for workers of 0.3.0."""
    if not (job.steps and _is_envelope(job.checkpoint) and isinstance(job.checkpoint[STEPS], dict)):
        return job.checkpoint
    shown = {step.name for step in job.steps if step.state == "done"}
    return job.checkpoint | {STEPS: {name: value for name, value in job.checkpoint[STEPS].items() if name not in shown}}


def _without_misfit(envelope: dict[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in envelope.items() if key != MISFIT}


def _stored(members: dict[str, Any]) -> Any:
    """An envelope only if the task's value needs one."""
    stored = {key: each for key, each in members.items() if each is not None}
    is_bare = stored.keys() <= {STEPS, VALUE} and not stored[STEPS] and not _is_envelope(stored.get(VALUE))
    return stored.get(VALUE) if is_bare else stored


class Checkpoint:
    def __init__(self, job: Job, client: Client) -> None:
        self._job = job
        self._client = client
        is_opened = _is_envelope(job.checkpoint) and isinstance(job.checkpoint[STEPS], dict)
        self.members: dict[str, Any] = own_checkpoint(job) if is_opened else {STEPS: {}, VALUE: job.checkpoint}
        self._misfit = self.members.get(MISFIT)
        if self._misfit is not None:
            self.members = _without_misfit(self.members)
        # Each write replaces the whole checkpoint.
        self._lock = threading.Lock()

    def save(self, section: str, value: Any) -> None:
        with self._lock:
            members = self.members | {section: value}
            self._client._transport.run(claims.extend(self._client._cluster, self._job, checkpoint=_stored(members)))
            self.members = members

    @property
    def misfits(self) -> int:
        """How many claims in a row have met values that don't fit, if this one does."""
        match self._misfit:
            case {"count": int(count), "claims": int(last)} if last + 1 == self._job.claims:
                return count + 1
        return 1

    def save_misfits(self) -> None:
        self.save(MISFIT, {"count": self.misfits, "claims": self._job.claims})

    def hide_misfits(self) -> None:
        """Gives the task its job as it was before the delays."""
        if self._misfit is not None:
            self._job.__dict__["checkpoint"] = _stored(_without_misfit(self._job.checkpoint))


def is_in_transaction() -> bool:
    """Storing on commit would be no better: after a rollback, it would repeat what a step has done outside the database."""
    # Before 4.1, Django can list its connections only by loading every database's driver.
    if "django.db" not in sys.modules or sys.modules["django"].VERSION < (4, 1):
        return False
    connections, settings = sys.modules["django.db"].connections, sys.modules["django.conf"].settings
    opened = connections.all(initialized_only=True) if settings.configured else ()
    # A test's own transaction surrounds everything.
    return any(not block._from_testcase for each in opened for block in each.atomic_blocks)
