"""Forward proxies. They are used only on request: a machine's proxy is meant for the internet, and rarely reaches a cluster."""

from __future__ import annotations

import base64
import os
from dataclasses import dataclass
from urllib.parse import unquote_to_bytes, urlsplit

from jobboard.errors import InvalidArgument


@dataclass(frozen=True, repr=False)
class Proxy:
    host: str
    port: int
    #: For the proxy alone.
    headers: dict[str, str]


def proxy_for(node: str) -> Proxy | None:
    if os.environ.get("JOBBOARD_USE_PROXY", "").lower() not in ("1", "true"):
        return None
    # It is slow to import.
    from urllib.request import getproxies, proxy_bypass

    target = urlsplit(node)
    if not (text := getproxies().get(target.scheme, "").strip()) or proxy_bypass(target.netloc):
        return None
    try:
        url = urlsplit(text if "://" in text else f"http://{text}")
        host, port = url.hostname if url.scheme == "http" else None, url.port or 80
    except ValueError:
        host = None
    if not host:
        # Without its value, which may have a password.
        raise InvalidArgument(f"{target.scheme.upper()}_PROXY must be like http://host:3128 or http://user:password@host:3128")
    login = base64.b64encode(unquote_to_bytes(f"{url.username}:{url.password or ''}")).decode()
    return Proxy(host, port, {"Proxy-Authorization": f"Basic {login}"} if url.username else {})


def refusal(status: int) -> str:
    return f"the tunnel was refused with HTTP status {status}"
