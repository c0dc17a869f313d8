"""Two clusters of one name are never taken for one: the wrong side stops, and its jobs can be recovered."""

import json
import re
from concurrent.futures import ThreadPoolExecutor

import pytest
from Harness.cluster import contents
from Harness.machines import Machines
from jobboard._nodes import wait_for

pytestmark = pytest.mark.long


@pytest.fixture
def one():
    with Machines(1) as cluster:
        yield cluster.start()


@pytest.fixture
def three():
    with Machines(3) as cluster:
        yield cluster.start()


def lead_alone(cluster, folder=None, **settings):
    """Stops all nodes, and starts node 1 with its first file on this folder or an empty one. Returns a job that it has taken."""
    cluster.kill()
    cluster.put_back(1, folder) if folder else cluster.move_away(1)
    cluster.launch(1, *cluster.file_of(1, **settings))
    return cluster.post_through(1)


def await_alert(cluster, *nodes):
    """These nodes report a rival, and no node has stopped."""
    wait_for(lambda: cluster.check() or all(map(cluster.has_rivals, nodes)), f"nodes {nodes} to report rivals")


def await_two_leaders(cluster, *options):
    def is_reported():
        done = cluster.run(["status", *options])
        return done.returncode == 5 and "two_clusters" in done.stderr

    wait_for(is_reported, "status to report two clusters")


def keeps_serving(cluster, *nodes):
    posted = {cluster.post_through(node) for node in nodes for _ in range(10)}
    assert posted <= cluster.jobs_through(nodes[0]).keys()
    cluster.check()


def test_an_emptied_first_node_stops_until_it_is_resumed_and_no_gateway_uses_it(one):
    one.grow(2, 3)
    stranded = lead_alone(one)
    line = one.start(2, 3).await_stop(1)
    assert "jobboard resume-node" in line

    one.kill()
    before, alone = contents(one.folder / "n1"), one.file_of(1)
    one.launch(1, *alone)
    assert "jobboard backup --data" in one.await_stop(1)
    assert "WRONG" in one.run([*one.serve_arguments(1), *alone, "--check"]).stdout
    assert contents(one.folder / "n1") == before

    one.succeed("resume-node", re.search(r"jobboard resume-node ([\w./-]*\w)", line)[1])
    one.launch(1, *alone)
    await_alert(one.start(1).start(2, 3), 1, 2, 3)
    keeps_serving(one, 2, 3)
    assert one.jobs_through(1).keys() == {stranded}
    assert json.loads(one.call(2, "/v1/cluster"))["rivals"] == [1]
    await_two_leaders(one)


@pytest.mark.parametrize("disk", ["emptied", "copied just before growing"])
def test_the_jobs_of_a_false_sole_voter_outlive_the_correction_of_its_file(one, disk):
    jobs = {one.post_through(1)}
    one.prepare(2, 3)
    copy = None if disk == "emptied" else one.copy_folder(1)
    one.insist("members", "add", 2, 3, "--yes")
    jobs |= {one.start().post_through(2), lead_alone(one, copy)}
    one.kill(1)
    one.start(2, 3).launch(1)
    one.follow_steps(one.await_stop(1))
    one.move_away(1)
    assert one.start().jobs_through(1).keys() == jobs


def test_an_old_copy_of_one_of_three_voters_is_set_aside_and_repaired(three):
    early = three.post_through(1)
    wait_for(lambda: early in (three.call(1, "/v1/boards/default/jobs?fresh=false") or ""), "node 1 to have the job")
    copy = three.copy_folder(1)
    three.kill(1)
    late = three.start().post_through(1)
    three.succeed("trash", early, "--yes")
    three.succeed("purge", early, "--yes")
    three.put_back(1, copy)
    (line,) = (line for line in three.start().log(1).splitlines() if "set-aside-" in line)
    assert three.jobs_through(1).keys() == {late}
    three.follow_steps(line)
    assert three.jobs_through(1).keys() == {early, late}


