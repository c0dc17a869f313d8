"""Turns kombu's messages into jobs, and back."""

from __future__ import annotations

import base64
import json
import re
import zlib
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from typing import Any

from jobboard._core import values
from jobboard._core.posts import NewJob
from jobboard.celery import _celery
from jobboard.celery._settings import Settings, digest, job_name
from jobboard.errors import InvalidArgument, JobboardError, TooLarge
from jobboard.models import Job
from kombu.exceptions import DecodeError, EncodeError
from kombu.message import Message
from kombu.serialization import loads
from kombu.utils import json as kombu_json

GROUP, FENCE, REVOKED = "jobboard_group", "jobboard_fence", "jobboard_revoked"
#: Before compression. It keeps a small job from unpacking to gigabytes.
_MAX_BYTES = 64 << 20
_PACKED = "kombu_zlib"
_TAG = re.compile(r"[A-Za-z0-9._:=/-]{1,64}")
_BARE_KEYS = frozenset(("args", "kwargs", "headers", "expires"))


class Unroutable(JobboardError):
    """No queue is bound to the task's exchange with its routing key."""

    code = "unroutable"


@dataclass(frozen=True)
class Address:
    """Where a queue's messages are. Short-lived queues share a board, where `name` tells them apart."""

    board: str
    name: str | None = None
    #: Seconds until an unread message expires.
    lifetime: float | None = None


class _Post(NewJob):
    """With the option `uuid`, concurrent posts couldn't share a request."""

    def __init__(self, uuid: str, name: str, details: bytes, **options: Any) -> None:
        super().__init__(name, **options)
        self._uuid, self._details = uuid, details
        # Celery's own instrumentation carries the trace in the headers.
        self._joins_trace = False

    def encode(self, uuid: str | None = None) -> bytes:
        return super().encode(self._uuid)


class Outgoing:
    """A message to publish. Its jobs are the same each time, so that the cluster recognises a repeated post."""

    def __init__(self, message: Mapping[str, Any], exchange: str, routing_key: str) -> None:
        self.exchange, self.routing_key, self.body = exchange, routing_key, message["body"]
        # A retry has the headers of the attempt before it.
        self.headers = {key: value for key, value in message["headers"].items() if key not in (FENCE, GROUP)}
        self.properties = {**message["properties"], "delivery_info": {"exchange": exchange, "routing_key": routing_key}}
        self._content = {key: message[key] for key in ("content-type", "content-encoding")}
        self._fields = _task_fields(self.headers, self.body)
        #: Encoded once, however many queues get a copy.
        self._details: bytes | None = None
        self.task: str | None = None if self._fields is None else str(self._fields["task"])
        self._group = self.properties.pop(GROUP, message["headers"].get(GROUP))
        if self._group is None and self.task is not None:
            self._group = _celery.declared_group(self.task)

    def __str__(self) -> str:
        return "a message" if self.task is None else f"the task {self.task}"

    def command(self) -> Mapping[str, Any]:
        """Its content if it is a command for workers, and otherwise nothing."""
        if not self.routing_key and self.exchange.endswith(".pidbox"):
            # This process has made it, so even a pickle is safe.
            with suppress(DecodeError, TypeError, ValueError):
                return dict(loads(self.body, self._content["content-type"], self._content["content-encoding"], force=True))
        return {}

    def job(self, uuid: str, address: Address, settings: Settings) -> NewJob:
        options: dict[str, Any] = {"priority": settings.level(self.properties.get("priority")), "expires_after": address.lifetime}
        if self._fields is not None:
            tag = tag_for(self._fields["id"])
            options["tags"] = [tag] if tag.startswith("id:") or self._fields.get("eta") else None
        elif (expiration := self.properties.get("expiration")) is not None:
            # Not for tasks, since only a worker marks an expired one as revoked.
            options["expires_after"] = max(int(expiration), 1) / 1000
        if address.name is None:
            options["group"] = group_name(self._group)
            options["not_before"] = None if self._fields is None else _first_time(self._fields)
        self._details = self._details or self._encoded()
        return _Post(uuid, address.name or job_name(self.task or "kombu.message"), self._details, **options)

    def _encoded(self) -> bytes:
        envelope = {"body": self.body, **self._content, "headers": self.headers, "properties": self.properties}
        if isinstance(self.body, bytes | bytearray | memoryview):
            envelope |= {"body": base64.b64encode(self.body).decode(), "body_encoding": "base64"}
        elif not isinstance(self.body, str):
            raise EncodeError(f"the body of {self} must be text or bytes, not {type(self.body).__name__}")
        with suppress(InvalidArgument, TooLarge):
            return values.encode(envelope, limit=values.JSON_BYTES)
        # kombu's JSON also takes headers such as times and UUIDs.
        try:
            whole = kombu_json.dumps(envelope).encode()
        except (TypeError, ValueError, RecursionError) as error:
            raise EncodeError(f"the headers and options of {self} can't be encoded as JSON: {error}") from None
        if len(whole) > _MAX_BYTES:
            raise self._too_large(f"{len(whole)} bytes", _MAX_BYTES)
        packed = values.encode({_PACKED: base64.b64encode(zlib.compress(whole)).decode()})
        if len(packed) > values.JSON_BYTES:
            raise self._too_large(f"{len(packed)} bytes after compression", values.JSON_BYTES)
        return packed

    def _too_large(self, size: str, limit: int) -> TooLarge:
        advice = "store large values elsewhere and pass a reference"
        return TooLarge(f"{self} has {size}, but the limit is {limit}; {advice}", details={"limit": limit})


