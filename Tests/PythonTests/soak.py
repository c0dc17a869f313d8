"""Runs healthy jobs among tasks that hang, crash and leak, while workers are deployed and leaders are killed.

    Scripts/check-python run Tests/PythonTests/soak.py --seed 1 --jobs 10000

The seed fixes the jobs and the order of the faults, but not their timing. JOBBOARD names the server.

Every healthy job must complete, every culprit must be trashed with its cause, no recorded step may run again, and no
process may be left.
"""

import argparse
import contextlib
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

import unruly
from jobboard._nodes import TIMEOUT, Failure, wait_for
from jobboard.testing import LocalCluster, TestBoard

#: Task, and its share of the healthy jobs.
HEALTHY = {"work": 35, "work.ample": 15, "awork": 20, "awork.ample": 10, "work.isolated": 3, "awork.isolated": 2, "steps": 15}
#: Task, arguments, and what its failure must say.
CULPRITS = [
    ("hang.timed", {}, ("exceeded its timeout", "in hang")),
    ("ahang.timed", {}, ("exceeded its timeout", "in ahang")),
    ("block_loop.timed", {}, ("exceeded its timeout", "in block_loop")),
    ("hold_gil.timed", {}, ("exceeded its timeout", "in hold_gil")),
    ("spawn.timed", {}, ("exceeded its timeout", "in spawn")),
    ("segfault", {}, ("SIGSEGV", "in segfault")),
    ("steps", {"then_crash": True}, ("SIGSEGV", "in steps")),
    ("leave", {"code": 0}, ("exited with code 0",)),
    ("leave", {"code": 2}, ("exited with code 2",)),
    ("exhaust_memory", {}, ("SIGKILL", "lack of memory")),
]
#: Healthy jobs for each culprit, leak, deploy and killed leader.
EVERY = {"culprit": 40, "leak": 200, "deploy": 200, "leader": 400}
OPTIONS = ("--grace", "2", "--max-memory", f"{unruly.LEAK_MIB}M", "--max-jobs-per-process", "500")


@dataclass
class Record:
    """What has happened."""

    #: By uuid: what a culprit's failure must say, or None for a healthy job.
    expected: dict = field(default_factory=dict)
    jobs: list = field(default_factory=list)
    notes: list = field(default_factory=list)
    exit_codes: list = field(default_factory=list)
    #: Processes that were still running long after a leak, and after the last worker had exited.
    bloated: set = field(default_factory=set)
    left: set = field(default_factory=set)

    def problems(self):
        for job in self.jobs:
            if (causes := self.expected[job.uuid]) is None:
                if job.state != "COMPLETE":
                    yield f"a healthy job is not complete: {job}: {job.last_failure}"
            elif job.state != "TRASHED" or not all(cause in (job.last_failure or "") for cause in causes):
                yield f"a culprit is not trashed with its cause: {job}: {job.last_failure}"
        returned = set()
        for uuid, event, _ in self.notes:
            what, _, step = event.partition(":")
            if what == "returned":
                returned.add((uuid, step))
            elif what == "ran" and (uuid, step) in returned:
                yield f"a recorded step ran again: {step} of {uuid}"
        yield from (f"a worker exited with code {code}" for code in self.exit_codes if code)
        yield from (f"a process was not replaced after a leak: {pid}" for pid in self.bloated)
        yield from (f"a process is left: {pid}" for pid in self.left)

    @property
    def remembered_steps(self):
        return sum(count - 1 for count in Counter(note[:2] for note in self.notes if "returned" in note.event).values())


