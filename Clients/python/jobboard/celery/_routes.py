"""A connection's view of exchanges and queues: what it has declared, and where a message goes."""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress
from typing import Any, ClassVar
from uuid import UUID, uuid5

from jobboard._client import Client, Session
from jobboard._core import values
from jobboard._core.calls import log
from jobboard._core.requests import is_proxy_limit
from jobboard.celery import _celery
from jobboard.celery._bindings import Binding, Bindings
from jobboard.celery._messages import Address, Outgoing, Unroutable
from jobboard.celery._settings import Settings, job_name
from jobboard.errors import Forbidden, InvalidArgument, NotFound, Paused, QuotaExceeded, ReadOnly, TooLarge
from kombu.exceptions import OperationalError

EXCHANGE_TYPES = frozenset(("direct", "topic", "fanout"))
#: Seconds until unread control messages and events expire, and until results and broadcast tasks do.
_BRIEF, _LONG = 60, 86_400
_UUID = r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
_REPLY_TO = re.compile(_UUID)
#: The names that kombu and Celery make up for the queues of one process. A board for each would use up the cluster's.
_GENERATED = re.compile(rf"(?:.*\.|amq\.gen-)?{_UUID}|.*\.pidbox", re.DOTALL)
_CONTROL_REPLIES = re.compile(r"reply\..*\.pidbox")
_CONTROL_REPLY_QUEUE = re.compile(rf"{_UUID}\.reply\..*\.pidbox")