def tag_for(task_id: Any) -> str:
    """Only delayed tasks get the second kind, by which `revoke` finds them."""
    return tag if _TAG.fullmatch(tag := f"id:{task_id}") else f"id-hash:{digest(tag)}"


def group_name(group: Any) -> str | None:
    if isinstance(group, staticmethod) or callable(group):
        raise InvalidArgument(f"{GROUP} must be a name; to compute it from a task's arguments, use a function in task_routes")
    return None if group is None else str(values._plain(group))


def _task_fields(headers: Mapping[str, Any], body: Any) -> Mapping[str, Any] | None:
    """Celery's protocol 2 has them in the headers, and protocol 1 in the body."""
    if "task" in headers and "id" in headers:
        return headers
    if isinstance(body, str) and body.startswith('{"task"'):
        with suppress(ValueError):
            return fields if "id" in (fields := json.loads(body)) and "retries" in fields else None
    return None


def _time(text: Any) -> datetime | None:
    """A time without a zone is left to the worker, which knows the app's."""
    with suppress(AttributeError, ValueError, OverflowError):
        if (time := datetime.fromisoformat(text.replace("Z", "+00:00"))).tzinfo is not None:
            return time.astimezone(timezone.utc)
    return None


def _first_time(fields: Mapping[str, Any]) -> datetime | None:
    if (eta := _time(fields.get("eta"))) is None:
        return None
    # Rounded up, or the worker would wait for the rest on its own timer.
    first = min(eta, _time(fields.get("expires")) or eta, datetime(9999, 1, 1, tzinfo=timezone.utc))
    return max(first + timedelta(microseconds=999), datetime(1970, 1, 2, tzinfo=timezone.utc))


def incoming(job: Job, queue: str, tag: str, channel: Any, settings: Settings) -> Message:
    """Raises `InvalidArgument` if the job is neither a message nor a call of a task."""
    try:
        envelope = envelope_of(job, queue, settings)
        body, headers, properties = envelope["body"], dict(envelope["headers"]), dict(envelope["properties"])
        if headers.pop(REVOKED, None) and _celery.remember_revoked(str(headers["id"])):
            headers["expires"] = None
        route = {**properties.pop("delivery_info"), "redelivered": job.claims > 1}
        if _task_fields(headers, body) is not None:
            # Headers become attributes of the task's request, and Celery copies them to a retry.
            headers |= {FENCE: job.fence} | ({} if job.group is None else {GROUP: job.group})
        content_type, encoding = envelope["content-type"], envelope["content-encoding"]
        if not isinstance(body, str | bytes) or not all(isinstance(each, str | None) for each in (content_type, encoding)):
            raise TypeError("body, content-type and content-encoding must be text")
    except (KeyError, TypeError, ValueError, AttributeError, ArithmeticError, RecursionError, zlib.error) as error:
        if isinstance(error, InvalidArgument):
            raise
        raise InvalidArgument(f"its details are not a valid Celery message: {error!r}") from None
    return Message(body, tag, content_type, encoding, route, properties, headers, postencode="utf-8", channel=channel)


def envelope_of(job: Job, queue: str, settings: Settings) -> Any:
    details = {} if job.details is None else job.details
    if isinstance(details, dict) and _PACKED in details:
        details = kombu_json.loads(zlib.decompressobj().decompress(base64.b64decode(details[_PACKED]), _MAX_BYTES))
    if isinstance(details, dict) and "content-type" in details:
        return details | ({"body": base64.b64decode(details["body"])} if details.get("body_encoding") == "base64" else {})
    is_bare = isinstance(details, dict) and _BARE_KEYS.issuperset(details)
    if not is_bare or not isinstance(details.get("args", []), list) or not isinstance(details.get("kwargs", {}), dict):
        raise InvalidArgument('the details of a Celery task must be like {"args": [1], "kwargs": {"name": 2}}')
    return _call(job, details, queue, settings)


def _call(job: Job, details: Mapping[str, Any], queue: str, settings: Settings) -> Mapping[str, Any]:
    """A job from a schedule or from another program: the task of its name."""
    args, kwargs = details.get("args", []), details.get("kwargs", {})
    headers = {"lang": "py", "task": job.name, "id": job.uuid, "root_id": job.uuid, "retries": 0, **details.get("headers", {})}
    # Such mistakes would end each worker that gets the job.
    if not isinstance(headers["task"], str) or not isinstance(headers["id"], str):
        raise TypeError("the headers task and id must be text")
    limits = headers.get("timelimit", [None, None])
    if not isinstance(limits, list) or len(limits) != 2 or not all(isinstance(each, int | float | None) for each in limits):
        raise TypeError("the header timelimit must be like [60, null], with the hard and the soft limit")
    headers |= {"argsrepr": repr(tuple(args))[:1024], "kwargsrepr": repr(kwargs)[:1024]}
    if (seconds := details.get("expires")) is not None:
        headers["expires"] = (job.created_on + timedelta(seconds=seconds)).isoformat()
    route = {"exchange": "", "routing_key": queue}
    return {
        "body": json.dumps([args, kwargs, dict.fromkeys(("callbacks", "errbacks", "chain", "chord"))]),
        "content-type": "application/json",
        "content-encoding": "utf-8",
        "headers": headers,
        "properties": {"correlation_id": job.uuid, "priority": settings.priority(job.priority), "delivery_info": route},
    }
