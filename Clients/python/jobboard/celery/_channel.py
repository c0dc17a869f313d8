"""The AMQP methods that kombu calls."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection, Mapping
from contextlib import nullcontext, suppress
from functools import partial
from typing import Any

from amqp.protocol import queue_declare_ok_t
from jobboard._core import values
from jobboard._core.calls import log
from jobboard._core.endings import Abandon, Consume, Ending, Trash
from jobboard._core.requests import is_proxy_limit
from jobboard.celery import _celery
from jobboard.celery._claims import Delivery
from jobboard.celery._intake import Consumer, Intake, Shared, tag_of
from jobboard.celery._messages import Outgoing, incoming
from jobboard.celery._revoking import cancel_revoked
from jobboard.errors import Forbidden, InvalidArgument, NotFound
from jobboard.models import Job
from kombu.exceptions import ConnectionError as Disconnected
from kombu.transport.base import StdChannel, to_rabbitmq_queue_arguments

#: Among a message's properties, from the first attempt to publish it until one succeeds.
_UUID = "jobboard_uuid"


class Channel(StdChannel):
    def __init__(self, link: Shared) -> None:
        #: None once it is closed, as kombu expects.
        self.connection: Shared | None = link
        self._link, self._routes, self.intake = link, link.routes, Intake(link)
        self.channel_id = id(self)
        #: A producer's `on_return` is never called, since a mandatory message without a queue raises an error.
        self.events: dict[str, set[object]] = {"basic_return": set()}
        with link.lock:
            link.channels.append(self)

    @property
    def closed(self) -> bool:
        return self.connection is None

    def exchange_declare(self, exchange: str, type: str = "direct", passive: bool = False, **_: Any) -> None:
        if not passive:
            self._routes.declare_exchange(exchange, type or "direct")

    def exchange_delete(self, exchange: str, if_unused: bool = False, **_: Any) -> None:
        if not if_unused:
            self._routes.unbind(exchange=exchange)

    def exchange_bind(self, *_: Any, **__: Any) -> None:
        raise InvalidArgument("an exchange can't be bound to another exchange; bind the queues to it instead")

    exchange_unbind = exchange_bind

    def prepare_queue_arguments(self, arguments: Mapping[str, Any], **options: Any) -> Any:
        return to_rabbitmq_queue_arguments(arguments, **options)

    def queue_declare(self, queue: str = "", passive: bool = False, **options: Any) -> Any:
        queue = queue or f"amq.gen-{values.new_uuid()}"
        is_temporary = bool(options.get("auto_delete") or options.get("exclusive"))
        # A temporary queue is declared again for each message, and a producer may lack the role read.
        if passive or self._routes.declare_queue(queue, is_temporary, options.get("arguments") or {}):
            with nullcontext() if passive else suppress(Forbidden):
                return queue_declare_ok_t(queue, self._size(queue), 0)
        return queue_declare_ok_t(queue, 0, 0)

    def _size(self, queue: str) -> int:
        address = self._routes.address(queue)
        board = self._link.settings.client.using(board=address.board)
        self._link.claims.flush()
        if address.name is not None:
            return sum(1 for _ in board.jobs(name=address.name, state="UNCLAIMED"))
        try:
            return board.status().ready
        except NotFound:
            return 0

    def queue_bind(self, queue: str, exchange: str = "", routing_key: str = "", **_: Any) -> None:
        self._routes.bind(queue, exchange or "amq.direct", routing_key or "", self)

    def queue_unbind(self, queue: str, exchange: str = "", routing_key: str = "", **_: Any) -> None:
        self._routes.unbind(exchange=exchange or "amq.direct", queue=queue, key=routing_key or "")

    def queue_purge(self, queue: str, **_: Any) -> int:
        address = self._routes.address(queue)
        board = self._link.settings.client.using(board=address.board)
        self._link.claims.flush()
        if not board.count("UNCLAIMED"):
            return 0
        named = "" if address.name is None else f" name={json.dumps(address.name, ensure_ascii=False)}"
        operation = board.start_bulk("trash", f"state=UNCLAIMED{named}", reason="the queue was purged")
        while (operation := board.bulk(operation.id)).state == "RUNNING":
            time.sleep(0.05)
        return operation.changed

    def queue_delete(self, queue: str, if_empty: bool = False, **_: Any) -> int:
        if if_empty and self._size(queue):
            return 0
        self._routes.unbind(queue=queue)
        # Messages on the shared board expire.
        return self.queue_purge(queue) if self._routes.address(queue).name is None else 0

    def prepare_message(
        self,
        body: Any,
        priority: int | None = None,
        content_type: str | None = None,
        content_encoding: str | None = None,
        headers: dict[str, Any] | None = None,
        properties: dict[str, Any] | None = None,
    ) -> dict[str, Any]:
        properties = {} if properties is None else properties
        properties.setdefault("priority", priority or 0)
        content = {"content-type": content_type, "content-encoding": content_encoding}
        return {"body": body, **content, "headers": headers or {}, "properties": properties}

    def basic_publish(
        self, message: Mapping[str, Any], exchange: str = "", routing_key: str = "", mandatory: bool = False, **_: Any
    ) -> None:
        # kombu repeats a publish with the same properties, so one whose answer was lost still posts one job.
        properties = message["properties"]
        uuid = properties.pop(_UUID, None) or values.new_uuid()
        try:
            self._routes.publish(outgoing := Outgoing(message, exchange or "", routing_key or ""), uuid, mandatory)
            cancel_revoked(outgoing, self._routes, self._link.settings)
        except Exception:
            properties[_UUID] = uuid
            raise

    def basic_qos(self, prefetch_size: int = 0, prefetch_count: int = 0, apply_global: bool = False) -> None:
        self.intake.set_prefetch_count(prefetch_count or 0)

    def basic_consume(
        self, queue: str, no_ack: bool = False, callback: Callable[[Any], object] | None = None, consumer_tag: str = "", **_: Any
    ) -> str:
        self._check_open()
        self._routes.announce(queue)
        if (rest := self._routes.bindings.known_at - time.monotonic()) > 0:
            time.sleep(rest)
        tag = consumer_tag or values.new_uuid()
        self.intake.add(tag, Consumer(queue, self._routes.address(queue), bool(no_ack), callback))
        return tag

    def basic_cancel(self, consumer_tag: str, **_: Any) -> None:
        if not self._link.is_inherited:
            self.intake.cancel(consumer_tag)

    def basic_get(self, queue: str, no_ack: bool = False, **_: Any) -> Any:
        self._check_open()
        self._routes.announce(queue)
        self._link.claims.flush()
        while claimed := self._link.claims.claim([self._routes.address(queue)], 1, 0):
            with self._link.lock:
                self.intake.unacked[tag_of(claimed[0].job)] = claimed[0]
            if (message := self._message(claimed[0], queue, no_ack)) is not None:
                return message
        return None

    def deliver(self, delivery: Delivery, consumer: Consumer) -> None:
        try:
            self._deliver(delivery, consumer)
        finally:
            self.intake.is_delivering = False

    def _deliver(self, delivery: Delivery, consumer: Consumer) -> None:
        if (message := self._message(delivery, consumer.queue, consumer.no_ack)) is None or consumer.callback is None:
            return
        try:
            consumer.callback(message)
        except (TypeError, ValueError, AttributeError, LookupError) as error:
            # A malformed task would end one worker after the other.
            if not _celery.is_worker() or message.headers.get("task") is None or is_proxy_limit(error):
                raise
            log.exception("moving %r to the trash, since Celery can't read it", delivery.job)
            self.intake.settle(message.delivery_tag, partial(Trash, reason=f"Celery can't read it: {error!r}"))

    def _message(self, delivery: Delivery, queue: str, no_ack: bool) -> Any:
        tag = tag_of(delivery.job)
        try:
            message = incoming(delivery.job, queue, tag, self, self._link.settings)
        except InvalidArgument as error:
            log.error("moving %r to the trash: %s", delivery.job, error)
            self.intake.settle(tag, partial(Trash, reason=str(error)))
            return None
        if no_ack:
            self.intake.settle(tag, Consume)
        return message

    def basic_ack(self, delivery_tag: str, multiple: bool = False) -> None:
        tags = list(self.intake.unacked) if multiple else []
        for earlier in tags[: tags.index(delivery_tag)] if delivery_tag in tags else ():
            self._settle(earlier, Consume)
        self._settle(delivery_tag, Consume)

    def basic_reject(self, delivery_tag: str, requeue: bool = False) -> None:
        self._settle(delivery_tag, Abandon if requeue else partial(Trash, reason="rejected by its consumer"))

    def basic_recover(self, requeue: bool = False) -> None:
        for tag in list(self.intake.unacked):
            self.intake.settle(tag, Abandon)

    def _settle(self, tag: str, ending: Callable[[Job], Ending]) -> None:
        # A message of a `no_ack` consumer, or one whose claim is lost, has nothing left to settle.
        if not self._link.is_inherited and not self.intake.settle(tag, ending):
            self._check_open()

    def _check_open(self) -> None:
        if self.closed:
            raise Disconnected("the channel is closed, and its unacknowledged messages are delivered again")

    def shut(self, keep: Collection[str] = ()) -> None:
        """Closes it without a request. The messages with the tags in `keep` can still be acknowledged."""
        with self._link.lock:
            self.connection = None
            self._link.channels.remove(self)
            self.intake.cancel()
            for tag, delivery in self.intake.unacked.copy().items():
                if tag not in keep:
                    self.intake.settle(tag, partial(Abandon, unstarted=_celery.never_starts(delivery.request)))

    def close(self) -> None:
        if self._link.is_inherited:
            return
        with self._link.lock:
            if self.closed:
                return
            self.shut()
        self._routes.release(self)
