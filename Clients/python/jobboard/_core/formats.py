"""What depends on the cluster's format. Only the role read may ask for it, so it is learned from refusals."""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from typing import Any

from jobboard._core import calls
from jobboard._core.calls import Call, Request, T
from jobboard._core.cluster import Cluster
from jobboard.errors import InvalidArgument, JobboardError, NotFound, Unsupported
from jobboard.models import Claim, Job

#: Seconds until a cluster with an earlier format is tried again.
_RECHECK = 60
_NO_JOB = "ffffffff-ffff-4fff-bfff-ffffffffffff"


def _is_refused(error: JobboardError, key: str) -> bool:
    """A node of 0.2.0 doesn't know the key; a later one does, but its cluster may not be finalized."""
    return isinstance(error, Unsupported) or (isinstance(error, InvalidArgument) and str(error.details.get("key")).endswith(key))


def send_new(cluster: Cluster, request: Request) -> Call[Any]:
    """For a route that 0.2.0 lacks. Its `not_found` would say that the job is gone."""
    try:
        return (yield from calls.send(cluster, request))
    except NotFound:
        if request.history is not None:
            raise
        action = request.path.rpartition("/")[2]
        raise Unsupported(f"{action} needs format 3: upgrade all nodes, then run 'jobboard upgrade finalize'") from None


def with_time_limits(cluster: Cluster, send: Callable[[bool], Call[T]]) -> Call[T]:
    """Sends jobs with the `max_run` that follows from their tasks' `timeout`, or without if the cluster has no such thing."""
    if time.monotonic() < cluster.nodes.lack_format_3_until:
        return (yield from send(False))
    try:
        return (yield from send(True))
    except JobboardError as error:
        if not _is_refused(error, "max_run_ms") or error.outcome != "not_applied":
            raise
    answer = yield from send(False)
    cluster.nodes.lack_format_3_until = time.monotonic() + _RECHECK
    return answer


def has_format_3(cluster: Cluster, job: Claim | Job, *, fresh: bool = False) -> Call[bool]:
    """For the owner of a job. It sends a checkpoint for a job that doesn't exist, and sees why that is refused.

    `fresh`: don't rely on an earlier refusal, since the cluster may just have been finalized.
    """
    nodes = cluster.nodes
    if nodes.lack_format_3_until != -math.inf and (fresh or time.monotonic() >= nodes.lack_format_3_until):
        fields = {"who": job.owner, "fence": job.fence, "checkpoint": 0}
        try:
            yield from calls.send(cluster, Request("POST", f"/v1/boards/{job.board}/jobs/{_NO_JOB}/extend", fields))
        except NotFound:
            nodes.lack_format_3_until = -math.inf
        except JobboardError as error:
            if not _is_refused(error, "checkpoint"):
                raise
            nodes.lack_format_3_until = time.monotonic() + _RECHECK
    return nodes.lack_format_3_until == -math.inf
