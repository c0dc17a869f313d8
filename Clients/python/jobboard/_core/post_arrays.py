"""How posts share a request where a proxy refuses exchanges."""

from __future__ import annotations

import copy
import time
from typing import Any

from jobboard._core import exchange, sharing, values
from jobboard._core.calls import Call, Request, send
from jobboard._core.cluster import Cluster
from jobboard.errors import JobboardError, Moved, Overloaded, Unavailable


class InArray(sharing.Part):
    """Without exchanges, concurrent posts share an array. Each is safe to send again, whatever has become of that."""

    #: Without either, it has to be sent alone.
    answer: Any = None
    error: JobboardError | None = None

    def __init__(self, request: Request, item: bytes) -> None:
        super().__init__([item])
        self.request = request

    def send(self, cluster: Cluster) -> Call[Any]:
        end = time.monotonic() + cluster.timeout
        if not (yield from self.share(cluster, cluster.path)):
            self.request.was_repeated = True
        if self.error is not None:
            raise self.error
        return self.answer or (yield from send(cluster, self.request, timeout=exchange.time_left(cluster, end)))

    def _send_all(self, cluster: Cluster, parts: list[InArray]) -> Call[None]:
        if len(parts) == 1:
            self.answer = yield from send(cluster, self.request)
            return
        shared = Request("POST", self.request.path, body=values.encode_array(part.items[0] for part in parts))
        # It stays so if the sender is cancelled or interrupted.
        may_have_acted = True
        try:
            for part, answer in zip(parts, (yield from send(cluster, shared))["jobs"], strict=True):
                part.answer = answer
            may_have_acted = shared.was_repeated
        except JobboardError as error:
            may_have_acted = error.outcome != "not_applied"
            # These have used up the timeout. Any other may be the fault of one part, so each gets its own verdict.
            if isinstance(error, Unavailable | Overloaded | Moved):
                for part in parts:
                    part.error = copy.copy(error)
        finally:
            for part in parts:
                part.request.was_repeated |= may_have_acted
