"""A backlog that is too large to be copied into snapshots while it grows."""

import os
import re
import subprocess
from pathlib import Path

import pytest
from flow import Flowing
from jobboard._nodes import wait_for

MIB = 1 << 20


def resident_bytes(cluster, node):
    status = Path(f"/proc/{cluster.running[node].pid}/status").read_text()
    return int(re.search(r"RssAnon:\s+(\d+) kB", status)[1]) << 10


def batch(number):
    return [{"name": f"{number}/{index}", "details": {"text": os.urandom(50_000).hex()}} for index in range(8)]


def drain(cluster, details):
    while details:
        for job in cluster.call("claim", {"who": "worker", "count": 8})["jobs"]:
            assert job["details"] == details.pop(job["name"])
            cluster.call(f"jobs/{job['uuid']}/consume", {"who": "worker", "fence": job["fence"]})


@pytest.mark.long
def test_a_backlog_stays_in_the_log_until_it_is_drained_and_then_its_memory_is_returned():
    with Flowing(3) as cluster:
        cluster.start()
        details = {}
        for jobs in map(batch, range(200)):
            details |= {job["name"]: job["details"] for job in jobs}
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
@pytest.mark.skipif(os.geteuid() != 0, reason="mounting needs root")
def test_a_backlog_that_fills_the_disk_leaves_room_for_its_snapshots():
    with Flowing(1, segment_bytes=16 * MIB) as cluster:
        folder = cluster.folder / "n1"
        folder.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=500m", "none", folder], check=True)
        try:
            cluster.start()
            details = {}
            for jobs in map(batch, range(1000)):
                status, answer = cluster.request(1, "/v1/boards/default/jobs", jobs)
                if status != 201:
                    break
                details |= {job["name"]: job["details"] for job in jobs}
            assert answer["error"]["code"] == "read_only" and len(details) > 1000
            wait_for(lambda: "snapshot taken" in cluster.log() or "can't write a snapshot" in cluster.log(), "a snapshot")
            assert "can't write a snapshot" not in cluster.log()

            drain(cluster, details)
            cluster.call("jobs", batch(0))
        finally:
            cluster.kill()
            subprocess.run(["umount", folder], check=True)
