"""On a machine with a cluster file, a command that writes never guesses between that cluster and the default address."""

import json
import re

import pytest
from chart import ROOT
from image import PROGRAM, Container, Engine

FILE = "/etc/jobboard/cluster.json"
WRITES = ["bulk trash --all --yes", "post stray", "work --who w -- true", "board pause", "bench --jobs 1", "gateway --port 8080"]


@pytest.fixture
def engine():
    with Engine() as engine:
        yield engine


def machine(engine, **node):
    """Has the plain program, and none of the image's variables."""
    ports = {"peer_port": 7101, "client_port": 7201, "http_port": 7301}
    made = Container(engine)
    made.variables = {"PATH": "/usr/local/bin:/usr/bin", "JOBBOARD_TIMEOUT": made.variables["JOBBOARD_TIMEOUT"]}
    cluster = {"cluster": "orders", "nodes": [{"id": 1, **ports, **node}], "segment_bytes": 8 << 20}
    (made.root / FILE[1:]).write_text(json.dumps(cluster))
    return made


def serve(machine):
    return machine.start("jobboard", "serve", "--config", FILE, "--node", "1").ready()


def assert_refused(machine, command):
    done = machine.attempt("jobboard", *command.split())
    assert done.returncode == 2 and f"--config {FILE} or --nodes 127.0.0.1:7201" in done.stderr.splitlines()[-1], done


def test_writes_are_refused_whether_the_test_node_lives_or_not(engine):
    real = serve(machine(engine, host="127.0.0.2"))
    real.run("post", "real", "--config", FILE)
    test = machine(engine, host="127.0.0.2").start("jobboard", "serve").ready("--http", "127.0.0.1:7301")
    assert_refused(test, WRITES[0])
    assert test.run("count") == "0\n"
    test.run("post", "test", "--nodes", "127.0.0.1:7201")

    test.stop()
    for command in WRITES:
        assert_refused(test, command)
    assert test.run("count") == "1\n"

    # The package's worker names the file.
    unit = (ROOT / "Deploy/systemd/jobboard-worker@.service").read_text().replace("\\\n", "").replace("$$", "$")
    start = re.search(r"^ExecStart=(.*)", unit, re.M)[1].replace("/usr/bin/jobboard", PROGRAM)
    variables = ["JOBBOARD_WHO=w", "JOBBOARD_WORK_UNTIL_IDLE=1s"]
    done = test.attempt("env", *variables, "sh", "-c", start.replace("/etc/jobboard/workers/%i", "/bin/true"))
    assert done.returncode == 0 and test.run("count") == "0\n", done


def test_a_cluster_at_the_default_address_needs_no_choice(engine):
    own = serve(machine(engine, host="127.0.0.1"))
    own.run("post", "job")
    assert own.run("count", "--config", FILE) == "1\n"
    # The same port on all addresses of another machine is not the default address.
    assert_refused(machine(engine, host="127.0.0.2", listen="0.0.0.0"), WRITES[0])
    machine(engine, host="localhost", listen="0.0.0.0").run("post", "job")
