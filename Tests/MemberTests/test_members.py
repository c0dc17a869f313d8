"""Rehearses the runbooks in Docs/Members.md, and what can go wrong in them."""

import shutil
import socket
import unittest
from concurrent.futures import ThreadPoolExecutor

import pytest
from Harness import flows
from Harness.cluster import contents
from Harness.members import Changing
from jobboard import Client
from jobboard._nodes import TIMEOUT, wait_for


class Growing(unittest.TestCase):
    @pytest.mark.long
    @pytest.mark.proof
    def test_from_one_node_to_three_and_back_to_another_one(self):
        with Changing(1, snapshot_bytes=1 << 16) as cluster:
            cluster.start().fill()
            flows.fill(cluster)
            jobs, flow = cluster.jobs(), flows.state(cluster)
            # Knows only node 1, and must learn the others before that is gone.
            cluster.begin("work", "--board", "later", "--who", "early", "--just-consume", "--record", "done")
            cluster.prepare(2, 3)
            self.assertEqual(cluster.roles(), {1: "leader", 2: "outside", 3: "outside"})
            self.assertEqual(cluster.get(2, "/readyz")[0], 503)
            self.assertRegex(cluster.get(2, "/metrics")[1], r"\njobboard_is_voter\S* 0\n")
            cluster.refuse(2, "1, 3, 5 or 7 voters", "members", "add", 2, "--yes")
            self.assertIn("would add nodes 2, 3", cluster.succeed("members", "add", 2, 3, "--dry-run").stderr)
            self.assertEqual(cluster.roles()[2], "outside")
            for _ in range(2):
                self.assertEqual(cluster.change("add", 2, 3), [1, 2, 3])
            cluster.await_agreement()
            addresses = [f"127.0.0.1:{node['http_port']}" for node in cluster.nodes.values()]
            wait_for(lambda: cluster.http_addresses(1) == addresses, "the console's list of nodes")

            cluster.kill(1)
            cluster.succeed("post", "job", "--board", "later")
            wait_for(lambda: (cluster.folder / "done").read_text(), "the worker")
            wait_for(lambda: cluster.run(["members", "remove", 2, 3, "--dry-run"]).returncode, "node 1 to be missed")
            cluster.refuse(4, "node 1 does not answer", "members", "remove", 2, 3, "--yes")
            self.assertEqual(cluster.change("remove", 1, 2), [3])
            cluster.forget(2)

            before = contents(cluster.folder / "n1").keys()
            cluster.launch(1)
            cluster.forget(1)
            self.assertLessEqual(before, contents(cluster.folder / "n1").keys())
            cluster.stop(3)
            cluster.start(3)
            self.assertEqual([job for job in cluster.jobs() if job["board"] != "later"], jobs)
            self.assertEqual(flows.state(cluster), flow)

    @pytest.mark.long
    def test_removed_nodes_exit_cleanly_while_http_clients_connect(self):
        def connect(port):
            try:
                while True:
                    socket.create_connection(("127.0.0.1", port)).close()
            except ConnectionError:
                pass

        with ThreadPoolExecutor() as pool, Changing(3) as cluster:
            cluster.start()
            for node in (2, 3):
                pool.submit(connect, cluster.nodes[node]["http_port"])
            cluster.change("remove", 2, 3)
            cluster.forget(2, 3)

    def test_growing_with_tls(self):
        with Changing(1) as cluster:
            cluster.secure()
            for name, role in (("ops", "admin"), ("viewer", "read")):
                cluster.add_token(name, "--roles", role)
            cluster.environment |= {"JOBBOARD_TLS_CA": "pki/ca.pem", "JOBBOARD_TOKEN_FILE": "ops.token"}
            cluster.start().list_nodes(2, 3)
            cluster.write_file()
            for node in (2, 3):
                cluster.succeed("certs", "node", "--dir", "pki", "--config", "cluster.json", "--node", node)
                cluster.launch(node)
                wait_for(lambda node=node: "whether this node is a member" in cluster.log(node), "the new node")
            cluster.refuse(6, "forbidden", "members", "add", 2, 3, "--yes", "--token-file", "viewer.token")
            self.assertEqual(cluster.change("add", 2, 3), [1, 2, 3])
            cluster.await_agreement()

    @pytest.mark.long
    def test_a_node_that_is_not_listed_yet_does_not_blame_a_valid_token(self):
        with Changing(1) as cluster, ThreadPoolExecutor(1) as pool:
            cluster.secure()
            cluster.add_token("ops", "--roles", "admin")
            cluster.environment |= {"JOBBOARD_TLS_CA": "pki/ca.pem", "JOBBOARD_TOKEN_FILE": "ops.token"}
            cluster.start().list_nodes(2, 3)
            cluster.write_file(hangup=[])
            cluster.succeed("certs", "node", "--dir", "pki", "--config", "cluster.json", "--node", 2)
            cluster.launch(2)
            files = {"tls_ca": cluster.folder / "pki/ca.pem", "token_file": cluster.folder / "ops.token"}
            with Client(f"127.0.0.1:{cluster.nodes[2]['http_port']}", timeout=TIMEOUT, **files) as client:
                post = pool.submit(client.post, "resize")
                wait_for(lambda: post.done() or "it is node 2" in cluster.log(1), "node 1 to refuse the gateway")
                cluster.write_file(hangup=[1])
                self.assertEqual(post.result().name, "resize")

    @pytest.mark.long
    def test_bootstrap_on_new_nodes_founds_no_second_cluster_unnoticed(self):
        with Changing(1) as cluster:
            cluster.start().list_nodes(2, 3)
            cluster.write_file(hangup=[])
            # Only while they can't ask node 1.
            cluster.stop(1)
            for node in (2, 3):
                cluster.launch(node, "--bootstrap")
            cluster.start(2, 3).start(1)
            wait_for(lambda: "two_clusters" in cluster.run(["status"]).stderr, "the second cluster")
            self.assertEqual(cluster.run(["check", "lag"]).returncode, 2)
            for node in (2, 3):
                cluster.kill(node)
                shutil.rmtree(cluster.folder / f"n{node}")
            for node in (2, 3):
                cluster.launch(node, "--bootstrap")
                wait_for(lambda node=node: "whether this node is a member" in cluster.log(node), "the new node")
                self.assertIn("ignoring --bootstrap", cluster.log(node))
            self.assertIn("1 of 1 nodes serve", cluster.succeed("check", "lag").stdout)
            self.assertEqual(cluster.change("add", 2, 3), [1, 2, 3])

            cluster.kill(3)
            del cluster.nodes[3]
            cluster.write_file(hangup=[])
            cluster.stop(1)
            cluster.start()
            done = cluster.run(["check", "lag"])
            self.assertEqual(done.returncode, 1)
            self.assertIn("the cluster file of node 1 lacks member node 3", done.stdout)

    @pytest.mark.long
    def test_a_new_cluster_needs_an_odd_number_of_nodes(self):
        with Changing(2) as cluster:
            cluster.launch(1)
            done = cluster.run([*cluster.serve_arguments(2), "--bootstrap"])
            self.assertEqual(done.returncode, 2)
            self.assertIn("a new cluster must have 1, 3, 5 or 7 nodes", done.stderr)
            cluster.launch(2)
            ended = wait_for(lambda: [node for node in (1, 2) if cluster.running[node].poll() == 2], "a node to end")
            self.assertIn("a new cluster must have 1, 3, 5 or 7 nodes", cluster.log(ended[0]))
            cluster.kill()
            cluster.list_nodes(3)
            cluster.write_file()
            cluster.start()


