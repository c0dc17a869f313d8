"""Tasks that behave and tasks that don't, for test_supervision.py and soak.py. They leave notes in the worker's folder."""

import asyncio
import contextlib
import ctypes
import fcntl
import os
import resource
import signal
import socket
import subprocess
import time
from collections import namedtuple
from concurrent.futures import ThreadPoolExecutor
from os import kill
from pathlib import Path

import jobboard

app = jobboard.App()
Note = namedtuple("Note", "uuid event pid")
#: Its value tells the processes of one test from all others.
MARKER = "UNRULY_MARKER"
LEAK_MIB = 100
_OPTIONS = {"": {}, "timed": {"timeout": 1}, "ample": {"timeout": 20}, "once": {"at_most_once": True}}
_leaked = []


def task(function):
    """Registers it as NAME, NAME.timed, NAME.ample and NAME.once, and each of those also with .isolated."""
    for suffix, options in _OPTIONS.items():
        name = f"{function.__name__}.{suffix}".rstrip(".")
        app.task(name=name, **options)(function)
        app.task(name=f"{name}.isolated", isolated=True, **options)(function)
    return function


def note(event):
    with open("notes", "a") as file:
        file.write(f"{jobboard.current().job.uuid} {event} {os.getpid()}\n")


def notes(folder):
    """Oldest first."""
    (path := folder / "notes").touch()
    return [Note(uuid, event, int(pid)) for uuid, event, pid in map(str.split, path.read_text().split("\n")[:-1])]


def processes(marker):
    """The living processes that have inherited the marker."""
    found = set()
    for path in Path("/proc").glob("[0-9]*/environ"):
        with contextlib.suppress(OSError):
            if f"{MARKER}={marker}".encode() in path.read_bytes().split(b"\0"):
                found.add(int(path.parent.name))
    return found


def kill_all(marker):
    for pid in processes(marker):
        with contextlib.suppress(OSError):
            os.kill(pid, signal.SIGKILL)


def begin(gate=None):
    """Waits until the file `gate` exists."""
    note("began")
    while gate and not os.path.exists(gate):
        time.sleep(0.02)


@task
def work(gate=None, seconds=0, progress=None):
    run = jobboard.current()
    if progress and not run.job.last_progress:
        run.progress(progress)
    begin(gate)
    time.sleep(seconds)
    return {"pid": os.getpid(), "last_progress": run.job.last_progress}


@task
async def awork(gate=None, seconds=0):
    begin()
    while gate and not os.path.exists(gate):
        await asyncio.sleep(0.02)
    await asyncio.sleep(seconds)
    return {"pid": os.getpid()}


@task
def steps(seconds=0, then_crash=False):
    def step(name):
        note(f"ran:{name}")
        time.sleep(seconds)

    for name in "abc":
        jobboard.current().step(name, lambda name=name: step(name))
        note(f"returned:{name}")
    if then_crash:
        segfault()


@task
def extend_argument(settings):
    """Adds something that pickle refuses."""
    settings["hook"] = lambda: None


@task
def hang():
    begin()
    ours, _theirs = socket.socketpair()
    ours.recv(1)


@task
async def ahang():
    begin()
    try:
        await asyncio.Event().wait()
    finally:
        note("cleaned")


@task
async def block_loop():
    hang()


@task
def hold_gil(lock=None):
    """Until the file `lock` is unlocked, or forever."""
    begin()
    libc = ctypes.PyDLL(None)
    if lock:
        with open(lock) as file:
            return libc.flock(file.fileno(), fcntl.LOCK_EX)
    mutex = ctypes.create_string_buffer(64)
    libc.pthread_mutex_lock(mutex)
    return libc.pthread_mutex_lock(mutex)


@task
def stall():
    """Holds the GIL too briefly for the supervisor to step in, and then hangs."""
    ctypes.PyDLL(None).usleep(1_300_000)
    hang()


