"""Real nodes on loopback, in a temporary folder."""

import hashlib
import http.client
import json
import os
import random
import re
import socket
import subprocess
import tarfile
import tempfile
import time
from pathlib import Path

# Seconds after which anything that is awaited counts as stuck.
PATIENCE = 60
# Test processes that run at the same time need ranges of their own.
_PORTS = [int(port) for port in os.environ.get("TEST_PORTS", "20000 32000").split()]
_taken_ports = set()


def free_port():
    """A port below the ephemeral range, so that no outgoing connection takes it while a node restarts."""
    while True:
        port = random.randrange(*_PORTS)
        if port in _taken_ports:
            continue
        with socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
            try:
                tcp.bind(("127.0.0.1", port))
                udp.bind(("127.0.0.1", port))
            except OSError:
                continue
        _taken_ports.add(port)
        return port


def wait_for(what, condition):
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting for {what}")
        time.sleep(0.02)
    return result


def ending(log):
    """The end of a log; after a crash, its message and the start of its backtrace."""
    crash = re.search(r"^.*(Fatal error|\*\*\* Signal|Program crashed)", log, re.MULTILINE)
    return log[max(0, crash.start() - 1000):crash.start() + 8000] if crash else log[-2000:]


def contents(folder):
    paths = [path for path in folder.rglob("*") if path.name != "lock"]
    return {path.relative_to(folder): path.is_file() and hashlib.sha1(path.read_bytes()).digest() for path in paths}


def is_ready(port):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
    try:
        connection.request("GET", "/readyz")
        return connection.getresponse().status == 200
    except OSError:
        return False
    finally:
        connection.close()


class Cluster:
    """Node N keeps its data in `folder/nN`. Leaving the `with` block kills the processes and removes the folder."""

    def __init__(self, program, size=1, ids=None, **settings):
        self.program = str(Path(program).resolve())
        self._temporary = tempfile.TemporaryDirectory(prefix="jobboard-released-")
        self.folder = Path(self._temporary.name)
        self.nodes = {
            n: {"id": n, "host": "127.0.0.1", "peer_port": free_port(), "client_port": free_port(), "http_port": free_port()}
            for n in ids or range(1, size + 1)
        }
        self.settings = {"cluster": "released", "segment_bytes": 8 << 20, **settings, "nodes": list(self.nodes.values())}
        (self.folder / "cluster.json").write_text(json.dumps(self.settings))
        self.http_port = self.nodes[min(self.nodes)]["http_port"]
        self.environment = {
            "PATH": os.environ["PATH"],
            "JOBBOARD_NODES": ",".join(f"127.0.0.1:{node['client_port']}" for node in self.nodes.values()),
        }
        self.running = {}
        self._processes = []

    @classmethod
    def stored(cls, program, archive):
        """The stopped cluster in NAME.tar.xz, with the settings of NAME.cluster.json."""
        settings = json.loads(archive.with_name(archive.name.replace(".tar.xz", ".cluster.json")).read_text())
        cluster = cls(program, ids=[node["id"] for node in settings.pop("nodes")], **settings)
        with tarfile.open(archive) as files:
            files.extraction_filter = getattr(tarfile, "data_filter", None)
            files.extractall(cluster.folder)
        return cluster

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in reversed(self._processes):
            with process:
                process.kill()
        self._temporary.cleanup()

    def spawn(self, arguments, program=None, variables=None, **streams):
        process = subprocess.Popen(
            [program or self.program, *map(str, arguments)],
            cwd=self.folder, env=self.environment | (variables or {}), encoding="utf-8", errors="replace",
            **{"stdin": subprocess.DEVNULL, **streams},
        )
        self._processes.append(process)
        return process

    def run(self, arguments, program=None, variables=None, stdin=""):
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        process = self.spawn(arguments, program, variables, **pipes)
        output, errors = process.communicate(stdin, timeout=PATIENCE)
        return subprocess.CompletedProcess(arguments, process.returncode, output, errors)

    def serve_arguments(self, node):
        return ["serve", "--config", "cluster.json", "--node", node, "--data", f"n{node}"]

    def start(self, *nodes, program=None):
        """Starts these nodes, or all, and waits until they serve clients."""
        nodes = nodes or tuple(self.nodes)
        for node in nodes:
            with open(self.folder / f"n{node}.log", "a") as log:
                self.running[node] = self.spawn(self.serve_arguments(node), program, stderr=log)
        wait_for("the nodes to be ready", lambda: all(map(self._is_ready, nodes)))
        return self

    def stop(self, node):
        process = self.running.pop(node)
        process.terminate()
        if process.wait(PATIENCE) != 0:
            raise self._failure(node, process)

    def _is_ready(self, node):
        if self.running[node].poll() is not None:
            raise self._failure(node, self.running[node])
        return is_ready(self.nodes[node]["http_port"])

    def _failure(self, node, process):
        log = (self.folder / f"n{node}.log").read_text()
        return AssertionError(f"node {node} exited with {process.returncode}:\n{ending(log)}")
