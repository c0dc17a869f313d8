"""Measures throughput, memory, disk use and start-up time of a jobboard cluster as its boards and logs grow."""

import json
import shutil
import sys
import tempfile
import time
from pathlib import Path

from . import machine
from .datafiles import allocated
from .processes import Stage, text, wait_for
from .systems.jobboard import Jobboard
from .tools import Failure, run

IN_FLIGHT = 64
BATCH = 1000
STEPS = 10


def note(words):
    print(f"==> {words}", file=sys.stderr, flush=True)


class Cluster:
    """A cluster whose nodes can be stopped and started again with their data."""

    def __init__(self, program, folder, nodes, **settings):
        self.stage = Stage(folder)
        self.system = Jobboard()
        self.system.program = program
        self.system.nodes = nodes
        self.system.settings = settings
        try:
            self.system.start(self.stage)
        except BaseException:
            self.stage.stop()
            raise

    @property
    def configuration(self):
        return str(self.stage.folder / "cluster.json")

    def bench(self, *arguments):
        command = [self.system.program, "bench", "--config", self.configuration, "--json", "--timeout", "60s", *map(str, arguments)]
        return json.loads(run(command, "jobboard bench"))["results"][0]

    def memory(self):
        """The resident memory of the largest node, in bytes."""
        lines = [line for pid in self.stage.all_pids() for line in text(f"/proc/{pid}/status").splitlines()]
        return max((int(line.split()[1]) * 1024 for line in lines if line.startswith("VmRSS:")), default=0)

    def disk(self):
        """The allocated space of a node's folder, in bytes; the mean of all nodes."""
        return allocated(self.stage.data) / self.system.nodes

    def restart(self):
        """Restarts all nodes. Returns the seconds until a linearizable read is answered."""
        self.stage.stop()
        begin = time.monotonic()
        self.system.spawn_nodes(self.stage)
        command = [self.system.program, "count", "--config", self.configuration, "--timeout", "1s"]

        def answers():
            self.stage.check()
            try:
                run(command, "jobboard count")
                return True
            except Failure:
                return False

        wait_for(answers, "the cluster does not come back", 900)
        return time.monotonic() - begin

    def remove(self):
        self.stage.stop()
        shutil.rmtree(self.stage.folder, ignore_errors=True)


def begin(program):
    """Builds the program if none is given, creates a folder for all clusters and prints a description of the machine."""
    system = Jobboard(program and str(program.resolve()))
    system.build(None)
    folder = Path(tempfile.mkdtemp(prefix="jobboard-scale-"))
    machine.wait_until_quiet(60)
    about = machine.look(folder)
    print(
        f"{about['cores']} cores of {about['processor']}, {about['memory_gib']} GiB, Linux {about['kernel']}, "
        f"fdatasync p50 {about['sync_p50_us']} µs, load {about['load']:.2f}\n", flush=True)
    return system.program, folder


def row(*cells):
    print("| " + " | ".join(cells) + " |", flush=True)


def head(*cells):
    row(*cells)
    print("|" + "---|" * len(cells), flush=True)


def mebibytes(count):
    return f"{count / 2**20:,.0f} MiB"


def hold(options):
    program, folder = begin(options.program)
    try:
        head(
            "jobs held", "nodes", "jobs/s", "leader's µs per job", "memory per node", "bytes per job held", "disk per node",
            "start, s")
        base = None
        for held in options.held:
            note(f"{held:,} jobs held")
            cluster = Cluster(program, folder / f"held-{held}", options.nodes)
            try:
                base = base or cluster.memory()
                if held:
                    # Puts the jobs on the board before the measurement.
                    cluster.bench("--held", held, "--concurrency", 1, "--seconds", 0.1, "--warm-up", 0)
                memory = cluster.memory()
                found = cluster.bench("--concurrency", IN_FLIGHT, "--seconds", options.seconds, "--repeat", 3)
                leader = max(found["costs_per_job"]["node_cpu_us"])
                row(
                    f"{held:,}", str(options.nodes), f"{found['per_second']['median']:,.0f}", f"{leader:.1f}", mebibytes(memory),
                    f"{(memory - base) / held:,.0f}" if held >= 100_000 else "-", mebibytes(cluster.disk()),
                    f"{cluster.restart():.1f}")
            finally:
                cluster.remove()
        if options.replay:
            replay(program, folder, options.replay)
    finally:
        shutil.rmtree(folder, ignore_errors=True)


def replay(program, folder, jobs):
    """Measures the start of a node that has a log and no snapshot, so that it applies all commands again."""
    note(f"{jobs:,} jobs to replay")
    cluster = Cluster(program, folder / "replay", 1, snapshot_bytes=1 << 40)
    try:
        empty = cluster.restart()
        cluster.bench("--concurrency", 256, "--jobs", jobs, "--warm-up", 0)
        stored = cluster.disk()
        seconds = cluster.restart()
        # Each job is three commands: post, claim and consume.
        print(
            f"\nWith a log of {jobs:,} jobs ({3 * jobs:,} commands, {mebibytes(stored)}) and no snapshot, the node starts in "
            f"{seconds:.1f} s; with an empty log, in {empty:.1f} s: {3 * jobs / max(seconds - empty, 0.1):,.0f} commands "
            f"replayed per second.", flush=True)
    finally:
        cluster.remove()


def let_pass(options):
    """Posts, claims and consumes many jobs while one job stays unclaimed on a board of its own."""
    program, folder = begin(options.program)
    try:
        cluster = Cluster(program, folder / "pass", options.nodes)
        try:
            run([program, "post", "left", "--board", "left", "--config", cluster.configuration], "jobboard post")
            head("jobs passed", "jobs/s", "disk per node", "memory per node", "start, s")
            row("0", "-", mebibytes(cluster.disk()), mebibytes(cluster.memory()), f"{cluster.restart():.1f}")
            for step in range(1, STEPS + 1):
                note(f"step {step} of {STEPS}")
                rounds = options.passing // STEPS // BATCH
                found = cluster.bench("--mode", "batch", "--batch", BATCH, "--concurrency", 4, "--jobs", rounds, "--warm-up", 0)
                disk, memory = cluster.disk(), cluster.memory()
                row(
                    f"{step * rounds * BATCH:,}", f"{found['per_second']['median']:,.0f}", mebibytes(disk), mebibytes(memory),
                    f"{cluster.restart():.1f}")
            show = [program, "count", "--board", "left", "--state", "UNCLAIMED", "--config", cluster.configuration]
            left = run(show, "jobboard count").strip()
            if "1" not in left.split():
                raise Failure(f"the job that was left is gone: {left}")
        finally:
            cluster.remove()
    finally:
        shutil.rmtree(folder, ignore_errors=True)
