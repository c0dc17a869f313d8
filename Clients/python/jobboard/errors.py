"""One exception class for each of the cluster's error codes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar, Literal

Outcome = Literal["not_applied", "applied", "unknown"]


class JobboardError(Exception):
    """Base class of this package's errors.

    `outcome` says whether the request had an effect. `details` has the other members of the server's error, such as
    `owner`, `fence`, `reason`, `key`, `limit` or `oldest`.
    """

    code: str = "internal"
    _classes: ClassVar[dict[str, type[JobboardError]]] = {}

    def __init_subclass__(cls, code: str | None = None) -> None:
        if code:
            cls.code = code
            JobboardError._classes[code] = cls

    def __init__(self, message: str, outcome: Outcome = "not_applied", details: Mapping[str, Any] | None = None) -> None:
        super().__init__(message)
        self.outcome = outcome
        self.details = dict(details or {})

    @staticmethod
    def from_json(error: Mapping[str, Any]) -> JobboardError:
        """Reads the member `error` of an answer. An unknown code gives a plain `JobboardError` with that code."""
        details = dict(error)
        code = details.pop("code")
        kind = JobboardError._classes.get(code, JobboardError)
        if kind is NotFound and details.get("reason") == "forgotten":
            kind = Forgotten
        result = kind(details.pop("message", code), details.pop("outcome", "unknown"), details)
        result.code = code
        return result


class InvalidArgument(JobboardError, ValueError, code="invalid_argument"):
    """The request is invalid. Repeating it fails again."""


class TooLarge(JobboardError, ValueError, code="too_large"):
    """A value or the whole request exceeds a limit."""


class Unauthorized(JobboardError, code="unauthorized"):
    """The token is missing, unknown or expired, or the node requires TLS."""


class Forbidden(JobboardError, code="forbidden"):
    """The token's roles or limits don't allow the request, or the node doesn't accept the host name in the URL."""


class NotFound(JobboardError, code="not_found"):
    """There is no such job, dependency, policy, schedule or bulk operation."""


class Forgotten(NotFound):
    """The job, or one of its parents, did exist but is no longer kept."""


class Unclaimable(JobboardError, code="unclaimable"):
    """The job has an `owner` already, or there is another `reason`; both are in `details`."""


class ClaimLost(JobboardError):
    """Base class of the errors that mean that the caller doesn't own the job."""


class NotOwner(ClaimLost, code="not_owner"):
    """Another worker owns the job."""


class NotClaimed(ClaimLost, code="not_claimed"):
    """The job is not claimed."""


class StaleFence(ClaimLost, code="stale_fence"):
    """The job has been claimed again since this claim."""


class SessionExpired(ClaimLost, code="session_expired"):
    """The session has expired or was closed, and its claims are lost."""


class Duplicate(JobboardError, code="duplicate"):
    """A different job has this uuid, or another job holds the key."""


class NotTrashed(JobboardError, code="not_trashed"):
    """The job is not in the trash."""


class Paused(JobboardError, code="paused"):
    """Posts are paused for this board or job name."""


class QuotaExceeded(JobboardError, code="quota_exceeded"):
    """The board or the group has as many jobs as its `max_jobs` or `max_bytes` allows. The client doesn't retry."""


class IdempotencyKeyReused(JobboardError, code="idempotency_key_reused"):
    """The idempotency key was already used for a different request."""


class Compacted(JobboardError, code="compacted"):
    """The requested events are no longer kept."""


class Moved(JobboardError, code="moved"):
    """The board is in a part of the cluster that could not be reached in time."""


class Overloaded(JobboardError, code="overloaded"):
    """The cluster stayed too busy for the whole timeout, or one of its limits is reached."""


class Internal(JobboardError, code="internal"):
    """The server hit an unexpected error."""


class Unsupported(JobboardError, code="unsupported"):
    """The cluster's version doesn't support this request."""


class Unavailable(JobboardError, code="unavailable"):
    """No node, no leader, or no holder of a part of the archive answered within the timeout."""


class CertificateError(Unavailable):
    """No node has a certificate that the client accepts. It is raised at once; a single bad node is skipped."""


class ReadOnly(JobboardError, code="read_only"):
    """The cluster refuses posts because disk space or memory is low."""


class JobFailed(JobboardError):
    """The job whose result was awaited, or a child that was called, is in the trash."""

    code = "job_failed"


class JobCancelled(JobFailed):
    """The job whose result was awaited was cancelled or superseded."""


class RequestRefused(JobboardError):
    """The task has refused a request. `details` has its `reason`, and the job's `uuid`."""

    code = "request_refused"

    @property
    def reason(self) -> str:
        return str(self.details.get("reason"))


class Unanswered(JobboardError):
    """A job has ended, continued or been trashed without answering a request. `details` has its `uuid`."""

    code = "unanswered"


class StepFailed(JobboardError):
    """A step has failed for good, in this or an earlier run. `details` has its error's `type`, `message` and any `details`."""

    _jobboard_is_final = True
