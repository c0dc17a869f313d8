"""Processes that run tasks. They start as new programs, since forking is unsafe after importing an app.

Each leads a session of its own: Ctrl-C then reaches it only through its parent, and its programs can be killed with it.
"""

from __future__ import annotations

import faulthandler
import functools
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from jobboard._worker import stacks

#: The roles of a supervisor's children. A replacement has had a predecessor that served.
FIRST, REPLACEMENT = "first", "replacement"
#: Tells a process what it is: see `Role`.
_ROLE_VARIABLE = "JOBBOARD_WORKER_ROLE"
#: Inherited by all descendants, so that they are found even after leaving the session.
_FAMILY_VARIABLE = "JOBBOARD_WORKER_FAMILY"
#: Seconds from the kernel's decision to kill a large process until it has ended.
_LONGEST_DEATH = 10


def anonymous_file() -> int:
    if hasattr(os, "memfd_create"):
        # It needs no writable folder.
        with suppress(OSError):
            return os.memfd_create("jobboard")
    import tempfile

    with tempfile.TemporaryFile() as file:
        return os.dup(file.fileno())


@dataclass(frozen=True)
class Command:
    """How the worker was started, before the app could change its folder or environment."""

    arguments: Sequence[str]
    folder: str
    environment: dict[str, str]
    #: Of the files that it was given, as by `3<FILE` in a shell.
    descriptors: set[int]


@dataclass(frozen=True)
class Role:
    """What a process is told by the one that starts it."""

    name: str
    parent: int
    supervisor: int
    #: Descriptors.
    channel: int
    dump: int
    lifeline: int


@functools.cache
def role() -> Role | None:
    """None in a process that a user has started. Call it before importing the app."""
    if (text := os.environ.pop(_ROLE_VARIABLE, None)) is None:
        return None
    name, *numbers = text.split()
    found = Role(name, *map(int, numbers))
    for descriptor in (found.channel, found.dump, found.lifeline):
        os.set_inheritable(descriptor, False)
    faulthandler.enable(found.dump)
    faulthandler.register(signal.SIGURG, found.dump)
    return found


def descriptors() -> set[int]:
    """The open ones, and the one that has listed them."""
    with suppress(OSError):
        return set(map(int, os.listdir("/dev/fd")))
    return set()


def inheritable() -> set[int]:
    found = set()
    for descriptor in descriptors():
        with suppress(OSError):
            found |= {descriptor} if os.get_inheritable(descriptor) else set()
    return found


@functools.cache
def inherited() -> set[int]:
    """The descriptors that the user has given to the worker. Call it before importing the app."""
    role()
    return inheritable()


def end_with_parent(parent: int) -> None:
    """For systems whose kernel doesn't do it. Call it after importing the app: gevent can't patch beside another thread."""

    def watch() -> None:
        while os.getppid() == parent:
            time.sleep(0.5)
        os.killpg(0, signal.SIGKILL)

    threading.Thread(target=watch, name="jobboard-lifeline", daemon=True).start()


