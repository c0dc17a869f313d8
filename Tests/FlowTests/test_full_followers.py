"""Followers whose real disks are full keep the large details that they have acknowledged."""

import os
import shutil
import subprocess
from contextlib import ExitStack, contextmanager

import pytest
from backlog_proof import JOBS, drain
from burst_proof import transfer
from flow import Flowing
from jobboard._nodes import wait_for
from results_proof import job_id

pytestmark = [pytest.mark.long, pytest.mark.skipif(os.geteuid() != 0, reason="mounting needs root")]

MIB = 1 << 20


@contextmanager
def small_followers(snapshot_bytes=8 * MIB):
    with Flowing(3, snapshot_bytes=snapshot_bytes) as cluster, ExitStack() as mounts:
        for node in (2, 3):
            folder = cluster.folder / f"n{node}"
            folder.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "none", folder], check=True)
            mounts.callback(subprocess.run, ["umount", folder], check=True)
        mounts.callback(cluster.kill)
        transfer(cluster.start(), 1)
        cluster.position()
        wait_for(lambda: all(len(list(cluster.folder.glob(f"n{node}/spare-*"))) == 2 for node in (2, 3)), "spare segments")
        yield cluster


def leave_free(cluster, nodes, free):
    for node in nodes:
        folder = cluster.folder / f"n{node}"
        with (folder / "ballast").open("wb") as ballast:
            os.posix_fallocate(ballast.fileno(), 0, shutil.disk_usage(folder).free - free)
    wait_for(lambda: all(cluster.statuses()[node]["headroom"] != "ample" for node in nodes), "the nodes to notice")


def post(cluster, number):
    """Returns whether the cluster has room for the job."""
    job = {"uuid": job_id(number), "name": "job", "details": JOBS.details(number)}
    status, answer = cluster.request(1, "/v1/boards/default/jobs", job)
    assert status in (201, 507), answer
    return status == 201


def claim_filler(cluster):
    cluster.call("jobs", {"name": "filler"}, "filler")
    return cluster.call("claim", {"who": "w", "lease_ms": 3_600_000}, "filler")["jobs"][0]


def grow_log(cluster, filler, mebibytes):
    """With checkpoints, which a full cluster takes too. It refuses them for a moment if they outrun its snapshots."""

    def extend():
        body = {"who": "w", "fence": filler["fence"], "lease_ms": 3_600_000, "checkpoint": os.urandom(26_500).hex()}
        status, answer = cluster.request(1, f"/v1/boards/filler/jobs/{filler['uuid']}/extend", body)
        assert status in (200, 429, 503, 504, 507), answer
        return status == 200

    for _ in range(20 * mebibytes):
        wait_for(extend, "a checkpoint")


def unserved(cluster, count):
    return [number for number in range(count) if cluster.call(f"jobs/{job_id(number)}").get("details") != JOBS.details(number)]


@pytest.mark.parametrize("snapshot_bytes", [8 * MIB, 64 * MIB])
def test_jobs_that_one_full_follower_has_acknowledged_outlast_the_disk_of_the_leader(snapshot_bytes):
    with small_followers(snapshot_bytes) as cluster:
        filler = claim_filler(cluster)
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
        filler = claim_filler(cluster)
        leave_free(cluster, [2, 3], 3 * MIB)
        cluster.kill(3)
        # Until then, the leader counts on that node's room.
        wait_for(lambda: "a node is sick" in cluster.log(1), "the leader to notice")
        count = next(number for number in range(1000) if not post(cluster, number))
        assert count >= 25
        grow_log(cluster, filler, 30)
        # The other follower can't store what it fetches, and the check says so.
        cluster.start(3)
        wait_for(lambda: "node 3 is copying the details" in cluster.run(["check", "details"]).stdout, "a warning")
        assert sorted(drain(cluster, JOBS)) == list(range(count))
        wait_for(lambda: post(cluster, count), "a post")
        wait_for(lambda: cluster.run(["check", "details"]).returncode == 0, "the end of the warning")
