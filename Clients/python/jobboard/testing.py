"""Real nodes for tests. The pytest fixtures are made of these; other test frameworks can use them directly."""

from __future__ import annotations

import json
import os
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from uuid import uuid4

from jobboard._app import App, JobHandle
from jobboard._client import Client
from jobboard._core import calls, values
from jobboard._core.security import CA_VARIABLE, TOKEN_VARIABLE
from jobboard._core.values import Duration
from jobboard._worker.worker import Worker
from jobboard.errors import JobboardError, Unauthorized, Unavailable

_PATIENCE = 60


def find_program() -> str | None:
    """The server: JOBBOARD_PROGRAM, the package jobboard-server, or `jobboard` on the path."""
    if program := os.environ.get("JOBBOARD_PROGRAM"):
        return os.path.abspath(shutil.which(program) or program)
    try:
        import jobboard_server
    except ImportError:
        return shutil.which("jobboard")
    return str(jobboard_server.path())


def _free_ports(count: int) -> list[int]:
    """Below the ephemeral range, so that no outgoing connection takes one while its node is down."""
    ports: list[int] = []
    while len(ports) < count:
        port = random.SystemRandom().randrange(10_000, 32_000)
        with socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
            try:
                tcp.bind(("127.0.0.1", port))
                udp.bind(("127.0.0.1", port))
            except OSError:
                continue
        if port not in ports:
            ports.append(port)
    return ports


def _environment() -> dict[str, str]:
    return {key: value for key, value in os.environ.items() if not key.startswith("JOBBOARD_")}


class LocalCluster:
    """Nodes on free loopback ports with their data in a temporary folder, from `with` to the end of its block.

    `secure`: with TLS and tokens. `tls_ca` is then their CA file, and `token_file` has a token with the role admin.
    """

    def __init__(self, size: int = 1, program: str | None = None, *, secure: bool = False) -> None:
        found = program or find_program()
        if found is None:
            raise FileNotFoundError("the jobboard program is not installed; put it on PATH, or set JOBBOARD_PROGRAM")
        self.program, self.size, self.secure = found, size, secure
        self.tls_ca = self.token_file = ""
        self.urls: list[str] = []
        #: The running nodes by their number, from 1.
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> LocalCluster:
        self.folder = Path(tempfile.mkdtemp(prefix="jobboard-"))
        ports = iter(_free_ports(3 * self.size))
        nodes = [
            {"id": node, "host": "127.0.0.1", "peer_port": next(ports), "client_port": next(ports), "http_port": next(ports)}
            for node in range(1, self.size + 1)
        ]
        self.urls = [f"{'https' if self.secure else 'http'}://127.0.0.1:{node['http_port']}" for node in nodes]
        # Small segments, since a node allocates two in advance.
        settings = {"cluster": "test", "segment_bytes": 8 << 20, "nodes": nodes}
        (self.folder / "cluster.json").write_text(json.dumps(settings))
        try:
            if self.secure:
                self._run("certs", "ca", "--dir", ".")
                self._run("certs", "node", "--dir", ".", "--config", "cluster.json")
                self.tls_ca, self.token_file = str(self.folder / "ca.pem"), self.add_token("admin", "admin")
                tls = {"ca_file": "ca.pem", "cert_file": "node-{node}.pem", "key_file": "node-{node}.key"}
                (self.folder / "cluster.json").write_text(json.dumps({**settings, "tls": tls, "access_file": "access.json"}))
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        for node in list(self.processes):
            self.kill(node)
        shutil.rmtree(self.folder, ignore_errors=True)

    def _run(self, *arguments: str) -> None:
        done = subprocess.run([self.program, *arguments], cwd=self.folder, env=_environment(), capture_output=True, text=True)
        if done.returncode:
            raise JobboardError(done.stderr.strip())

    def _client(self, urls: str | list[str], timeout: float, board: str = "default") -> Client:
        return Client(urls, board, timeout=timeout, tls_ca=self.tls_ca, token_file=self.token_file)

    def add_token(self, name: str, roles: str, *, boards: Iterable[str] = (), who_prefix: str | None = None) -> str:
        """Creates a token with roles such as "post,read", and returns its file once the running nodes know it."""
        path = str(self.folder / f"{name}.token")
        limits = [f"--boards={board}" for board in values.strings(boards)]
        limits += [f"--who-prefix={who_prefix}"] if who_prefix else []
        self._run("tokens", "add", name, "--roles", roles, *limits, "--access-file", "access.json", "--file", path)
        end = time.monotonic() + _PATIENCE
        for node, process in self.processes.items():
            process.send_signal(signal.SIGHUP)
            with Client(self.urls[node - 1], timeout=_PATIENCE, tls_ca=self.tls_ca, token_file=path) as client:
                while not self._knows(client):
                    if time.monotonic() > end:
                        raise Unavailable(f"node {node} did not reload the access file")
                    time.sleep(0.05)
        return path

    @staticmethod
    def _knows(client: Client) -> bool:
        try:
            client._transport.run(calls.caller(client._cluster))
        except Unauthorized:
            return False
        return True

    def start(self) -> None:
        """Starts the nodes that aren't running, and waits until all can serve clients."""
        for node in set(range(1, self.size + 1)) - self.processes.keys():
            arguments = [self.program, "serve", "--config", "cluster.json", "--node", str(node), "--data", f"n{node}"]
            with open(self.folder / f"n{node}.log", "ab") as log:
                self.processes[node] = subprocess.Popen(
                    arguments, cwd=self.folder, env=_environment(), stdin=subprocess.DEVNULL, stdout=log, stderr=log
                )
        end = time.monotonic() + _PATIENCE
        for node, url in enumerate(self.urls, 1):
            with self._client(url, 0.5) as client:
                while not self._answers(client):
                    if any(process.poll() is not None for process in self.processes.values()) or time.monotonic() > end:
                        logs = "".join(log.read_text(errors="replace")[-1000:] for log in sorted(self.folder.glob("*.log")))
                        raise Unavailable(f"node {node} did not start:\n{logs}")

    @staticmethod
    def _answers(client: Client) -> bool:
        try:
            client.count()
        except Unavailable:
            return False
        return True

    def leader(self) -> int:
        """Waits for a leader and returns its number."""
        end = time.monotonic() + _PATIENCE
        with self._client(self.urls, _PATIENCE) as client:
            while time.monotonic() < end:
                client.count()
                leader = client._transport.run(calls.get(client._cluster, "/v1/cluster"))["leader"]
                if leader in self.processes:
                    return int(leader)
                time.sleep(0.02)
        raise Unavailable("the cluster has no leader")

    def kill(self, node: int) -> None:
        """Ends a node with SIGKILL. `start` brings it back."""
        process = self.processes.pop(node)
        process.kill()
        process.wait()

    def kill_leader(self) -> int:
        """Kills the leader and returns its number. Nodes that were down are started first, so that a majority remains."""
        self.start()
        self.kill(leader := self.leader())
        return leader


