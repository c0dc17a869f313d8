"""Followers whose real disks are full keep the large details that they have acknowledged."""

import shutil

import pytest
from backlog_proof import JOBS, drain
from burst_proof import Jobs, end
from disks import MIB, SmallDisks, claim_filler, grow_log, needs_root, refusal, try_post
from jobboard._nodes import wait_for
from results_proof import job_id

pytestmark = [pytest.mark.long, needs_root]


def small_followers(snapshot_bytes=8 * MIB):
    return SmallDisks(3, small=[2, 3], snapshot_bytes=snapshot_bytes)


def leave_free(cluster, nodes, free):
    for node in nodes:
        cluster.fill_disk(node, leaving=free)
    wait_for(lambda: all(cluster.statuses()[node]["headroom"] != "ample" for node in nodes), "the nodes to notice")


def post(cluster, number):
    """Returns whether the cluster has room for the job."""
    status, answer = try_post(cluster, JOBS, number)
    assert status in (201, 507), answer
    return status == 201


def unserved(cluster, count):
    return [number for number in range(count) if cluster.call(f"jobs/{job_id(number)}").get("details") != JOBS.details(number)]


@pytest.mark.parametrize("snapshot_bytes", [8 * MIB, 64 * MIB])
def test_jobs_that_one_full_follower_has_acknowledged_outlast_the_disk_of_the_leader(snapshot_bytes):
    with small_followers(snapshot_bytes) as cluster:
        filler = claim_filler(cluster.start_led_by(1))
        leave_free(cluster, [2, 3], 3 * MIB)
        cluster.kill(3)
        count = next((number for number in range(60) if not post(cluster, number)), 60)
        assert count >= 25
        posted = cluster.statuses()[1]["commit"]
        grow_log(cluster, filler, 30)
        cluster.launch(3)
        wait_for(lambda: all(cluster.statuses()[node]["snapshot_index"] > posted for node in (2, 3)), "later snapshots")
        # No copy may survive in memory.
        cluster.kill()
        shutil.rmtree(cluster.folder / "n1")
        cluster.launch(2)
        cluster.launch(3)
        cluster.launch(1, "--rejoin")
        assert unserved(cluster.start(), count) == []
        assert sorted(drain(cluster, JOBS)) == list(range(count))


def test_posts_are_refused_before_they_outgrow_a_full_follower_and_return_after_a_drain():
    with small_followers() as cluster:
        filler = claim_filler(cluster.start_led_by(1))
        leave_free(cluster, [2, 3], 3 * MIB)
        cluster.kill(3)
        # Until then, the leader counts on that node's room.
        wait_for(lambda: "a node is sick" in cluster.log(1), "the leader to notice")
        count = next(number for number in range(1000) if not post(cluster, number))
        assert count >= 25
        grow_log(cluster, filler, 30)
        # The other follower can't store what it fetches, and the check says so.
        cluster.start(3)
        wait_for(lambda: "node 3 lacks the details" in cluster.run(["check", "details"]).stdout, "a warning")
        assert sorted(drain(cluster, JOBS)) == list(range(count))
        wait_for(lambda: post(cluster, count), "a post")
        wait_for(lambda: cluster.run(["check", "details"]).returncode == 0, "the end of the warning")


@pytest.mark.parametrize("spare_mebibytes", [None, 40], ids=["the leader has plenty", "the leader has a little more"])
def test_results_are_refused_before_they_outgrow_full_followers_and_posts_return_after_a_purge(spare_mebibytes):
    results = Jobs("default", 500_000, 500_000, "result")
    with SmallDisks(3, 400) as cluster:
        endings = JOBS.begin(cluster.start_led_by(1), range(150))
        leave_free(cluster, [2, 3], 0)
        if spare_mebibytes:
            cluster.fill_disk(1, leaving=spare_mebibytes * MIB)

        def is_consumed(ending):
            """The gateway repeats a refused call for some seconds, in which snapshots may make room."""
            body = {"who": "w", "fence": ending["fence"], "result": results.details(len(consumed))}
            status, answer = cluster.request(1, f"/v1/boards/default/jobs/{ending['uuid']}/consume", body)
            assert status == 200 or "too few disks have room for this result" in answer["error"]["message"], answer
            return status == 200

        consumed = []
        while is_consumed(endings[0]):
            consumed.append(endings.pop(0)["uuid"])
        assert consumed
        # They can still release their logs.
        wait_for(lambda: all(len(cluster.files(node, "segment-*")) <= 2 for node in (2, 3)), "snapshots of the followers")
        for number, job in enumerate(consumed):
            assert cluster.call(f"jobs/{job}")["result"] == results.details(number)
        cluster.succeed("bulk", "purge", "state=complete", "--yes")
        end(cluster, endings)
        cluster.succeed("bulk", "purge", "state=complete", "--yes")
        wait_for(lambda: not refusal(cluster, JOBS, 1000), "a post")
        wait_for(lambda: all(cluster.taken(node, "details-*") <= 4 * MIB for node in cluster.nodes), "the space of ended jobs")
