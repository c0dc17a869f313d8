"""Real nodes whose memory or disks are full refuse posts, say so, and let their workers go on."""

import itertools
import json

import pytest
from burst_proof import Jobs, end, transfer
from flow import Flowing
from Harness.surroundings import disk_fault, faulty_disks
from jobboard._nodes import wait_for
from results_proof import job_id

pytestmark = pytest.mark.long

MIB = 1 << 20
BACKLOG, RESULTS = Jobs("default", 50_000, 1000), Jobs("default", 100_000, 1000, "result")


def fill(cluster, jobs, at_once=20, first=0):
    """Posts until that is refused, and returns the number of jobs."""
    for count in itertools.count(first, at_once):
        new = [{"uuid": job_id(n), "name": "job", "details": jobs.details(n)} for n in range(count, count + at_once)]

        def answer(new=new):
            status, body = cluster.request(1, "/v1/boards/default/jobs", new)
            return None if status in (429, 503) else (status, body)

        status, body = wait_for(answer, "a post")
        if status >= 300:
            assert (status, body["error"]["code"]) == (507, "read_only"), body
            return count
        assert count < 5000, "no post is refused"


def drain(cluster, count, result):
    while count:
        jobs = cluster.call("claim", {"who": "w", "count": 30, "lease_ms": 3_600_000})["jobs"]
        assert jobs
        common = {"board": "default", "action": "consume"}
        end(cluster, [common | {"uuid": j["uuid"], "fence": j["fence"], "result": result(j["details"]["n"])} for j in jobs])
        count -= len(jobs)


def test_workers_with_large_results_drain_a_backlog_that_has_filled_the_memory():
    with Flowing(3, memory_bytes=64 * MIB) as cluster:
        transfer(cluster.start(), 1)
        count = fill(cluster, BACKLOG, at_once=5)
        drain(cluster, count, RESULTS.details)
        cluster.kill_leader()
        for number in range(count):
            assert cluster.call(f"jobs/{job_id(number)}")["result"] == RESULTS.details(number)
        listed = [json.loads(line) for line in cluster.succeed("list", "--state", "complete", "-o", "jsonl").stdout.splitlines()]
        assert len(listed) > 600 and all(job["result"]["text"].startswith("result-") for job in listed)
        cluster.call("jobs", {"name": "later"})


def test_a_full_memory_is_reported_with_its_cause_and_a_node_with_less_memory_warns():
    with Flowing(1, memory_bytes=80 * MIB) as cluster:
        assert cluster.start().run(["check", "memory"]).returncode == 0
        fill(cluster, BACKLOG, at_once=5)
        check = cluster.run(["check", "memory"])
        assert check.returncode == 2 and "by unfinished jobs, the most on board default" in check.stdout
        assert "memory: posts are refused" in cluster.succeed("status", "-o", "table").stdout
        assert "memory_bytes allows" not in cluster.log()
        cluster.stop(1)
        cluster.settings["memory_bytes"] = 64 * MIB
        cluster.write_file()
        assert "the jobs take more memory than memory_bytes allows" in cluster.start().log()


def test_a_node_starts_with_a_limit_that_it_cannot_keep_and_warns():
    with Flowing(1, memory_bytes=1 << 45) as cluster:
        assert "memory_bytes is more than half of the memory that the system allows" in cluster.start().log()


def test_with_one_node_down_and_another_short_of_disk_posts_are_refused_and_workers_go_on():
    with Flowing(3) as cluster, faulty_disks(cluster):
        transfer(cluster.start(), 1)
        cluster.kill(3)
        with disk_fault(cluster, "free", [2], MIB):
            count = 0

            def is_full():
                """A snapshot may still free some of the log after the first refusal."""
                nonlocal count
                count = fill(cluster, Jobs("default", 50_000, 49_000), at_once=2, first=count)
                return "disk: posts are refused; on node 2" in cluster.run(["status", "-o", "table"]).stdout

            wait_for(is_full, "the status to show the refusal")
            drain(cluster, count, lambda number: number)
        wait_for(lambda: cluster.request(1, "/v1/boards/default/jobs", {"name": "later"})[0] == 201, "posts to resume")
