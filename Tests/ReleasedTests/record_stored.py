"""Has a program write two stored clusters and a backup, and records their answers. record.py and record_format.py use this.

Each topic in the files stored_*.py is stored twice: on a board whose name starts with `snapshot` before the last snapshot, and
on one that starts with `log` after it.

`compacted` has lost the start of its log: node 1 has released its first segment, and nodes 3 and 4 have joined from a snapshot.
So they have copied the archive of the boards `snapshot`. The backup is of this cluster.

`upgraded` is the cluster `compacted` of 0.5.0, finalized. Its older snapshot still has format 5.
"""

import json
import lzma
import subprocess
import sys
import tarfile
from datetime import UTC, datetime, timedelta
from pathlib import Path

import stored_archive
import stored_attempts
import stored_boards
import stored_control
import stored_details
import stored_exchanges
import stored_flow
import stored_races
import stored_results
import stored_upgrade
import stored_workflows
from Harness.cluster import Cluster
from jobboard._nodes import wait_for
from releases import RELEASES, load, save
from scenarios import NODES, SUCCESS, get, post, run, serve
from steps import Conversation
from stored_steps import FILLER, LOST, Board, job, phase

# FILLER causes a snapshot, and the boards `log` don't. It also completes a file of finished jobs.
SETTINGS = {"snapshot_bytes": 1 << 18, "journal_days": 36500, "finished_bytes": 1 << 20}
# A busy machine must not cause elections.
SETTINGS["election_timeout_ms"] = 3000
# Log time never goes back, so whenever a cluster is opened, its leases still run and no schedule is due.
CLOCK = datetime(2076, 6, 15, 10, tzinfo=UTC)
OLD_CLUSTER = RELEASES / "0.5.0/compacted.tar.xz"
# What a write changes with the time of the test, or with a restore.
WRITTEN = ["created_on", "last_modified", "lease_until", "fence", "position", "started_on", "ended_on", "sent_on", "since"]
WRITTEN.append("claimed_on")
LEAD = run("transfer-leader 1", until=SUCCESS, varies=["out"], **LOST)
ABOUT_NODES = [run("members list -o json", varies=NODES), run("members replace 4 2 --dry-run", shows=["invalid_argument"])]


def fail(message):
    sys.exit(f"record_stored.py: {message}")


def old_topics(place, writer):
    """OLD_CLUSTER has these already. Their filling must begin within a minute, or the session expires."""
    session = writer.perform(post("/v1/exchange/sessions", None))["out"][0]["session"]
    topics = stored_races.topics(place) + stored_boards.topics(place)
    topics += stored_exchanges.topics(place, session) + stored_workflows.topics(place) + stored_archive.topics(place)
    return [*topics, stored_flow.topic(place), *stored_results.topics(place), *stored_control.topics(place)]


def new_topics(place):
    return stored_attempts.topics(place) + stored_details.topics(place)


def put_clock_ahead(cluster, clock):
    ahead, library = round((clock - datetime.now(UTC)).total_seconds()), cluster.folder / "clock_ahead.so"
    source = Path(__file__).with_name("clock_ahead.c")
    subprocess.run(["clang", "-shared", "-fPIC", f"-DAHEAD={ahead}", "-o", library, source], check=True)
    cluster.environment["LD_PRELOAD"] = str(library)


