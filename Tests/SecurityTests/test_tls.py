import json
import os
import re
import shutil
import socket
import ssl
import struct
import subprocess
import time
from contextlib import closing, suppress
from pathlib import Path

import pytest
from Harness.cluster import gives_up
from jobboard._nodes import PORTS, TIMEOUT, wait_for
from secure import SECURE, TLS, Cluster

pytestmark = pytest.mark.long


def frame(body):
    return struct.pack("<I", len(body)) + body


def peer_hello(sender):
    return frame(b"JBPH" + struct.pack("<HH", 1, 1) + b"\x04test" + bytes([sender, 1]) + bytes(32) + b"\x00")


def client_hello(extensions):
    fields = b"".join(bytes([kind, len(value)]) + value for kind, value in extensions.items())
    return frame(b"JBCL" + struct.pack("<HH", 1, 1) + bytes([0, 0, 0, 0, len(extensions)]) + fields)


def read_frame(connection):
    with connection.makefile("rb", buffering=0) as stream:
        return stream.read(struct.unpack("<I", stream.read(4))[0])


def datagram_key(cluster):
    """What node 1 tells node 2."""
    with cluster.connect("peer_port", "pki/node-2") as connection:
        facts = b"\x03" + b"\x01\x12\x01\x00" + bytes(16) + b"\x02\x02\x01\x01" + b"\x03\x08" + bytes(8)
        connection.sendall(frame(peer_hello(2)[4:-1] + facts))
        hello = read_frame(connection)
    # The extensions follow the nonce and their count. Each has a type, a length and a value; all here are short.
    rest = hello[len(peer_hello(2)) - 4 :]
    while rest[0] != 7:
        rest = rest[2 + rest[1] :]
    assert rest[1] == 32
    return rest[2:34]


def openssl(cluster, *arguments, **options):
    return subprocess.run(["openssl", *map(str, arguments)], cwd=cluster.folder, capture_output=True, text=True, **options)


@pytest.fixture(scope="module")
def strangers(cluster):
    cluster.issue("foreign")
    cluster.output("certs", "node", "--dir", "pki", "--config", "cluster.json", "--out", "expired", "--valid-for", "1s")
    cluster.output("certs", "gateway", "--dir", "pki", "--host", "127.0.0.1")
    wait_for(lambda: openssl(cluster, "verify", "-CAfile", "pki/ca.pem", "expired/node-2.pem").returncode)
    # BoringSSL accepts a certificate throughout its last second.
    end = time.time() + 1
    wait_for(lambda: time.time() > end)


@pytest.mark.parametrize("certificate", [None, "foreign/node-2", "expired/node-2", "pki/gateway", "pki/node-3"])
def test_a_peer_needs_its_own_valid_certificate(cluster, strangers, certificate):
    before, received = cluster.status(), b""
    with suppress(OSError), cluster.connect("peer_port", certificate) as connection:
        connection.sendall(peer_hello(2))
        received = connection.recv(100)
    wait_for(lambda: cluster.refused("tls") == before["security"]["refused"]["tls"] + 1)
    assert received == b"" and all(member["reachable"] for member in cluster.status()["members"])


def test_plain_text_is_refused_on_every_port(cluster):
    before = cluster.refused("plain")
    with socket.create_connection(("127.0.0.1", cluster.nodes[1]["peer_port"]), timeout=TIMEOUT) as connection:
        connection.sendall(peer_hello(2))
        assert connection.recv(100) == b""
    with socket.create_connection(("127.0.0.1", cluster.nodes[1]["client_port"]), timeout=TIMEOUT) as connection:
        connection.sendall(client_hello({3: cluster.admin.encode()}))
        assert b"127.0.0.1" not in read_frame(connection)
    assert cluster.refused("plain") == before + 2
    for command in (["post", "a"], ["status"], ["watch"]):
        assert "requires TLS" in cluster.output(*command, "--nodes", cluster.addresses, status=6)
    assert "requires TLS" in cluster.ask("/v1/boards", cluster.admin, plain=True).text
    assert "OK" in cluster.output("check", "readyz", "--config", "cluster.json", "--node", 1)
    assert cluster.ask("/v1/boards/default/count", cluster.admin).json["count"] == 0


