"""Starts and ends the processes of a system under test, and reads their figures from `/proc`."""

import os
import signal
import socket
import subprocess
import time
from contextlib import suppress
from pathlib import Path

from nodes import Failure, wait_for

TICK = 1 / os.sysconf("SC_CLK_TCK")
STOP_SECONDS = 8


def listens(port):
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=1):
            return True
    except OSError:
        return False


def text(path):
    try:
        return Path(path).read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""


def tree(pid):
    """The ids of a process and all its descendants."""
    try:
        threads = os.listdir(f"/proc/{pid}/task")
    except (FileNotFoundError, ProcessLookupError):
        threads = []
    children = " ".join(text(f"/proc/{pid}/task/{thread}/children") for thread in threads).split()
    return [pid] + [one for child in children for one in tree(int(child))]


def is_alive(pid):
    """A process whose main thread has ended looks like a zombie, but keeps its ports until the other threads have."""
    fields = text(f"/proc/{pid}/stat").rpartition(")")[2].split()
    return bool(fields) and (fields[0] != "Z" or int(fields[17]) > 1)


def processor_seconds(pid):
    """The processor time of a process and of the children it has waited for; see proc(5)."""
    fields = text(f"/proc/{pid}/stat").rpartition(")")[2].split()
    return sum(int(field) for field in fields[11:15]) * TICK if fields else 0.0


def kernel_seconds() -> float:
    """The processor time of the kernel's threads; 0 in a container, which can't see them."""
    return sum(map(processor_seconds, tree(2))) if text("/proc/2/comm").strip() == "kthreadd" else 0.0


def peak_memory(pid):
    for line in text(f"/proc/{pid}/status").splitlines():
        if line.startswith("VmHWM:"):
            return int(line.split()[1]) * 1024
    return 0


def memory(pid: int) -> int:
    """The resident bytes of a server. Pages that its processes share count once."""

    def field(one: int, name: str) -> int:
        lines = text(f"/proc/{one}/smaps_rollup").splitlines()
        return sum(int(line.split()[1]) * 1024 for line in lines if line.startswith(name))

    return max(field(pid, "Rss:"), sum(field(one, "Pss:") for one in tree(pid)))


def written_bytes(pid: int) -> int:
    """The bytes of files that a process, and the children it has waited for, have made dirty; see proc(5)."""
    return sum(int(line.split()[1]) for line in text(f"/proc/{pid}/io").splitlines() if line.startswith("write_bytes:"))


class Stage:
    """A folder on the disk to be measured, and the servers that run in it. Ends the servers it started, by process id."""

    def __init__(self, folder: str | Path) -> None:
        self.folder = Path(folder)
        self.folder.mkdir(parents=True)
        # Servers that run as another user need access.
        self.folder.chmod(0o755)
        self.data = []
        self.servers = []

    def data_folder(self, name):
        """Creates a folder that counts as a node's data."""
        path = self.folder / name
        path.mkdir()
        self.data.append(path)
        return path

    def spawn(self, name, command, **options):
        with open(self.folder / f"{name}.log", "ab") as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.folder, **options)
        self.servers.append((name, process))
        return process

    def wait_for_port(self, port, seconds=60.0):
        def look():
            self.check()
            return listens(port)

        wait_for(look, f"no server listens on port {port}", seconds)

    def check(self) -> None:
        """Raises a Failure if a server has ended."""
        for name, process in self.servers:
            if process.poll() is not None:
                raise Failure(f"{name} has ended: {self.last_words(name)}")

    def last_words(self, name):
        return text(self.folder / f"{name}.log").strip()[-300:]

    def all_pids(self) -> list[int]:
        return [pid for _, process in self.servers if process.poll() is None for pid in tree(process.pid)]

    def end(self, name, signal_number):
        """Ends one server before the others. SIGKILL also goes to its descendants, since it can't pass that on."""
        process = dict(self.servers)[name]
        pids = tree(process.pid)
        for pid in pids if signal_number == signal.SIGKILL else pids[:1]:
            with suppress(ProcessLookupError):
                os.kill(pid, signal_number)
        wait_for(lambda: process.poll() is not None and not any(map(is_alive, pids)), f"{name} does not end", 60)
        self.servers.remove((name, process))

    def kill(self) -> None:
        """Kills all servers at once."""
        pids = self.all_pids()
        for pid in pids:
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        wait_for(lambda: all(one.poll() is not None for _, one in self.servers) and not any(map(is_alive, pids)), "a kill", 60)
        self.servers = []

    def stop(self) -> list[str]:
        """Ends all servers. Returns the names of those that had to be killed."""
        pids = self.all_pids()
        for _, process in reversed(self.servers):
            if process.poll() is None:
                process.terminate()
        self.wait_for_end(pids, STOP_SECONDS)
        hanging = [name for name, process in self.servers if process.poll() is None]
        for pid in {*pids, *self.all_pids()}:
            if is_alive(pid):
                with suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        self.wait_for_end(pids, 8)
        for _, process in self.servers:
            # A process that waits for a disk outlasts even SIGKILL.
            with suppress(subprocess.TimeoutExpired):
                process.wait(8)
        self.servers = []
        return hanging

    def wait_for_end(self, pids, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end and any(is_alive(pid) for pid in pids):
            for _, process in self.servers:
                process.poll()
            time.sleep(0.02)
