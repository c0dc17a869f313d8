"""Signals: plain ones, those that come with a post, and requests, which get an answer."""

from __future__ import annotations

import time
from typing import Any

from jobboard._core import calls, constant_keys, exchange, jobs, output, post_answers, posts, values
from jobboard._core.calls import Call, Request
from jobboard._core.cluster import Cluster
from jobboard._core.posts import NewJob
from jobboard._core.running import check_post
from jobboard._core.values import Duration
from jobboard._core.visible import visible
from jobboard.errors import InvalidArgument, RequestRefused, Unanswered
from jobboard.models import Answer, Job

#: The path before "/signal", and what names the job in an exchange.
_Target = tuple[str, dict[str, str]]


def _by_id(cluster: Cluster, job: jobs.JobRef) -> _Target:
    return jobs.path(cluster, job), jobs.identity(cluster, job)


def _by_key(cluster: Cluster, key: str) -> _Target:
    if not isinstance(key, str):
        raise InvalidArgument(f"a key must be a string; got {key!r}")
    return cluster.path, {"board": cluster.board, "key": key}


def _encoded(value: Any) -> dict[str, bytes | None]:
    text = None if value is None else values.encode(value, "a signal's value", output.VALUE_BYTES)
    values.refuse_changed_keys(value, text or b"", "a signal's value")
    return {"value": text}


def _or_new(idempotency_key: str | None) -> str:
    return calls.new_key() if idempotency_key is None else idempotency_key


def _request_id(idempotency_key: str | None) -> str:
    """It is checked here, so that a node which refuses it must be an old one."""
    key = _or_new(idempotency_key)
    if not (isinstance(key, str) and 0 < len(key) <= 128 and key.isascii() and key.isprintable()):
        raise InvalidArgument("the idempotency key of a request must be 1 to 128 printable ASCII characters")
    return key


def _signal(cluster: Cluster, target: _Target, name: str, value: Any, key: str | None, *, asks: bool = False) -> Call[Job]:
    """`key`: the idempotency key, which is also the id of a request."""
    check_post("a signal")
    (path, named), encoded = target, _encoded(value)
    fields = {"key": named.get("key"), "name": name, "request": key if asks else None}
    request = Request("POST", f"{path}/signal", fields, encoded, key=_or_new(key))
    operation = values.encode_object({"action": "signal", **named, "name": name, "return": "job"}, encoded)
    answer = yield from exchange.send(cluster, request, operation) if key is None else calls.send(cluster, request)
    return Job.from_json(answer.get("job", answer))


def signal(cluster: Cluster, job: jobs.JobRef, name: str, value: Any = None, *, idempotency_key: str | None = None) -> Call[Job]:
    """Sends up to 64 KiB of JSON to the job's oldest pending wait for that name, or else to its next one.

    Raises `Unclaimable` if the job has ended, and `QuotaExceeded` if its inbox is full. A repeated call with the same
    `idempotency_key` has no effect.
    """
    return _signal(cluster, _by_id(cluster, job), name, value, idempotency_key)


def signal_by_key(cluster: Cluster, key: str, name: str, value: Any = None, *, idempotency_key: str | None = None) -> Call[Job]:
    """`signal` for the job that holds a key. Raises `NotFound` if none does."""
    return _signal(cluster, _by_key(cluster, key), name, value, idempotency_key)


def _post(cluster: Cluster, job: NewJob, name: str, value: Any, key: str, *, asks: bool) -> Call[Job]:
    def send(cluster: Cluster, traced: list[NewJob], key: str | None) -> Call[list[Job]]:
        item, cluster = traced[0].encode(), cluster.using(job._board)
        fields = {"name": name, "request": key if asks else None}
        request = Request("POST", f"{cluster.path}/post-with-signal", fields, _encoded(value) | {"job": item}, key=key)
        return [post_answers.job(cluster.board, (yield from calls.send(cluster, request)), job._details, item, None)]

    if not isinstance(job, NewJob):
        raise InvalidArgument("a post with a signal takes a NewJob; for a task, use task.job(...)")
    constant_keys.refuse_unchecked(job, "post with a signal")
    return (yield from posts.traced(cluster, [job], key, send))[0]


