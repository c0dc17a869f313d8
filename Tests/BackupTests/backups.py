"""Clusters with the operations that tests of backups need."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, wait_for
from releases import program


class Board(Cluster):
    def __init__(self, size=1, **settings):
        super().__init__(program(), size, **settings)

    def succeed(self, *arguments, **options):
        done = self.run(arguments, **options)
        assert done.returncode == 0, done
        return done

    def ask(self, *arguments, **options):
        return [json.loads(line) for line in self.succeed(*arguments, "-o", "jsonl", **options).stdout.splitlines()]

    def refuse(self, status, cause, *arguments):
        done = self.run(arguments)
        assert (done.returncode, len(done.stderr.splitlines())) == (status, 1) and cause in done.stderr, done

    def post(self, count, name="job", details=lambda number: number):
        lines = "".join(json.dumps({"name": name, "details": {"n": details(number)}}) + "\n" for number in range(count))
        self.succeed("post", "--from", "-", stdin=lines)

    def fill(self):
        """Leaves jobs in every state."""
        self.post(40)
        done, trashed, _ = self.ask("claim", "--next", "--who", "w", "--count", 3, "--lease", "1h")
        self.succeed("consume", done["uuid"], "--who", "w", "--result", '{"ok":1}')
        self.succeed("trash", trashed["uuid"], "--who", "w")
        self.succeed("post", "later", "--board", "mail", "--delay", "1h", "--key", "k")

    def jobs(self):
        return self.ask("list", "--all-boards", "--state", "unclaimed,claimed,complete,trashed")

    def counters(self):
        """Returns a new position and a new fence."""
        (job,) = self.ask("post", "probe", "--board", "probes")
        return job["position"], self.ask("claim", job["uuid"], "--who", "w", "--board", "probes")[0]["fence"]

    def statuses(self):
        reports = map(json.loads, self.run(["status", "-o", "jsonl", "--timeout", "1s"]).stdout.splitlines())
        return {report["status"]["node"]: report["status"] for report in reports if report.get("status")}

    def leader(self):
        return wait_for("a leader", lambda: next((n for n, s in self.statuses().items() if s["role"] == "leader"), None))

    def restoring(self, file, node, *options):
        return ["restore-backup", file, *self.serve_arguments(node)[1:], *options]

    def restore(self, file, *options, nodes=None):
        """Restores these nodes, or all, and returns the generation."""
        first, *others = nodes or self.nodes
        word, generation = self.succeed(*self.restoring(file, first, *options)).stdout.split()
        assert word == "generation"
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda n: self.succeed(*self.restoring(file, n, *options, "--generation", generation)), others))
        return int(generation)

    def launch(self, node, *options):
        """Starts a node without waiting for it."""
        with open(self.folder / f"n{node}.log", "a") as log:
            self.running[node] = self.spawn([*self.serve_arguments(node), *options], stderr=log)

    def begin(self, *arguments):
        return self.spawn(arguments, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def kill(self, *nodes):
        for node in nodes or list(self.running):
            process = self.running.pop(node)
            process.kill()
            process.wait()

    def set_aside(self, *nodes):
        for node in nodes or self.nodes:
            (self.folder / f"n{node}").rename(self.folder / f"old{node}")

    def log(self, node):
        return (self.folder / f"n{node}.log").read_text()