def test_old_nodes_that_return_after_a_restore_stop(three):
    jobs = {three.post_through(1)}
    three.succeed("backup", "jobs.backup")
    jobs.add(three.post_through(1))
    three.await_agreement()
    three.kill()
    three.move_away(1)
    del three.nodes[2], three.nodes[3]
    three.list_nodes(4, 5)
    three.write_file()
    three.restore("jobs.backup")
    three.start()
    old = three.file_of(1, 2, 3)
    for node in (2, 3):
        three.launch(node, *old)
    lines = [three.await_stop(node) for node in (2, 3)]
    assert "start node 1 with an empty" not in three.log(2) + three.log(3)
    three.follow_steps(lines[0])
    assert three.jobs_through(4).keys() == jobs

    for node in (2, 3):
        three.succeed("resume-node", f"n{node}")
        three.launch(node, *old)
    await_alert(three, 2, 3)
    await_two_leaders(three, *old)
    keeps_serving(three, 2, 3)


def test_commands_with_the_addresses_of_two_clusters_use_one(one):
    with Machines(1) as other, ThreadPoolExecutor(2) as pool:
        both = {"JOBBOARD_NODES": f"{one.addresses},{other.start().addresses}"}
        for done in pool.map(lambda _: one.succeed("post", "job", variables=both), range(20)):
            assert re.search(f"warning: .*{other.addresses}.* belongs to another cluster", done.stderr), done
        assert (len(one.jobs_through(1)), len(other.jobs_through(1))) == (20, 0)


def test_a_generation_of_one_voter_only_raises_the_alert(three):
    three.succeed("backup", "jobs.backup")
    three.move_away(1)
    alone = three.file_of(1)
    three.succeed(*three.restoring("jobs.backup", 1, *alone))
    three.launch(1, *alone)
    job = three.post_through(1)
    await_alert(three, 1, 2, 3)
    await_two_leaders(three)
    keeps_serving(three, 2, 3)
    assert three.jobs_through(1).keys() == {job}


def test_the_folder_of_a_rehearsed_restore_at_the_address_of_a_voter_stops_nothing(three):
    three.succeed("backup", "jobs.backup")
    with Machines(3) as rehearsal:
        rehearsal.restore(three.folder / "jobs.backup")
        rehearsal.start().post_through(1)
        three.put_back(1, rehearsal.move_away(1))
    three.launch(1)
    await_alert(three, 2, 3)
    keeps_serving(three, 2, 3)


def test_a_stray_node_of_a_younger_cluster_does_not_stop_a_sole_voter(one):
    with Machines(3) as younger:
        younger.start().post_through(2)
        one.put_back(2, younger.move_away(2))
    one.list_nodes(2, 3)
    one.launch(2, *one.file_of(1, 2, 3))
    await_alert(one, 1)
    keeps_serving(one, 1)


def test_peers_with_another_secret_stop_nothing(one):
    lead_alone(one.grow(2, 3), secret="another secret, of at least 32 characters")
    one.start(2, 3)
    wait_for(lambda: "secret" in one.log(1), "node 1 to refuse the others")
    keeps_serving(one, 2, 3)
    keeps_serving(one, 1)
    assert not one.has_rivals(1)


def test_a_file_that_lacks_voters_or_that_the_peers_do_not_share_is_reported(three):
    def check(node, *listed):
        done = three.run([*three.serve_arguments(node), *three.file_of(*listed), "--check"])
        assert (done.returncode != 0) == ("WRONG" in done.stdout), done
        return done.returncode == 0

    assert check(1, 1, 2, 3)
    assert not check(1, 1)
    three.list_nodes(4)
    assert not check(4, 1, 2, 3, 4)

    addresses = three.http_addresses(1)
    three.nodes = {1: three.nodes[1]}
    three.write_file(hangup=[])
    three.hangup(1, "lacks")
    assert three.http_addresses(1) == addresses
    keeps_serving(three, 1)
