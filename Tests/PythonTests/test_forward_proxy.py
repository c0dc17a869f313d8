"""HTTP_PROXY and HTTPS_PROXY, which count only with JOBBOARD_USE_PROXY."""

import contextlib
import os
import re
import select
import socket
import socketserver
import threading
from urllib.parse import urlsplit

import jobboard
import pytest
from jobboard import errors
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster

LOGIN = b"Proxy-Authorization: Basic YW5uOnBAc3M=\r\n"


class Forwarder(socketserver.BaseRequestHandler):
    """Leads only to the test's node."""

    def handle(self):
        url = urlsplit(self.server.node)
        with contextlib.suppress(OSError), socket.create_connection((url.hostname, url.port)) as node:
            while data := (source := select.select([self.request, node], [], [])[0][0]).recv(65536):
                if source is node:
                    self.request.sendall(data)
                    continue
                self.server.seen.append(data)
                if b" HTTP/1.1\r\n" in data and LOGIN not in data:
                    self.request.sendall(b"HTTP/1.1 407 Login\r\nContent-Length: 0\r\n\r\n")
                elif data.startswith(b"CONNECT "):
                    self.request.sendall(b"HTTP/1.0 200 Connected\r\n\r\n")
                else:
                    node.sendall(data.replace(self.server.node.encode(), b"", 1))


@pytest.fixture(scope="module", params=["http", "https"])
def node(request, jobboard_node):
    if request.param == "http":
        yield jobboard_node.urls[0], {}
        return
    with LocalCluster(secure=True) as nodes:
        yield nodes.urls[0], {"tls_ca": nodes.tls_ca, "token_file": nodes.add_token("proxied", "post")}


@pytest.fixture
def seen(node, monkeypatch):
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Forwarder) as server:
        server.node, server.seen, server.daemon_threads = node[0], [], True
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        monkeypatch.setenv(variable(node[0]), f"http://ann:p%40ss@127.0.0.1:{server.server_address[1]}")
        yield server.seen
        server.shutdown()


def variable(url):
    return f"{urlsplit(url).scheme.upper()}_PROXY"


def test_the_proxy_is_used_only_on_request(seen, connect, node, monkeypatch):
    def post(timeout=TIMEOUT):
        connect(url, "proxied", timeout=timeout, **credentials).post("a")

    url, credentials = node
    post()
    monkeypatch.setenv("JOBBOARD_USE_PROXY", "1")
    monkeypatch.setenv("NO_PROXY", "example.invalid, 127.0.0.1")
    post()
    assert not seen
    monkeypatch.delenv("NO_PROXY")
    post()
    assert seen[0].decode().startswith(f"CONNECT {urlsplit(url).netloc} " if credentials else f"POST {url}/v1/")
    assert b"Bearer" not in b"".join(seen)
    monkeypatch.setenv(variable(url), os.environ[variable(url)].replace("ann", "bob"))

    def is_refused():
        with pytest.raises(errors.JobboardError) as refused:
            post(1)
        # On a busy machine, the last attempt may time out instead.
        return re.search("proxy.*407", str(refused.value)) and refused.value.outcome == "not_applied"

    wait_for(is_refused, "the proxy's refusal")


@pytest.mark.parametrize("value", ["socks5://ann:secret@127.0.0.1:1", "http://ann:secret@127.0.0.1:port", "http://"])
def test_a_bad_proxy_is_refused_without_showing_its_password(value, monkeypatch):
    for name, text in {"JOBBOARD_USE_PROXY": "1", "http_proxy": value, "no_proxy": ""}.items():
        monkeypatch.setenv(name, text)
    with pytest.raises(errors.InvalidArgument, match="HTTP_PROXY must be") as refused:
        jobboard.Client("127.0.0.1")
    assert "secret" not in str(refused.value)
