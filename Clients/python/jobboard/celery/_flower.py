"""Flower reads queue lengths only from the brokers that its factory lists. Importing this module adds ours."""

import asyncio
from collections.abc import Iterable
from typing import Any

from flower.utils.broker import Broker
from jobboard.celery._settings import SCHEME
from kombu.connection import Connection


class _Lengths:
    def __init__(self, url: str, broker_options: Any = None, broker_use_ssl: Any = False, **_: Any) -> None:
        self._connection = Connection(url, ssl=broker_use_ssl, transport_options=broker_options)

    async def queues(self, names: Iterable[str]) -> list[dict[str, Any]]:
        return await asyncio.to_thread(self._read, names)

    def _read(self, names: Iterable[str]) -> list[dict[str, Any]]:
        with self._connection.ensure_connection(max_retries=0), self._connection.channel() as channel:
            return [{"name": name, "messages": channel.queue_declare(name, passive=True).message_count} for name in names]


def _new(cls: type, broker_url: str, *arguments: Any, **options: Any) -> Any:
    return _Lengths(broker_url, **options) if broker_url.startswith(SCHEME) else _others(cls, broker_url, *arguments, **options)


_others, Broker.__new__ = Broker.__new__, _new
