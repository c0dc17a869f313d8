"""What depends on the cluster's format. Only the role read may ask for it, so it is learned from refusals."""

from __future__ import annotations

import math
import time
from typing import Any

from jobboard._core import calls
from jobboard._core.calls import Call, Request
from jobboard._core.cluster import Cluster
from jobboard.errors import InvalidArgument, JobboardError, NotFound, Unsupported
from jobboard.models import Claim, Job

#: Seconds until a cluster with an earlier format is tried again.
_RECHECK = 60
_NO_JOB = "ffffffff-ffff-4fff-bfff-ffffffffffff"


def is_refused(error: JobboardError, key: str) -> bool:
    """A node of 0.2.0 doesn't know the key; a later one does, but its cluster may not be finalized."""
    return isinstance(error, Unsupported) or (isinstance(error, InvalidArgument) and str(error.details.get("key")).endswith(key))


def unsupported(what_needs: str, number: int) -> Unsupported:
    return Unsupported(f"{what_needs} format {number}: upgrade all nodes, then run 'jobboard upgrade finalize'")


def send_new(cluster: Cluster, request: Request, number: int = 3) -> Call[Any]:
    return calls.send(cluster, request)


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
            if not is_refused(error, "checkpoint"):
                raise
            nodes.lack_format_3_until = time.monotonic() + _RECHECK
    return nodes.lack_format_3_until == -math.inf


def is_known_as_format_4(cluster: Cluster) -> bool:
    """Only that format has exchanges."""
    nodes = cluster.nodes
    return nodes.lack_format_4_until == -math.inf or (nodes.has_exchanges and not nodes.lack_format_4_until)


def lack_format_4(cluster: Cluster) -> None:
    cluster.nodes.lack_format_4_until = time.monotonic() + _RECHECK


def has_format_4(cluster: Cluster, job: Claim | Job, *, fresh: bool = False) -> Call[bool]:
    """Like `has_format_3`, with a step."""
    nodes = cluster.nodes
    if not is_known_as_format_4(cluster) and (fresh or time.monotonic() >= nodes.lack_format_4_until):
        fields = {"who": job.owner, "fence": job.fence, "steps": [{"name": "probe"}]}
        request = Request("POST", f"/v1/boards/{job.board}/jobs/{_NO_JOB}/record", fields)
        try:
            yield from send_new(cluster, request, 4)
        except NotFound:
            nodes.lack_format_4_until = -math.inf
        except JobboardError as error:
            # A proxy may pass on only the routes that it was told of.
            if not isinstance(error, Unsupported) and request.status not in (403, 404, 405):
                raise
            lack_format_4(cluster)
    return is_known_as_format_4(cluster)
