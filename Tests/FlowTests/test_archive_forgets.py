"""What a purge or the retention removes from the archive of real nodes stays away, and removing it costs little."""

import time

import pytest
from burst_proof import Jobs, await_settled, lead
from decompressed import files_with
from flow import Flowing
from Harness.surroundings import clock_ahead
from jobboard._nodes import wait_for
from results_proof import job_id
from test_archive import started
from test_archive_keeps import DAY, FILLERS, JOBS, OLD, files, grow_log, segments, throughout, with_old_jobs
from test_finished_jobs import await_snapshots

pytestmark = pytest.mark.long

SECRET, PURGED = Jobs("default", name="secret"), 100
# More than a board remembers.
TOMBSTONES = range(1000, 1000 + 8200)


def purge_by_filter(cluster):
    assert cluster.ask("bulk", "purge", "state=complete name=secret", "--yes", "--wait")[0]["changed"] == 1


def purge_by_id(cluster):
    cluster.call(f"jobs/{job_id(PURGED)}/purge", {})
    # Only jobs in memory leave a tombstone in a bulk purge.
    cluster.call("set", {"keep_complete": len(TOMBSTONES)})
    Jobs("default", name="other").finish(cluster, TOMBSTONES)
    assert cluster.ask("bulk", "purge", "state=complete name=other", "--yes", "--wait")[0]["changed"] == len(TOMBSTONES)


@pytest.mark.parametrize("purge", [purge_by_filter, pytest.param(purge_by_id, marks=pytest.mark.proof)])
def test_a_job_stays_purged_although_the_most_generous_node_was_down_until_the_others_dropped_the_mark(purge):
    with Flowing(3, snapshot_bytes=1 << 16, finished_bytes=1 << 20) as cluster:

        def start_generous():
            cluster.settings["finished_bytes"] = 256 << 20
            cluster.write_file(hangup=())
            cluster.start(3)

        cluster.launch(1)
        cluster.launch(2)
        wait_for(lambda: cluster.log(1) and cluster.log(2), "nodes 1 and 2 to read the cluster file")
        start_generous()
        SECRET.finish(started(cluster), [PURGED])
        with_old_jobs(cluster).stop(3)
        assert any(name.startswith("finished-") for name in files_with(b"secret-100-", cluster.folder / "n3"))
        purge(cluster)
        mark, log, numbers = cluster.position(), segments(cluster, (1, 2)), iter(range(1000))

        def is_mark_gone():
            FILLERS.finish(cluster, [next(numbers)])
            return all(min(files(cluster, node), default=0) > mark for node in (1, 2))

        wait_for(is_mark_gone, "nodes 1 and 2 to drop the mark")
        # Nor may node 3 get it from their logs.
        wait_for(lambda: grow_log(cluster) and not log & segments(cluster, (1, 2)), "nodes 1 and 2 to release their logs")
        start_generous()

        def are_the_others_served():
            answers = [JOBS.stored(cluster, node, OLD[0])[0] for node in cluster.nodes]
            for node in cluster.nodes:
                assert SECRET.stored(cluster, node, PURGED)[0] in (404, 503), f"node {node} serves the purged job"
            return set(answers) == {200}

        wait_for(are_the_others_served, "the old results of node 3")
        await_settled(cluster)
        assert JOBS.unreadable(cluster, OLD) == []
        assert [SECRET.stored(lead(cluster, node), node, PURGED)[0] for node in cluster.nodes] == [404] * 3
        assert cluster.succeed("list", "--stored", "name=secret", "-o", "id").stdout == ""
        cluster.succeed("erase-purged", "--yes")
        cluster.kill()
        assert [files_with(b"secret-100-", cluster.folder / f"n{node}") for node in cluster.nodes] == [[]] * 3
        assert files_with(b"job-0-", cluster.folder / "n3")


@pytest.mark.proof
def test_steady_purges_rewrite_a_file_once_and_erase_purged_does_it_at_once():
    with Flowing(snapshot_bytes=1 << 16) as cluster:
        SECRET.finish(started(cluster), range(100))
        await_snapshots(cluster)
        (path,) = files(cluster, 1).values()
        # A rewrite replaces the file.
        versions, purged, start = [path.stat().st_ino], [], time.monotonic()

        def purge_two_a_second():
            if len(purged) < min(99, 2 * (time.monotonic() - start)):
                purged.append(len(purged))
                cluster.call(f"jobs/{job_id(purged[-1])}/purge", {})
            if (version := path.stat().st_ino) != versions[-1]:
                versions.append(version)
            assert len(versions) <= 2, f"the file was rewritten twice in {time.monotonic() - start:.0f} s"

        # The first pass may come within 10 s.
        throughout(25, purge_two_a_second)
        cluster.succeed("erase-purged", "--yes")
        cluster.kill()
        for number in (purged[0], purged[-1]):
            assert files_with(f"secret-{number}-".encode(), cluster.folder / "n1") == []
        assert path.name in files_with(b"secret-99-", cluster.folder / "n1")


@pytest.mark.parametrize("is_busy", [False, True], ids=["idle", "busy"])
def test_a_node_that_was_off_for_longer_than_journal_days_stops_serving_its_archive(is_busy):
    with Flowing(snapshot_bytes=1 << 16, journal_days=1) as cluster:
        # The last two are still in memory.
        archived, new = OLD[:-2], []
        assert JOBS.unreadable(with_old_jobs(cluster), archived) == []
        cluster.stop(1)
        with clock_ahead(cluster, 40 * DAY):
            cluster.start()

        def are_gone():
            if is_busy:
                new.append(OLD.stop + len(new))
                JOBS.finish(cluster, new[-1:])
            return all(JOBS.stored(cluster, 1, number)[0] == 404 for number in archived)

        wait_for(are_gone, "forgetting the old results", 60)
        assert JOBS.unreadable(cluster, new) == []