class Writer(Conversation):
    def perform(self, step):
        """Fails unless the step does what it is meant to, so that no record holds a mistake."""
        if (answer := super().perform(step)) is not None:
            text = json.dumps(answer)
            if not (all(part in text for part in step["shows"]) if "shows" in step else answer["exit"] in (0, 200, 201, 202)):
                fail(f"{step!s:.400} got {text:.2000}")
        return answer

    def record(self, step):
        recorded = {key: value for key, value in super().record(step).items() if key != "shows"}
        if any(path in str(step.get("http")) for path in ("/jobs?", "/bulk?")):
            # A restore moves the position of the whole cluster, but not those of its jobs.
            del recorded["out"][0]["position"]
        return recorded

    def do(self, *steps):
        for step in steps:
            self.perform(step)

    def confirm(self, steps):
        if found := [line for step in steps for line in Conversation(self.cluster).check(step)]:
            fail("the stored cluster answers differently:\n" + "\n".join(found[:20]))

    def snapshots(self):
        """The index of each node's newest snapshot."""
        return [each["status"]["snapshot_index"] or 0 for each in self.perform(run("status -o jsonl"))["out"] if each["status"]]

    def grow_log(self):
        """Adds enough for a snapshot. The board keeps no result, so that neither the snapshot nor the backup has it."""
        board = Board("filler")
        self.do(board.post("set", {"keep_complete": 0}), board.add("filler"), board.claim("filler"))
        self.do(board.act("filler", "consume", {"who": "w1", "result": FILLER}))

    def complete_file(self):
        """Fills the first file of finished jobs, so that they are found by its index."""
        board = Board("large")
        self.do(board.add(job("large", details=FILLER)), *board.finish("large"))

    def write_log(self, early, late):
        """Writes what follows the last snapshot."""
        before = max(self.snapshots())
        # The early topics go first, since their cancelled runs have only a minute to end.
        self.do(*phase("settled", early), *phase("filling", late), *phase("starts", late), *phase("settled", late))
        self.do(*phase("changes", early + late))
        if max(self.snapshots()) > before:
            fail("the boards `log` have caused a snapshot; raise snapshot_bytes and FILLER")

    def record_reads(self, topics, about_nodes=ABOUT_NODES):
        """The answers before the nodes stop, so that they don't depend on how the program reads its files."""
        reads = phase("reads", topics)
        history = self.perform(get("/v1/boards"))["fields"]["jobboard-cluster"]
        name, began, mark, *rest = history.split(".")
        other = ".".join([name, began, str(int(mark) ^ 1), *rest])
        count = "/v1/boards/log/count"
        reads += [
            get(count, headers={"Jobboard-Cluster": history}, **LOST),
            get(count, headers={"Jobboard-Cluster": other}, shows=["other_cluster"]),
        ]
        return {"mark": f"{name}.{began}.{mark}", "reads": list(map(self.record, reads + about_nodes))}

    def store(self, archive, nodes, *other_files):
        cluster = self.cluster
        for node in reversed(nodes):
            if node in cluster.running:
                cluster.stop(node)
        with tarfile.open(archive, "w:xz", preset=9) as files:
            for name in [*(f"n{node}" for node in nodes), *other_files]:
                files.add(cluster.folder / name, name)
        settings = cluster.settings | {"nodes": [{"id": node} for node in nodes]}
        archive.with_name(archive.name.replace(".tar.xz", ".cluster.json")).write_text(json.dumps(settings, indent=1) + "\n")


def check_ledger(cluster):
    """Fails unless the ledger is still needed. A node that has erased purged jobs leaves its files alone for 10 minutes."""
    files = b"".join(path.read_bytes() for path in cluster.folder.glob("n1/finished-[0-9]*"))
    if stored_boards.earlier_run(Board("snapshot-ledger")).encode() not in files:
        fail("node 1 has already erased the run that only the ledger was to hide; record again")


def record_writes(program, archive, reads, topics):
    with Cluster.stored(program, archive) as cluster:
        writer = Writer(cluster.start())
        writer.confirm(reads)
        jobs = [job for step in reads if "/jobs?" in str(step.get("http")) for job in step["out"][0]["jobs"]]
        highest = {"position": writer.perform(Board("log").list())["out"][0]["position"]}
        highest["fence"] = max(job["fence"] or 0 for job in jobs)
        return [
            writer.record(step | {"varies": WRITTEN + step.get("varies", [])})
            | ({"above": {key: highest[key] for key in step["above"]}} if "above" in step else {})
            for step in phase("writes", topics)
        ]


def record_backup(program, backup, topics):
    """What the backup says about itself, and that a cluster restored from it has the events."""
    with Cluster(program) as cluster:
        (cluster.folder / "stored.backup").write_bytes(backup)
        writer = Writer(cluster)
        about = [writer.record(run(f"backup {verb} stored.backup -o json")) for verb in ("inspect", "verify")]
        cluster.succeed("restore-backup", "stored.backup", *cluster.serve_arguments(1)[1:])
        cluster.start()
        histories = [step for step in phase("reads", topics) if "/history" in str(step.get("http"))]
        return {"backup": about, "restored": list(map(writer.record, histories))}


