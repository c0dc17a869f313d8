"""A request, the HTTP attempts that are made of it, and what their replies mean."""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlencode

from jobboard._core import values
from jobboard._core.attempts import Attempt, NoReply, Reply
from jobboard._core.security import Security
from jobboard.errors import CertificateError, InvalidArgument, JobboardError, Unavailable

#: The routes that can claim. Without a header, they skip the jobs whose steps a worker of 0.3.0 would miss.
_CLAIMING = ("/exchange", "/claim", "/finish")


@dataclass
class Request:
    """It is repeated until there is an answer, so it must be safe to repeat or have a `key`."""

    method: str
    path: str
    #: The members of the body, or of the query if the method is GET. None is omitted.
    fields: Mapping[str, Any] | None = None
    #: Members that are JSON already.
    encoded: Mapping[str, bytes | None] | None = None
    #: The whole body.
    body: bytes | None = None
    key: str | None = None
    #: It is safe to repeat without the key too, should the cluster have no room for that.
    key_is_optional: bool = False
    #: By the monotonic clock: until when the server may wait.
    wait_until: float | None = None
    #: False if a repetition does harm, so that a slow node should get its full time.
    is_repeatable: bool = True
    #: The caller can do without it, so it gets only one attempt.
    is_optional: bool = False
    #: The address to try first, instead of the best one.
    first_node: str | None = None
    #: An attempt may have had an effect without an answer.
    was_repeated: bool = field(default=False, init=False)
    #: The cluster's time at the answer.
    date: str | None = field(default=None, init=False)
    #: The answer's history; nodes of earlier releases name none.
    history: str | None = field(default=None, init=False)
    #: The address that has answered, with which status, and at what length.
    node: str = field(default="", init=False)
    status: int = field(default=0, init=False)
    answer_bytes: int = field(default=0, init=False)

    def attempt(self, node: str, security: Security, wait: float, limit: float) -> Attempt:
        target, body, fields = self.path, self.body, self.fields
        if wait > 0:
            fields = {**(fields or {}), "wait_ms": math.ceil(wait * 1000)}
        if fields is not None and self.method == "GET":
            query = {key: _query_text(value) for key, value in fields.items() if value is not None}
            target += f"?{urlencode(query, errors='surrogatepass')}" if query else ""
        elif fields is not None:
            body = values.encode_object(fields, self.encoded)
        headers = {"Accept": "application/json"}
        if body is not None:
            headers["Content-Type"] = "application/json"
            if self.path.endswith(_CLAIMING):
                headers["Jobboard-Steps"] = "1"
        if self.key is not None:
            if not (isinstance(self.key, str) and self.key.isascii() and self.key.isprintable()):
                raise InvalidArgument("an idempotency key must be a string of visible ASCII characters")
            headers["Idempotency-Key"] = self.key
        return Attempt(node, self.method, target, body, headers, limit, wait + limit, security)


def _query_text(value: Any) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    return ",".join(value) if isinstance(value, list) else str(value)


def read_answer(node: str, request: Request, reply: Reply | NoReply) -> Any:
    if isinstance(reply, NoReply):
        if reply.is_bad_certificate:
            raise CertificateError(f"bad certificate: {reply.reason}")
        raise Unavailable(reply.reason, "unknown" if reply.was_sent else "not_applied")
    request.date, request.history, request.node = reply.date, reply.history, node
    request.status, request.answer_bytes = reply.status, len(reply.body)
    if reply.status == 204:
        return None
    try:
        data = values.decode(reply.body)
    except (ValueError, RecursionError):
        data = None
    if isinstance(data, dict):
        if 200 <= reply.status < 300:
            return data
        if isinstance(error := data.get("error"), dict) and "code" in error:
            raise JobboardError.from_json(error)
    if reply.status == 407:
        raise JobboardError(f"the proxy for {node} asks for a valid user name and password (HTTP status 407)", "not_applied")
    if reply.status in (408, 429) or reply.status >= 500:
        raise Unavailable(f"HTTP status {reply.status} from a proxy", "unknown")
    raise JobboardError(f"{node} sent HTTP status {reply.status} without a jobboard answer; is it a node's HTTP port?", "unknown")
