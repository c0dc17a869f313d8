"""Operates a cluster of which only one address can be reached, as from outside Kubernetes."""

import pytest
from Harness.members import Changing
from Harness.surroundings import only_through
from jobboard._nodes import TIMEOUT, wait_for

pytestmark = pytest.mark.long


@pytest.mark.parametrize("through", ["leader", "follower"])
def test_status_checks_backups_and_changes_of_members(through):
    with Changing(3) as cluster:
        cluster.start().post(1)
        leader = cluster.leader()
        door = next(node for node in cluster.nodes if (node == leader) == (through == "leader"))
        other = next(node for node in cluster.nodes if node not in (leader, door))
        cluster.prepare(4)
        with only_through(cluster, door):
            wait_for(lambda: cluster.run(["check", "lag"]).returncode == 0, "check lag")
            assert "not reachable from here" in cluster.succeed("status", "-o", "table").stdout
            assert "already has format" in cluster.succeed("upgrade", "finalize", "--yes").stdout
            cluster.succeed("backup", "jobs")
            assert cluster.change("replace", other, 4) == sorted({1, 2, 3, 4} - {other})
            cluster.kill(4)
            wait_for(lambda: "node 4: unreachable" in cluster.run(["check", "lag"]).stdout, "the dead node")
            cluster.kill(*(cluster.running.keys() - {door}))
            assert cluster.run(["status"]).returncode == 5


def test_adding_waits_for_the_cluster_file_and_for_the_new_nodes():
    with Changing(3) as cluster:
        leader = cluster.start().leader()
        with only_through(cluster, next(node for node in cluster.nodes if node != leader)):
            adding = cluster.begin("members", "add", 4, 5, "--yes")
            bounded = cluster.run(["members", "replace", 3, 4, "--yes", "--timeout", "5s"])
        assert bounded.returncode == 4 and "not in the cluster file" in bounded.stderr, bounded
        assert "waiting for nodes 4, 5: node 4 is not in the cluster file" in adding.stderr.readline()
        cluster.list_nodes(4, 5)
        cluster.write_file()
        cluster.launch(4)
        assert any("node 5 is not connected" in line for line in adding.stderr)
        cluster.launch(5)
        assert adding.wait(TIMEOUT) == 0, adding.stderr.read()
        cluster.start()
