"""A request, the HTTP attempts that are made of it, and what their replies mean."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlencode

from jobboard._core import old_clusters, stored_outcomes, values
from jobboard._core.attempts import Attempt, NoReply, Reply
from jobboard._core.security import Security, without_tokens
from jobboard.errors import (
    CertificateError,
    ClaimLost,
    Forbidden,
    IdempotencyKeyReused,
    Internal,
    InvalidArgument,
    JobboardError,
    Moved,
    Overloaded,
    TooLarge,
    Unauthorized,
    Unavailable,
    Unsupported,
)

TRANSIENT = (Unavailable, Overloaded, Moved, Internal)
DENIED = (Unauthorized, Forbidden)
#: Refusals that a late copy of the request would get too.
LASTING = (InvalidArgument, TooLarge, Unsupported, IdempotencyKeyReused, ClaimLost)
#: The routes that can claim. Without a header, they skip the jobs that only a worker with steps may get.
_CLAIMING = ("/exchange", "/claim", "/finish")
#: A proxy that answers with one of these has not passed the request on.
NOT_PASSED_ON = (407, 413)
_OF_PROXY = {"reason": "proxy"}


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
    #: It waits in short slices, since a worker is idle meanwhile.
    is_eager: bool = False
    #: The server works on it for a while, so silence is no reason for a copy.
    is_lengthy: bool = False
    #: False if a repetition does harm, so that a slow node should get its full time.
    is_repeatable: bool = True
    #: The caller can do without it, so it gets only one attempt.
    is_optional: bool = False
    #: `Overloaded` is about this request alone, and no reason to leave the node. The caller repeats it.
    is_paced: bool = False
    #: The jobs of a list need no details or results.
    is_brief: bool = False
    #: The address to try first, instead of the best one.
    first_node: str | None = None
    #: The id of a worker's cache. The jobs of the answer may lack the steps that it has.
    steps_cache: str | None = None
    #: An attempt may have had an effect without an answer.
    was_repeated: bool = field(default=False, init=False)
    #: An attempt was given up for another's answer, and may still have an effect.
    was_overtaken: bool = field(default=False, init=False)
    #: That of the worker whose claims it has.
    steps_version: int = field(default=0, init=False)
    #: For how many seconds the current attempt gets no copy, since a tunnel may still be passing it on.
    copy_delay: float = field(default=0, init=False)
    #: The cluster's time at the answer.
    date: str | None = field(default=None, init=False)
    #: The address that has answered, with which status, and at what length.
    node: str = field(default="", init=False)
    status: int = field(default=0, init=False)
    answer_bytes: int = field(default=0, init=False)
    #: It asks the cluster to use up `key` even for a refusal.
    keeps_refusals: bool = field(default=False, init=False)
    #: The cluster has kept the answer under `key`.
    is_replayed: bool = field(default=False, init=False)
    #: Seconds for which the last attempt was moving bytes.
    flowed: float = field(default=0, init=False)

    @property
    def may_be_copied(self) -> bool:
        return self.is_repeatable and not self.is_lengthy

    @property
    def may_claim(self) -> bool:
        return self.path.endswith(_CLAIMING)

    @property
    def loses_jobs(self) -> bool:
        """Whether it is a claim whose copies don't get the jobs of the first attempt."""
        return self.key is None and self.path.endswith(("/claim", "/finish"))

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
        if self.is_brief:
            headers["Prefer"] = "return=minimal"
        if body is not None:
            headers["Content-Type"] = "application/json"
            if self.may_claim:
                headers["Jobboard-Steps"] = "1"
                if self.steps_version:
                    headers["Jobboard-Steps-Version"] = str(self.steps_version)
        if self.steps_cache is not None:
            headers["Jobboard-Steps-Cache"] = self.steps_cache
        if self.key is not None:
            if not (isinstance(self.key, str) and self.key.isascii() and self.key.isprintable()):
                raise InvalidArgument("an idempotency key must be a string of visible ASCII characters")
            headers["Idempotency-Key"] = self.key
            if self.keeps_refusals:
                headers["Jobboard-Keep-Refusals"] = "1"
        return Attempt(node, self.method, target, body, headers, limit, wait + limit, security, wait)


def _query_text(value: Any) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    return ",".join(value) if isinstance(value, list) else str(value)


def read_answer(node: str, request: Request, reply: Reply | NoReply) -> Any:
    if isinstance(reply, NoReply):
        if reply.is_bad_certificate:
            raise CertificateError(f"bad certificate: {reply.reason}")
        raise Unavailable(reply.reason, "unknown" if reply.was_sent else "not_applied")
    request.date, request.node = reply.date, node
    request.status, request.answer_bytes = reply.status, len(reply.body)
    request.is_replayed = reply.is_replayed
    if reply.status == 204:
        return None
    try:
        data = stored_outcomes.decode(reply.body)
    except (ValueError, RecursionError):
        data = None
    if isinstance(data, dict):
        if 200 <= reply.status < 300:
            return data
        # Some proxies answer in this form too, with the status as the code.
        if isinstance(error := data.get("error"), dict) and isinstance(error.get("code"), str):
            raise old_clusters.explained(JobboardError.from_json(error))
    if reply.status == 407:
        text = f"the proxy for {node} asks for a valid user name and password (HTTP status 407)"
        raise JobboardError(text, "not_applied", _OF_PROXY)
    if reply.status == 413:
        raise TooLarge(f"the request is too large for the proxy at {node} (HTTP status 413)", "not_applied", _OF_PROXY)
    if reply.status == 504 and request.wait_until is not None:
        raise Unavailable("HTTP status 504 from a proxy; waits need a read timeout of at least 5 s there", "unknown")
    if reply.status in (408, 429) or reply.status >= 500:
        raise Unavailable(f"HTTP status {reply.status} from a proxy", "unknown")
    text = f"{node} sent HTTP status {reply.status} without a jobboard answer; {_advice(reply)}"
    raise JobboardError(text, "unknown", _OF_PROXY)


def is_of_proxy(error: JobboardError) -> bool:
    """No node has answered, so the error says nothing about other attempts or other addresses."""
    return error.details.get("reason") == _OF_PROXY["reason"]


def is_proxy_limit(error: BaseException) -> bool:
    """Unlike any other `TooLarge`, it is not final: the limit may be raised, and another worker may have no proxy."""
    return isinstance(error, TooLarge) and is_of_proxy(error)


def _advice(reply: Reply) -> str:
    if reply.status in (301, 302, 303, 307, 308):
        # The path of a heartbeat has the session's token, and a login page's query may repeat it.
        target = re.sub(r"(?<=/sessions/)[^/]+", "<token>", without_tokens(reply.location or "").partition("?")[0])
        return f"it redirects to {target[:200]!r}, and redirects are never followed, so correct the URL"
    if reply.status in (401, 403, 404, 405):
        return "a proxy or another server has refused the request, so check its routes and access rules"
    return "is it a node's HTTP port?"
