"""The nginx blocks of Docs/HTTP.md, with only their addresses and paths replaced. `Scripts/check-python world` runs it."""

import contextlib
import getpass
import http.client
import json
import re
import socket
import ssl
import subprocess
from pathlib import Path

import jobboard
import pytest
from Harness.cluster import Cluster, program
from jobboard import NewJob
from jobboard._nodes import TIMEOUT, free_port, wait_for
from test_http import ask

PLAIN, SECURE = re.findall(r"```nginx\n(.*?)```", (Path(__file__).resolve().parents[2] / "Docs/HTTP.md").read_text(), re.S)
PUBLIC_NAME = "jobs.example.com"
#: 3 MB, which is more than nginx allows by default.
LARGE_POST = [NewJob("x", "y" * 200_000)] * 15


@contextlib.contextmanager
def nginx(folder, port, servers):
    def is_listening():
        assert process.poll() is None
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    temporary = "".join(f"{kind}_temp_path {folder}/{kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (folder / "nginx.conf").write_text(
        f"daemon off; pid {folder}/pid; user {getpass.getuser()}; events {{}} http {{ access_log off; {temporary} {servers} }}"
    )
    with subprocess.Popen(["/usr/sbin/nginx", "-e", "stderr", "-c", folder / "nginx.conf"]) as process:
        try:
            wait_for(is_listening)
            yield
        finally:
            process.terminate()


def streams_a_post(url, *options):
    with subprocess.Popen(["curl", "-sN", "-H", "Accept: text/event-stream", *options, url], stdout=subprocess.PIPE) as curl:
        is_seen = any(line.startswith(b"data:") and b"POSTED" in line for line in curl.stdout)
        curl.kill()
    return is_seen


def test_nginx(client, tmp_path):
    port, node = free_port(), client.urls[0]
    url, documented = f"http://127.0.0.1:{port}", PLAIN.replace("location /", "location /documented/")
    locations = f"location / {{ proxy_pass {node}; }} {documented.replace('http://127.0.0.1:7301', node)}"
    with nginx(tmp_path, port, f"server {{ listen 127.0.0.1:{port}; {locations} }}"):
        path, origin = f"/v1/boards/{client.board}/jobs", {"Origin": url}
        assert b"http_origins" in ask(url, path, {"name": "x"}, origin).body
        assert ask(url, "/documented" + path, {"name": "x"}, origin).status == 201
        jobboard.Client(url + "/documented", client.board).post_many(LARGE_POST)
        for prefix in ("", "/documented"):
            assert streams_a_post(f"{url}{prefix}/v1/boards/{client.board}/events?from=0")


class SecureSite:
    """Three secure nodes, and the documented block for them. The proxy's certificate is from another authority."""

    def __init__(self, cluster):
        self.cluster, self.folder, self.port = cluster, cluster.folder, free_port()
        cluster.secure()
        self.token = cluster.add_token("ops", "--roles", "admin").read_text().strip()
        cluster.succeed("certs", "ca", "--dir", "public")
        cluster.succeed("certs", "gateway", "--dir", "public", "--host", "127.0.0.1")
        cluster.start()
        self.url, self.public_ca = f"https://127.0.0.1:{self.port}", self.folder / "public/ca.pem"

    def proxy(self, trusted="pki"):
        servers = SECURE.replace("listen 443", f"listen 127.0.0.1:{self.port}")
        servers = servers.replace("/etc/nginx/jobs.", f"{self.folder}/public/gateway.")
        servers = servers.replace("/etc/nginx/jobboard-ca.pem", f"{self.folder}/{trusted}/ca.pem")
        for number, node in self.cluster.nodes.items():
            servers = servers.replace(f"10.0.0.{number}:7301", f"127.0.0.1:{node['http_port']}")
        assert set(re.findall(r"(?:server|listen) (\w[^:\s]*)", servers)) == {"127.0.0.1"}
        return nginx(self.folder, self.port, servers)

    def post(self, path, body, **headers):
        """As the console at the public name does."""
        trust = ssl.create_default_context(cafile=self.public_ca)
        headers |= {"Host": PUBLIC_NAME, "Origin": f"https://{PUBLIC_NAME}", "Content-Type": "application/json"}
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.port, timeout=TIMEOUT, context=trust)) as proxy:
            proxy.request("POST", path, json.dumps(body), headers)
            return proxy.getresponse()


@pytest.fixture(scope="module")
def site():
    with Cluster(program(), 3, http_hosts=[PUBLIC_NAME]) as cluster:
        yield SecureSite(cluster)


def test_nginx_before_a_secure_cluster(site):
    path, job = "/v1/boards/b/jobs", {"name": "x"}
    with site.proxy(), jobboard.Client(site.url, "b", timeout=TIMEOUT, tls_ca=site.public_ca, token=site.token) as client:
        assert site.post(path, job).status == 401
        cookie = site.post("/v1/login", {"token": site.token}).headers["Set-Cookie"].split(";")[0]
        assert [site.post(path, job, Cookie=cookie).status for _ in site.cluster.nodes] == [201] * 3
        client.post_many(LARGE_POST)
        assert streams_a_post(f"{site.url}/v1/boards/b/events?from=0", "--cacert", site.public_ca, "-H", f"Cookie: {cookie}")
        site.cluster.kill(1)
        assert [client.count() for _ in site.cluster.nodes] == [18] * 3


def test_nginx_verifies_the_nodes(site):
    with site.proxy(trusted="public"):
        assert site.post("/v1/login", {"token": site.token}).status == 502
