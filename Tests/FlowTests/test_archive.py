"""The archive on real nodes, through new machines, backups and purges."""

import json
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import jobboard
import pytest
from archive_proof import BOARD, await_archives, pass_through, purge_and_erase, replace, sample
from flow import Flowing
from jobboard._nodes import wait_for
from jobboard.errors import InvalidArgument, Unavailable
from results_proof import drain, job_id, parents, post
from test_finished_jobs import await_snapshots, damage


def started(cluster):
    cluster.start().call("set", {"keep_complete": 2})
    return cluster


def positions(cluster, start):
    found = []
    while page := cluster.call(f"events?from={start}&limit=1000&wait_ms=0")["events"]:
        found += [event["position"] for event in page]
        start = found[-1] + 1
    return found


@pytest.mark.long
def test_results_and_parents_outlast_all_machines():
    with Flowing(3, snapshot_bytes=1 << 16) as cluster:
        post(started(cluster), BOARD, range(300), group="parts")
        drain(cluster, BOARD)
        await_snapshots(cluster)
        for old in (1, 2, 3):
            replace(cluster, old, old + 3)
        sample(cluster, 300, 20)
        total = cluster.call("jobs", {"name": "sum", "after_group": "parts"})["uuid"]
        assert [job["result"] for job in parents(cluster, BOARD, total)] == [n**2 for n in range(300)]
        assert [event["event"] for event in cluster.call(f"jobs/{job_id(0)}/history")["events"]][-1] == "CONSUMED"
        await_archives(cluster)


@pytest.mark.long
def test_a_purge_is_exact_and_leaves_all_files():
    with Flowing(3, snapshot_bytes=1 << 16) as cluster:
        list(purge_and_erase(started(cluster), 1000))


@pytest.mark.long
def test_while_the_only_holder_is_down_calls_say_so_and_a_task_waits_for_its_parents():
    with Flowing(3, snapshot_bytes=1 << 16) as cluster:
        post(started(cluster), BOARD, range(300), group="parts")
        drain(cluster, BOARD)
        await_snapshots(cluster)
        total = cluster.call("jobs", {"name": "sum", "after_group": "parts"})["uuid"]
        cluster.kill()
        for node in (1, 2):
            for file in (cluster.folder / f"n{node}").glob("finished-*"):
                file.unlink()
        cluster.start(1, 2)
        for command in (["show", job_id(0)], ["post", "next", "--after", job_id(0)]):
            cluster.refuse(5, "no node that can be reached has this part of the archive", *command)
        with jobboard.Client(cluster.url(1), timeout=4) as client, ThreadPoolExecutor(1) as pool:
            with pytest.raises(Unavailable, match="this part of the archive"):
                client.get(job_id(0))
            has_failed = threading.Event()
            run = jobboard.Context(client.get(total), client, SimpleNamespace(holds=lambda job: has_failed.set() or True))
            results = pool.submit(lambda: [job.result for job in run.parents()])
            wait_for(has_failed.is_set, "a failed read of the parents")
            cluster.start(3)
            assert results.result() == [n**2 for n in range(300)]


@pytest.mark.long
def test_a_search_says_that_it_skips_lost_jobs():
    with Flowing(snapshot_bytes=1 << 16) as cluster:
        pass_through(started(cluster), range(5))
        await_snapshots(cluster)
        await_archives(cluster)
        assert cluster.succeed("list", "--stored").stderr == ""
        cluster.stop(1)
        damage(min((cluster.folder / "n1").glob("finished-0*")))
        pass_through(cluster.start(), range(5, 10))
        wait_for(lambda: cluster.statuses()[1]["archive"]["finished"]["lost"], "noticing the loss")
        for command in (["list", "--stored"], ["bulk", "purge", "state=complete", "--dry-run"]):
            assert "some finished jobs are lost" in cluster.succeed(*command).stderr


def test_python_lists_stored_jobs():
    with Flowing() as cluster, jobboard.Client(started(cluster).url()) as client:
        pass_through(cluster, range(5))
        assert [(job.details["n"], job.result) for job in client.jobs(stored=True)] == [(n, n**2) for n in range(4, -1, -1)]
        assert len(list(client.jobs(state="COMPLETE", stored=False))) == 2
        with pytest.raises(InvalidArgument, match="only complete jobs are stored"):
            client.page(state="TRASHED", stored=True)


class TestABackup:
    """Jobs 0 to 299 are before its snapshot, and the next 100 after it."""

    @pytest.fixture(scope="class")
    @staticmethod
    def old():
        with Flowing(snapshot_bytes=1 << 20) as cluster:
            post(started(cluster), BOARD, range(300), group="parts")
            drain(cluster, BOARD)
            await_snapshots(cluster)
            pass_through(cluster, range(300, 350))
            cluster.middle = cluster.statuses()[1]["position"]
            pass_through(cluster, range(350, 400))
            cluster.events = positions(cluster, 1)
            cluster.size = cluster.ask("backup", "live.backup")[0]["bytes"]
            cluster.succeed("backup", "small.backup", "--no-archive")
            cluster.kill()
            cluster.succeed("backup", "folder.backup", "--data", "n1")
            yield cluster

    @pytest.mark.parametrize("name", ["live", pytest.param("folder", marks=pytest.mark.long)])
    def test_restores_results_parents_and_events(self, old, name):
        with Flowing(cluster="another") as new:
            generation = new.restore(old.folder / f"{name}.backup")
            sample(new.start(), 400, 40)
            assert positions(new, 1) == old.events
            total = new.call("jobs", {"name": "sum", "after_group": "parts"})["uuid"]
            assert [job["result"] for job in parents(new, BOARD, total)] == [n**2 for n in range(300)]
            assert positions(new, old.events[-1]) == [old.events[-1], generation + 1]
            status, answer = new.request(1, f"/v1/boards/{BOARD}/events?from={old.events[-1] + 2}")
            assert (status, answer["error"]["code"]) == (410, "compacted")
            assert len(new.ask("list", "--stored")) == 400
            await_archives(new)
            assert "lost" not in new.log()

    @pytest.mark.long
    def test_until_cuts_the_archive(self, old):
        with Flowing() as new:
            new.restore(old.folder / "live.backup", "--until", old.middle)
            assert {job["uuid"] for job in new.start().ask("list", "--stored")} == {job_id(n) for n in range(350)}
            assert positions(new, 1) == [position for position in old.events if position <= old.middle]

    @pytest.mark.long
    @pytest.mark.parametrize("arguments", [["small.backup"], ["live.backup", "--no-archive"]])
    def test_can_leave_it_out(self, old, arguments):
        with Flowing() as new:
            new.restore(old.folder / arguments[0], *arguments[1:])
            assert new.start().request(1, f"/v1/boards/{BOARD}/jobs/{job_id(0)}")[0] == 404
            await_archives(new)

    @pytest.mark.long
    def test_that_is_truncated_is_refused_and_leaves_no_folder(self, old):
        whole = (old.folder / "live.backup").read_bytes()
        piped = old.spawn(["backup", "inspect", "-", "-o", "json"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        piped.stdin.buffer.write(whole)
        sizes = [json.loads(piped.communicate()[0])["bytes"], old.ask("backup", "inspect", "live.backup")[0]["bytes"], old.size]
        assert sizes == [len(whole)] * 3
        (old.folder / "cut.backup").write_bytes(whole[:-100])
        for command in (["backup", "inspect"], ["backup", "verify"], ["restore-backup", "--data", "a/b"]):
            old.refuse(1, "truncated inside its archive", *command, "cut.backup")
        assert not (old.folder / "a").exists()
