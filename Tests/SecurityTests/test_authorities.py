"""Authorities and certificates that operators make with openssl."""

import subprocess

import pytest
from Harness.cluster import gives_up
from jobboard._nodes import wait_for
from secure import Cluster

pytestmark = pytest.mark.long

AUTHORITY = ["basicConstraints=critical,CA:TRUE", "keyUsage=critical,keyCertSign"]
NODE = ["basicConstraints=CA:FALSE", "subjectAltName=IP:127.0.0.1,URI:jobboard://cluster/test/node/1"]
P256 = "ec -pkeyopt ec_paramgen_curve:P-256"


@pytest.fixture
def cluster():
    with Cluster(1) as cluster:
        yield cluster


def openssl(cluster, *arguments, check=True):
    return subprocess.run(["openssl", *arguments], cwd=cluster.folder / "pki", capture_output=True, check=check)


def issue(cluster, name, issuer, extensions, key=P256):
    options = ["-CA", f"{issuer}.pem", "-CAkey", f"{issuer}.key"] if issuer else []
    options += [word for extension in extensions for word in ("-addext", extension)]
    files = ["-keyout", f"{name}.key", "-out", f"{name}.pem", "-subj", f"/CN={name}"]
    openssl(cluster, "req", "-x509", "-newkey", *key.split(), "-nodes", *files, *options)


def check(cluster, status=0):
    return cluster.output(*cluster.serve_arguments(1), "--check", status=status)


@pytest.mark.parametrize(
    ("root", "node", "warning"),
    [
        (AUTHORITY, NODE, None),
        ([], NODE, "ca.pem: the authority lacks keyUsage"),
        (["basicConstraints=CA:TRUE", AUTHORITY[1]], NODE, "ca.pem: the authority lacks a critical basicConstraints"),
        (AUTHORITY, [*NODE, "authorityKeyIdentifier=none"], "node-1.pem: the certificate lacks authorityKeyIdentifier"),
        (AUTHORITY, NODE[1:], "node-1.pem: the certificate lacks keyUsage"),
    ],
)
def test_check_warns_about_what_strict_clients_refuse(cluster, root, node, warning):
    issue(cluster, "ca", None, root)
    issue(cluster, "node-1", "ca", node)
    strict = openssl(cluster, "verify", "-x509_strict", "-CAfile", "ca.pem", "node-1.pem", check=False)
    assert bool(strict.returncode) == bool(warning)
    assert warning in check(cluster) if warning else "warning" not in check(cluster)


@pytest.mark.parametrize(("key", "name"), [("ed25519", "Ed25519"), ("ec -pkeyopt ec_paramgen_curve:P-521", "P-521")])
def test_rare_keys_work_with_a_warning(cluster, key, name):
    issue(cluster, "ca", None, AUTHORITY, key)
    issue(cluster, "node-1", "ca", NODE, key)
    cluster.start().output("post", "a", *cluster.acting("admin"))
    assert cluster.ask("/v1/boards/default/count", cluster.admin).json["count"] == 1
    wait_for(lambda: f"its {name} key is refused by some browsers" in cluster.log())
    cluster.output("certs", "gateway", "--dir", "pki", "--host", "localhost")
    openssl(cluster, "verify", "-CAfile", "ca.pem", "gateway.pem")


@pytest.mark.parametrize(
    ("issuer", "extensions", "key", "cause"),
    [
        ("middle", NODE, P256, "followed by any intermediate"),
        ("ca", [*NODE, "extendedKeyUsage=serverAuth"], P256, "must allow both serverAuth and clientAuth"),
        ("ca", NODE, "ed448", "not of the type RSA"),
        ("ca", NODE, "ec -pkeyopt ec_paramgen_curve:secp256k1", "not of the type RSA"),
    ],
)
def test_a_refused_certificate_gets_its_true_cause(cluster, issuer, extensions, key, cause):
    issue(cluster, "ca", None, AUTHORITY)
    issue(cluster, "middle", "ca", AUTHORITY)
    issue(cluster, "node-1", issuer, extensions, key)
    assert cause in check(cluster, status=2)


def test_nodes_and_clients_ask_for_the_root_of_an_intermediate(cluster):
    issue(cluster, "root", None, AUTHORITY)
    issue(cluster, "ca", "root", AUTHORITY)
    issue(cluster, "node-1", "ca", NODE)
    assert "pki/ca.pem has an intermediate authority but not its root" in check(cluster, status=2)
    pki = cluster.folder / "pki"
    middle = (pki / "ca.pem").read_text()
    (pki / "middle.pem").write_text(middle)
    (pki / "ca.pem").write_text(middle + (pki / "root.pem").read_text())
    cluster.start()
    count = ["count", "--nodes", cluster.addresses, "--tls-ca", "pki/middle.pem"]
    gives_up("but not its root", lambda *options: cluster.output(*count, *options, status=5))


def test_an_authoritys_key_may_follow_its_curves_parameters(cluster):
    openssl(cluster, "ecparam", "-name", "prime256v1", "-genkey", "-out", "ca.key")
    openssl(cluster, "req", "-x509", "-key", "ca.key", "-subj", "/CN=ca", "-out", "ca.pem")
    cluster.output("certs", "gateway", "--dir", "pki", "--host", "localhost")
    openssl(cluster, "verify", "-CAfile", "ca.pem", "gateway.pem")