class Routes:
    #: The boards of short-lived queues whose settings this process has looked at.
    _checked: ClassVar[set[tuple[tuple[str, ...], str]]] = set()

    def __init__(self, settings: Settings) -> None:
        self._settings, self.bindings = settings, Bindings(settings)
        self._types: dict[str, str] = {f"amq.{kind}": kind for kind in EXCHANGE_TYPES}
        self._addresses: dict[str, Address] = {}
        #: The queues whose bindings end with the channel that made them.
        self._temporary: set[str] = set()
        #: Those bindings, each with its channel and, once it is registered, its session.
        self._own: dict[Binding, tuple[object, Session | None]] = {}

    def declare_exchange(self, exchange: str, kind: str) -> None:
        if kind not in EXCHANGE_TYPES:
            raise InvalidArgument(f"the exchange {exchange!r} must be of the type direct, topic or fanout, not {kind!r}")
        self._types[exchange] = kind

    def declare_queue(self, queue: str, is_temporary: bool, arguments: Mapping[str, Any]) -> bool:
        """Returns whether the queue is a lasting one."""
        is_generated = _GENERATED.fullmatch(queue) is not None
        is_control = queue.endswith(".pidbox")
        # Commands and events are for one process, even if their queues are configured as durable.
        if not (is_temporary or is_control or (is_generated and queue.startswith("celeryev."))):
            self._addresses[queue] = Address(self._settings.queue_board(queue))
            return True
        self._temporary.add(queue)
        if is_generated and queue not in self._addresses:
            # Workers with one name, at the same time or one after the other, must not get each other's commands.
            name = f"{queue}#{values.new_uuid()[:8]}" if is_control and not _CONTROL_REPLY_QUEUE.fullmatch(queue) else queue
            lifetime = _BRIEF if is_control else max(_BRIEF, arguments.get("x-message-ttl", 1000 * _LONG) / 1000)
            self._addresses[queue] = self._signal(name, lifetime)
        return False

    def _signal(self, name: str, lifetime: float) -> Address:
        return Address(self._settings.signals, job_name(name), lifetime)

    def address(self, queue: str) -> Address:
        if (known := self._addresses.get(queue)) is not None:
            return known
        return self._signal(queue, _LONG) if queue.startswith("amq.gen-") else Address(self._settings.queue_board(queue))

    def bind(self, queue: str, exchange: str, key: str, channel: object) -> None:
        if _CONTROL_REPLIES.fullmatch(exchange):
            return
        binding = Binding(exchange, self._types.get(exchange, "direct"), key, queue, self.address(queue))
        if queue not in self._temporary:
            self.bindings.store(binding)
        elif binding not in self._own:
            self._own[binding] = channel, None
            # Producers declare such direct queues too, such as those of `worker_direct`, and should not need sessions.
            if binding.type != "direct" or binding.address.name is not None:
                self.announce(queue)

    def announce(self, queue: str) -> None:
        """Lets other processes know the bindings of a temporary queue."""
        for binding, (channel, session) in list(self._own.items()):
            if binding.queue == queue and session is None:
                self._own[binding] = channel, self.bindings.register(binding)
                self._limit_trash(binding.address)

    def unbind(self, *, exchange: str | None = None, queue: str | None = None, key: str | None = None) -> None:
        for each in list(self._own):
            if exchange in (None, each.exchange) and queue in (None, each.queue) and key in (None, each.key):
                self._end(each)
        if queue not in self._temporary:
            self.bindings.remove(exchange=exchange, queue=queue, key=key)

    def release(self, channel: object) -> None:
        for binding, (owner, _) in list(self._own.items()):
            if owner is channel:
                self._end(binding)

    def _end(self, binding: Binding) -> None:
        if (session := self._own.pop(binding, (None, None))[1]) is not None:
            session.close()

    def matching(self, exchange: str, routing_key: str, *, fresh: bool = False) -> set[Address]:
        unannounced = [each for each, (_, session) in list(self._own.items()) if session is None and each.exchange == exchange]
        return {each.address for each in (*self.bindings.of(exchange, fresh=fresh), *unannounced) if each.matches(routing_key)}

    def _destinations(self, message: Outgoing, is_mandatory: bool) -> set[Address]:
        exchange, key = message.exchange, message.routing_key
        if not exchange:
            # A worker sends the results of `rpc://` without declaring their queue.
            is_result = message.task is None and message.properties.get("correlation_id") and _REPLY_TO.fullmatch(key)
            return {self._signal(key, _LONG) if is_result and key not in self._addresses else self.address(key)}
        if _CONTROL_REPLIES.fullmatch(exchange):
            return {self._signal(f"{key}.{exchange}", _BRIEF)}
        if found := self.matching(exchange, key):
            return found
        # Events and commands are for those who listen.
        is_optional = message.properties.get("delivery_mode") == 1 or exchange.endswith(".pidbox")
        if (is_optional and message.task is None and not is_mandatory) or (found := self.matching(exchange, key, fresh=True)):
            return found
        problem = f"can't send {message}: no queue is bound to the exchange {exchange!r} with the routing key {key!r}"
        if is_mandatory or (message.task and self._types.get(exchange) != "fanout" and not _celery.is_broadcast(exchange)):
            raise Unroutable(problem)
        log.warning("%s", problem)
        return found

    def publish(self, message: Outgoing, uuid: str, is_mandatory: bool) -> None:
        if not message.exchange and not message.routing_key:
            raise Unroutable(f"can't send {message}: it has neither an exchange nor a routing key")
        try:
            self._post_copies(message, uuid, is_mandatory)
        except (ReadOnly, Paused, QuotaExceeded, TooLarge) as error:
            if message.command().get("method") == "hello" and not is_proxy_limit(error):
                # It would keep the worker from starting.
                log.warning("can't exchange revoked tasks with the other workers: %s", error)
            elif isinstance(error, TooLarge):
                raise
            else:
                # Programs expect kombu's error from a broker.
                raise OperationalError(f"can't send {message}: {error}") from error

    def _post_copies(self, message: Outgoing, uuid: str, is_mandatory: bool) -> None:
        by_board: dict[str, list[Any]] = {}
        for address in self._destinations(message, is_mandatory):
            copy = str(uuid5(UUID(uuid), f"{address.board} {address.name}")) if message.exchange else uuid
            by_board.setdefault(address.board, []).append(message.job(copy, address, self._settings))
            self._limit_trash(address)
        for board, jobs in by_board.items():
            _post(self._settings.client.using(board=board), jobs)

    def _limit_trash(self, address: Address) -> None:
        """Expired messages would stay in the trash forever."""
        if address.name is None or (key := (self._settings.client.urls, address.board)) in self._checked:
            return
        board = self._settings.client.using(board=address.board)
        try:
            settings = None
            with suppress(NotFound):
                settings = board.status().settings
            if settings is None or settings.keep_trashed_for is None:
                board.configure(keep_trashed_for=_BRIEF)
        except (Forbidden, ReadOnly):
            command = f"jobboard board set {values.shell_option('--board', address.board)} --keep-trashed-for 1m"
            log.warning("expired control messages and events stay in the trash unless an admin runs '%s'", command)
        self._checked.add(key)


def _post(board: Client, jobs: list[Any]) -> None:
    """Stays below the 1 MiB that proxies accept by default."""
    step = max((900 << 10) // (len(jobs[0]._details) + 500), 1)
    for start in range(0, len(jobs), step):
        board.post_many(jobs[start : start + step])