def test_clients_verify_the_authority_and_the_host(cluster, strangers):
    count = ["count", "--token-file", "admin.token", "--nodes", cluster.addresses]
    foreign = [*count, "--tls-ca", "foreign/ca.pem"]
    gives_up("not signed by a trusted authority", lambda *options: cluster.output(*foreign, *options, status=5))
    assert "only over TLS" in cluster.output(*count, status=2)
    assert "requires a token" in cluster.output("count", *cluster.acting(None), status=6)
    with Cluster(1) as other:
        other.nodes[1]["listen"] = "127.0.0.2"
        other.write_file()
        other.launch(1)
        wait_for(lambda: "node ready" in other.log())
        count = ["count", "--nodes", f"127.0.0.2:{other.nodes[1]['client_port']}", "--tls-ca", "pki/ca.pem"]
        gives_up("not valid for 127.0.0.2", lambda *options: other.output(*count, *options, status=5))


def test_openssl_curl_and_python_accept_the_certificates(cluster):
    node = cluster.nodes[1]
    for port in PORTS:
        options = [
            "s_client",
            "-connect",
            f"127.0.0.1:{node[port]}",
            "-CAfile",
            "pki/ca.pem",
            "-verify_return_error",
            "-x509_strict",
        ]
        options += ["-verify_hostname", "localhost", "-cert", "pki/node-2.pem", "-key", "pki/node-2.key"]
        output = openssl(cluster, *options, stdin=subprocess.DEVNULL).stdout
        assert "Verification: OK" in output and "TLSv1.3" in output
        assert openssl(cluster, *options, "-tls1_2", stdin=subprocess.DEVNULL).returncode != 0
    curl = [
        "curl",
        "-fsS",
        "--noproxy",
        "*",
        "--cacert",
        "pki/ca.pem",
        "-H",
        "@-",
        f"https://localhost:{node['http_port']}/v1/whoami",
    ]
    answer = subprocess.check_output(curl, cwd=cluster.folder, input=f"Authorization: Bearer {cluster.admin}".encode())
    assert json.loads(answer)["principal"] == "admin"
    context = cluster.context()
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    context.wrap_socket(socket.create_connection(("127.0.0.1", node["http_port"])), server_hostname="localhost").close()


def test_large_requests_and_answers(cluster):
    jobs = [{"name": "large", "details": os.urandom(100_000).hex()} for _ in range(15)]
    assert cluster.ask("/v1/boards/large/jobs", cluster.admin, jobs).status == 201
    listed = cluster.output("list", "--board", "large", *cluster.acting("admin")).splitlines()
    assert [json.loads(line)["details"] for line in listed] == [job["details"] for job in jobs]
    assert cluster.ask("/v1/boards/large/jobs", cluster.admin, jobs * 3).status == 413


@pytest.mark.parametrize(("name", "answer"), [("admin", b"test"), ("relayed", b"forbidden")])
def test_a_relayed_client_keeps_its_own_roles(cluster, name, answer):
    token = cluster.admin if name == "admin" else cluster.known_token(name, "--roles", "post")
    leader = cluster.status()["leader"]
    address = f"127.0.0.1:{cluster.nodes[leader]['client_port']}"
    with cluster.connect("client_port", node=leader % 3 + 1) as connection:
        connection.sendall(client_hello({2: address.encode(), 3: token.encode()}))
        assert read_frame(connection)[13] == leader
        # A request for the status.
        connection.sendall(frame(bytes([6, 1, 0, 0])))
        assert answer in read_frame(connection)


def captured(cluster, action):
    """What crosses the cluster's own ports meanwhile."""
    ports = {node[key] for node in cluster.nodes.values() for key in PORTS}
    ports = " or ".join(f"port {port}" for port in ports)
    path = cluster.folder / "capture"
    command = ["tcpdump", "-i", "lo", "-U", "--immediate-mode", "-B", "32768", "-Z", "root", "-w", path, ports]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as capture:
        assert any("listening on" in line for line in capture.stderr)
        action()
        cluster.ask("/livez?verbose=the-end", plain=True)
        wait_for(lambda: b"the-end" in path.read_bytes())
        capture.terminate()
    return path.read_bytes()


