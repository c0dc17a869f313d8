"""Nodes get new addresses, and some of the others aren't told."""

import os
import shutil
import subprocess
from contextlib import ExitStack

import pytest
from Harness.members import Changing
from jobboard._nodes import wait_for

pytestmark = pytest.mark.long
CHECK = ("check", "quorum", "--config", "cluster.json", "--node")


def move(cluster, node, told):
    cluster.stop(node)
    cluster.list_nodes(node)
    cluster.write_file(hangup=told)
    cluster.start(node)


def await_status(cluster, status, text, *arguments):
    """Waits until a command ends like this while node 1 leads. A refusal must never be preceded by a success."""

    def has_ended_so():
        if cluster.run(["transfer-leader", 1]).returncode:
            return False
        done = cluster.run(arguments)
        assert done.returncode or not status, done
        return done.returncode == status and text in done.stdout + done.stderr

    wait_for(has_ended_so, text)


def test_the_leader_must_stay_while_its_followers_cannot_hear_each_other():
    link = "node 2 can't reach node 3"
    with Changing(3) as cluster:
        await_status(cluster.start(), 0, "2 of 3 voters would serve", *CHECK, 1)
        move(cluster, 3, told=[1])
        await_status(cluster, 2, link, *CHECK, 1)
        await_status(cluster, 0, "2 of 3 voters would serve", *CHECK, 2)
        await_status(cluster, 0, link, "status", "-o", "table")
        await_status(cluster, 0, link, "check", "lag")
        cluster.hangup(2, "reloaded the nodes")
        await_status(cluster, 0, "2 of 3 voters would serve", *CHECK, 1)
        cluster.stop(1)
        wait_for(lambda: cluster.run(["post", "work"]).returncode == 0, "a post without node 1")


def test_the_leadership_stays_with_the_only_node_that_hears_a_majority():
    # On a busy machine, five nodes would keep electing with the default timeout.
    with Changing(5, election_timeout_ms=2000) as cluster:
        await_status(cluster.start(), 0, "4 of 5 voters would serve", *CHECK, 1)
        move(cluster, 3, told=[1])
        move(cluster, 4, told=[1])
        await_status(cluster, 2, "node 3 can't reach node 4", *CHECK, 1)
        await_status(cluster, 0, "4 of 5 voters would serve", *CHECK, 5)
        await_status(cluster, 5, "node 4 is not connected to a majority", "transfer-leader", 4, "--timeout", "3s")
        await_status(cluster, 4, "node 2 can't reach node 3", "members", "remove", 1, 5, "--yes")
        cluster.hangup(2, "reloaded the nodes")
        wait_for(lambda: cluster.run(["members", "remove", 1, 5, "--yes"]).returncode == 0, "the removal")
        wait_for(lambda: cluster.run(["post", "work"]).returncode == 0, "a post without node 1")


def test_a_transfer_names_the_broken_link_between_the_leader_and_the_node():
    with Changing(3) as cluster:
        await_status(cluster.start(), 0, "2 of 3 voters would serve", *CHECK, 1)
        move(cluster, 3, told=[1])
        wait_for(lambda: cluster.run(["transfer-leader", 1]).returncode == 0, "node 1 to lead")
        wait_for(lambda: cluster.run(["transfer-leader", 2]).returncode == 0, "node 2 to lead")
        done = cluster.run(["transfer-leader", 3, "--timeout", "3s"])
        assert done.returncode == 5 and "node 2 can't reach node 3" in done.stderr, done


@pytest.mark.skipif(os.geteuid() != 0, reason="mounting needs root")
def test_three_healthy_nodes_take_over_from_a_leader_whose_majority_has_a_full_disk():
    with Changing(5, election_timeout_ms=2000) as cluster, ExitStack() as mounts:
        folder = cluster.folder / "n2"
        folder.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "none", folder], check=True)
        mounts.callback(subprocess.run, ["umount", folder], check=True)
        mounts.callback(cluster.kill)
        await_status(cluster.start(), 0, "4 of 5 voters would serve", *CHECK, 1)
        with (folder / "ballast").open("wb") as ballast:
            os.posix_fallocate(ballast.fileno(), 0, shutil.disk_usage(folder).free)

        def fill_log():
            cluster.succeed("post", "work", "--details", "-", stdin=f'{{"data": "{os.urandom(500_000).hex()}"}}')
            return cluster.statuses()[2]["headroom"] in ("reserve", "exhausted")

        wait_for(fill_log, "node 2 to run short")
        cluster.kill(4, 5)
        cluster.list_nodes(4, 5)
        cluster.write_file(hangup=[2, 3])
        cluster.start(4, 5)
        wait_for(lambda: cluster.statuses()[3]["role"] == "leader", "node 3 to take over")
        wait_for(lambda: cluster.run(["post", "work"]).returncode == 0, "a post")
        cluster.succeed("claim", "--next", "--who", "w")
