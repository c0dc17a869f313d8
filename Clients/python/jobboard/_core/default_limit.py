"""The tasks' default limit of failures. It is marked, so that it counts from a workflow's last new step."""

from __future__ import annotations

from jobboard.models import Job

KEY = "max_failures_is_default"
_MARK = b',"%s":true' % KEY.encode()


class _Default(int):
    """Tells the default from an explicit 20."""


MAX_FAILURES = _Default(20)


def is_default(limit: object) -> bool:
    return type(limit) is _Default


def marked(job: bytes) -> bytes:
    return b"%s%s}" % (job[:-1], _MARK)


def counted_failures(job: Job, *, has_progressed: bool = False) -> int:
    """Those that count towards the job's limit. `has_progressed`: a step was recorded since the job was read."""
    if not job.max_failures_is_default:
        return job.failures
    return 0 if has_progressed else job.failures - job.overcome_failures