@pytest.mark.skipif(os.geteuid() != 0, reason="capturing needs root")
def test_a_capture_has_no_job_and_no_token(cluster):
    def post(cluster, options, **http):
        cluster.output("post", "confidential", "--board", "seen", *options)
        cluster.ask("/v1/boards/seen/jobs", cluster.admin, {"name": "confidential"}, **http)

    packets = captured(cluster, lambda: post(cluster, cluster.acting("admin")))
    assert b"confidential" not in packets and b"jbt_" not in packets and b"JBDU\x02" in packets and b"JBDU\x01" not in packets
    with Cluster(1, {}) as plain:
        plain.start()
        assert b"confidential" in captured(plain, lambda: post(plain, ["--nodes", plain.addresses], plain=True))


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        ({"cert_file": "pki/node-2.pem", "key_file": "pki/node-2.key"}, "jobboard://cluster/test/node/1"),
        ({"key_file": "pki/node-2.key"}, "not the key of"),
        ({"ca_file": "foreign/ca.pem"}, "must be signed by"),
        ({"cert_file": "expired/node-1.pem", "key_file": "expired/node-1.key"}, "expired at"),
        ({"cert_file": "cluster.json"}, "PEM format"),
        ({"key_file": "pki/node-1.pem"}, "chmod 600"),
        ({"ca_file": "missing"}, "no such file"),
        ({"peers": "dial"}, '"access_file" needs'),
    ],
)
def test_a_wrong_file_is_refused_with_its_cause(cluster, strangers, change, cause):
    contents = json.loads((cluster.folder / "cluster.json").read_text()) | {"tls": TLS | change}
    (cluster.folder / "wrong.json").write_text(json.dumps(contents))
    output = cluster.output("serve", "--config", "wrong.json", "--node", 1, status=2)
    assert cause in output and output.count("\n") == 1


def test_the_alerts_use_series_that_a_node_serves(cluster):
    alerts = (Path(__file__).parents[2] / "Deploy/alerts.yml").read_text()
    used = {name.removesuffix("_bucket") for name in re.findall(r"\b(?:jobboard|process)_\w*[a-z0-9]", alerts)}
    assert len(used) > 5 and used <= set(re.findall(r"# TYPE (\w+)", cluster.ask("/metrics", cluster.admin).text))


def test_check_uses_tls(cluster):
    assert cluster.output(*cluster.serve_arguments(1), "--check").count("accepts our certificate") == 2
    for check in ("lag", "disk"):
        assert "requires a token" in cluster.output("check", check, *cluster.acting(None), status=3)


def test_only_a_secure_cluster_may_leave_loopback():
    lacking = [
        ({"tls": TLS}, 'without an "access_file"'),
        (SECURE | {"tls": TLS | {"clients": "accept"}}, "without requiring TLS"),
    ]
    with Cluster(3) as cluster:
        cluster.nodes[1]["listen"] = "0.0.0.0"
        for keys, cause in lacking:
            cluster.configure(keys)
            assert cause in cluster.output(*cluster.serve_arguments(1), "--check", status=2)
        cluster.configure(SECURE)
        cluster.output(*cluster.serve_arguments(1), "--check")


@pytest.mark.proof
def test_an_operators_own_authority_with_rsa_and_an_intermediate(tmp_path):
    cluster = Cluster(3, folder=tmp_path)
    authority = ["basicConstraints=critical,CA:TRUE", "keyUsage=critical,keyCertSign"]

    def issue(name, issuer, extensions):
        options = ["-CA", f"{issuer}.pem", "-CAkey", f"{issuer}.key"] if issuer else []
        options += [word for extension in extensions for word in ("-addext", extension)]
        files = ["-keyout", f"{name}.key", "-out", f"{name}.pem", "-subj", f"/CN={name[4:]}"]
        openssl(cluster, "req", "-x509", "-newkey", "rsa:2048", "-nodes", *files, *options, check=True)

    issue("pki/ca", None, authority)
    issue("pki/middle", "pki/ca", authority)
    for node in (1, 2, 3):
        names = f"subjectAltName=IP:127.0.0.1,URI:jobboard://cluster/test/node/{node}"
        issue(f"pki/node-{node}", "pki/middle", ["basicConstraints=CA:FALSE", "extendedKeyUsage=serverAuth,clientAuth", names])
        with (tmp_path / f"pki/node-{node}.pem").open("a") as chain:
            chain.write((tmp_path / "pki/middle.pem").read_text())
    with cluster:
        cluster.start().output("post", "a", *cluster.acting("admin"))
        assert cluster.ask("/v1/boards/default/count", cluster.admin).json["count"] == 1


