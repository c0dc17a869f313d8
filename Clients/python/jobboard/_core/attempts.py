"""What calls ask their transport for: HTTP exchanges, and waiting for each other."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace

from jobboard._core.security import Security, is_of_tls, tls_reason


@dataclass
class Attempt:
    node: str
    method: str
    target: str
    body: bytes | None
    headers: dict[str, str]
    connect_timeout: float
    timeout: float
    security: Security
    #: The part of `timeout` for which the server may wait.
    wait: float = 0
    #: Seconds of silence after which the transport returns a `Flight` instead of a reply. None if it never does.
    prompt: float | None = None
    #: It must not use a pooled connection.
    is_fresh: bool = False
    #: Told the time whenever a part of the answer arrives.
    on_download: Callable[[float], object] | None = None


@dataclass
class Reply:
    status: int
    body: bytes
    date: str | None
    history: str | None
    #: The ids of the node that has answered, and of its leader.
    node: str | None
    leader: str | None
    #: Why that node is better avoided, and where a redirect points.
    sick: str | None = None
    location: str | None = None
    #: The cluster has kept this answer under the request's idempotency key.
    is_replayed: bool = False

    @staticmethod
    def of(status: int, body: bytes, headers: Mapping[str, str]) -> Reply:
        """`headers` are looked up in lower case."""
        get = headers.get
        ids = get("jobboard-cluster"), get("jobboard-node"), get("jobboard-leader")
        is_replayed = get("idempotency-replayed") == "true"
        return Reply(status, body, get("date"), *ids, get("jobboard-sick"), get("location"), is_replayed)


@dataclass
class NoReply:
    reason: str
    #: False if the request certainly didn't reach the node.
    was_sent: bool
    is_bad_certificate: bool = False

    @staticmethod
    def of(error: BaseException, was_sent: bool) -> NoReply:
        if is_of_tls(error):
            return NoReply(tls_reason(error), was_sent, is_of_tls(error, "SSLCertVerificationError"))
        if isinstance(error, ConnectionError) and error.errno:
            return NoReply(os.strerror(error.errno).lower(), was_sent)
        return NoReply("timed out" if isinstance(error, TimeoutError) else str(error), was_sent)

    def through_proxy(self, has_proxy: bool) -> NoReply:
        return replace(self, reason=f"through the proxy: {self.reason}") if has_proxy else self


class Signal:
    """Lets one call wake another in the same scope. It may be set more than once."""

    is_set = False
    #: The transport's, while the call waits.
    wake: Callable[[], object] | None = None

    def set(self) -> None:
        self.is_set = True
        if (wake := self.wake) is not None:
            wake()


@dataclass
class Wait:
    """Ends when the signal is set, or after `seconds`."""

    signal: Signal
    seconds: float


class Where:
    """Its result is the scope in which calls can wait for each other, and the thread or task that runs this one."""


WHERE = Where()
