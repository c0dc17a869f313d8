"""Certificates that expire while their nodes run."""

import re
import shutil
import ssl
import subprocess
import time
from contextlib import closing

import pytest
from jobboard._nodes import free_port, wait_for
from secure import SECURE, TLS, Cluster

pytestmark = pytest.mark.long

EXPIRED = "the certificate is not valid now"
#: Only `openssl ca` takes an end in seconds.
SIGNING = """
[ca]
default_ca = own
[own]
database = index
serial = serial
new_certs_dir = .
default_md = sha256
copy_extensions = copyall
policy = names
[names]
commonName = optional
"""


def health(cluster, path, node=1, port=None):
    return cluster.ask(path, node=node, port=port, plain=True).status


def install(cluster, folder, pattern="node-*"):
    for path in (cluster.folder / folder).glob(pattern):
        shutil.copy(path, cluster.folder / "pki")


def renew(cluster, folder, *options, authority="pki"):
    cluster.output("certs", "node", "--dir", authority, "--config", "cluster.json", "--out", folder, *options)
    install(cluster, folder)


def let_expire(cluster, replace, logs):
    """`replace(lifetime)` installs files. On a slow machine they may expire before they are loaded, so it tries longer ones."""
    for seconds in (4, 16, 64):
        before = [log().count("reloaded the certificates") for log in logs]
        replace(f"{seconds}s")
        end = time.time() + seconds + 1
        wait_for(lambda: time.time() > end)  # noqa: B023
        if all(log().count("reloaded the certificates") > count for log, count in zip(logs, before, strict=True)):
            return wait_for(lambda: all(EXPIRED in log() for log in logs))
    raise AssertionError("the certificates were never loaded")


def let_nodes_expire(cluster):
    logs = [lambda node=node: cluster.log(node) for node in cluster.nodes]
    let_expire(cluster, lambda lifetime: renew(cluster, f"short-{lifetime}", "--valid-for", lifetime), logs)


def test_nodes_with_expired_certificates_keep_their_quorum_and_are_ready_again_after_a_renewal():
    with Cluster(3) as cluster:
        cluster.start()
        let_nodes_expire(cluster)
        with pytest.raises(ssl.SSLCertVerificationError):
            cluster.connect("client_port")
        for node in cluster.nodes:
            assert [health(cluster, path, node) for path in ("/readyz", "/readyz?local=true", "/livez")] == [503, 503, 200]

            def failures(node=node):
                return re.findall("FAILED (.*)", cluster.ask("/readyz?verbose=1", node=node, plain=True).text)

            # So it still hears the leader.
            wait_for(lambda: failures() == ["certificate valid"])
        assert "has expired" in cluster.output("check", "readyz", "--config", "cluster.json", "--node", 1, status=2)
        assert "has expired" in cluster.output("check", "lag", *cluster.acting("admin"), status=2)
        renew(cluster, "renewed")
        wait_for(lambda: all(health(cluster, "/readyz", node) == 200 for node in cluster.nodes))
        cluster.output("post", "a", *cluster.acting("admin"))


def test_a_node_that_accepts_plain_text_stays_ready():
    with Cluster(1, SECURE | {"tls": TLS | {"clients": "accept"}}) as cluster:
        cluster.start()
        let_nodes_expire(cluster)
        assert health(cluster, "/readyz") == 200


def test_a_gateway_goes_by_its_own_certificate():
    def issue(lifetime):
        cluster.output("certs", "gateway", "--dir", "pki", "--host", "127.0.0.1", "--out", lifetime, "--valid-for", lifetime)
        install(cluster, lifetime, "gateway.*")

    with Cluster(1) as cluster, open(log := cluster.folder / "gateway.log", "w") as output:
        port = free_port()
        issue("2d")
        files = ["--tls-cert", "pki/gateway.pem", "--tls-key", "pki/gateway.key"]
        cluster.start().spawn(["gateway", "--port", port, *files, *cluster.acting("admin")], stderr=output)
        wait_for(lambda: "HTTP ready" in log.read_text() and health(cluster, "/readyz", port=port) == 200)
        let_expire(cluster, issue, [log.read_text])
        assert [health(cluster, path, port=port) for path in ("/readyz", "/livez")] == [503, 200]
        assert health(cluster, "/readyz") == 200
        issue("3d")
        wait_for(lambda: health(cluster, "/readyz", port=port) == 200)


def test_an_expired_authority_counts_only_if_it_has_signed_the_certificate():
    def shorten_authority(lifetime):
        """The same name and key, so that the node's certificate stays as it is."""
        end = time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + int(lifetime[:-1])))
        (pki / "index").write_text("")
        (pki / "ca.cnf").write_text(SIGNING)
        openssl("x509", "-x509toreq", "-in", "long.pem", "-key", "ca.key", "-copy_extensions", "copy", "-out", "ca.csr")
        signing = ["-config", "ca.cnf", "-batch", "-selfsign", "-keyfile", "ca.key", "-preserveDN", "-notext", "-rand_serial"]
        openssl("ca", *signing, "-in", "ca.csr", "-enddate", end, "-out", "short.pem")
        shutil.copy(pki / "short.pem", pki / "ca.pem")

    def openssl(*arguments):
        subprocess.run(["openssl", *arguments], cwd=pki, capture_output=True, check=True)

    with Cluster(1) as cluster:
        pki = cluster.start().folder / "pki"
        shutil.copy(pki / "ca.pem", pki / "long.pem")
        let_expire(cluster, shorten_authority, [cluster.log])
        assert (health(cluster, "/readyz"), health(cluster, "/livez")) == (503, 200)
        cluster.issue("next")
        (pki / "ca.pem").write_text((pki / "short.pem").read_text() + (cluster.folder / "next/ca.pem").read_text())
        install(cluster, "next")
        wait_for(lambda: health(cluster, "/readyz") == 200)
        with closing(cluster.connect("client_port")):
            pass
