"""Has a release write the folder of a node that has stopped because it founded a second cluster, and records how it resumes."""

import shutil

from Harness.cluster import Cluster
from jobboard._nodes import PATIENCE
from record_stored import Writer, fail
from releases import save
from scenarios import SUCCESS, A, run, serve

RESUMING = [
    run("serve --config cluster.json --node 1 --data n1", shows=['"exit": 2']),
    run("resume-node n1"),
    serve(1),
    run(f"show {A}", varies=["created_on", "last_modified"]),
]


def record(program, folder):
    folder.mkdir()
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
        if emptied.wait(PATIENCE) != 2 or not list(cluster.folder.glob("n1/stopped-*")):
            fail(f"node 1 has not stopped as it should:\n{cluster.log(1)}")
        cluster.kill()
        writer.store(archive, [1])
    with Cluster.stored(program, archive) as cluster:
        save(folder / "node.expected.json.xz", list(map(Writer(cluster).record, RESUMING)))
