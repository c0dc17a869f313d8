"""Starts real nodes on loopback, for `jobboard.testing` and for this project's tests and benchmarks.

It imports only the standard library, so that the benchmarks can use it without installing the package.
"""

from __future__ import annotations

import http.client
import json
import os
import random
import re
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import Any, TypeVar

_T = TypeVar("_T")
_N = TypeVar("_N", bound="Nodes")

#: Seconds after which anything that is awaited counts as stuck, even on an overloaded machine.
TIMEOUT = 300
PORTS = ("peer_port", "client_port", "http_port")
_UNTIL_EXIT = ExitStack()


class Failure(Exception):
    """A process has failed, or a wait has timed out."""


def wait_for(condition: Callable[[], _T | None], what: object = "a condition", seconds: float = TIMEOUT) -> _T:
    """Returns the first true result."""
    end = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > end:
            raise Failure(f"timed out after {seconds:g} s: {what}")
        time.sleep(0.02)
    return result


def free_port(reserved: ExitStack = _UNTIL_EXIT) -> int:
    """A port that no other caller gets, in any process, until `reserved` is closed.

    It is below the ephemeral range, so that no outgoing connection takes it while its node is down.
    """
    for port in random.SystemRandom().sample(range(10_000, 32_000), 1000):
        with suppress(OSError), ExitStack() as lock, socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
            # An abstract socket is a lock that needs no file and ends with its process.
            lock.enter_context(socket.socket(socket.AF_UNIX)).bind(f"\0jobboard-port-{port}")
            tcp.bind(("127.0.0.1", port))
            udp.bind(("127.0.0.1", port))
            reserved.push(lock.pop_all())
            return port
    raise Failure("no free port on 127.0.0.1")


def find_executable(program: str | Path) -> str:
    """An absolute path, since the processes run in another folder."""
    return os.path.abspath(shutil.which(program) or program)


def inherited_environment() -> dict[str, str]:
    """Without the variables that would point a command at another cluster."""
    return {key: value for key, value in os.environ.items() if not key.startswith("JOBBOARD_")}


def is_ready(http_port: int) -> bool:
    with suppress(OSError), closing(http.client.HTTPConnection("127.0.0.1", http_port, timeout=TIMEOUT)) as connection:
        connection.request("GET", "/readyz")
        return connection.getresponse().status == 200
    return False


def ending(log: str) -> str:
    """The end of a log; after a crash, its message and the start of its backtrace."""
    crash = re.search(r"^.*(Fatal error|\*\*\* Signal|Program crashed)", log, re.MULTILINE)
    return log[max(0, crash.start() - 1000) : crash.start() + 8000] if crash else log[-2000:]


