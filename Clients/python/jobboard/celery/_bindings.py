"""Bindings are kept in the cluster, on a board for each exchange: as jobs, or as entities if they end with their process."""

from __future__ import annotations

import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import asdict, astuple, dataclass
from typing import Any

from jobboard._client import Client, Session
from jobboard._core.calls import log
from jobboard.celery._messages import Address
from jobboard.celery._settings import Settings, digest, job_name
from jobboard.errors import Duplicate, Forbidden, NotClaimed, NotFound, Paused, ReadOnly

#: Seconds for which an exchange's bindings are reused. A new consumer waits as long, so that it misses nothing.
FRESHNESS = 0.1
_KIND = "kombu-binding"
#: A binding's job is never ready, so it sets off no alert about waiting jobs.
_NEVER = "9999-01-01T00:00:00Z"
_MAX_TABLES = 1000


@dataclass(frozen=True)
class Binding:
    exchange: str
    #: The exchange's, which a producer may never have declared.
    type: str
    key: str
    queue: str
    address: Address

    def matches(self, routing_key: str) -> bool:
        if self.type == "topic":
            return _fits(self.key.split("."), routing_key.split(".") if routing_key else [])
        return self.type == "fanout" or self.key == routing_key


def _fits(pattern: Sequence[str], words: Sequence[str]) -> bool:
    """As in AMQP, * stands for one word and # for any number."""
    used = {0}
    for part in pattern if pattern != [""] else ():
        if part == "#":
            used = set(range(min(used), len(words) + 1))
        elif not (used := {count + 1 for count in used if count < len(words) and part in ("*", words[count])}):
            return False
    return len(words) in used


def _parsed(details: Any) -> Binding | None:
    try:
        binding = Binding(**{**details, "address": Address(**details["address"])})
    except (TypeError, KeyError):
        return None
    return binding if all(isinstance(text, str) for text in (*astuple(binding)[:4], binding.address.board)) else None


class Bindings:
    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        #: By exchange: until when they may be used, and its bindings.
        self._tables: dict[str, tuple[float, list[Binding]]] = {}
        #: By the monotonic clock: when all producers know the bindings that were made here.
        self.known_at = 0.0

    def _board(self, exchange: str) -> Client:
        return self._settings.client.using(board=self._settings.bindings_board(exchange))

    def _changed(self, exchange: str) -> None:
        self._tables.pop(exchange, None)
        self.known_at = time.monotonic() + FRESHNESS

    def of(self, exchange: str, *, fresh: bool = False) -> list[Binding]:
        until, table = self._tables.get(exchange, (0, []))
        if fresh or time.monotonic() >= until:
            until, board = time.monotonic() + FRESHNESS, self._board(exchange)
            stored = [job.details for job in board.jobs()] + [each.details for each in board.entities() if each.kind == _KIND]
            table = [binding for binding in map(_parsed, stored) if binding is not None]
            if len(self._tables) >= _MAX_TABLES:
                self._tables.clear()
            self._tables[exchange] = until, table
        return table

    def store(self, binding: Binding) -> None:
        board, key = self._board(binding.exchange), digest(repr(astuple(binding)))
        try:
            board.post(job_name(binding.queue), asdict(binding), key=key, on_conflict="refuse", not_before=_NEVER)
            self._changed(binding.exchange)
        except Duplicate:
            pass
        except Forbidden:
            # Celery declares a direct exchange for each queue, but sends tasks straight to the queue.
            if binding.type != "direct":
                raise
        except (ReadOnly, Paused) as error:
            # Workers must be able to start, since they are what makes room.
            log.warning("can't store the binding of the queue %r: %s", binding.queue, error)

    def register(self, binding: Binding) -> Session:
        """The binding lasts until the session is closed."""
        session = self._settings.client.session(ttl=self._settings.ttl)
        try:
            session.register(_KIND, job_name(binding.queue), asdict(binding), board=self._board(binding.exchange).board)
        except BaseException:
            session.close()
            raise
        self._changed(binding.exchange)
        return session

    def remove(self, *, exchange: str | None = None, queue: str | None = None, key: str | None = None) -> None:
        """Removes the stored bindings that have all the given values."""
        client, start = self._settings.client, self._settings.bindings_board("")
        boards = [self._board(exchange).board] if exchange else [each.board for each in client.boards()]
        for job in (job for board in boards if board.startswith(start) for job in client.using(board=board).jobs()):
            binding = _parsed(job.details)
            if binding is not None and queue in (None, binding.queue) and key in (None, binding.key):
                # Another process may be doing the same.
                with suppress(NotClaimed, NotFound):
                    client.trash(job, "unbound")
                    client.purge(job)
        self._tables.clear()
