"""Tells jobs that were posted with `max_failures` but without a task, so that no version of a task has checked their details.

The uuid of such a job ends with its own first digits. A tag or another field would change what programs see.
"""

from __future__ import annotations

from jobboard._core import values
from jobboard.models import Job


def is_plain_post(job: Job) -> bool:
    return bool(job.max_failures) and job.uuid == values.marked_uuid(job.uuid)