class TestBoard:
    """A new, empty board. Inside `with`, all apps and all new clients of this process and its children use it."""

    __test__ = False

    def __init__(self, nodes: LocalCluster | str) -> None:
        self.name = f"test-{uuid4().hex[:12]}"
        self.client = Client(nodes, self.name, timeout=30) if isinstance(nodes, str) else nodes._client(nodes.urls, 30, self.name)
        self.url = ",".join(self.client.urls)
        self._nodes = nodes

    def __enter__(self) -> TestBoard:
        variables = {"JOBBOARD_URL": self.url, "JOBBOARD_BOARD": self.name}
        if not isinstance(self._nodes, str):
            variables |= {CA_VARIABLE: self._nodes.tls_ca, TOKEN_VARIABLE: self._nodes.token_file}
        self._previous = App._redirect, {key: os.environ.get(key) for key in variables}
        os.environ.update(variables)
        App._redirect = self.client
        return self

    def __exit__(self, *_: object) -> None:
        App._redirect, variables = self._previous
        for key, value in variables.items():
            if value is None:
                os.environ.pop(key, None)
            else:
                os.environ[key] = value
        # The node outlives the test, and its schedules would keep posting. A test may have left the node down, though.
        with suppress(JobboardError):
            client = self.client.using(timeout=2)
            for schedule in client.schedules():
                client.delete_schedule(schedule.schedule)
        self.client.close()

    def run_until_idle(self, app: App, *, idle: Duration = 0, concurrency: int = 1) -> None:
        """Runs jobs and their follow-ups until none has been ready for `idle`. A failed job first waits out its backoff."""
        Worker(app, [self.name], concurrency=concurrency, until_idle=idle).run()

    def run_schedule(self, app: App, name: str) -> JobHandle:
        """Posts a schedule's job without waiting for its time, and then runs jobs like `run_until_idle`."""
        handle = JobHandle(app, self.client.run_schedule(name))
        self.run_until_idle(app)
        return handle

    def kill_leader(self) -> int:
        if isinstance(self._nodes, str) or self._nodes.size < 3:
            raise JobboardError("kill_leader needs three nodes; use the fixture replicated_job_board")
        return self._nodes.kill_leader()
