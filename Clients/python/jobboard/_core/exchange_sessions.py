"""Opens and closes the sessions that number exchanges."""

from __future__ import annotations

import time
from contextlib import suppress

from jobboard._core import calls
from jobboard._core.calls import Call, Request, log
from jobboard._core.cluster import Cluster
from jobboard._core.numbering import Numbering, Sequence
from jobboard.errors import JobboardError, Unavailable

_PATH = "/v1/exchange/sessions"


def open_session(cluster: Cluster, numbering: Numbering) -> Call[Sequence | None]:
    sent = time.monotonic()
    try:
        answer = yield from calls.send(cluster, Request("POST", _PATH, is_optional=True))
    except JobboardError as error:
        log.debug("can't open a session for exchanges: %s", error)
        if not isinstance(error, Unavailable):
            numbering.refused(sent)
        return None
    return numbering.opened(answer["session"], answer["ttl_ms"] / 1000, sent)


def close(cluster: Cluster) -> Call[None]:
    """Ends the sessions that carry no exchange. If no node answers at once, they expire instead."""
    numbering = cluster.numbering.get()
    with suppress(JobboardError):
        while (sequence := numbering.take(time.monotonic())) is not None:
            request = Request("DELETE", f"{_PATH}/{sequence.token}", is_optional=True)
            yield from calls.send(cluster, request, attempt=min(cluster.timeout / 3, 1))
