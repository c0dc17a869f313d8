"""A backlog that is too large to be copied into snapshots while it grows."""

import os
import re
from pathlib import Path

import pytest
from flow import Flowing
from jobboard._nodes import wait_for

MIB = 1 << 20


def resident_bytes(cluster, node):
    status = Path(f"/proc/{cluster.running[node].pid}/status").read_text()
    return int(re.search(r"RssAnon:\s+(\d+) kB", status)[1]) << 10


@pytest.mark.long
def test_a_backlog_stays_in_the_log_until_it_is_drained_and_then_its_memory_is_returned():
    with Flowing(3) as cluster:
        cluster.start()
        texts = {}
        for batch in range(200):
            jobs = [{"name": f"{batch}/{number}", "details": {"text": os.urandom(50_000).hex()}} for number in range(8)]
            texts |= {job["name"]: job["details"] for job in jobs}
            cluster.call("jobs", jobs)
        cluster.kill()
        cluster.start().await_agreement()
        statuses = cluster.statuses().values()
        assert all(status["stored_bytes"] > 128 * MIB and status["snapshot_index"] == 0 for status in statuses)
        full = {node: resident_bytes(cluster, node) for node in cluster.nodes}

        while texts:
            for job in cluster.call("claim", {"who": "worker", "count": 8})["jobs"]:
                assert job["details"] == texts.pop(job["name"])
                cluster.call(f"jobs/{job['uuid']}/consume", {"who": "worker", "fence": job["fence"]})
        wait_for(lambda: all(status["snapshot_index"] for status in cluster.statuses().values()), "snapshots")
        wait_for(lambda: all(resident_bytes(cluster, node) < full[node] - 100 * MIB for node in full), "less memory")
