"""Boards, bulk operations, events, and the lists of sessions and entities."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, Literal, TypedDict
from uuid import UUID

from jobboard._core import calls, jobs, values
from jobboard._core.calls import Call, Request, Stream
from jobboard._core.cluster import Cluster, default_name
from jobboard._core.jobs import pages
from jobboard._core.values import Duration
from jobboard.models import Board, BulkOperation, BulkPreview, Entity, Event, EventPage, SessionSummary

if TYPE_CHECKING:
    from typing_extensions import Unpack

BulkAction = Literal["restore", "retry", "trash", "cancel", "purge", "set"]


def boards(cluster: Cluster) -> Stream[Board]:
    """All boards with their counters."""
    return pages(cluster, "/v1", "boards", Board)


def sessions(cluster: Cluster) -> Stream[SessionSummary]:
    """All sessions that can own claims."""
    return pages(cluster, "/v1", "sessions", SessionSummary)


def entities(cluster: Cluster, *, any_board: bool = False) -> Stream[Entity]:
    """The workers that have registered for this board or for none in particular."""
    return pages(cluster, "/v1", "entities", Entity, board=None if any_board else cluster.board)


def status(cluster: Cluster) -> Call[Board]:
    """The board's counters, pauses and settings."""
    return Board.from_json((yield from calls.get(cluster, cluster.path)))


def pause(
    cluster: Cluster,
    *,
    posts: bool = False,
    claims: bool = True,
    name: str | None = None,
    reason: str | None = None,
    until: values.Time | None = None,
    duration: Duration | None = None,
) -> Call[Board]:
    """Pauses claims or posts, on the board or for jobs of one name."""
    fields = {"in": posts, "out": claims, "name": name, "reason": reason, "until": values.timestamp(until, "until")}
    duration_field = {"for_ms": values.milliseconds(duration, "duration")}
    return Board.from_json((yield from calls.post_once(cluster, f"{cluster.path}/pause", fields | duration_field)))


def resume(cluster: Cluster, *, posts: bool = True, claims: bool = True, name: str | None = None) -> Call[Board]:
    """Ends a pause."""
    fields = {"in": posts, "out": claims, "name": name}
    return Board.from_json((yield from calls.post_once(cluster, f"{cluster.path}/resume", fields)))


def configure(
    cluster: Cluster,
    *,
    keep_complete: int | None = None,
    keep_complete_bytes: int | None = None,
    keep_complete_for: Duration | None = None,
    keep_trashed_for: Duration | None = None,
    first_backoff: Duration | None = None,
    longest_backoff: Duration | None = None,
    max_jobs: int | None = None,
    max_bytes: int | None = None,
    retry_order: Literal["posted", "last"] | None = None,
    reset: bool = False,
) -> Call[Board]:
    """Changes the board's settings. `reset` returns the omitted ones to the cluster's defaults."""
    fields = {
        "keep_complete": keep_complete,
        "keep_complete_bytes": keep_complete_bytes,
        "keep_complete_ms": values.milliseconds(keep_complete_for, "keep_complete_for"),
        "keep_trashed_ms": values.milliseconds(keep_trashed_for, "keep_trashed_for"),
        "first_backoff_ms": values.milliseconds(first_backoff, "first_backoff"),
        "longest_backoff_ms": values.milliseconds(longest_backoff, "longest_backoff"),
        "max_jobs": max_jobs,
        "max_bytes": max_bytes,
        "retry_order": values.choice(retry_order),
        "reset": reset,
    }
    return Board.from_json((yield from calls.post_once(cluster, f"{cluster.path}/set", fields)))


def _bulk_fields(action: BulkAction, filter: str, with_dependants: bool, changes: jobs.JobChanges) -> dict[str, Any]:
    fields = {"action": values.choice(action), "filter": filter, "with_dependants": with_dependants or None}
    return {**fields, "changes": jobs.change_fields(changes) if changes else None}


def start_bulk(
    cluster: Cluster,
    action: BulkAction,
    filter: str,
    *,
    limit: int | None = None,
    rate: int | None = None,
    reason: str | None = None,
    with_dependants: bool = False,
    **changes: Unpack[jobs.JobChanges],
) -> Call[BulkOperation]:
    """Starts changing all jobs that match a filter, in the background. `rate` is in jobs per second.

    `with_dependants`: "restore" and "retry" also restore the jobs that were trashed because of those.
    From format 7 on, both leave cancelled jobs, and those whose outcome is unknown, unless the filter has `failure~cancelled` or
    `failure~unknown`.
    The operation's `warnings` and `refusals`, which are those of single jobs, are logged too.
    """
    fields = _bulk_fields(action, filter, with_dependants, changes)
    fields |= {"limit": limit, "rate": rate, "reason": reason, "who": default_name()}
    operation = BulkOperation.from_json((yield from calls.post_once(cluster, f"{cluster.path}/bulk", fields)))
    _log_notices(operation)
    return operation


