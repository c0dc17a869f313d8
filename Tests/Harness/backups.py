"""Clusters with the operations that tests of backups need."""

import json
import subprocess
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from Harness.cluster import Cluster, in_time, program
from jobboard._nodes import TIMEOUT, wait_for


class Board(Cluster):
    def __init__(self, size=1, **settings):
        super().__init__(program(), size, **settings)

    def ask(self, *arguments, **options):
        # Text would also be split at U+2028.
        return [json.loads(line) for line in self.succeed(*arguments, "-o", "jsonl", **options).stdout.encode().splitlines()]

    def refuse(self, status, cause, *arguments):
        done = self.run(arguments)
        assert (done.returncode, len(done.stderr.splitlines())) == (status, 1) and cause in done.stderr, done

    def unavailable(self, *arguments):
        """Returns the complaint of a command that gives up."""
        done = self.run(arguments)
        assert done.returncode == 5 and done.stderr.count("\n") == 1 + done.stderr.count("jobboard: warning: "), done
        return done.stderr

    def get(self, node, path):
        try:
            with urllib.request.urlopen(f"{self.url(node)}{path}", timeout=TIMEOUT) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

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
        return job["position"], self.ask("claim", job["uuid"], "--who", "w", "--board", "probes", "--lease", "1h")[0]["fence"]

    def statuses(self):
        """Those of all running nodes."""

        def ask(seconds):
            reports = map(json.loads, self.run(["status", "-o", "jsonl", "--timeout", f"{seconds}s"]).stdout.splitlines())
            found = {report["status"]["node"]: report["status"] for report in reports if report.get("status")}
            return found.keys() >= self.running.keys() and found

        return in_time(ask, "the status of all running nodes")

    def leader(self):
        return wait_for(lambda: next((n for n, s in self.statuses().items() if s["role"] == "leader"), None), "a leader")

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

    def begin(self, *arguments):
        return self.spawn(arguments, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def set_aside(self, *nodes):
        for node in nodes or self.nodes:
            (self.folder / f"n{node}").rename(self.folder / f"old{node}")