def record_compacted(program, folder):
    archive = folder / "compacted.tar.xz"
    with Cluster(program, 4, **SETTINGS) as cluster:
        put_clock_ahead(cluster, CLOCK)
        writer = Writer(cluster)
        writer.do(serve(1))
        early = new_topics("snapshot") + old_topics("snapshot", writer)
        writer.do(*phase("filling", early))
        writer.complete_file()
        wait_for(lambda: writer.grow_log() or not (cluster.folder / "n1/segment-00000001").exists(), "the log to be released")
        wait_for(lambda: list(cluster.folder.glob("n1/finished-erased-*")), "the first purges to be erased")
        writer.do(serve(1, 2, 3), run("members add 2 3 --yes", until=SUCCESS))
        before = max(writer.snapshots())
        writer.do(*phase("starts", early))
        writer.grow_log()
        wait_for(lambda: min(writer.snapshots()) > before, "a snapshot")
        writer.do(*phase("pending", early))
        writer.do(serve(1, 2, 3, 4), run("members replace 2 4 --yes", until=SUCCESS), serve(1, 3, 4), LEAD)
        late = new_topics("log") + old_topics("log", writer)
        writer.write_log(early, late)
        writer.do(run("backup stored.backup"))
        expected = writer.record_reads(early + late)
        writer.store(archive, (1, 3, 4))
        check_ledger(cluster)
        if not list(cluster.folder.glob("n1/finished-index-*")):
            fail("no file of finished jobs has an index")
        backup = (cluster.folder / "stored.backup").read_bytes()
    (folder / "compacted.backup.xz").write_bytes(lzma.compress(backup))
    expected["writes"] = record_writes(program, archive, expected["reads"], early + late)
    save(folder / "compacted.expected.json.xz", expected | record_backup(program, backup, early))


def check_crowd(cluster, snapshot):
    """Fails unless the crowd's work began so shortly before the snapshot that some of it is left."""
    events = map(json.loads, cluster.succeed("log", "dump", "n1", "--from", snapshot + 1).stdout.splitlines())
    left = sum((each["board"], each["event"]) == (stored_upgrade.CROWDED.name, "TRASHED") for each in events)
    if not 0 < left <= stored_upgrade.CROWD:
        fail("the snapshot has missed the work on the crowd; record again")


def old_answers():
    """What OLD_CLUSTER must still answer once it is finalized."""
    return load(OLD_CLUSTER.with_name("compacted.expected.json.xz"))


def record_upgraded(program, folder):
    archive, old = folder / "upgraded.tar.xz", old_answers()
    with Cluster.stored(program, OLD_CLUSTER) as cluster:
        cluster.settings |= SETTINGS
        cluster.write_file()
        put_clock_ahead(cluster, CLOCK + timedelta(minutes=30))
        writer = Writer(cluster.start())
        writer.do(LEAD, run("upgrade finalize --yes", until=SUCCESS))
        writer.do(run("check lag", until=SUCCESS))
        writer.confirm(old["reads"])
        early = [*new_topics("snapshot"), *stored_upgrade.topics()]
        before = max(writer.snapshots())
        writer.do(*phase("filling", early))
        if max(writer.snapshots()) > before:
            fail("the boards `snapshot` have caused a snapshot; raise snapshot_bytes and FILLER")
        writer.do(*phase("starts", early))
        wait_for(lambda: min(writer.snapshots()) > before, "a snapshot")
        writer.do(*phase("pending", early))
        late = new_topics("log")
        writer.write_log(early, late)
        expected = writer.record_reads(early + late)
        snapshot = max(writer.snapshots())
        writer.store(archive, (1, 3, 4))
        check_crowd(cluster, snapshot)
    expected["reads"] += old["reads"]
    expected["writes"] = record_writes(program, archive, expected["reads"], early + late) + old["writes"]
    save(folder / "upgraded.expected.json.xz", expected)


def record(program, folder):
    record_compacted(program, folder)
    record_upgraded(program, folder)
