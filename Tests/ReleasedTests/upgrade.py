"""Takes a cluster of three nodes from the last release to this version, back, and forward for good, under load.

Scripts/upgrade-test runs it:

    Scripts/check-python run Tests/ReleasedTests/upgrade.py OLD_PROGRAM NEW_PROGRAM
"""

import json
import os
import sys
import urllib.request
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from Harness.cluster import Cluster, contents
from jobboard._nodes import ending, wait_for

# Jobs that each client must get through between two restarts.
ROUNDS = 3


def require(condition, failure):
    if not condition:
        raise AssertionError(failure)


def json_lines(text):
    """Leaves out a last line that is still being written."""
    return [json.loads(line) for line in text.split("\n")[:-1]]


def newest_format(program):
    with Cluster(program) as cluster:
        return json.loads(cluster.start().run(["upgrade", "status", "-o", "json"]).stdout)["nodes"][0]["newest_format"]


class Load:
    """The clients of one version: a worker and a watcher that stay connected throughout, and a stream of commands."""

    def __init__(self, cluster, name, program):
        self.cluster, self.name, self.program = cluster, name, program
        self.posted, self.rounds, self.is_wanted = [], 0, False
        self._consumed = []
        self._record, self._events = cluster.folder / f"{name}.consumed", cluster.folder / f"{name}.events"
        self._record.touch()
        with open(self._events, "w") as events, open(cluster.folder / f"{name}.log", "w") as log:
            work = ["work", "--who", name, "--concurrency", 4, "--just-consume", "--record", self._record]
            self._processes = [
                cluster.spawn(work, program, stderr=log),
                cluster.spawn(["watch", "--all-boards", "--from", 1], program, stdout=events, stderr=log),
            ]

    def call(self, *arguments, stdin="", expected=0):
        done = self.cluster.run([*arguments, "-o", "jsonl"], self.program, stdin=stdin)
        require(done.returncode == expected, f"the {self.name} client's call failed: {done}")
        return json_lines(done.stdout)

    def run(self):
        while self.is_wanted:
            # Random details don't compress, so the log soon needs another snapshot.
            batch = "".join(json.dumps({"name": "batch", "details": os.urandom(500).hex()}) + "\n" for _ in range(20))
            self.posted += [job["uuid"] for job in self.call("post", "--from", "-", stdin=batch)]
            self._single_job()
            self._flow()
            self.rounds += 1

    def _single_job(self):
        job, own = str(uuid.uuid4()), ["--board", "single", "--who", self.name]
        self.call("post", "single", "--uuid", job, "--board", "single", "--tag", self.name, "--lease", "1h")
        self.posted.append(job)
        self.call("claim", job, *own)
        self.call("abandon", job, *own, "--failure", "once", "--delay", "0s")
        fence = self.call("claim", job, *own)[0]["fence"]
        # A refusal is replicated state too, so both versions must compute the same one.
        self.call("consume", job, *own, "--fence", fence + 1, expected=4)
        self.call("consume", job, *own, "--fence", fence, "--result", "[1]", "--idempotency-key", job)
        self._consumed.append({"uuid": job, "fence": fence})

    def _flow(self):
        """Leaves policies, schedules, groups and waiting jobs in the log and in the snapshots."""
        board, (first, second) = ["--board", f"flow-{self.name}"], (str(uuid.uuid4()) for _ in range(2))
        jobs = [{"name": "a", "uuid": first, "group": f"g{self.rounds}"}, {"name": "b", "uuid": second, "after": [first]}]
        self.call("group", "set", "g*", "--running", 1, "--weight", self.rounds % 9 + 1, "--yes", *board)
        self.call("schedule", "set", "leap", "--cron", "0 0 29 2 *", "--details", self.rounds, "--yes", *board)
        self.call("schedule", "run", "leap", "--yes", *board)
        self.call("post", "--from", "-", *board, stdin=json.dumps(jobs))
        self.call("claim", second, "--who", self.name, *board, expected=4)
        if self.rounds % 2:
            self.call("trash", first, "--who", self.name, *board)

    def _read(self, path):
        log = (self.cluster.folder / f"{self.name}.log").read_text()
        require(all(process.poll() is None for process in self._processes), f"a {self.name} client has exited:\n{ending(log)}")
        return json_lines(path.read_text())

    def consumed(self):
        return self._consumed + self._read(self._record)

    def events(self):
        return self._read(self._events)