def plan(chance, jobs):
    """Shuffled pairs of an action and its subject. Every kind of culprit and fault occurs."""
    counts = {action: max(jobs // every, 1) for action, every in EVERY.items()}
    actions = [("healthy", name) for name in chance.choices(list(HEALTHY), list(HEALTHY.values()), k=jobs)]
    for number in range(max(counts.pop("culprit"), len(CULPRITS))):
        name, details, causes = CULPRITS[number % len(CULPRITS)]
        is_isolated = number >= len(CULPRITS) and chance.random() < 0.25
        actions.append(("culprit", (name + ".isolated" * is_isolated, details, causes)))
    actions += [(action, None) for action, count in counts.items() for _ in range(count)]
    chance.shuffle(actions)
    return actions


class Soak:
    def __init__(self, board, folder, seed, cgroup):
        self.board, self.folder, self.chance, self.cgroup = board, folder, random.Random(seed), cgroup
        self.record, self.workers, self.leaks = Record(), [], []

    def start_worker(self, processes):
        command = [sys.executable, "-m", "jobboard", "unruly", "--processes", str(processes), *OPTIONS]
        with open(self.folder / "output", "a") as output:
            variables = os.environ | {unruly.MARKER: str(self.folder)}
            self.workers.append(subprocess.Popen(command, cwd=self.folder, env=variables, stdout=output, stderr=output))
        return self.workers[-1]

    def post(self, name, details, causes=None):
        uuid = unruly.app.tasks[name].using(max_failures=1).post(**details).uuid
        self.record.expected[uuid] = causes
        return uuid

    def run(self, jobs):
        client, record, marker = self.board.client, self.record, str(self.folder)
        shutil.copy(unruly.__file__, self.folder)
        serving = {processes: self.start_worker(processes) for processes in (1, 2)}
        for number, (action, subject) in enumerate(plan(self.chance, jobs)):
            # A short queue keeps the slots busy, and the faults among the jobs.
            if number % 10 == 0:
                wait_for(lambda: client.count("unclaimed") < 30, "the workers take jobs")
            if action == "healthy":
                self.post(subject, {"seconds": self.chance.choice([0, 0, 0.01, 0.05, 0.3])})
            elif action == "culprit":
                name, details, causes = subject
                if name.startswith("exhaust_memory") and self.cgroup:
                    details, causes = {"cgroup": str(self.cgroup)}, ("SIGKILL, for lack of memory",)
                self.post(name, details, causes)
            elif action == "leak":
                self.leaks.append(self.post("leak", {}))
            elif action == "deploy":
                processes = self.chance.choice(list(serving))
                wait_for(lambda worker=serving[processes]: has_children(worker), "a worker starts")
                serving[processes].terminate()
                serving[processes] = self.start_worker(processes)
            else:
                self.board.kill_leader()
        # The record says more than a timeout would.
        with contextlib.suppress(Failure):
            wait_for(lambda: not client.count())
        # Neither a deploy nor a culprit ends the process of this one.
        self.leaks.append(self.post("leak", {}))
        client.wait(self.leaks[-1], TIMEOUT)
        record.notes = unruly.notes(self.folder)
        leaked = {note.pid for note in record.notes if note.uuid in self.leaks}
        with contextlib.suppress(Failure):
            wait_for(lambda: not leaked & unruly.processes(marker), seconds=60)
        record.bloated = leaked & unruly.processes(marker)
        for worker in serving.values():
            wait_for(lambda worker=worker: has_children(worker), "a worker starts")
            worker.terminate()
        record.exit_codes = [worker.wait(TIMEOUT) for worker in self.workers]
        record.left = unruly.processes(marker)
        record.jobs = [client.get(uuid) for uuid in record.expected]


def has_children(worker):
    """Before that, SIGTERM would simply kill it. Also true once it has exited."""
    return worker.poll() is not None or Path(f"/proc/{worker.pid}/task/{worker.pid}/children").read_text()


@contextlib.contextmanager
def memory_cgroup():
    """A cgroup of 64 MiB inside this process's own, or None if it can't be made."""
    own = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    if "memory" in own:
        parent, limit, swap = f"memory{own['memory']}", "memory.limit_in_bytes", "memory.swappiness"
    else:
        parent, limit, swap = f".{own.get('', '/')}", "memory.max", "memory.swap.max"
    folder = Path("/sys/fs/cgroup", parent, f"jobboard-soak-{os.getpid()}")
    with contextlib.ExitStack() as stack:
        try:
            folder.mkdir()
            stack.callback(folder.rmdir)
            stack.callback(wait_for, lambda: not (folder / "cgroup.procs").read_text())
            (folder / limit).write_text(str(64 << 20))
            (folder / swap).write_text("0")
        except OSError:
            stack.close()
        yield folder if folder.exists() else None


def soak(folder, seed, jobs, program=None, cgroup=None):
    with LocalCluster(3, program) as nodes, TestBoard(nodes) as board:
        run = Soak(board, folder, seed, cgroup)
        try:
            run.run(jobs)
        finally:
            unruly.kill_all(str(folder))
    return run.record


def server(parser):
    program = os.environ.get("JOBBOARD") or str(Path(__file__).parents[2] / ".build/debug/jobboard")
    if not shutil.which(program):
        parser.error(f"there is no server at {program}; build it, or set JOBBOARD")
    return program


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=10_000, help="healthy jobs (default: 10000)")
    options, started = parser.parse_args(), time.monotonic()
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    program, folder = server(parser), Path(tempfile.mkdtemp(prefix="jobboard-soak-"))
    with memory_cgroup() as cgroup:
        memory = "in a cgroup" if cgroup else "only in pretence, by SIGKILL: no cgroup could be made"
        print(f"The workers' log is {folder}/output. Memory is exhausted {memory}.", flush=True)
        record = soak(folder, options.seed, options.jobs, program, cgroup)
    for problem in (problems := list(record.problems())):
        print(problem)
    if not problems:
        shutil.rmtree(folder)
    counts = Counter(action for action, _ in plan(random.Random(options.seed), options.jobs))
    again = sum(job.claims > 1 for job in record.jobs if record.expected[job.uuid] is None)
    print(f"{again} healthy jobs were claimed more than once; {record.remembered_steps} steps were remembered")
    print(
        f"seed {options.seed}: {counts['healthy']} healthy jobs, {counts['culprit']} culprits, {counts['leak']} leaks, "
        f"{counts['deploy']} deploys, {counts['leader']} killed leaders in {time.monotonic() - started:.0f} s; "
        f"{len(problems)} problems"
    )
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
