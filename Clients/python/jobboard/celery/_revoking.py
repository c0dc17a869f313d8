"""Makes Celery's `revoke` reach delayed tasks. No worker sees them until they are due, by when all may have forgotten."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from jobboard._core import calls, values
from jobboard._core.forking import PerProcess
from jobboard.celery._delayed import DelayedTasks
from jobboard.celery._messages import REVOKED, Address, Outgoing, envelope_of, tag_for
from jobboard.celery._routes import Routes
from jobboard.celery._settings import Settings
from jobboard.errors import InvalidArgument, JobboardError, NotFound, Unclaimable
from jobboard.models import Job
from kombu.utils.functional import maybe_list

_delayed_tasks = PerProcess(DelayedTasks)


def cancel_revoked(message: Outgoing, routes: Routes, settings: Settings) -> None:
    """Does nothing unless the message tells all workers to revoke tasks."""
    command = message.command()
    if command.get("method") not in ("revoke", "terminate") or command.get("destination") or command.get("pattern"):
        return
    ids = maybe_list((command.get("arguments") or {}).get("task_id")) or []
    try:
        for job in _delayed(ids, settings):
            # It has ended meanwhile, or is not Celery's.
            with suppress(NotFound, Unclaimable, InvalidArgument):
                _cancel(job, routes, settings)
    except calls.TRANSIENT:
        raise
    except JobboardError as error:
        calls.log.warning("can't cancel the revoked tasks that are delayed, so they run if the workers forget them: %s", error)


def _delayed(ids: list[str], settings: Settings) -> Iterator[Job]:
    client = settings.client
    limited = client._transport.run(calls.caller(client._cluster)).get("boards")
    boards = limited or [each.board for each in client.boards() if each.unclaimed > each.ready]
    ours = [board for board in boards if board.startswith(settings.prefix) and not board.startswith(settings.bindings_board(""))]
    return _delayed_tasks.get().find(client, ours, set(map(tag_for, ids)))


def _cancel(job: Job, routes: Routes, settings: Settings) -> None:
    """A copy takes its place. The worker that discards it tells the result backend, the task's chord and the signals."""
    envelope, address = envelope_of(job, "", settings), Address(job.board)
    route = envelope["properties"]["delivery_info"]
    # Another app may use the same id, under a longer prefix.
    if address not in (routes.matching(**route) if route["exchange"] else [routes.address(route["routing_key"])]):
        return
    if settings.client.cancel(job).claims == job.claims and "id" in envelope["headers"]:
        # It has expired too, in case it is migrated to another broker, where the mark means nothing.
        envelope["headers"] |= {REVOKED: True, "eta": None, "expires": "1970-01-02T00:00:00+00:00"}
        settings.client.using(board=job.board).post_many([Outgoing(envelope, **route).job(values.new_uuid(), address, settings)])