class Upgrade:
    def __init__(self, cluster, programs):
        self.cluster, self.programs = cluster, programs
        self.versions = dict.fromkeys(cluster.nodes, "old")
        self._running = []
        self.raises_format = newest_format(programs["new"]) > newest_format(programs["old"])
        self.loads = [Load(cluster, name, program) for name, program in programs.items()]

    def statuses(self):
        """Asks with the old client, which must understand the nodes of both versions."""
        return {each["status"]["node"]: each["status"] for each in self.loads[0].call("status") if each["status"]}

    @contextmanager
    def under_load(self):
        with ThreadPoolExecutor() as pool:
            for load in self.loads:
                load.is_wanted = True
            self._running = [pool.submit(load.run) for load in self.loads]
            try:
                yield
            finally:
                for load in self.loads:
                    load.is_wanted = False
        for running in self._running:
            running.result()

    def await_rounds(self):
        goals = [load.rounds + ROUNDS for load in self.loads]
        wait_for(
            lambda: any(running.done() for running in self._running)
            or all(load.rounds >= goal for load, goal in zip(self.loads, goals, strict=True)),
            "the clients to make progress",
        )
        for running in self._running:
            if running.done():
                running.result()

    def await_snapshots(self):
        """Waits until every node has a newer snapshot, which the other version will have to read."""
        index = max(status["applied"] for status in self.statuses().values())
        wait_for(lambda: all((status["snapshot_index"] or 0) > index for status in self.statuses().values()), "snapshots")

    def restart(self, version):
        """Moves one more node to a version. The leader goes last, so each version leads followers of the other."""
        statuses = self.statuses()
        remaining = [node for node in self.versions if self.versions[node] != version]
        node = min(remaining, key=lambda node: statuses[node]["role"] == "leader")
        with self.under_load():
            self.await_rounds()
            self.cluster.stop(node)
            self.await_rounds()
            self.cluster.start(node, program=self.programs[version])
            self.versions[node] = version
            self.await_rounds()
            self.await_snapshots()

    def check(self):
        posted = Counter(job for load in self.loads for job in load.posted)
        wait_for(lambda: sum(len(load.consumed()) for load in self.loads) >= len(posted), "all jobs to be consumed")
        consumed = Counter((job["uuid"], job["fence"]) for load in self.loads for job in load.consumed())
        require(Counter(job for job, _ in consumed.elements()) == posted, "a job was lost, or consumed twice")

        def settled():
            reports = self.loads[0].call("status", "--digest")
            indexes = {report.get("state_digest_index") for report in reports}
            return len(reports) == 3 and len(indexes) == 1 and None not in indexes and reports

        reports = wait_for(settled, "the nodes to apply the same entries")
        require(len({report["state_digest"] for report in reports}) == 1, f"the nodes' states differ: {self.versions}")
        statuses = [report["status"] for report in reports]
        for load in self.loads:
            self._check_events(load, max(status["position"] for status in statuses), posted, consumed)
        leader = self.versions[statuses[0]["leader"]]
        print(f"nodes {' '.join(self.versions.values())}, leader {leader}: {len(posted)} jobs, equal states", flush=True)

    def check_results(self):
        """Each node has every job that was consumed, although all have caught up by snapshots and have gaps."""
        wait_for(lambda: self.cluster.run(["check", "lag"], self.programs["new"]).returncode == 0, "whole archives")
        consumed = {job["uuid"]: job["fence"] for load in self.loads for job in load.consumed()}
        for node in self.cluster.nodes:
            stored = {}
            for board in ("default", "single"):
                cursor = ""
                while cursor is not None:
                    query = "stored=true&limit=1000" + (cursor and f"&cursor={cursor}")
                    with urllib.request.urlopen(f"{self.cluster.url(node)}/v1/boards/{board}/jobs?{query}") as answer:
                        page = json.load(answer)
                    stored |= {job["uuid"]: job["fence"] for job in page["jobs"] if board == "default" or job["result"] == [1]}
                    cursor = page["cursor"]
            require(stored == consumed, f"node {node} has {len(stored)} of {len(consumed)} finished jobs")
        print(f"every node has all {len(consumed)} finished jobs", flush=True)

    @staticmethod
    def _check_events(load, position, posted, consumed):
        wait_for(lambda: len(load.events()) >= position, f"the {load.name} watcher")
        events = load.events()
        require([event["position"] for event in events] == list(range(1, position + 1)), "events are missing or repeated")
        events = [event for event in events if event["board"] in ("default", "single")]
        require(Counter(event["uuid"] for event in events if event["event"] == "POSTED") == posted, "the posts differ")
        ends = Counter((event["uuid"], event["fence"]) for event in events if event["event"] == "CONSUMED")
        require(ends == consumed, "the CONSUMED events differ from the acknowledgements")


def finalize(upgrade):
    """A new format is refused while a node is old, and afterwards the old version refuses the folders. Without a new format,
    finalizing changes nothing. The clients of both versions continue in either case."""
    cluster, new = upgrade.cluster, upgrade.programs["new"]
    for remaining in (2, 1, 0):
        upgrade.restart("new")
        with upgrade.under_load():
            done = cluster.run(["upgrade", "finalize", "--yes"], new)
            require("unsupported" in done.stderr if remaining and upgrade.raises_format else done.returncode == 0, done)
            upgrade.await_rounds()
            upgrade.await_snapshots()
        upgrade.check()
    cluster.stop(1)
    if upgrade.raises_format:
        before = contents(cluster.folder / "n1")
        done = cluster.run(cluster.serve_arguments(1), upgrade.programs["old"])
        require(done.returncode > 0 and "newer" in done.stderr and contents(cluster.folder / "n1") == before, done)
        print("finalized; the old version says:", done.stderr.splitlines()[-1], flush=True)
    else:
        print("finalized; the format is the same, so node 1 returns to the old version", flush=True)
        upgrade.versions[1] = "old"
    with upgrade.under_load():
        cluster.start(1, program=upgrade.programs[upgrade.versions[1]])
        upgrade.await_rounds()
    upgrade.check()
    upgrade.check_results()


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    programs = {name: str(Path(path).resolve()) for name, path in zip(("old", "new"), sys.argv[1:], strict=True)}
    with Cluster(programs["old"], 3, snapshot_bytes=1 << 16) as cluster:
        upgrade = Upgrade(cluster.start(), programs)
        with upgrade.under_load():
            upgrade.await_snapshots()
        for version in ["new"] * 3 + ["old"] * 3:
            upgrade.restart(version)
            upgrade.check()
        for node in cluster.nodes:
            cluster.stop(node)
        for program in programs.values():
            for node in cluster.nodes:
                for command in (["verify", f"n{node}"], ["diff", f"n{node}", f"n{node % 3 + 1}"]):
                    done = cluster.run(["log", *command], program)
                    require(done.returncode == 0, done)
        cluster.start()
        finalize(upgrade)
    print("upgraded, downgraded, upgraded and finalized: no call failed, and every job was consumed exactly once")


if __name__ == "__main__":
    main()
