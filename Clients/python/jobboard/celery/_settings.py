"""Reads a kombu connection's URL and options, and names the boards."""

from __future__ import annotations

import hashlib
import os
import re
from collections.abc import Mapping
from difflib import get_close_matches
from functools import lru_cache
from typing import Any
from weakref import WeakValueDictionary

from jobboard._client import Client
from jobboard._core.security import CA_VARIABLE, TOKEN_VARIABLE
from jobboard._core.sessions import checked_ttl
from jobboard.errors import InvalidArgument

SCHEME = "jobboard://"
_NOT_OF_BOARD = re.compile(r"[^A-Za-z0-9._-]")
_NOT_OF_NAME = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029\ud800-\udfff]")
_OURS = re.compile(r"kombu\.(signals$|bindings\.)|\.\.?$")
_OPTIONS = ("ttl", "timeout", "tls_ca", "token_file", "prefix", "priority_order")
_LEVELS = ("VERY_LOW", "LOW", "NORMAL", "HIGH", "VERY_HIGH")

#: Connections with equal settings share a client, and with it sockets and requests.
_clients: WeakValueDictionary[str, Client] = WeakValueDictionary()


def digest(text: str) -> str:
    return hashlib.sha256(text.encode(errors="surrogatepass")).hexdigest()[:16]


def fitted(text: str, forbidden: re.Pattern[str], max_bytes: int) -> str:
    """The text itself if it is acceptable. Otherwise a hash keeps it apart from others that look the same once escaped."""
    if text and not forbidden.search(text) and len(text.encode()) <= max_bytes:
        return text
    return f"{forbidden.sub('_', text).encode()[: max_bytes - 17].decode(errors='ignore')}-{digest(text)}"


def job_name(text: str) -> str:
    return fitted(text, _NOT_OF_NAME, 255)


def _addresses(connection: Any) -> list[str]:
    """kombu has split a list with semicolons into `alt`, and after a `switch` the host and port are apart."""
    found: list[str] = []
    for url in connection.alt or [connection.hostname or SCHEME]:
        if "://" not in url and connection.port and not connection.alt:
            url = f"[{url}]:{connection.port}" if ":" in url else f"{url}:{connection.port}"
        for part in filter(None, (part.strip() for part in url.split(","))):
            scheme, separator, rest = part.rpartition("://")
            if separator and scheme.lower() != "jobboard":
                raise InvalidArgument(f"each broker URL must start with {SCHEME}, not {scheme}://")
            if re.search(r"/\d+/*$", rest):
                raise InvalidArgument("a broker URL has no database number; keep apps apart with the transport option prefix")
            if "?" in rest or re.match(r"[^\[@/:]*:\d*[^\d/][^@]*$", rest):
                raise InvalidArgument(f"write a broker URL like {SCHEME}host:7301, and options in broker_transport_options")
            found += filter(None, [rest.rstrip("/")])
    return found


@lru_cache
def _refuse_typo(option: str) -> None:
    """Without its `prefix`, an app would take another's tasks."""
    if close := get_close_matches(str(option).lower(), _OPTIONS, 1, 0.8):
        raise InvalidArgument(f"there is no transport option {option!r}; write {close[0]!r}, or remove it")


class Settings:
    """Options of other transports are ignored, since kombu itself adds a retry policy to them."""

    def __init__(self, connection: Any) -> None:
        options = connection.transport_options
        self.ttl = checked_ttl(options.get("ttl", 30))
        self.prefix: str = options.get("prefix") or _NOT_OF_BOARD.sub(".", options.get("global_keyprefix") or "")
        for name in options.keys() - _OPTIONS:
            _refuse_typo(name)
        if not isinstance(self.prefix, str) or _NOT_OF_BOARD.search(self.prefix) or len(self.prefix) > 64:
            raise InvalidArgument(f"prefix must have up to 64 ASCII letters, digits, '.', '_' and '-'; got {self.prefix!r}")
        order = str(options.get("priority_order", "amqp")).strip().lower()
        if order not in ("amqp", "redis"):
            raise InvalidArgument(f"priority_order must be 'amqp' (9 is first) or 'redis' (0 is first); got {order!r}")
        self._levels = _LEVELS if order == "amqp" else _LEVELS[::-1]
        self.signals = f"{self.prefix}kombu.signals"
        self.client = _client(_addresses(connection) or None, options, connection.ssl)

    def queue_board(self, queue: str) -> str:
        return self._board(f"{queue}-{digest(queue)}" if _OURS.match(queue) else queue)

    def bindings_board(self, exchange: str) -> str:
        return self._board(f"kombu.bindings.{exchange}")

    def _board(self, name: str) -> str:
        return self.prefix + fitted(name, _NOT_OF_BOARD, 128 - len(self.prefix))

    def level(self, priority: Any) -> str:
        try:
            return self._levels[min(max(int(priority or 0), 0), 9) // 2]
        except (TypeError, ValueError, OverflowError):
            raise InvalidArgument(f"priority must be a number from 0 to 9; got {priority!r}") from None

    def priority(self, level: str) -> int:
        return 2 * self._levels.index(level)


def _client(addresses: list[str] | None, options: Mapping[str, Any], ssl: Any) -> Client:
    """`ssl` is Celery's `broker_use_ssl`, in the spelling of either RabbitMQ or Redis."""
    given = ssl if isinstance(ssl, Mapping) else {}
    tls_ca = options.get("tls_ca", given.get("ca_certs") or given.get("ssl_ca_certs"))
    arguments = {"timeout": options.get("timeout", 10), "tls_ca": tls_ca, "token_file": options.get("token_file")}
    variables = [os.environ.get(name) for name in ("JOBBOARD_URL", CA_VARIABLE, TOKEN_VARIABLE)]
    key = repr((addresses, arguments, variables, bool(ssl)))
    if (client := _clients.get(key)) is None:
        client = Client(addresses, "default", **arguments)
        if ssl:
            client = Client([f"https://{url.partition('://')[2]}" for url in client.urls], "default", **arguments)
        _clients[key] = client
    return client
