"""A copy of an exchange may be stuck in a node, and arrive after the answer. Only a refusal that is kept is certain."""

from __future__ import annotations

import time
from typing import Any

from jobboard._core import calls
from jobboard._core.cluster import Cluster
from jobboard._core.requests import LASTING, Request
from jobboard.errors import JobboardError


def send(cluster: Cluster, request: Request, timeout: float) -> calls.Call[Any]:
    """Returns an exchange's outcomes, or None. Refusals that a late copy could contradict have the outcome `unknown`."""
    end = time.monotonic() + timeout
    for _ in range(2):
        outcomes = ((yield from calls.send(cluster, request, timeout=timeout)) or {}).get("outcomes")
        if not (doubtful := _doubtful(request, outcomes or [])):
            break
        # An exchange's key is always the library's own, so no caller needs it again.
        request.keeps_refusals = True
        timeout = max(end - time.monotonic(), min(cluster.timeout, 1))
    for error in doubtful:
        error["outcome"] = "unknown"
    return outcomes


def _doubtful(request: Request, outcomes: list[Any]) -> list[Any]:
    if request.key is None or not request.was_repeated or request.is_replayed:
        return []
    # Any success uses up the key.
    if any("error" not in outcome and outcome.get("jobs") != [] for outcome in outcomes):
        return []
    errors = [outcome["error"] for outcome in outcomes if "error" in outcome]
    return [error for error in errors if not isinstance(JobboardError.from_json(error), LASTING)]
