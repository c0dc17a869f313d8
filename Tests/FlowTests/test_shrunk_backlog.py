"""The room for snapshots shrinks with a backlog, and its log is released."""

from pathlib import Path

import pytest
from burst_proof import Jobs, archives, await_settled, end, transfer
from flow import Flowing
from Harness.surroundings import disk_fault, faulty_disks
from jobboard._nodes import wait_for
from test_archive import started
from test_archive_keeps import JOBS, OLD, Trickle, files, segments, throughout

pytestmark = pytest.mark.long

MIB = 1 << 20
BACKLOG = Jobs("default", 250_000, 249_500, "large")


def shrink_backlog(cluster: Flowing) -> list[Path]:
    """A backlog of 105 MiB shrinks to a tenth. Returns the nodes' files of finished jobs."""
    transfer(cluster, 1)
    JOBS.finish(cluster, OLD)
    # The details of a hook stay in memory, so a few jobs weigh as much as very many small ones.
    for number in range(440):
        cluster.call("jobs", {"name": "large", "on_trash": {"name": "hook", "details": BACKLOG.details(number)}})
    jobs = [cluster.call("claim", {"who": "w", "lease_ms": 3_600_000})["jobs"][0] for _ in range(440)]
    end(cluster, [{"board": "default", "action": "consume", "uuid": job["uuid"], "fence": job["fence"]} for job in jobs[:396]])

    def has_stored_all(node: int) -> bool:
        return sum(path.stat().st_size for path in files(cluster, node).values()) >= 396 * BACKLOG.noise

    # An archive learns the state's new size only after the jobs that it was given before.
    wait_for(lambda: all(map(has_stored_all, cluster.nodes)), "storing the finished jobs")
    await_settled(cluster)
    assert not any(status["snapshot_index"] for status in cluster.statuses().values())
    return [path for node in cluster.nodes for path in files(cluster, node).values()]


def check_nothing_is_deleted(trickle: Trickle, kept: list[Path]) -> None:
    def check() -> None:
        trickle.step()
        assert [path for path in kept if not path.exists()] == []
        assert not any(part.get("short_of_space") for part in archives(trickle.cluster).values())

    assert kept
    # Finished jobs are written at least every five seconds, and only then does a node look at its disk.
    throughout(8, check)


def test_followers_keep_their_results_through_a_restart_and_a_tight_leader_releases_the_log() -> None:
    with Flowing(3) as cluster, faulty_disks(cluster):
        kept = shrink_backlog(started(cluster))
        trickle = Trickle(cluster)
        log = segments(cluster, cluster.nodes)
        with disk_fault(cluster, "free", (2, 3), 60 * MIB):
            cluster.kill(3)
            cluster.start(3).await_agreement()
            check_nothing_is_deleted(trickle, kept)
            with disk_fault(cluster, "free", [1], 900 * MIB):
                wait_for(lambda: len(log & segments(cluster, cluster.nodes)) < len(log) / 4, "releasing the backlog's log")
