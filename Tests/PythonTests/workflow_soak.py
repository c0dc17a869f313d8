"""Runs workflows with steps, sleeps, signals and children, while workers are killed and deployed and leaders die.

    Scripts/check-python run Tests/PythonTests/workflow_soak.py --seed 1 --workflows 10000

Workers of the last release share some of the jobs. The seed fixes the workflows and the order of the faults, but
not their timing. JOBBOARD names the server.

Every result must come from the last call of each step. A step may run again only if it never returned, and its worker was
killed or lost its claim.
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
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import jobboard
import soaked_workflows as tasks
import unruly
from jobboard._nodes import TIMEOUT, Failure, wait_for
from jobboard.testing import LocalCluster
from soak import has_children, server
from workflow_verdict import Record

ROOT = Path(__file__).resolve().parents[2]
SHARES = {"order": 70, "shared": 25, "doomed": 5}
#: Workflows for each fault.
EVERY = {"kill": 250, "deploy": 300, "leader": 500}
#: The workers, and their boards.
SEATS = {"new1": ("flows", "shared"), "new2": ("flows", "shared"), "old": ("shared",)}
#: Ready jobs above which posting pauses. Otherwise a slow machine would have its faults and signals before the workflows run.
BACKLOG = 40


def plan(chance, workflows):
    def arguments(name):
        if name == "order":
            return {"seconds": chance.choice([0.05, 0.2, 0.5, 2]), "parts": chance.randint(1, 3)}
        return {"sleeps": chance.random() < 0.2} if name == "shared" else {}

    names = chance.choices(list(SHARES), list(SHARES.values()), k=workflows)
    return [(name, {"key": f"{name}{number}", **arguments(name)}) for number, name in enumerate(names)]


def faults(chance, workflows, factor):
    """Shuffled. Every kind occurs."""
    kinds = [kind for kind, every in EVERY.items() for _ in range(max(workflows * factor // every, 1))]
    chance.shuffle(kinds)
    return kinds


class Soak:
    def __init__(self, nodes, client, folder, seed, workflows, factor):
        self.nodes, self.folder, self.chance = nodes, folder, random.Random(seed)
        self.boards = {board: client.using(board=board) for board in ("flows", "shared")}
        self.record, self.faults = Record(plan(self.chance, workflows)), faults(self.chance, workflows, factor)
        #: By seat: the worker's name and its process.
        self.serving, self.deployed, self.started, self.posted = {}, [], 0, 0

    def start_worker(self, seat):
        self.started += 1
        variables = {key: value for key, value in os.environ.items() if key != "PYTHONDONTWRITEBYTECODE"}
        variables |= {unruly.MARKER: str(self.folder), tasks.WORKER: f"{seat}.{self.started}"}
        variables |= {"JOBBOARD_URL": ",".join(self.nodes.urls)}
        if seat == "old":
            variables["PYTHONPATH"] = str(self.folder / "Clients/python")
        command = [sys.executable, "-m", "jobboard", tasks.__name__, "--ttl", "10s", "--concurrency", "16"]
        command += [f"--board={board}" for board in SEATS[seat]]
        with open(self.folder / "output", "a") as output:
            process = subprocess.Popen(command, cwd=self.folder, env=variables, stdout=output, stderr=output)
        self.serving[seat] = variables[tasks.WORKER], process

    def stop_worker(self, seat, kill=False):
        name, process = self.serving.pop(seat)
        wait_for(lambda: has_children(process), "a worker starts")
        if kill and process.poll() is None:
            tasks.write(self.folder, tasks.Note("killed", name, time=time.monotonic()))
            process.kill()
            process.wait()
        else:
            process.terminate()
            self.deployed.append(process)

    def cause_faults(self):
        for number, fault in enumerate(self.faults, 1):
            due = number * len(self.record.plan) // (len(self.faults) + 1)
            wait_for(lambda due=due: self.posted >= due, "the workflows are posted")
            if fault == "leader":
                self.nodes.kill_leader()
            else:
                self.stop_worker(seat := self.chance.choice(list(SEATS)), kill=fault == "kill")
                self.start_worker(seat)

    def accompany(self, name, arguments):
        """Posts a workflow and sends its signals: before its waits, during them, or too late."""
        client, key = self.boards["shared" if name == "shared" else "flows"], arguments["key"]
        (job,) = client.post_many([tasks.app.tasks[name].job(**arguments)])
        if name == "order":
            chance = random.Random(key)
            for vote in (1, 2):
                time.sleep(chance.choice([0, 0.02, 0.3]))
                client.signal(job, "vote", f"{key} {vote}")
            time.sleep(arguments["seconds"] * chance.uniform(0.8, 1.3) + chance.choice([0, 0, 0.3, 3]))
            with contextlib.suppress(jobboard.errors.Unclaimable):
                client.signal(job, "late", key)

    def has_short_queue(self):
        return sum(client.status().ready for client in self.boards.values()) < BACKLOG

    def unfinished(self):
        return sum(client.count() for client in self.boards.values())

    def post_all(self, seconds):
        began, workflows = time.monotonic(), self.record.plan
        with ThreadPoolExecutor(1) as saboteur, ThreadPoolExecutor(200) as pool:
            futures = [saboteur.submit(self.cause_faults)]
            try:
                for self.posted, workflow in enumerate(workflows):
                    time.sleep(max(began + seconds * self.posted / len(workflows) - time.monotonic(), 0))
                    if self.posted % 10 == 0:
                        wait_for(self.has_short_queue, "the workers take jobs")
                    futures.append(pool.submit(self.accompany, *workflow))
            finally:
                self.posted = len(workflows)
        for future in futures:
            future.result()

    def wait_for_end(self):
        """Gives up when nothing has happened for a while, since the record says more than a timeout would."""
        with contextlib.suppress(Failure):
            while count := self.unfinished():
                wait_for(lambda count=count: self.unfinished() != count, seconds=90)

    def run(self, seconds):
        commit = (ROOT / "Tests/ReleasedTests/Releases/0.6.0/commit").read_text().strip()
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", commit, "Clients/python"])
        subprocess.run(["tar", "-x", "-C", self.folder], input=archive, check=True)
        shutil.copy(tasks.__file__, self.folder)
        for client in self.boards.values():
            client.configure(keep_complete=10 * len(self.record.plan))
        for seat in SEATS:
            self.start_worker(seat)
        self.post_all(seconds)
        self.wait_for_end()
        for seat in SEATS:
            self.stop_worker(seat)
        record, states = self.record, ("unclaimed", "claimed", "complete", "trashed")
        record.exit_codes = [process.wait(TIMEOUT) for process in self.deployed]
        record.left, record.notes = unruly.processes(str(self.folder)), tasks.notes(self.folder)
        record.jobs = [job for client in self.boards.values() for state in states for job in client.jobs(state=state)]


def soak(folder, seed, workflows, seconds, factor=1, program=None):
    with LocalCluster(3, program) as nodes, jobboard.Client(nodes.urls, timeout=TIMEOUT) as client:
        run = Soak(nodes, client, folder, seed, workflows, factor)
        try:
            run.run(seconds)
        finally:
            unruly.kill_all(str(folder))
    return run


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--workflows", type=int, default=10_000, help="not counting their children (default: 10000)")
    parser.add_argument("--seconds", type=int, default=150, help="over which they are posted, at least (default: 150)")
    parser.add_argument("--faults", type=int, default=1, metavar="FACTOR", help="multiplies their number (default: 1)")
    options, started = parser.parse_args(), time.monotonic()
    if min(options.workflows, options.faults) < 1 or options.seconds < 0:
        parser.error("--workflows and --faults must be at least 1, and --seconds at least 0")
    program, folder = server(parser), Path(tempfile.mkdtemp(prefix="jobboard-soak-"))
    print(f"The workers' log is {folder}/output.", flush=True)
    run = soak(folder, options.seed, options.workflows, options.seconds, options.faults, program)
    record, counts = run.record, Counter(run.faults)
    problems, excuses = list(record.problems()), Counter(excuse for _, excuse in record.repeats)
    handovers = [record.handovers("old", "new"), record.handovers("new", "old")]
    late = Counter(values == {"timed out"} for (_, step), values in record.given.items() if step == "late")
    if options.workflows >= 5000 and not all([excuses["killed"], *handovers, late[False], late[True]]):
        problems.append("the run shows too little: it needs interrupted steps, turns of both versions, and both ends of a race")
    for problem in problems:
        print(problem)
    if not problems:
        shutil.rmtree(folder)
    print(f"{len(record.jobs)} jobs ran {len(record.calls)} steps; {late[False]} signals beat a timeout, {late[True]} did not")
    print(f"unrecorded steps ran again {excuses['killed']} times after a kill, and {excuses['lost']} times after a lost claim")
    print(f"jobs went {handovers[0]} times from a released worker to one of today, and {handovers[1]} times the other way")
    print(
        f"seed {options.seed}: {options.workflows} workflows, {counts['kill']} killed workers, {counts['deploy']} deploys, "
        f"{counts['leader']} killed leaders in {time.monotonic() - started:.0f} s; {len(problems)} problems"
    )
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
