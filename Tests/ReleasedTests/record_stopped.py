"""Has a release write the folders of nodes that must not serve.

`node` has stopped because it founded a second cluster, and the record says how it resumes. In `retired`, node 2 was restored from
a backup of node 1, which has retired that generation.
"""

import shutil

from Harness.cluster import Cluster
from jobboard._nodes import TIMEOUT
from record_stored import Writer, fail
from releases import save
from scenarios import SUCCESS, A, run, serve

RESUMING = [
    run("serve --config cluster.json --node 1 --data n1", shows=['"exit": 2']),
    run("resume-node n1 --yes"),
    serve(1),
    run(f"show {A}", varies=["created_on", "last_modified"]),
]


def record_retired(program, folder):
    with Cluster(program) as kept, Cluster(program, [2]) as restored:
        kept.start().succeed("backup", restored.folder / "stored.backup")
        restored.succeed("restore-backup", "stored.backup", *restored.serve_arguments(2)[1:])
        restored.start().stop(2)
        (note,) = restored.folder.glob("n2/generation-*")
        kept.succeed("retire-generation", note.name.partition("-")[2], "n1", "--yes")
        shutil.move(restored.folder / "n2", kept.folder)
        Writer(kept).store(folder / "retired.tar.xz", [1, 2])


def record(program, folder):
    folder.mkdir()
    record_retired(program, folder)
    archive = folder / "node.tar.xz"
    with Cluster(program, 3) as cluster:
        writer = Writer(cluster)
        writer.do(serve(1))
        shutil.copy(cluster.folder / "cluster.json", cluster.folder / "alone.json")
        writer.do(serve(1, 2, 3), run("members add 2 3 --yes", until=SUCCESS))
        for node in cluster.nodes:
            cluster.stop(node)
        shutil.rmtree(cluster.folder / "n1")
        emptied = cluster.launch(1, "--config", "alone.json")
        writer.do(run(f"post stranded --uuid {A}", until=SUCCESS))
        cluster.start(2, 3)
        if emptied.wait(TIMEOUT) != 2 or not list(cluster.folder.glob("n1/stopped-*")):
            fail(f"node 1 has not stopped as it should:\n{cluster.log(1)}")
        cluster.kill()
        writer.store(archive, [1])
    with Cluster.stored(program, archive) as cluster:
        save(folder / "node.expected.json.xz", list(map(Writer(cluster).record, RESUMING)))
