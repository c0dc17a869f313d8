"""The answer to a post omits what the caller has sent. That is read back from the JSON, as the cluster would return it."""

from __future__ import annotations

from typing import Any

from jobboard._core import values
from jobboard.models import Job

#: True of every job with a brief answer. It has no key and no dependencies, so the cluster ignores the options for those.
_NEW = {"state": "UNCLAIMED", "claims": 0, "failures": 0, "lost_claims": 0, "key_until": None, "after_failed": None}


def each(answer: dict[str, Any]) -> Any:
    """One for each job, from an exchange or from the post's own route."""
    return answer.get("posted") or answer.get("jobs", [answer])


def job(board: str, answer: dict[str, Any], details: bytes | None, item: bytes, uuid: str | None) -> Job:
    """`item`: the job as it was sent. `uuid`: the one that was made for it."""
    if "name" not in answer:
        given = {"priority": "NORMAL", **values.decode(item), "board": board}
        return Job.from_json({**given, **_NEW, **answer, "last_modified": answer["created_on"]})
    if answer["uuid"] == uuid:
        # A job that our own earlier attempt posted is not a duplicate to the caller.
        answer["duplicate"] = False
    if answer.get("details") is None and details is not None and not answer.get("duplicate"):
        answer["details"] = values.decode(details)
    return Job.from_json(answer)