class Replacing(unittest.TestCase):
    @pytest.mark.long
    def test_replacing_a_dead_node_and_the_leader_and_losing_a_disk(self):
        with Changing(3) as cluster:
            cluster.start().fill()
            jobs = cluster.jobs()
            leader = cluster.leader()
            dead, stays = (node for node in cluster.nodes if node != leader)
            cluster.kill(dead)
            cluster.refuse(4, "not in the cluster file", "members", "replace", dead, 4, "--yes")
            cluster.prepare(4, hangup=[leader])
            cluster.refuse(4, f"node {stays} is not connected to node 4", "members", "replace", dead, 4, "--yes")
            cluster.hangup(stays, "reloaded the nodes")
            wrong = cluster.succeed("members", "replace", stays, 4, "--dry-run")
            self.assertIn(f"no contact with node {dead}", wrong.stderr)
            self.assertEqual(cluster.change("replace", dead, 4), sorted([leader, stays, 4]))
            cluster.refuse(2, "ids can't be reused", "members", "replace", 4, dead, "--yes")
            cluster.forget(dead)

            cluster.prepare(5)
            self.assertEqual(cluster.change("replace", leader, 5), [stays, 4, 5])
            cluster.forget(leader)
            for node in (4, stays):
                cluster.kill(node)
                shutil.rmtree(cluster.folder / f"n{node}")
                cluster.start(node)
                cluster.await_agreement()
            self.assertNotIn("was added", cluster.log(4).partition("was added")[2])
            cluster.kill(5)
            (cluster.folder / "n5/superblock").unlink()
            cluster.start(5)
            self.assertEqual(cluster.jobs(), jobs)

            cluster.succeed("backup", "create", "all.backup")
            with Changing(1) as restored:
                restored.restore(cluster.folder / "all.backup")
                self.assertEqual(restored.start().roles(), {1: "leader"})

    @pytest.mark.long
    def test_an_emptied_node_rejoins_although_its_file_gains_a_node_meanwhile(self):
        with Changing(3) as cluster:
            cluster.start()
            cluster.post(3)
            jobs = cluster.jobs()
            cluster.kill()
            shutil.rmtree(cluster.folder / "n3")
            cluster.launch(3)
            wait_for(lambda: cluster.log(3).count("asking all other nodes") == 2, "node 3 to ask its peers again")
            # With the new file, both empty nodes take nodes 1 to 4 for the founders.
            cluster.list_nodes(4)
            cluster.write_file()
            cluster.launch(4)
            cluster.start(1, 2, 3)
            wait_for(lambda: "whether this node is a member" in cluster.log(4), "node 4 to wait")
            self.assertEqual(cluster.change("replace", 1, 4), [2, 3, 4])
            cluster.forget(1)
            cluster.await_agreement()
            self.assertEqual(cluster.jobs(), jobs)


