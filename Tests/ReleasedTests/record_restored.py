"""Has a program write the stored cluster `restored`, whose archive has been through a restore, a loss and `erase-purged`.

So the archive's plans have lost, acknowledged, skipped and erased positions.
They are in the snapshot, and again in the log, where two voters join.
"""

import shutil

from Harness.cluster import Cluster
from record_stored import CLOCK, SETTINGS, Writer, fail, put_clock_ahead, record_writes
from releases import save
from scenarios import SUCCESS, get, run, serve
from stored_archive import marks
from stored_results import ONE_IN_MEMORY
from stored_steps import FORGOTTEN, Board, Topic, phase
from stored_workflows import signals

# It also takes snapshots, and removes the log before them.
ERASE = run("erase-purged --yes")


def lose_finished_jobs(writer):
    """Starts the node, and later puts back the files of finished jobs that it had before."""
    board, cluster = Board("lost"), writer.cluster
    files = {path: path.read_bytes() for path in cluster.folder.glob("n1/finished-[0-9]*")}
    cluster.start(1)
    writer.do(board.post("set", ONE_IN_MEMORY), board.add("lost", "last"), *board.finish("lost", "last"), ERASE)
    cluster.stop(1)
    for path in cluster.folder.glob("n1/finished-*"):
        path.unlink()
    for path, content in files.items():
        path.write_bytes(content)
    cluster.start(1)
    writer.do(board.read("lost", until=FORGOTTEN, shows=[FORGOTTEN]), run("acknowledge-loss --yes"))
    # This fails as long as a loss is not acknowledged.
    is_acknowledged = run("check archive", until=SUCCESS, varies=["out"])
    return Topic(reads=[board.list(), board.read("lost", shows=[FORGOTTEN]), is_acknowledged])


def restore(cluster):
    cluster.succeed("backup", "stored.backup")
    cluster.stop(1)
    shutil.rmtree(cluster.folder / "n1")
    cluster.succeed("restore-backup", "stored.backup", *cluster.serve_arguments(1)[1:])


def record(program, folder):
    archive = folder / "restored.tar.xz"
    backup, early, late = ([marks(Board(place)), signals(Board(f"{place}-signals"))] for place in ("backup", "snapshot", "log"))
    # These events cross the positions that the restore has skipped.
    events = Topic(reads=[get("/v1/events?from=1&kinds=PURGED", shows=['"board": "backup"'], varies=["cursor"])])
    with Cluster(program, 3, **SETTINGS) as cluster:
        put_clock_ahead(cluster, CLOCK)
        writer = Writer(cluster)
        writer.do(serve(1), *phase("filling", backup))
        restore(cluster)
        topics = [lose_finished_jobs(writer), *backup, *early, *late, events]
        writer.do(*phase("filling", early), ERASE, serve(1, 2, 3), run("members add 2 3 --yes", until=SUCCESS))
        writer.write_log(backup + early, late)
        expected = writer.record_reads(topics, about_nodes=[])
        writer.store(archive, (1, 2, 3))
        for pattern in ("generation-*", "finished-erased-*"):
            if not any(cluster.folder.glob(f"n1/{pattern}")):
                fail(f"the restored node has no file {pattern}")
    expected["writes"] = record_writes(program, archive, expected["reads"], topics)
    save(folder / "restored.expected.json.xz", expected)