@task
def segfault(gate=None):
    begin(gate)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    ctypes.string_at(0)


@task
def leave(code, gate=None):
    begin(gate)
    os._exit(code)


@task
def exhaust_memory(cgroup=None):
    """Without a cgroup, it does what the kernel would."""
    begin()
    if cgroup is None:
        os.kill(os.getpid(), signal.SIGKILL)
    Path(cgroup, "cgroup.procs").write_text(str(os.getpid()))
    return len([b"x" * (1 << 20) for _ in range(1024)])


@task
def leak():
    _leaked.append(b"x" * (LEAK_MIB << 20))
    return work()


def start_programs():
    for is_detached in (False, True):
        subprocess.Popen(["sleep", "3600"], start_new_session=is_detached)


@task
def spawn():
    start_programs()
    with ThreadPoolExecutor(1) as pool:
        begin()
        pool.submit(time.sleep, 3600)


@task
def leave_programs():
    start_programs()
    if not (fork := os.fork()):
        time.sleep(3600)
    return fork


@task
def signal_itself(how, gate):
    {
        "kill": lambda: kill(os.getpid(), signal.SIGTERM),
        "raise": lambda: signal.raise_signal(signal.SIGTERM),
        "interrupt": lambda: kill(os.getpid(), signal.SIGINT),
    }[how]()
    return work(gate)


@task
def signal_programs(how):
    """Returns the exit code of its program."""
    program = subprocess.Popen(["sleep", "3600"])
    {
        "killpg": lambda: os.killpg(0, signal.SIGTERM),
        "killpg by id": lambda: os.killpg(os.getpgrp(), signal.SIGINT),
        "kill": lambda: kill(0, signal.SIGTERM),
        "kill by id": lambda: kill(-os.getpgrp(), signal.SIGTERM),
    }[how]()
    return program.wait()


@task
def handle_own_signal():
    received = []
    earlier = signal.signal(signal.SIGTERM, lambda number, _: received.append(number))
    kill(os.getpid(), signal.SIGTERM)
    signal.signal(signal.SIGTERM, earlier)
    return received


@task
def interrupt_once():
    if jobboard.current().job.claims == 1:
        raise KeyboardInterrupt


@task
async def await_program(shell=False, tidily=False):
    start = asyncio.create_subprocess_shell("exec sleep 3600") if shell else asyncio.create_subprocess_exec("sleep", "3600")
    program = await start
    try:
        await program.wait()
    finally:
        if tidily:
            program.kill()


@task
def tidy(gate=None):
    """It and its program both clean up."""
    program = subprocess.Popen(["sh", "-c", "trap 'touch trapped; exit' TERM; echo; sleep 3600 & wait"], stdout=subprocess.PIPE)
    try:
        program.stdout.readline()
        return work(gate) if gate else hang()
    finally:
        note(f"cleaned:{jobboard.current().lost}")


@task
def poll():
    """Notices late that its claim has ended."""
    begin()
    while not jobboard.current().lost:
        time.sleep(0.02)
    time.sleep(1.5)
    note("cleaned")


@task
def resume(checkpoint=None, gate=None):
    run = jobboard.current()
    if run.job.claims == 1:
        run.progress({"row": 7})
        if checkpoint == "step":
            run.step("first", lambda: 1)
        elif checkpoint:
            run.save_checkpoint(checkpoint)
    return work(gate) | {"checkpoint": run.job.checkpoint if checkpoint != "step" else run.step("first", lambda: 2)}


@task
def consume_first(lock=None, gate=None):
    jobboard.Client().consume(jobboard.current().job)
    hold_gil(lock) if lock else begin(gate)
    note("finished")


@task
def read_descriptor(number):
    return os.pread(number, 100, 0).decode()


@task
async def aspawn():
    """It ends when it is cancelled, but its work doesn't."""
    start_programs()
    ThreadPoolExecutor(1).submit(time.sleep, 3600)
    await ahang()
