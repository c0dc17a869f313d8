"""The image and the compose file start a secure cluster, unless their volumes have run without TLS and tokens."""

import json
import os
import shutil
import sys

import pytest
import yaml
from chart import ROOT
from image import PROGRAM, Container, Engine, instruction

DOCKER = ROOT / "Deploy/docker"
SERVICES = yaml.safe_load((DOCKER / "compose.yaml").read_text())["services"]
POST = "import jobboard; jobboard.Client().post('library')"


@pytest.fixture
def engine():
    with Engine() as engine:
        yield engine


def single(engine, *mounts, **variables):
    return Container(engine, f"{engine.volume('data')}:/var/lib/jobboard", *mounts, **variables)


def service(engine, name):
    """The nodes share a network here, so each listens only on its host's address."""
    def source(path):
        if not path.startswith("./"):
            return engine.volume(path)
        (engine.folder / path).write_text((DOCKER / path).read_text().replace(' "listen": "0.0.0.0",', ""))
        return engine.folder / path

    mounts = [f"{source(path)}:{rest}" for path, _, rest in (volume.partition(":") for volume in SERVICES[name]["volumes"])]
    return Container(engine, *mounts, hostname=SERVICES[name].get("hostname", name))


def up(engine):
    service(engine, "secret").run(*SERVICES["secret"]["command"])
    nodes = [service(engine, name) for name in SERVICES if name != "secret"]
    return [node.ready() for node in [node.start() for node in nodes]]


def post_without_tls(engine):
    return engine.outside("curl", "-s", "--noproxy", "*", "-o", "answer", "-w", "%{http_code}", "--json", '{"name": "plain"}',
                          "http://127.0.0.1:7301/v1/boards/default/jobs").stdout


def assert_secure(engine, generated):
    """Posts two jobs, with the files that the manual copies out."""
    command = [os.environ["JOBBOARD"], "post", "command", "--nodes", "127.0.0.1:7201", "--timeout", "60s"]
    authority = {"JOBBOARD_TLS_CA": str(generated / "client/ca.pem")}
    assert post_without_tls(engine).startswith("4")
    assert engine.outside(*command, **authority).returncode == 6
    variables = {**authority, "JOBBOARD_TOKEN_FILE": str(generated / "client/admin.token")}
    for client in (command, [sys.executable, "-c", POST]):
        done = engine.outside(*client, **variables, PYTHONPATH=str(ROOT / "Clients/python"))
        assert done.returncode == 0, done
    assert [path for path in (generated, *generated.rglob("*")) if path.stat().st_mode & 0o077] == []


def test_a_new_node_is_secure_and_stays_so(engine):
    node, generated = single(engine).start().ready(), engine.folder / "data/generated"
    assert_secure(engine, generated)
    assert node.attempt("sh", "-c", instruction("HEALTHCHECK")[0].partition(" CMD ")[2]).returncode == 0
    token = (generated / "client/admin.token").read_text().strip()
    assert "docker cp CONTAINER:/var/lib/jobboard/generated/client/." in node.log and token not in node.log
    assert node.run("tokens", "add", "shop", "--roles", "post").strip()
    node.stop()

    # A new container, with a new name, and the modes that Kubernetes' fsGroup gives a volume.
    for path in (generated.parent, *generated.parent.rglob("*")):
        path.chmod(path.stat().st_mode | (0o2070 if path.is_dir() else 0o060))
    node = single(engine, JOBBOARD_HTTP_HOSTS="queue", JOBBOARD_LOG_FORMAT="json").start().ready()
    assert (generated / "client/admin.token").read_text().strip() == token and "shop" in node.run("tokens", "list")
    client = "/var/lib/jobboard/generated/client"
    assert node.run("count", "--nodes=queue", f"--tls-ca={client}/ca.pem", f"--token-file={client}/admin.token") == "2\n"
    assert all(json.loads(line)["message"] for line in node.log.splitlines())
    node.stop()

    shutil.rmtree(generated)
    node = single(engine).start().ready()
    assert_secure(engine, generated)
    assert node.run("count") == "4\n"


def test_an_older_volume_starts_as_before_until_it_is_secured(engine):
    node = single(engine).start(PROGRAM, "serve", "--config", "/etc/jobboard/insecure.json").ready()
    node.stop()
    node = single(engine).start().ready()
    assert post_without_tls(engine) == "201" and "no TLS or tokens" in node.log
    assert node.run("count", "--config", "/etc/jobboard/cluster.json") == "1\n"

    node.run("prepare", "--secure")
    node.stop()
    node.start().ready()
    assert_secure(engine, engine.folder / "data/generated")
    assert node.run("count") == "3\n"


def test_a_file_with_insecure_is_used_as_it_is_and_its_backup_restores_to_a_secure_node(engine):
    backups = f"{engine.volume('backups')}:/backups"
    node = Container(engine, backups, f"{DOCKER}/single-node-insecure.json:/etc/jobboard/cluster.json:ro").start().ready()
    assert post_without_tls(engine) == "201"
    node.run("backup", "/backups/jobs.backup")
    node.stop()

    node = single(engine, backups)
    node.run("restore-backup", "/backups/jobs.backup")
    node.start().ready()
    assert_secure(engine, engine.folder / "data/generated")
    assert node.run("count") == "3\n"


def test_a_node_does_not_start_without_a_certificate(engine):
    def refusal(node):
        done = node.attempt("jobboard", "serve")
        assert (done.returncode, done.stderr.count("\n")) == (2, 1), done
        return done.stderr

    engine.volume("data").chmod(0o500)
    assert "chown -R 10001:10001 /var/lib/jobboard" in refusal(single(engine))
    engine.volume("data").chmod(0o700)
    assert "'a_b' can't be in a certificate" in refusal(single(engine, JOBBOARD_HTTP_HOSTS="a_b"))

    # A failed renewal, as on a full disk, leaves the certificate that there is.
    single(engine).run("prepare")
    assert "can't be in a certificate" in single(engine, JOBBOARD_HTTP_HOSTS="a_b").start().ready().log


def test_compose_starts_a_secure_cluster(engine):
    nodes = up(engine)
    assert_secure(engine, engine.folder / "secret/generated")
    # As a second `up` does while the nodes run.
    service(engine, "secret").run(*SERVICES["secret"]["command"])
    assert service(engine, "secret").run("tokens", "add", "shop", "--roles", "post").strip()
    assert [node.run("count") for node in nodes] == ["2\n"] * 3


def test_compose_starts_older_volumes_as_before_until_they_are_secured(engine):
    service(engine, "secret").run("secret", "new", "--file", "/var/lib/jobboard-secret/secret")
    nodes = up(engine)
    nodes[0].run("post", "old")
    assert post_without_tls(engine) == "201"

    service(engine, "secret").run("prepare", "--secure")
    for node in nodes:
        node.stop()
    nodes = up(engine)
    assert_secure(engine, engine.folder / "secret/generated")
    assert nodes[0].run("count") == "4\n"