def post_with_signal(
    cluster: Cluster, job: NewJob, name: str, value: Any = None, *, idempotency_key: str | None = None
) -> Call[Job]:
    """Sends a signal to the job that holds the new job's `key`, or else posts the new job with it, atomically.

    If that job completes without taking the signal, the post starts a successor, which gets the key and such signals in their
    order. A cancelled or trashed job keeps its signals. A repeated call with the same `idempotency_key` has no effect.

    The job has up to 256 KiB of details, and no `uuid`, `after`, `after_group`, `key_until`, or `on_conflict` other than "same".
    """
    return _post(cluster, job, name, value, _or_new(idempotency_key), asks=False)


def answer(cluster: Cluster, request: str, *, wait: Duration | None = 0) -> Call[Answer]:
    """The state of the request with this idempotency key, once it is no longer pending or after `wait`; None waits forever.

    Raises `NotFound` if the board doesn't know the request, or has forgotten it.
    """
    end = calls.deadline(wait)
    while True:
        reading = Request("GET", f"{cluster.path}/answer", {"request": _request_id(request)}, wait_until=end)
        found = Answer.from_json((yield from calls.send(cluster, reading)))
        if found.state != "pending" or time.monotonic() >= end:
            return found


def value_of(cluster: Cluster, request: str, name: str, end: float) -> Call[Any]:
    """Waits for the answer until `end`, by the monotonic clock."""
    with jobs.waiting():
        found = yield from answer(cluster, request, wait=max(end - time.monotonic(), 0))
    if found.state == "answered":
        return found.value
    details, job = {"uuid": found.job, "request": request, "state": found.state}, f"job {found.job}"
    if found.state == "refused":
        text = f"{job} has refused the request {name!r}: {visible(str(found.value))}"
        raise RequestRefused(text, "applied", details | {"reason": found.value})
    if found.state == "pending":
        raise TimeoutError(f"{job} has not answered {name!r} yet; to wait on, ask again with idempotency_key={request!r}")
    fate = "is in the trash" if found.state == "trashed" else "has ended or gone on"
    raise Unanswered(f"{job} {fate} without answering the request {name!r}", "applied", details)


def send_request(cluster: Cluster, job: jobs.JobRef, name: str, value: Any, request: str) -> Call[Job]:
    return _signal(cluster, _by_id(cluster, job), name, value, request, asks=True)


def _asked(cluster: Cluster, sending: Call[Job], request: str, name: str, timeout: Duration | None) -> Call[Any]:
    end = calls.deadline(timeout, "timeout")
    job = yield from sending
    return (yield from value_of(cluster.using(job.board), request, name, end))


def ask(
    cluster: Cluster,
    job: jobs.JobRef,
    name: str,
    value: Any = None,
    *,
    idempotency_key: str | None = None,
    timeout: Duration | None = None,
) -> Call[Any]:
    """Sends a signal as a request, and returns the task's answer; see `Context.next_request`.

    Raises `RequestRefused` if the task refuses it, `Unanswered` if the job ends or is trashed first, `Unclaimable` if it has
    ended already, and `TimeoutError`. A repeated call with the same `idempotency_key` waits for the same answer, also in another
    process. Such a key has up to 128 printable ASCII characters.
    """
    request = _request_id(idempotency_key)
    return _asked(cluster, send_request(cluster, job, name, value, request), request, name, timeout)


def ask_by_key(
    cluster: Cluster,
    key: str,
    name: str,
    value: Any = None,
    *,
    idempotency_key: str | None = None,
    timeout: Duration | None = None,
) -> Call[Any]:
    """`ask` for the job that holds a key. Raises `NotFound` if none does."""
    request = _request_id(idempotency_key)
    return _asked(cluster, _signal(cluster, _by_key(cluster, key), name, value, request, asks=True), request, name, timeout)


def post_and_ask(
    cluster: Cluster,
    job: NewJob,
    name: str,
    value: Any = None,
    *,
    idempotency_key: str | None = None,
    timeout: Duration | None = None,
) -> Call[Any]:
    """`post_with_signal` and `ask` in one. The wait follows the request to a successor."""
    request = _request_id(idempotency_key)
    return _asked(cluster, _post(cluster, job, name, value, request, asks=True), request, name, timeout)
