"""The archive on real nodes deletes nothing without an order: not for a burst, a full disk, a failed sync or a wrong clock."""

import re
import time

import pytest
from burst_proof import Jobs, archives, await_settled, burst, end, lead, transfer
from flow import Flowing
from Harness.surroundings import clock_ahead, disk_fault, faulty_disks
from jobboard._nodes import wait_for
from results_proof import job_id
from test_archive import started
from test_finished_jobs import await_snapshots

pytestmark = pytest.mark.long

DAY = 86400
JOBS, OLD = Jobs("default", 3000, 2900), range(60)
# The old jobs take several files.
SMALL_FILES = {"snapshot_bytes": 1 << 16, "finished_bytes": 4 << 20}
# Enough for the log, with segments of 8 MiB, but with no room to spare for the archive.
NEARLY_FULL = 12 << 20
FILLERS = Jobs("large", 500_000, 499_000, "filler")


def files(cluster, node):
    """A node's files of finished jobs, by their first positions."""
    return {int(path.name.removeprefix("finished-")): path for path in (cluster.folder / f"n{node}").glob("finished-0*")}


def segments(cluster, nodes):
    return {path for node in nodes for path in (cluster.folder / f"n{node}").glob("segment-*")}


def grow_log(cluster):
    """Posts the same 500 KB again, so that snapshots stay small. Without a new job beside it, that would not be logged."""
    same = {"uuid": job_id(0), "name": "filler", "details": FILLERS.details(0)}
    return cluster.request(1, "/v1/boards/repeated/jobs", [same, {"name": "small"}])


def throughout(seconds, check):
    """Repeats a check of what must not happen. A slow machine can only make it miss a fault."""
    start = time.monotonic()
    wait_for(lambda: check() or time.monotonic() > start + seconds)


def with_old_jobs(cluster):
    JOBS.finish(started(cluster), OLD)
    await_snapshots(cluster)
    await_settled(cluster)
    return cluster


class Trickle:
    """Finishes further jobs, since a node looks at its disk when it writes."""

    def __init__(self, cluster):
        self.cluster, self.numbers = cluster, OLD

    def step(self):
        JOBS.finish(self.cluster, [self.numbers.stop])
        self.numbers = range(self.numbers.stop + 1)

    def await_short(self, *nodes):
        def are_short():
            self.step()
            return all(part.get("short_of_space") for node, part in archives(self.cluster).items() if node in nodes)

        wait_for(are_short, f"nodes {nodes} to be short of space")

    def check_keeps(self, node, kept):
        """For some rounds of reports and plans, which come twice a second."""

        def check():
            self.step()
            assert kept.keys() <= files(self.cluster, node).keys(), f"node {node} has deleted files although it has room"

        throughout(3, check)


@pytest.mark.proof
def test_more_large_jobs_end_together_than_the_queue_holds():
    with Flowing() as cluster:
        outcome = burst(cluster, 300, noise=1000)
        assert outcome.is_good, outcome


def test_a_node_keeps_its_results_when_it_is_joined_by_two_whose_disks_are_too_small():
    with Flowing(**SMALL_FILES) as cluster, faulty_disks(cluster), disk_fault(cluster, "free", (2, 3), NEARLY_FULL):
        kept, trickle = files(with_old_jobs(cluster), 1), Trickle(cluster)
        cluster.prepare(2, 3)
        assert cluster.change("add", 2, 3) == [1, 2, 3]
        trickle.await_short(2, 3)
        trickle.check_keeps(1, kept)
        assert JOBS.unreadable(cluster, trickle.numbers) == []


def test_one_nearly_full_node_leaves_its_old_files_to_the_others_and_copies_them_back():
    with Flowing(3, **SMALL_FILES) as cluster, faulty_disks(cluster):
        kept, trickle = files(with_old_jobs(cluster), 1), Trickle(cluster)
        with disk_fault(cluster, "free", [3], NEARLY_FULL):
            trickle.await_short(3)
            wait_for(lambda: trickle.step() or min(kept) not in files(cluster, 3), "giving up old files")
            trickle.check_keeps(1, kept)
            assert JOBS.unreadable(cluster, trickle.numbers) == []
        wait_for(lambda: not any(part["short_of_space"] for part in archives(cluster).values()), "noticing the space")
        await_settled(cluster)
        cluster.stop(1)
        assert JOBS.unreadable(cluster, trickle.numbers) == []
        assert not any(part["lost"] for part in archives(cluster).values())


def test_all_nodes_keep_their_files_while_all_disks_are_nearly_full():
    with Flowing(3, **SMALL_FILES) as cluster, faulty_disks(cluster):
        kept, trickle = files(with_old_jobs(cluster), 1), Trickle(cluster)
        # Node 1 runs short when no majority has room any more.
        with disk_fault(cluster, "free", (2, 3), NEARLY_FULL):
            trickle.await_short(2, 3)
            with disk_fault(cluster, "free", [1], NEARLY_FULL):
                trickle.await_short(1)
                trickle.check_keeps(1, kept)
                assert JOBS.unreadable(cluster, trickle.numbers) == []
                assert not any(part["lost"] for part in archives(cluster).values())


def test_the_log_stays_while_no_node_can_sync_its_archive_and_rebuilds_the_results():
    with Flowing(3, snapshot_bytes=1 << 20) as cluster, faulty_disks(cluster):
        endings = JOBS.begin(started(cluster), OLD)
        log = segments(cluster, cluster.nodes)
        with disk_fault(cluster, "failing", cluster.nodes):
            end(cluster, endings)
            # Enough for many snapshots, and to release three segments. The nodes may refuse it instead.
            for _ in range(70):
                status, answer = grow_log(cluster)
                if status >= 300:
                    assert answer["error"]["code"] == "overloaded", answer
                    break
            for node in cluster.nodes:
                wait_for(lambda node=node: re.search(r"warning.*can't sync", cluster.log(node)), f"a warning of node {node}")
            assert log <= segments(cluster, cluster.nodes), "a node has released the log that has the only durable copy"
            cluster.kill()
        # As a power cut may.
        for node in cluster.nodes:
            for path in files(cluster, node).values():
                path.unlink()
        await_settled(cluster.start())
        assert JOBS.unreadable(cluster, OLD) == []
        await_snapshots(cluster)


@pytest.mark.parametrize("leader", [1, 2], ids=["leader", "follower"])
def test_a_node_whose_clock_is_a_month_ahead_serves_a_young_result(leader):
    with Flowing(3) as cluster:
        with clock_ahead(cluster, 30 * DAY):
            cluster.launch(1)
        cluster.start().call("set", {"keep_complete": 2, "keep_complete_ms": 7 * DAY * 1000})
        JOBS.finish(cluster, range(5))
        transfer(lead(cluster, 1), leader)
        assert JOBS.unserved(cluster, 1, range(5)) == []
        assert [cluster.request(1, f"/v1/boards/default/jobs/{job_id(n)}")[1].get("result") for n in range(5)] == [0, 1, 4, 9, 16]
        assert len(cluster.request(1, "/v1/boards/default/jobs?stored=true")[1]["jobs"]) == 5


def test_unknown_ids_are_not_found_while_no_node_stores_jobs_and_one_is_stopped():
    with Flowing(3, finished_bytes=0) as cluster:
        JOBS.finish(started(cluster), range(5))
        cluster.stop(next(node for node in cluster.nodes if node != cluster.leader()))
        for node in cluster.running:
            status, answer = cluster.request(node, f"/v1/boards/default/jobs/{job_id(99)}")
            assert (status, answer["error"]["code"]) == (404, "not_found"), answer
