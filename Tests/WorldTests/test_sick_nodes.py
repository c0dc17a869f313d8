"""Every tool says the same of a node whose disk hangs, even in an idle cluster."""

import http.client
import json
from contextlib import closing

import pytest
from Harness.cluster import Cluster, program
from Harness.surroundings import disk_fault, faulty_disks
from jobboard._nodes import TIMEOUT, is_ready, wait_for


def get(cluster, node, path):
    with closing(http.client.HTTPConnection("127.0.0.1", cluster.nodes[node]["http_port"], timeout=TIMEOUT)) as connection:
        connection.request("GET", path)
        response = connection.getresponse()
        return response, response.read().decode()


def status(cluster, node):
    return json.loads(get(cluster, node, "/v1/cluster")[1])


def quorum(cluster, node):
    return cluster.run(["check", "quorum", "--config", "cluster.json", "--node", node])


@pytest.mark.long
@pytest.mark.parametrize("is_leader", [False, True])
def test_a_node_with_a_hung_disk_is_named_and_avoided(is_leader):
    # A quick disk is synced by the event loop, which would then hang with it and answer nothing.
    with Cluster(program(), 3) as cluster, faulty_disks(cluster), disk_fault(cluster, "slow", cluster.nodes):
        cluster.start()
        leader = wait_for(lambda: status(cluster, 1)["leader"], "a leader")
        sick = leader if is_leader else leader % 3 + 1
        healthy = [node for node in cluster.nodes if node != sick]
        text = f"node {sick} is sick: its disk hangs"
        with disk_fault(cluster, "hung", [sick]):
            wait_for(lambda: text in cluster.run(["status", "-o", "table"]).stdout, "status to name it")
            wait_for(lambda: "FAILED sickness (hung_disk)" in get(cluster, sick, "/readyz?verbose=1")[1], "it to be unready")
            wait_for(lambda: all(is_ready(cluster.nodes[node]["http_port"]) for node in healthy), "the others to serve")
            wait_for(lambda: get(cluster, sick, "/v1/version")[0].getheader("Jobboard-Sick") == "hung_disk", "the header")
            assert get(cluster, sick, "/v1/version")[0].getheader("Connection") == "close"
            assert get(cluster, healthy[0], "/v1/version")[0].getheader("Jobboard-Sick") is None
            assert f'peer="{sick}",reason="hung_disk"}} 1' in get(cluster, sick, "/metrics")[1]
            wait_for(lambda: all(status(cluster, node)["leader"] in healthy for node in healthy), "a healthy leader")
            wait_for(lambda: quorum(cluster, sick).returncode == 0, "a majority without it")
            refusal = quorum(cluster, healthy[0])
            assert refusal.returncode == 2 and text in refusal.stdout
            lag = cluster.run(["check", "lag", "--nodes", cluster.addresses])
            assert lag.returncode == 1 and text in lag.stdout
            cluster.succeed("post", "work", "--nodes", cluster.addresses)
        wait_for(lambda: quorum(cluster, healthy[0]).returncode == 0, "it to count again")
        wait_for(lambda: is_ready(cluster.nodes[sick]["http_port"]), "it to be ready again")
