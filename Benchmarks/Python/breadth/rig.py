"""What all rows share: three nodes, a relay that counts bytes, and the built loads."""

from __future__ import annotations

import hashlib
import resource
import shutil
import socket
import statistics
import subprocess
import threading
import time
from collections.abc import Iterable
from contextlib import suppress
from functools import cached_property
from pathlib import Path

import client_loads
import servers
from Comparison import builds, processes

_BUILT = shutil.ignore_patterns("dist", "node_modules")
_ENDINGS = {"go": "go", "typescript": "ts"}


def processor_seconds(pids: Iterable[int]) -> float:
    """With the children that they have waited for. A process's own time has nanoseconds, where /proc has only 10 ms."""
    total = 0.0
    for pid in pids:
        with suppress(OSError):
            # The clock that clock_getcpuclockid(3) returns.
            total += time.clock_gettime(~pid << 3 | 2)
            total += sum(map(int, processes.text(f"/proc/{pid}/stat").rpartition(")")[2].split()[13:15])) * processes.TICK
    return total


def commands_seconds() -> float:
    """The processor time of the commands that this process has run."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Relay:
    """Leads to a port on loopback, and counts the bytes in both directions."""

    def __init__(self, target: int) -> None:
        self.target, self.bytes, self._counting = target, 0, threading.Lock()
        self._server = socket.create_server(("127.0.0.1", 0))
        self.port: int = self._server.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            ends = self._server.accept()[0], socket.create_connection(("127.0.0.1", self.target))
            for end in ends:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for direction in (ends, ends[::-1]):
                threading.Thread(target=self._copy, args=direction, daemon=True).start()

    def _copy(self, source: socket.socket, target: socket.socket) -> None:
        with suppress(OSError):
            while chunk := source.recv(1 << 16):
                with self._counting:
                    self.bytes += len(chunk)
                target.sendall(chunk)
        with suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


class Rig:
    def __init__(self, stage: processes.Stage, program: Path, lab: Path, libraries: Path) -> None:
        self.stage, self.program, self.lab, self.libraries = stage, str(program), str(lab), libraries
        system = servers.start_jobboard(stage, self.program)
        #: The leader's HTTP port.
        self.port: int = system.address(stage)
        # The Swift client would leave a relay for the leader's own address.
        self.relay, self.addresses = Relay(self.port), system.cluster.addresses

    @cached_property
    def command_start(self) -> float:
        def start() -> float:
            before = commands_seconds()
            subprocess.run([self.program, "--version"], stdout=subprocess.DEVNULL, check=True)
            return commands_seconds() - before

        return statistics.median(start() for _ in range(5))

    def load(self, language: str) -> list[str]:
        """Builds this checkout's load beside a copy of the chosen library, unless both are as before. Returns its command."""
        parts = {f"Clients/{language}": self.libraries, f"Benchmarks/Loads/{language}": builds.ROOT}
        files = sorted(file for part, root in parts.items() for file in (root / part).rglob(f"*.{_ENDINGS[language]}"))
        digest = hashlib.sha256(b"".join(file.read_bytes() for file in files if "dist" not in file.parts)).hexdigest()
        folder = builds.ROOT / ".build-clients/breadth" / digest[:16]
        if not (folder / "built").exists():
            shutil.rmtree(folder, ignore_errors=True)
            for part, root in parts.items():
                shutil.copytree(root / part, folder / part, ignore=_BUILT)
            (folder / ".build-tools").symlink_to(builds.ROOT / ".build-tools")
            if language == "go":
                client_loads.build_go(folder, "./breadth", root=folder)
            else:
                client_loads.build_typescript(folder / "out", root=folder)
            (folder / "built").touch()
        if language == "go":
            return [str(folder / "load")]
        client_loads.provide(language)
        return ["node", str(folder / "out/breadth.js")]
