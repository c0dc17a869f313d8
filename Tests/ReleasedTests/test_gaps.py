"""A finished job that 0.3.0 has left on any node can be read through all of them after the upgrade.

In `downtime`, each node was down for a while and caught up from a snapshot. In `new-disks`, one node after another started with
an empty folder. Each entry of a record's `finished` is one run of a job: the `job` as it was stored, the position at which it was
`consumed`, the `nodes` that have it, and its `fate`: `kept`, `purged`, or `repeated` if its uuid has a later run.
"""

import pytest
from finished_files import holders
from Harness.cluster import Cluster, program
from jobboard._nodes import wait_for
from matching import differences
from releases import RELEASES, load
from scenarios import get
from steps import Conversation

RELEASE = RELEASES / "0.3.0"
HOLDERS = {"downtime": {(1, 2, 3), (1, 2), (1, 3), (2, 3)}, "new-disks": {(), (1,), (1, 2), (1, 2, 3)}}


@pytest.fixture(params=HOLDERS)
def name(request):
    return request.param


@pytest.fixture
def cluster(name):
    with Cluster.stored(program(), RELEASE / f"{name}.tar.xz") as cluster:
        yield cluster


@pytest.fixture
def runs(name):
    return load(RELEASE / f"{name}.expected.json.xz")["finished"]


def read(cluster, node, job, **more):
    step = get(f"/v1/boards/{job['board']}/jobs/{job['uuid']}/stored", **more)
    return Conversation(cluster, cluster.nodes[node]["http_port"]).perform(step)


def start(cluster):
    """Reads can be unavailable until the nodes have compared their archives and filled their gaps."""
    cluster.start()
    wait_for(lambda: "yet to compare" not in cluster.run(["check", "archive"]).stdout, "a plan of the archive")
    wait_for(lambda: cluster.run(["check", "lag"]).returncode == 0, "the gaps to be filled")


def test_the_stored_nodes_have_different_gaps(name, cluster, runs):
    assert [holders(cluster, run["consumed"]) for run in runs] == [run["nodes"] for run in runs]
    assert {tuple(run["nodes"]) for run in runs} == HOLDERS[name]


def test_every_node_finds_the_jobs_that_any_node_has(cluster, runs):
    start(cluster)
    for run in (run for run in runs if run["fate"] == "kept" and run["nodes"]):
        for node in cluster.nodes:
            # A peer that is slow to answer makes the read unavailable.
            (answer,) = read(cluster, node, run["job"], until="COMPLETE")["out"]
            assert list(differences(run["job"], answer)) == [], f"node {node}"


def test_no_node_serves_a_purged_job_that_is_still_in_its_files(cluster, runs):
    purged = [run for run in runs if run["fate"] == "purged"]
    assert {node for run in purged for node in run["nodes"]} == set(cluster.nodes)
    start(cluster)
    served = [(node, run) for run in purged for node in cluster.nodes if read(cluster, node, run["job"])["exit"] != 404]
    assert served == []