def _log_notices(operation: BulkOperation) -> None:
    for notices, fate in ((operation.warnings, ""), (operation.refusals, " is skipped")):
        for notice in notices:
            more = f" (and {notice.more} more of this kind)" if notice.more else ""
            calls.log.warning("job %s%s: %s%s", notice.uuid, fate, notice.text, more)
    if operation.partly_checked and (operation.warnings or operation.refusals):
        calls.log.warning("not all jobs of bulk operation %d were checked for warnings; preview_bulk checks all", operation.id)


def preview_bulk(
    cluster: Cluster, action: BulkAction, filter: str, *, with_dependants: bool = False, **changes: Unpack[jobs.JobChanges]
) -> Call[BulkPreview]:
    """Counts the jobs that `start_bulk` would change, and collects their `warnings` and `refusals`."""
    fields = _bulk_fields(action, filter, with_dependants, changes) | {"dry_run": True}
    total: dict[str, Any] = {"examined": 0, "matched": 0, "skipped": 0}
    total |= {"sample": [], "lost_ranges": [], "warnings": [], "refusals": []}
    while True:
        # The server examines jobs for up to 2 s per request.
        answer = yield from calls.send(cluster, Request("POST", f"{cluster.path}/bulk", fields, is_lengthy=True), attempt=5)
        total = {key: total[key] + answer.get(key, []) for key in total}
        del total["sample"][10:]
        total |= {key: _first_of_each_kind(total[key]) for key in ("warnings", "refusals")}
        if answer["complete"]:
            return BulkPreview.from_json(total)
        fields["cursor"] = answer["cursor"]


def _first_of_each_kind(notices: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Keeps ten notices of each kind, and counts the others in the last of those, as the nodes do."""
    kept: list[dict[str, Any]] = []
    for notice in notices:
        if len(alike := [each for each in kept if each["kind"] == notice["kind"]]) < 10:
            kept.append(notice)
        else:
            alike[-1]["more"] += 1 + notice["more"]
    return kept


def bulk(cluster: Cluster, operation: int) -> Call[BulkOperation]:
    """The progress of a bulk operation."""
    return BulkOperation.from_json((yield from calls.get(cluster, f"/v1/bulk/{operation:d}")))


def bulk_operations(cluster: Cluster, *, any_board: bool = False) -> Call[list[BulkOperation]]:
    """Running and recently ended bulk operations, newest first."""
    answer = yield from calls.get(cluster, "/v1/bulk", board=None if any_board else cluster.board)
    return [BulkOperation.from_json(operation) for operation in answer["operations"]]


def cancel_bulk(cluster: Cluster, operation: int) -> Call[BulkOperation]:
    """Stops a bulk operation without undoing its changes."""
    return BulkOperation.from_json((yield from calls.post_once(cluster, f"/v1/bulk/{operation:d}/cancel")))


class EventQuery(TypedDict, total=False):
    kinds: Iterable[str]
    filter: str
    job: str | UUID
    any_board: bool


def _event_reader(
    cluster: Cluster, end: float, query: EventQuery, limit: int = 1000, *, is_eager: bool = False
) -> Callable[[Any], Call[Any]]:
    fields: dict[str, Any] = {"limit": limit, **query, "kinds": values.words(query.get("kinds"))}
    path = f"{'/v1' if fields.pop('any_board', False) else cluster.path}/events"
    if "job" in query:
        fields["job"] = values.uuid_text(query["job"])

    def read(at: Any) -> Call[Any]:
        # Get a cursor before waiting, so that a retry misses nothing.
        wait_until = None if at is None else end
        return calls.send(cluster, Request("GET", path, fields | {"from": at}, wait_until=wait_until, is_eager=is_eager))

    return read


def events(
    cluster: Cluster, start: int | str | None = None, *, wait: Duration | None = 0, limit: int = 1000, **query: Unpack[EventQuery]
) -> Call[EventPage]:
    """One page of `watch`. Waits for the first event for up to `wait`; None waits forever."""
    # TaskFlow's idle conductors wait here.
    read = _event_reader(cluster, end := calls.deadline(wait), query, limit, is_eager=True)
    while not (page := EventPage.from_json((yield from read(start)))).events and time.monotonic() < end:
        start = page.cursor
    return page


def watch(cluster: Cluster, start: int | str | None = None, **query: Unpack[EventQuery]) -> Stream[Event]:
    """The board's events in order, each once, without end.

    `start` is the first position wanted, 0 for the oldest, or the cursor of the last event seen. By default, the events
    begin when the iteration does. `filter` is like "group=tenant:7" or "tag=eu".
    """
    yield from jobs.follow(_event_reader(cluster, math.inf, query), "events", Event, start)