class Process:
    def __init__(self, command: Command, name: str, channel: int) -> None:
        self._family = os.urandom(8).hex()
        #: The machine's last two counts while this process lived. An earlier kill says nothing about its end.
        self._kills_for_memory, self._counted = (_kills_for_memory(),) * 2, time.monotonic()
        self._dump = anonymous_file()
        self._lifeline, self._lifeline_writer = os.pipe()
        supervisor = os.getpid() if (own := role()) is None else own.supervisor
        environment = command.environment | {
            _ROLE_VARIABLE: f"{name} {os.getpid()} {supervisor} {channel} {self._dump} {self._lifeline}",
            _FAMILY_VARIABLE: f"{command.environment.get(_FAMILY_VARIABLE, '')}{self._family}.",
        }
        try:
            kept = (channel, self._dump, self._lifeline, *command.descriptors & inheritable())
            self._popen = subprocess.Popen(
                command.arguments, cwd=command.folder, env=environment, pass_fds=kept, start_new_session=True
            )
        except BaseException:
            self.close()
            raise
        self.pid, self.send = self._popen.pid, self._popen.send_signal
        _kill_group_when_closed(self._lifeline, self.pid)

    @property
    def status(self) -> int | None:
        """None while it runs; negative for a signal."""
        if (status := self._popen.poll()) is None and time.monotonic() - self._counted > _LONGEST_DEATH:
            self._kills_for_memory, self._counted = (self._kills_for_memory[1], _kills_for_memory()), time.monotonic()
        return status

    def wait(self, seconds: float) -> None:
        with suppress(subprocess.TimeoutExpired):
            self._popen.wait(seconds)

    def stacks(self) -> str:
        """Where its tasks stand, also if one of them holds the GIL."""
        self.send(signal.SIGURG)
        text, end = "", time.monotonic() + 3
        # Python's own traceback is the better one, and comes last if at all.
        while not text.startswith("Traceback") and time.monotonic() < end:
            time.sleep(0.02)
            if text != (text := self._dumped()):
                end = time.monotonic() + 0.5
        return text

    def _dumped(self) -> str:
        return stacks.of_dump(os.pread(self._dump, 1 << 20, 0).decode(errors="replace"))

    def cause(self) -> str:
        """Why it has ended, with the stack if it has left one. Call it before `kill`."""
        self.wait(5)
        status = self.status or 0
        if status >= 0:
            return f"the process exited with code {status}"
        name = next((each.name for each in signal.Signals if each == -status), f"signal {-status}")
        if status == -signal.SIGKILL:
            is_certain = _kills_for_memory() > self._kills_for_memory[0]
            return f"the process was killed by SIGKILL, {'for' if is_certain else 'perhaps for'} lack of memory"
        return f"{self._dumped()}the process was killed by {name} ({signal.strsignal(-status)})"

    def kill(self, timeout: float = 0, *, spare_detached: bool = False) -> None:
        """Ends the process and the programs that it has started, and closes it. They have `timeout` to heed a SIGTERM."""
        end = time.monotonic() + timeout
        if timeout:
            _signal(self._relatives(spare_detached), signal.SIGTERM)
        while time.monotonic() < end and (self.status is None or any(self._relatives(spare_detached))):
            time.sleep(0.02)
        _signal([-self.pid], signal.SIGKILL)
        while (left := list(self._relatives(spare_detached))) and time.monotonic() < end + 5:
            _signal(left, signal.SIGKILL)
            time.sleep(0.01)
        self.wait(5)
        self.close()

    def leaves_programs(self) -> bool:
        """Call it after its exit. Helpers, such as those of `multiprocessing`, take a moment to follow it."""
        end = time.monotonic() + 0.5
        while (has_any := any(self._relatives(spare_detached=True))) and time.monotonic() < end:
            time.sleep(0.02)
        return has_any

    def close(self) -> None:
        """Its programs live on."""
        _kill_group_when_closed(self._lifeline, 0)
        for descriptor in (self._dump, self._lifeline, self._lifeline_writer):
            os.close(descriptor)

    def _relatives(self, spare_detached: bool) -> Iterator[int]:
        if sys.platform != "linux":
            with suppress(OSError):
                self._popen.poll()
                os.killpg(self.pid, 0)
                yield -self.pid
            return
        family = self._family.encode()
        for folder in Path("/proc").glob("[0-9]*"):
            with suppress(OSError, ValueError):
                state, _, _, session = (folder / "stat").read_bytes().rpartition(b")")[2].split()[:4]
                if state == b"Z":
                    continue
                if int(session) == self.pid or (not spare_detached and family in (folder / "environ").read_bytes()):
                    yield int(folder.name)


def _signal(pids: Iterable[int], number: int) -> None:
    for pid in list(pids):
        with suppress(OSError):
            os.kill(pid, number)


def _kill_group_when_closed(pipe: int, group: int) -> None:
    """The kernel does it, so it works when this process is killed and the other is stuck. The group 0 is none."""
    import fcntl

    with suppress(OSError, AttributeError):
        fcntl.fcntl(pipe, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(pipe, fcntl.F_SETOWN, -group)
        fcntl.fcntl(pipe, fcntl.F_SETFL, os.O_ASYNC)


def _kills_for_memory() -> int:
    """How many processes the kernel has killed for lack of memory, on the whole machine."""
    try:
        return int(Path("/proc/vmstat").read_text().partition("oom_kill ")[2].split()[0])
    except (OSError, IndexError):
        return 0


def memory() -> int:
    """The bytes that this process has in memory; where the system doesn't say, the most that it has had."""
    try:
        return int(Path("/proc/self/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")
    except OSError:
        import resource

        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * (1 if sys.platform == "darwin" else 1024)