@pytest.mark.proof
def test_from_plain_text_to_tls_under_load(tmp_path):
    (tmp_path / "secret").touch(0o600)
    (tmp_path / "secret").write_text("s" * 32)
    old = {"secret_file": "secret", "insecure": True}
    with Cluster(3, old, tmp_path) as cluster:
        cluster.start()
        with cluster.load(lambda: ["--nodes", cluster.addresses]):
            for peers in ("accept", "dial", "require"):
                keys = old | {"tls": TLS | {"peers": peers, "clients": "accept"}}
                cluster.roll(keys)
                wait_for(lambda peers=peers: cluster.status()["security"]["plain_peers"] == (2 if peers == "accept" else 0))
                assert not any("datagram refused" in cluster.log(node) for node in (1, 2, 3))
            cluster.token("anonymous", "--roles", "admin")
            cluster.roll(keys | {"access_file": "access.json"})
            assert cluster.ask("/v1/boards", cluster.admin, plain=True).status == 401
            assert cluster.ask("/v1/boards", "a-proxy's-token", plain=True).status == 200
            wait_for(lambda: any(cluster.status(node)["security"]["plain_clients"] for node in (1, 2, 3)))
        with cluster.load(lambda: cluster.acting("admin")):
            cluster.revoke("anonymous")
            cluster.roll(SECURE)
        wait_for(lambda: all(member["datagrams"] for member in cluster.status()["members"]))


def test_a_new_token_new_certificates_and_a_new_authority_under_load(tmp_path):
    def replace(path, text):
        (tmp_path / "draft").touch(0o600)
        (tmp_path / "draft").write_text(text)
        (tmp_path / "draft").replace(tmp_path / path)

    def reloaded(change):
        before = [cluster.log(node).count("reloaded the certificates") for node in (1, 2, 3)]
        change()
        wait_for(lambda: all(cluster.log(node).count("reloaded the certificates") > before[node - 1] for node in (1, 2, 3)))

    def install(folder):
        for path in (tmp_path / folder).glob("node-*"):
            replace(f"pki/{path.name}", path.read_text())

    with Cluster(3, folder=tmp_path) as cluster, cluster.start().load(lambda: cluster.acting("admin")):
        first = json.loads(cluster.output("tokens", "list", "--access-file", "access.json"))["id"]
        former = cluster.admin
        cluster.admin = cluster.output("tokens", "add", "admin", "--access-file", "access.json").split()[-1]
        wait_for(lambda: all(cluster.ask("/v1/whoami", cluster.admin, node=node).status == 200 for node in (1, 2, 3)))
        replace("admin.token", cluster.admin)
        cluster.revoke("admin", "--id", first)
        wait_for(lambda: all(cluster.ask("/v1/whoami", former, node=node).status == 401 for node in (1, 2, 3)))
        shutil.copytree(tmp_path / "pki", tmp_path / "stolen")
        cluster.output("certs", "node", "--dir", "pki", "--config", "cluster.json", "--out", "renewed", "--valid-for", "2d")
        before = cluster.status()["security"]["certificate_expires"]
        reloaded(lambda: install("renewed"))
        assert cluster.status()["security"]["certificate_expires"] < before
        thief = cluster.connect("client_port", "stolen/node-2")
        thief.sendall(client_hello({}))
        assert b"127.0.0.1" in read_frame(thief)
        cluster.issue("next")
        old, new = ((tmp_path / folder / "ca.pem").read_text() for folder in ("pki", "next"))
        reloaded(lambda: replace("pki/ca.pem", old + new))
        reloaded(lambda: install("next"))
        key = datagram_key(cluster)
        reloaded(lambda: replace("pki/ca.pem", new))
        assert datagram_key(cluster) != key
        assert thief.recv(1) == b""
        replace("pki/node-1.pem", "broken")
        wait_for(lambda: "expected certificates" in cluster.log())
        assert "rejected our" not in cluster.log() and cluster.ask("/v1/boards", cluster.admin).status == 200


def test_a_waiting_claim_holds_after_a_half_close(cluster):
    board = "/v1/boards/half"
    with closing(cluster.open(f"{board}/claim", cluster.admin, {"who": "w", "wait_ms": 30000})) as connection:
        socket.socket.shutdown(connection.sock, socket.SHUT_WR)
        job = cluster.ask(f"{board}/jobs", cluster.admin, {"name": "x"}).json
        assert job["uuid"] in connection.getresponse().read().decode()
    assert cluster.ask(f"{board}/jobs/{job['uuid']}", cluster.admin).json["owner"] == "w"
