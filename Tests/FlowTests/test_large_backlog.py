"""A backlog that is too large to be copied into snapshots while it grows."""

import itertools
import os
import re
import shutil
from contextlib import contextmanager
from pathlib import Path

import pytest
from disks import MIB, SmallDisks, needs_root
from flow import Flowing
from jobboard._nodes import wait_for


def resident_bytes(cluster, node):
    status = Path(f"/proc/{cluster.running[node].pid}/status").read_text()
    return int(re.search(r"RssAnon:\s+(\d+) kB", status)[1]) << 10


def batch(number, count=8):
    """The details of a hook stay in memory, so a few jobs weigh as much as very many small ones."""
    return [{"name": job["name"], "on_trash": job} for job in batch_on_disk(number, count)]


def batch_on_disk(number, count=8):
    return [{"name": f"{number}/{index}", "details": {"text": os.urandom(50_000).hex()}} for index in range(count)]


def payload(job):
    return (job.get("on_trash") or job)["details"]


def drain(cluster, details):
    while details:
        for job in cluster.call("claim", {"who": "worker", "count": 8})["jobs"]:
            assert payload(job) == details.pop(job["name"])
            cluster.call(f"jobs/{job['uuid']}/consume", {"who": "worker", "fence": job["fence"]})


@pytest.mark.long
def test_a_backlog_stays_in_the_log_until_it_is_drained_and_then_its_memory_is_returned():
    with Flowing(3) as cluster:
        cluster.start()
        details = {}
        for jobs in map(batch, range(200)):
            details |= {job["name"]: payload(job) for job in jobs}
            cluster.call("jobs", jobs)
        cluster.kill()
        cluster.start().await_agreement()
        statuses = cluster.statuses().values()
        assert all(status["stored_bytes"] > 128 * MIB and status["snapshot_index"] == 0 for status in statuses)
        full = {node: resident_bytes(cluster, node) for node in cluster.nodes}

        drain(cluster, details)
        wait_for(lambda: all(status["snapshot_index"] for status in cluster.statuses().values()), "snapshots")
        wait_for(lambda: all(resident_bytes(cluster, node) < full[node] - 100 * MIB for node in full), "less memory")


@pytest.mark.long
def test_a_node_that_lost_its_disk_gets_a_snapshot_of_a_backlog_that_was_only_in_the_log():
    with led_by_node_1(3, []) as cluster:
        for number in range(1100):
            cluster.call("jobs", batch(number, count=1))
        assert cluster.statuses()[1]["snapshot_index"] == 0
        cluster.kill(3)
        shutil.rmtree(cluster.folder / "n3")
        cluster.start(3).await_agreement()
        wait_for(lambda: cluster.statuses()[1]["snapshot_index"], "a snapshot")


@contextmanager
def led_by_node_1(size, small_disks, **settings):
    with SmallDisks(size, 500, small_disks, segment_bytes=16 * MIB, **settings) as cluster:
        cluster.start()
        if cluster.leader() != 1:
            cluster.ask("transfer-leader", 1)
        yield cluster


@pytest.mark.long
@pytest.mark.parametrize("size, small_disks", [(1, []), pytest.param(3, [1, 2, 3], marks=needs_root)])
def test_a_single_node_and_a_leader_with_little_room_put_off_no_snapshot(size, small_disks):
    with led_by_node_1(size, small_disks) as cluster:
        for jobs in map(batch, range(100)):
            cluster.call("jobs", jobs)
        wait_for(lambda: "snapshot taken" in cluster.log(), "a snapshot")
        assert cluster.statuses()[1]["cluster_headroom"] == "ample"


@pytest.mark.long
def test_a_lowered_snapshot_bytes_puts_off_no_snapshot():
    with led_by_node_1(3, [], snapshot_bytes=60 * MIB) as cluster:
        for jobs in map(batch, range(200)):
            cluster.call("jobs", jobs)
        wait_for(lambda: cluster.log(1).count("snapshot taken") >= 2, "a snapshot of the large backlog")


@pytest.mark.long
@needs_root
def test_one_follower_with_a_smaller_disk_gets_a_snapshot_while_it_has_room_for_it():
    with led_by_node_1(3, [3]) as cluster:
        for jobs in map(batch, range(250)):
            cluster.call("jobs", jobs)
        outcome = wait_for(lambda: re.search("snapshot taken|can't write a snapshot", cluster.log(3)), "a snapshot")
        assert outcome[0] == "snapshot taken"


@pytest.mark.long
@needs_root
@pytest.mark.parametrize("batch", [batch, batch_on_disk])
def test_a_full_disk_takes_posts_again_after_its_few_large_jobs_are_done(batch):
    with led_by_node_1(1, [1]) as cluster:

        def post(jobs):
            return cluster.request(1, "/v1/boards/default/jobs", jobs)[0] == 201

        details = {}
        for jobs in map(batch, range(1000)):
            if post(jobs):
                details |= {job["name"]: payload(job) for job in jobs}
            # A snapshot that was being written may have freed space since the refusal.
            elif cluster.statuses()[1]["cluster_headroom"] == "reserve":
                break
        else:
            pytest.fail("the disk never stayed full")
        assert len(details) > 1000
        drain(cluster, details)
        wait_for(lambda: post(batch(0)), "a post")


@pytest.mark.long
@needs_root
def test_a_backlog_whose_details_never_fitted_on_the_disk_frees_it_when_it_is_drained():
    with led_by_node_1(1, [1]) as cluster:

        def post(jobs):
            return cluster.request(1, "/v1/boards/default/jobs", jobs)[0] == 201

        details = {}

        def fill(numbers):
            for jobs in itertools.takewhile(post, map(batch_on_disk, numbers)):
                details.update({job["name"]: payload(job) for job in jobs})

        fill(range(80))
        # Its details stay, so that every later snapshot needs some.
        assert post([batch_on_disk(-1)[0] | {"delay_ms": 86_400_000}])
        cluster.fill_disk(1, leaving=12 * MIB)
        fill(range(80, 1000))
        drain(cluster, details)
        wait_for(lambda: post(batch_on_disk(0)), "a post")


@pytest.mark.long
@needs_root
@pytest.mark.parametrize("is_away", [False, True])
def test_a_follower_whose_disk_is_too_small_for_a_backlog_catches_up_once_that_is_drained(is_away):
    with led_by_node_1(3, [3], snapshot_bytes=16 * MIB) as cluster:
        cluster.fill_disk(3, leaving=60 * MIB)
        if is_away:
            cluster.kill(3)
        details = {}
        for jobs in map(batch_on_disk, range(200)):
            details |= {job["name"]: payload(job) for job in jobs}
            cluster.call("jobs", jobs)
        if is_away:
            cluster.start(3)
        wait_for(lambda: cluster.free(3) < 6 * MIB, "a full disk")
        drain(cluster, details)
        cluster.await_agreement()
