"""Has a release write two stored clusters whose three nodes have different gaps in their finished jobs.

The same jobs are finished in each period, on a board named after the nodes that still have them in the end.

- In `downtime`, each node is down for one period, and then catches up from a snapshot.
- In `new-disks`, one node after another starts with an empty folder. So no node has the first period.

Besides the usual reads and writes, the record has `finished`, which says what the disks hold. Each entry is one run of a job:
the `job` as it was stored, the position at which it was `consumed`, the `nodes` that have it, and its `fate`: `kept`, `purged`,
or `repeated` if its uuid has a later run. The reads leave out what 0.3.0 answers wrongly, or differently on each node.
"""

import json
import shutil

from finished_files import holders
from Harness.cluster import Cluster
from Harness.surroundings import only_through
from jobboard._nodes import wait_for
from record_stored import CLOCK, SETTINGS, Writer, fail, put_clock_ahead, record_writes
from releases import save
from scenarios import SUCCESS, run
from stored_steps import LOST, Board, Topic, id_of, job, names

NODES = (1, 2, 3)
# Its jobs are finished in several periods.
ACROSS = Board("across")


def board_of(nodes):
    return Board("on-" + ("-".join(map(str, nodes)) or "none"))


class GapWriter(Writer):
    def __init__(self, cluster):
        super().__init__(cluster)
        self.runs, self.periods = [], []
        self.do(ACROSS.post("set", {"keep_complete": 1}))

    def finish(self, board, name, nodes, **fields):
        """The details, the checkpoint and the result each tell this run from all others."""
        own = {"of": name, "run": len(self.runs)}
        self.do(board.add(job(name, details=own, **fields)), board.claim(name))
        self.do(board.act(name, "extend", {"who": "w1", "checkpoint": {"step": own}}))
        self.do(board.act(name, "consume", {"who": "w1", "result": {"result": own}}))
        consumed = self.perform(board.list())["out"][0]["position"]
        stored = self.perform(board.read(name, "stored", until="COMPLETE"))["out"][0]
        self._end(board, name, "repeated")
        self.runs.append({"job": stored, "consumed": consumed, "nodes": list(nodes), "fate": "kept"})

    def purge(self, board, name):
        self.do(board.act(name, "purge"))
        self._end(board, name, "purged")

    def _end(self, board, name, fate):
        for each in self.runs:
            if (each["job"]["board"], each["job"]["name"]) == (board.name, name):
                each["fate"] = fate

    def period(self, *nodes, also=()):
        """`also`: jobs for the board `across`. In the end, only the jobs called `last` are in memory."""
        board = board_of(nodes)
        self.periods.append(nodes)
        self.do(board.post("set", {"keep_complete": 1}))
        for name in ("plain", "parent", "purged", "last"):
            self.finish(board, name, nodes)
        # Its parent has left memory already, so it pins nothing.
        self.do(board.add(job("waits", ["parent"])))
        self.purge(board, "purged")
        self.finish(ACROSS, f"part-{board.name}", nodes, group="parts")
        for name in (*also, f"last-{board.name}"):
            self.finish(ACROSS, name, nodes)

    def lead(self, node):
        self.do(run(f"transfer-leader {node}", until=SUCCESS))

    def release_log(self):
        """Grows the log until no running node has the entries up to now, which it would replay or send to a peer."""
        segments = [path for node in self.cluster.running for path in self.cluster.folder.glob(f"n{node}/segment-*")]
        wait_for(lambda: self.grow_log() or not any(path.exists() for path in segments), "the log to be released")

    def stop(self, node):
        """The lowest node that stays takes the requests and leads, so it has the finished jobs that they name."""
        other = min(set(NODES) - {node})
        self.lead(other)
        self.http_port = self.cluster.nodes[other]["http_port"]
        self.cluster.stop(node)

    def catch_up(self, node):
        def has_caught_up():
            reports = self.perform(run("status -o jsonl"))["out"]
            return len({each["status"] and each["status"]["applied"] for each in reports}) == 1

        self.release_log()
        self.cluster.start(node)
        wait_for(has_caught_up, f"node {node} to catch up")


def downtime(writer):
    writer.period(1, 2, 3, also=["twice", "twice-purged", "purged-later"])
    for node in (3, 2, 1):
        writer.stop(node)
        # Node 3 keeps the first runs, and misses the purges.
        writer.period(*(each for each in NODES if each != node), also=["twice", "twice-purged"] if node == 3 else [])
        if node == 3:
            writer.purge(ACROSS, "twice-purged")
            writer.purge(ACROSS, "purged-later")
        writer.catch_up(node)


def new_disks(writer):
    for node in NODES:
        writer.period(*range(1, node))
        writer.stop(node)
        shutil.rmtree(writer.cluster.folder / f"n{node}")
        writer.catch_up(node)
    writer.period(*NODES)


def topic(nodes):
    """A read is repeated, since 0.3.0 takes a peer that is slow to answer for one that lacks the job."""
    board = board_of(nodes)
    reads = [board.list(shows=names("last", "waits"))]
    if nodes:
        reads += [board.read("plain", what, until="COMPLETE", **LOST) for what in (None, "stored")]
        reads += [board.read("waits", "parents", until="COMPLETE", shows=names("parent"), **LOST)]
    # Only the leader's disk counts, which is that of node 1.
    after_plain = [board.add(job("new", ["plain"]), **LOST)] if 1 in nodes else []
    return Topic(reads=reads, writes=[*board.finish("waits"), *after_plain])


def check_holders(program, archive, runs):
    """Fails unless the files have the intended gaps, and each node, when it is asked alone, knows just the jobs in its files."""
    with Cluster.stored(program, archive) as cluster:
        if wrong := [each for each in runs if holders(cluster, each["consumed"]) != each["nodes"]]:
            fail(f"the nodes {holders(cluster, wrong[0]['consumed'])} have {wrong[0]}")
        cluster.start()
        for node in NODES:
            for each in (each for each in runs if each["job"]["name"] == "plain"):
                with only_through(cluster, node):
                    done = cluster.run(["show", id_of("plain"), "--stored", "--board", each["job"]["board"]])
                if (done.returncode == 0 and json.loads(done.stdout) == each["job"]) != (node in each["nodes"]):
                    fail(f"node {node} says {done} about {each}")


def record_one(program, archive, write):
    with Cluster(program, NODES, **SETTINGS) as cluster:
        put_clock_ahead(cluster, CLOCK)
        writer = GapWriter(cluster.start())
        write(writer)
        # It needs a part from each period, which no node has together.
        writer.do(ACROSS.add(job("sum", after_group="parts")))
        topics = list(map(topic, writer.periods))
        expected = writer.record_reads(topics, about_nodes=[])
        writer.store(archive, NODES)
    check_holders(program, archive, writer.runs)
    expected |= {"writes": record_writes(program, archive, expected["reads"], topics), "finished": writer.runs}
    save(archive.with_name(archive.name.replace(".tar.xz", ".expected.json.xz")), expected)


def record(program, folder):
    record_one(program, folder / "downtime.tar.xz", downtime)
    record_one(program, folder / "new-disks.tar.xz", new_disks)
