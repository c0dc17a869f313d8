"""How the clients open connections: names, address families, TLS, and green threads."""

import socket
import ssl
import threading
from contextlib import contextmanager, suppress
from importlib.util import find_spec

import jobboard
import pytest
from jobboard import errors
from jobboard._core import calls
from jobboard._nodes import TIMEOUT
from jobboard.testing import LocalCluster
from support import refusing_url

ANSWER = b'HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 11\r\n\r\n{"count":7}'


@pytest.fixture(scope="module")
def secure():
    with LocalCluster(secure=True) as node:
        yield node


@contextmanager
def serving(host="127.0.0.1", tls=None):
    """Yields its port and the requests. Like a proxy, it speaks only HTTP/2 to a client that has agreed to that."""

    def serve():
        while not is_over.is_set():
            with suppress(OSError), accept() as connection:
                requests.append(connection.recv(65536))
                connection.sendall(b"\0\0\0\4\0\0\0\0\0" if tls and connection.selected_alpn_protocol() == "h2" else ANSWER)

    def accept():
        plain = listener.accept()[0]
        return tls.wrap_socket(plain, server_side=True) if tls else plain

    requests, is_over = [], threading.Event()
    with socket.create_server((host, 0), family=socket.AF_INET6 if ":" in host else socket.AF_INET) as listener:
        (thread := threading.Thread(target=serve)).start()
        try:
            yield listener.getsockname()[1], requests
        finally:
            is_over.set()
            with suppress(OSError):
                socket.create_connection(listener.getsockname()[:2]).close()
            thread.join()


@pytest.fixture
def tls(secure):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(secure.folder / "node-1.pem", secure.folder / "node-1.key")
    context.set_alpn_protocols(["h2", "http/1.1"])
    return context


def resolve(monkeypatch, *ports):
    """Every name gets these ports of the loopback address. Returns the names that are looked up."""

    def getaddrinfo(host, *rest, **options):
        # Threads of earlier tests may still be calling their own nodes.
        if host == "127.0.0.1":
            return real(host, *rest, **options)
        names.append(host)
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", ("127.0.0.1", port)) for port in ports]

    names, real = [], socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    return names


def test_a_proxy_that_offers_http_2_is_spoken_to_in_http_1(connect, secure, tls):
    with serving(tls=tls) as (port, _):
        assert connect(f"https://127.0.0.1:{port}", timeout=TIMEOUT, tls_ca=secure.tls_ca).count() == 7


def test_ipv6(connect):
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        pytest.skip("this machine has no IPv6")
    with serving("::1") as (port, requests):
        assert connect(f"[::1]:{port}", timeout=TIMEOUT).count() == 7
        assert f"\r\nHost: [::1]:{port}\r\n".encode() in requests[0]


@pytest.mark.parametrize(
    ("url", "name", "host"),
    [("http://Nodes.Test./a{b", "nodes.test.", "nodes.test"), ("http://[FE80::1%25Eth0]:7/a%7Bb", "fe80::1%Eth0", "[fe80::1]:7")],
)
def test_each_address_of_a_name_is_tried(monkeypatch, no_copies, url, name, host):
    with refusing_url() as down, serving() as (port, requests), monkeypatch.context() as patch:
        names = resolve(patch, int(down.rpartition(":")[2]), port)
        assert jobboard.Client(url, timeout=TIMEOUT).count() == 7 and names == [name]
        assert requests[0].startswith(b"GET /a%7Bb/v1/") and f"\r\nHost: {host}\r\n".encode() in requests[0]


def test_the_certificate_must_have_the_name_of_the_url(monkeypatch, no_copies, secure, tls):
    tls.sni_callback = lambda _, name, __: asked.append(name)
    asked = []
    with serving(tls=tls) as (port, requests), monkeypatch.context() as patch:
        resolve(patch, port)
        with pytest.raises(errors.CertificateError, match=r"not valid for 'nodes\.test'"):
            jobboard.Client("https://nodes.test.", timeout=TIMEOUT, tls_ca=secure.tls_ca).count()
        assert (asked, requests) == (["nodes.test"], [])


def test_failures_to_connect_say_why(monkeypatch):
    # The first pause uses up the timeout. A later attempt may get only 10 ms, and time out whatever the cause.
    monkeypatch.setattr(calls, "backoff", lambda _: 2 * TIMEOUT)
    with refusing_url() as down, socket.create_server(("127.0.0.1", 0)) as silent:
        reasons = {down: "connection refused", f"https://127.0.0.1:{silent.getsockname()[1]}": "timed out", "a..b": "idna"}
        for url, reason in reasons.items():
            with pytest.raises(errors.Unavailable, match=reason) as raised:
                jobboard.Client(url, timeout=0.1 if reason == "timed out" else TIMEOUT).post("x")
            assert raised.value.outcome == "not_applied"


@pytest.mark.long
@pytest.mark.proof
@pytest.mark.parametrize("patch", ["gevent.monkey.patch_all", "eventlet.monkey_patch"])
def test_green_threads_wait_for_each_other_over_tls(project, secure, patch):
    if find_spec(library := patch.partition(".")[0]) is None:
        pytest.skip(f"{library} is not installed")
    project.write(
        "green.py",
        f"""\
        import {patch.rpartition(".")[0]}
        {patch}()
        import jobboard
        client = jobboard.Client({secure.urls}, {library!r}, tls_ca={secure.tls_ca!r}, token_file={secure.token_file!r})
        client.count()
        poster = {library}.spawn(client.post, "green")
        print(client.claim_next(wait=60)[0].name, client.count())
        """,
    )
    status, output = project.run("green.py")
    assert status == 0 and "green 1\n" in output, output
