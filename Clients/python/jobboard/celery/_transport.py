from __future__ import annotations

import re
from contextlib import suppress
from typing import Any, ClassVar

import jobboard
from jobboard._core import calls
from jobboard._core.security import without_tokens
from jobboard.celery import _celery
from jobboard.celery._channel import Channel
from jobboard.celery._link import Link
from jobboard.celery._routes import EXCHANGE_TYPES
from jobboard.celery._settings import SCHEME, Settings
from jobboard.errors import Forbidden, SessionExpired
from kombu.connection import Connection
from kombu.transport import TRANSPORT_ALIASES, base


class Transport(base.Transport):
    """A kombu transport: each queue is a board, and each message a job. These are its `broker_transport_options`.

    `ttl`: how long a silent worker keeps its unacknowledged tasks. Default: 30 s.
    `timeout`: how long a request keeps trying. Default: 10 s.
    `tls_ca`: a PEM file with the only authorities to trust. Default: JOBBOARD_TLS_CA, or the system's.
    `token_file`: a file with the access token. Default: JOBBOARD_TOKEN_FILE.
    `prefix`: a prefix for board names, in place of a database number or virtual host. Default: `global_keyprefix`, or none.
    `priority_order`: "amqp" if priority 9 runs first, or "redis" if 0 does. Default: "amqp".

    Connecting takes at most `broker_connection_timeout`; Celery retries both that and requests. `broker_use_ssl` turns on TLS.
    """

    driver_type = driver_name = "jobboard"
    can_parse_url = True
    default_connection_params: ClassVar[dict[str, str]] = {"hostname": SCHEME}
    implements = base.Transport.implements.extend(asynchronous=True, exchange_type=EXCHANGE_TYPES)
    connection_errors: Any = (*base.Transport.connection_errors, *calls.TRANSIENT, SessionExpired)
    recoverable_connection_errors = connection_errors

    def __init__(self, client: Any, **_: Any) -> None:
        self.client: Any = client
        # Our client chooses among all the URLs, and kombu can't parse one with several hosts.
        client.cycle = None
        _celery.adapt()

    def driver_version(self) -> str:
        return jobboard.__version__

    def as_uri(self, uri: str | None, include_password: bool = False, mask: str = "**") -> str:
        text = uri if uri and "://" in uri else SCHEME + (uri or "")
        return text if include_password else without_tokens(re.sub(r"(?<=://).*@", f"{mask}@", text))

    def establish_connection(self) -> Link:
        settings = Settings(self.client)
        timeout = settings.client._cluster.timeout
        # It needs a quorum. kombu repeats some publishes forever as long as it can reconnect.
        with suppress(Forbidden):
            settings.client.using(board=settings.signals, timeout=min(self.client.connect_timeout or timeout, timeout)).count()
        return Link(self.client, settings)

    def verify_connection(self, connection: Link) -> bool:
        return connection.is_open

    def close_connection(self, connection: Link) -> None:
        connection.close()

    def create_channel(self, connection: Link) -> Channel:
        return Channel(connection)

    def close_channel(self, channel: Channel) -> None:
        channel.close()

    def drain_events(self, connection: Link, timeout: float | None = None, **_: Any) -> None:
        connection.drain(timeout)

    def register_with_event_loop(self, connection: Link, loop: Any) -> None:
        connection.attach(loop)

    def unregister_from_event_loop(self, connection: Link, loop: Any) -> None:
        connection.detach()


def _init_params(self: Any, **params: Any) -> None:
    """kombu prefers `broker_transport` to the URL's scheme, and has no hook that sees both. Another broker's URL must win."""
    scheme, is_url, _ = str(params["hostname"]).partition("://")
    is_ours = params["transport"] in ("jobboard", "jobboard.celery:Transport", "jobboard.celery.Transport", Transport)
    if is_ours and is_url and scheme != "jobboard" and scheme in TRANSPORT_ALIASES:
        params = self._initial_params = Connection(**params | {"transport": None})._initial_params
    _kombus_init_params(self, **params)


_kombus_init_params: Any = Connection._init_params
Connection._init_params = _init_params  # type: ignore[method-assign, assignment]