class Nodes:
    """A folder with a cluster file, and the processes that run in it. Node N has its data in `nN` and its log in `nN.log`.

    `nodes`: their number, or their ids. `settings`: further keys of the cluster file.
    `close` kills the processes, and removes the folder unless it was given.
    """

    def __init__(self, program: str | Path, nodes: int | Iterable[int] = 1, folder: Path | None = None, **settings: Any) -> None:
        self.program = find_executable(program)
        self._cleanup = ExitStack()
        if folder is None:
            folder = Path(tempfile.mkdtemp(prefix="jobboard-"))
            self._cleanup.callback(shutil.rmtree, folder, ignore_errors=True)
        self.folder, self.settings = folder, {"cluster": "test", **settings}
        self.environment = inherited_environment()
        #: For `jobboard serve`.
        self.options: list[str] = []
        #: The entries of the cluster file.
        self.nodes: dict[int, dict[str, Any]] = {}
        self.running: dict[int, subprocess.Popen[Any]] = {}
        self.list_nodes(*(range(1, nodes + 1) if isinstance(nodes, int) else nodes))
        self.write_file()

    def __enter__(self: _N) -> _N:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._cleanup.close()
        self.running.clear()

    def list_nodes(self, *nodes: int) -> None:
        for node in nodes:
            self.nodes[node] = {"id": node, "host": "127.0.0.1", **{key: free_port(self._cleanup) for key in PORTS}}

    def write_file(self) -> None:
        path = self.folder / "cluster.json"
        path.touch(0o600)
        path.write_text(json.dumps({**self.settings, "nodes": list(self.nodes.values())}))

    def secure(self, pki: str = "pki", **tls: str) -> None:
        """Issues certificates into the folder `pki`, and requires TLS and tokens."""
        self.succeed("certs", "ca", "--dir", pki)
        self.succeed("certs", "node", "--dir", pki, "--config", "cluster.json")
        files = {"ca_file": f"{pki}/ca.pem", "cert_file": f"{pki}/node-{{node}}.pem", "key_file": f"{pki}/node-{{node}}.key"}
        self.settings |= {"tls": files | tls, "access_file": "access.json"}
        self.write_file()

    def add_token(self, name: str, *options: str) -> Path:
        self.succeed("tokens", "add", name, *options, "--access-file", "access.json", "--file", f"{name}.token")
        return self.folder / f"{name}.token"

    def url(self, node: int = 1) -> str:
        return f"{'https' if 'tls' in self.settings else 'http'}://127.0.0.1:{self.nodes[node]['http_port']}"

    @property
    def addresses(self) -> str:
        """The value for `--nodes`."""
        return ",".join(f"127.0.0.1:{node['client_port']}" for node in self.nodes.values())

    def spawn(
        self, arguments: Iterable[object], program: str | None = None, variables: Mapping[str, str] | None = None, **streams: Any
    ) -> subprocess.Popen[str]:
        command, environment = [program or self.program, *map(str, arguments)], {**self.environment, **(variables or {})}
        streams.setdefault("stdin", subprocess.DEVNULL)
        process = subprocess.Popen(command, cwd=self.folder, env=environment, encoding="utf-8", errors="replace", **streams)
        self._cleanup.callback(self._cleanup.enter_context(process).kill)
        return process

    def run(
        self,
        arguments: Iterable[object],
        program: str | None = None,
        variables: Mapping[str, str] | None = None,
        stdin: str = "",
        timeout: float | None = TIMEOUT,
    ) -> subprocess.CompletedProcess[str]:
        process = self.spawn(arguments, program, variables, **dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE))
        output, errors = process.communicate(stdin, timeout)
        return subprocess.CompletedProcess(process.args, process.returncode, output, errors)

    def succeed(self, *arguments: object, **options: Any) -> subprocess.CompletedProcess[str]:
        done = self.run(arguments, **options)
        if done.returncode:
            words = " ".join(map(str, arguments))
            raise Failure(f"jobboard {words} exited with {done.returncode}: {ending(done.stderr or done.stdout).strip()}")
        return done

    def serve_arguments(self, node: int) -> list[object]:
        return ["serve", "--config", "cluster.json", "--node", node, "--data", f"n{node}", *self.options]

    def launch(self, node: int, *options: object, program: str | None = None) -> subprocess.Popen[Any]:
        """Starts a node without waiting for it."""
        with open(self.folder / f"n{node}.log", "a") as log:
            self.running[node] = self.spawn([*self.serve_arguments(node), *options], program, stdout=log, stderr=log)
        return self.running[node]

    def start(self: _N, *nodes: int, program: str | None = None) -> _N:
        """Starts these nodes, or all, unless they are running, and waits until they serve clients."""
        nodes = nodes or tuple(self.nodes)
        for node in nodes:
            if node not in self.running:
                self.launch(node, program=program)

        def are_ready() -> bool:
            self.check(*nodes)
            return all(is_ready(self.nodes[node]["http_port"]) for node in nodes)

        try:
            wait_for(are_ready, "starting the nodes")
        except Failure as failure:
            self.check(*nodes)
            raise Failure("\n".join([str(failure), *(ending(self.log(node)) for node in nodes)])) from None
        return self

    def check(self, *nodes: int) -> None:
        """Fails if one of these nodes, or any that should run, has exited."""
        for node in nodes or self.running:
            if (status := self.running[node].poll()) is not None:
                raise Failure(f"node {node} exited with {status}:\n{ending(self.log(node))}")

    def stop(self, node: int) -> None:
        self.running[node].terminate()
        if self.running[node].wait(TIMEOUT) != 0:
            self.check(node)
        del self.running[node]

    def kill(self, *nodes: int) -> None:
        for node in nodes or list(self.running):
            process = self.running.pop(node)
            process.kill()
            process.wait()

    def log(self, node: int = 1) -> str:
        return (self.folder / f"n{node}.log").read_text(errors="replace")
