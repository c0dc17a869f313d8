"""One HTTP exchange, as calls ask for it and transports report it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from jobboard._core.security import Security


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


@dataclass
class Reply:
    status: int
    body: bytes
    date: str | None
    history: str | None
    #: The ids of the node that has answered, and of its leader.
    node: str | None
    leader: str | None

    @staticmethod
    def of(status: int, body: bytes, headers: Mapping[str, str]) -> Reply:
        """`headers` are looked up in lower case."""
        get = headers.get
        return Reply(status, body, get("date"), get("jobboard-cluster"), get("jobboard-node"), get("jobboard-leader"))

    @property
    def has_leader(self) -> bool:
        return self.leader is not None


@dataclass
class NoReply:
    reason: str
    #: False if the request certainly didn't reach the node.
    was_sent: bool
    is_bad_certificate: bool = False


@dataclass
class Survey:
    """Attempts that are made at the same time. Its result has, by node, the replies that came within `seconds`."""

    attempts: Sequence[Attempt]
    seconds: float