def fill_memory(cluster):
    """For a limit of 64 MiB. Larger details would not stay in memory."""
    for _ in range(50):
        cluster.post(1000, details=lambda _: "x" * 950)


class Waiting(unittest.TestCase):
    @pytest.mark.long
    @pytest.mark.proof
    def test_a_node_with_the_same_limit_joins_while_the_memory_is_full(self):
        with Changing(1) as cluster:
            cluster.start()
            fill_memory(cluster)
            cluster.kill()
            cluster.settings["memory_bytes"] = 64 << 20
            cluster.write_file()
            cluster.start()
            self.assertIn("MEMORY CRITICAL", cluster.run(["check", "memory"]).stdout)
            cluster.prepare(2, 3)
            self.assertEqual(cluster.change("add", 2, 3), [1, 2, 3])

    @pytest.mark.long
    @pytest.mark.proof
    def test_a_change_outlives_its_command_and_can_be_cancelled(self):
        with Changing(1) as cluster:
            cluster.start()
            fill_memory(cluster)
            # The new nodes start with this limit, which is too low for the jobs.
            cluster.settings["memory_bytes"] = 64 << 20
            cluster.prepare(2, 3)
            command = cluster.begin("members", "add", 2, 3, "--yes")
            wait_for(lambda: (cluster.members()["waits_for"] or "").count("too little memory") == 2, "the change to wait")
            command.kill()
            self.assertEqual(cluster.roles(), {1: "leader", 2: "learner", 3: "learner"})
            self.assertEqual(cluster.get(2, "/readyz")[0], 503)
            self.assertIn("changing the voters to nodes 1, 2, 3", cluster.succeed("status", "-o", "table").stdout)
            cluster.post(1)
            cluster.refuse(4, "is in progress", "members", "remove", 1, 2, "--yes")
            self.assertEqual(cluster.change("cancel"), [1])
            cluster.forget(2, 3)

            cluster.prepare(4, 5)
            command = cluster.begin("members", "add", 4, 5, "--yes")
            wait_for(lambda: (cluster.members()["waits_for"] or "").count("too little memory") == 2, "the learners")
            command.kill()
            cluster.kill()
            del cluster.settings["memory_bytes"]
            cluster.write_file()
            cluster.start()
            wait_for(lambda: cluster.members()["phase"] == "stable", "the change to end")
            self.assertEqual(cluster.roles().keys(), {1, 4, 5})
