"""Emitting and following a job's output."""

from __future__ import annotations

import re
import time
from collections.abc import Iterable
from itertools import accumulate
from typing import Any

from jobboard._core import calls, jobs, values
from jobboard._core.calls import Call, Request, Stream
from jobboard._core.claims import credential
from jobboard._core.cluster import Cluster
from jobboard._core.steps import checked_name
from jobboard._core.values import Duration
from jobboard.errors import InvalidArgument
from jobboard.models import Claim, Entry, Job, OutputPage

LOG = "$log"
#: A value on this topic voids what its step has emitted.
VOID = "$void"
#: Of an emitted value, a signal and an answer.
VALUE_BYTES = 64 << 10
_MAX_DEPTH = 128
_NO_BRACKET = re.compile(rb'"(?:[^"\\]|\\.)*"|[^][{}"]+')


def checked_topic(topic: str) -> str:
    if checked_name(topic, "a topic").startswith("$"):
        raise InvalidArgument(f"topics that begin with $ are reserved; got {topic!r:.80}")
    return topic


def encoded(value: Any, what: str = "an emitted value") -> bytes:
    """Raises what the cluster would, since its refusal would come too late, and take other values along."""
    text = values.encode(value, what, VALUE_BYTES)
    if text.count(b"[") + text.count(b"{") > _MAX_DEPTH:
        depths = accumulate(1 if bracket in b"[{" else -1 for bracket in _NO_BRACKET.sub(b"", text))
        if max(depths, default=0) > _MAX_DEPTH:
            raise InvalidArgument(f"{what} must not be nested deeper than {_MAX_DEPTH}")
    return text


def item(topic: str, text: bytes, step: str | None) -> bytes:
    return values.encode_object({"topic": topic, "step": step}, {"value": text})


def emit_request(cluster: Cluster, claim: Claim | Job, first: int, items: Iterable[bytes], **more: Any) -> Request:
    """`first` makes it safe to repeat."""
    fields = {**credential(claim), "first": first, **more}
    return Request("POST", f"{jobs.path(cluster, claim)}/emit", fields, {"values": values.encode_array(items)})


def emit(
    cluster: Cluster, claim: Claim | Job, topic: str, items: Iterable[Any], *, first: int, step: str | None = None
) -> Call[None]:
    """Adds up to 4,096 values, or 256 KiB, to the output of a claimed job. A task uses `Context.emit` instead.

    `first` is the number of values that this claim has emitted before, and `step` the step that these belong to.
    """
    texts = [item(checked_topic(topic), encoded(value), step) for value in values.one_or_many(items)]
    yield from calls.send(cluster, emit_request(cluster, claim, first, texts))


def output(
    cluster: Cluster, job: jobs.JobRef, topic: str | None = None, *, after: int = 0, wait: Duration | None = 0, limit: int = 1000
) -> Call[OutputPage]:
    """One page of `follow`. It is empty if nothing comes within `wait`; None waits forever."""
    end = calls.deadline(wait)
    while True:
        query = {"topic": topic, "after": after, "limit": limit}
        request = Request("GET", f"{jobs.path(cluster, job)}/output", query, wait_until=end)
        page = OutputPage.from_json((yield from calls.send(cluster, request)))
        if page.entries or time.monotonic() >= end:
            return page
        after = page.cursor


def entries(
    cluster: Cluster, job: jobs.JobRef, topic: str | None, after: int, *, waits: bool, with_end: bool = False
) -> Stream[Entry]:
    """Unless it `waits`, it ends with what the job has emitted so far."""
    is_over = False

    def call() -> Call[list[Entry]]:
        nonlocal after, is_over
        page = yield from output(cluster, job, topic, after=after, wait=None if waits else 0)
        is_over = page.entries[-1].kind == "end" if page.entries else page.cursor == after
        after = page.cursor
        return [entry for entry in page.entries if with_end or entry.kind != "end"]

    while not is_over:
        yield call()


def follow(
    cluster: Cluster, job: jobs.JobRef, topic: str | None = None, *, after: int = 0, with_end: bool = False
) -> Stream[Entry]:
    """A job's output in order, from the start or after an entry's position, until the job is complete or trashed.

    Without a `topic`, it has all of them, and the log. It goes on through failovers and `continue_with`, but not to a successor.
    With `with_end`, the last entry has the kind "end", and names any successor.
    """
    return entries(cluster, job, topic, after, waits=True, with_end=with_end)


def logs(cluster: Cluster, job: jobs.JobRef, *, follow: bool = False, after: int = 0) -> Stream[Entry]:
    """A job's log so far; with `follow`, until the job ends."""
    return entries(cluster, job, LOG, after, waits=follow)
