"""jobboard: three nodes with default settings, loaded by `jobboard bench` or over HTTP."""

import http.client
import json
import time
from contextlib import closing, suppress
from pathlib import Path

from nodes import Nodes

from ..datafiles import allocated
from ..processes import Stage, wait_for
from ..tools import Failure, run
from .base import DETAILS as DETAILS
from .base import LARGE, OPERATIONS, System

ROOT = Path(__file__).resolve().parents[3]
# The arguments of Loads/jobboard.c for shared requests, with the number of exchanges under way.
SHARED = ("shared", "3")


def batches(level: int, details: int = DETAILS) -> tuple[int, int]:
    """The number and size of the batches for at most `level` jobs in flight. Several at once keep all nodes busy."""
    count = min(level, 4)
    return count, min(level // count, 1000, (1 << 20) // details)


class Jobboard(System):
    name = "jobboard"
    title = "jobboard"
    synced = "yes: fdatasync on a majority"
    note = "one client with one connection, whose concurrent calls share requests; default settings, HTTP on"
    backlog = "over HTTP: a post with an idempotency key, a claim and a finish for each batch; it keeps the finished jobs"

    def __init__(self, program: str | None = None):
        self.program = program
        # Settings in the cluster file besides the nodes.
        self.settings = {}

    def obstacle(self):
        if self.details >= LARGE:
            return "the large texts of `jobboard bench` have no random half, so they would compress better than the others'"

    def build(self, folder):
        if self.program:
            return
        if not (ROOT / "Package.swift").exists():
            raise Failure("Benchmarks/compare must stay in its repository")
        run([str(ROOT / "Scripts/setup")], "Scripts/setup")
        build = ["swift", "build", "-c", "release", "--product", "jobboard", "--package-path", str(ROOT)]
        run(build, "can't build jobboard")
        self.program = run([*build, "--show-bin-path"], "swift build").strip() + "/jobboard"

    def start(self, stage):
        self.cluster = Nodes(self.program, self.nodes, stage.folder, **self.settings)
        for node in self.cluster.nodes:
            stage.data_folder(f"n{node}")
        self.spawn_nodes(stage)
        self.cluster.start()
        wait_for(lambda: self.leader_status(stage), "no leader")
        self.wait_until_prepared(stage)

    def spawn_nodes(self, stage):
        stage.servers += [(f"n{node}", self.cluster.launch(node)) for node in self.cluster.nodes]

    def build_backlog(self, folder):
        Jobboard.build(self, folder)
        return self.compile("backlog-jobboard.c", folder)

    def restart(self, stage):
        self.spawn_nodes(stage)

    def address(self, stage):
        def leads(node):
            # Over HTTP, since `jobboard status` in a loop would take the processor from the starting nodes.
            with suppress(OSError), closing(http.client.HTTPConnection("127.0.0.1", node["http_port"], timeout=1)) as connection:
                connection.request("GET", "/v1/cluster")
                answer = connection.getresponse()
                return answer.status == 200 and json.load(answer).get("role") == "leader"
            return False

        def leader():
            stage.check()
            return next(filter(leads, self.cluster.nodes.values()), None)

        return wait_for(leader, "no leader", 3600)["http_port"]

    @staticmethod
    def wait_until_prepared(stage):
        """Waits until the nodes have filled the log files that they prepare at their start, so that no run includes this."""
        sizes = [allocated(stage.data)]

        def rests():
            time.sleep(0.5)
            sizes.append(allocated(stage.data))
            return sizes[-1] == sizes[-2]

        wait_for(rests, "the nodes' files are not prepared")

    def leader_status(self, stage):
        """The leader's status; None while there is no leader."""
        stage.check()
        done = self.cluster.run(["status", "-o", "jsonl", "--config", "cluster.json"])
        nodes = [json.loads(line)["status"] for line in done.stdout.splitlines()]
        return next((node for node in nodes if node and node["role"] == "leader"), None)

    def jobs_so_far(self, stage):
        # Each job is three events: posted, claimed, consumed.
        leader = wait_for(lambda: self.leader_status(stage), "no leader")
        return leader["position"] / len(OPERATIONS)

    def load(self, stage, level, warm_up, seconds):
        return [
            self.program, "bench", "--config", "cluster.json", "--json", "--concurrency", str(level), "--seconds", str(seconds),
            "--warm-up", str(warm_up), "--details-bytes", str(self.details),
        ]

    def read(self, printed):
        found = json.loads(printed)["results"][0]
        costs = found["costs_per_job"]
        result = {
            "lives_per_s": found["per_second"]["median"],
            "errors": 0,
            "log_bytes_per_life": costs["stored_bytes"]["median"] * self.nodes,
            "syncs_per_life": costs["syncs"]["median"],
        }
        for latency in found["latencies_us"]:
            result[f"{latency['operation']}_p50_us"] = latency["p50"]["median"]
            result[f"{latency['operation']}_p99_us"] = latency["p99"]["median"]
        return result


class JobboardUnkept(Jobboard):
    name = "jobboard-unkept"
    title = "jobboard, keeping no finished jobs"
    note = "default settings, but the board has `--keep-complete 0`"
    backlog = "the same, on a board that drops its finished jobs as the other systems do"

    def obstacle(self) -> str:
        return "it differs from jobboard only in a backlog"

    def start_backlog(self, stage: Stage) -> None:
        self.start(stage)
        self.cluster.succeed("board", "set", "bench", "--keep-complete", 0, "--yes", "--config", "cluster.json")


class JobboardBatches(Jobboard):
    name = "jobboard-batches"
    title = "jobboard, batches"
    note = "the jobs in flight form four batches; one call posts a batch, one claims it, and its consumes are concurrent"
    backlog = ""

    def load(self, stage, level, warm_up, seconds):
        count, size = batches(level, self.details)
        return [*super().load(stage, count, warm_up, seconds), "--mode", "batch", "--batch", str(size)]


class JobboardHTTP(Jobboard):
    name = "jobboard-http"
    title = "jobboard over HTTP"
    packages = ("gcc", "libc6-dev")
    note = "a connection to the leader for each job in flight; default settings"
    backlog = ""

    def obstacle(self):
        return None

    def build(self, folder):
        super().build(folder)
        self.generator = self.compile("jobboard.c", folder)

    def load(self, stage, level, warm_up, seconds):
        leader = wait_for(lambda: self.leader_status(stage), "no leader")["node"]
        workers, *mode = self.work(level)
        return [self.generator, *map(str, (self.cluster.nodes[leader]["http_port"], workers, warm_up, seconds, *mode))]

    def work(self, level: int) -> tuple[object, ...]:
        """The number of the load program's workers, and its mode."""
        return level, "cycle"

    read = System.read


class JobboardShared(JobboardHTTP):
    name = "jobboard-http-shared"
    title = "jobboard over HTTP, shared"
    note = "the calls that are ready share an exchange, in a session; up to three are in flight"

    def work(self, level: int) -> tuple[object, ...]:
        return level, *SHARED


class JobboardHTTPBatches(JobboardHTTP):
    name = "jobboard-http-batches"
    title = "jobboard over HTTP, batches"
    note = "the jobs in flight form four batches; each step of a batch is one request"

    def work(self, level: int) -> tuple[object, ...]:
        count, size = batches(level, self.details)
        return count, "batch", size
