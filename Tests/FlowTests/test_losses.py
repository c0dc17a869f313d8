"""What operators are told when results are lost, or would be."""

import json
import os
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from archive_proof import BOARD, await_archives, pass_through
from flow import Flowing
from Harness.cluster import contents
from jobboard._nodes import wait_for
from results_proof import job_id
from test_finished_jobs import await_snapshots, damage

SMALL = 1 << 20


def started(cluster: Flowing) -> Flowing:
    cluster.start().call("set", {"keep_complete": 2})
    return cluster


def finish_large_jobs(cluster: Flowing) -> None:
    """They take more than SMALL, even compressed."""
    for _ in range(16):
        cluster.call("jobs", {"name": "large", "details": {"text": os.urandom(60_000).hex()}})
        (job,) = cluster.call("claim", {"who": "w"})["jobs"]
        cluster.call(f"jobs/{job['uuid']}/consume", {"who": "w", "fence": job["fence"]})


def finished(cluster: Flowing, node: int = 1) -> Any:
    return cluster.statuses()[node]["archive"]["finished"]


def restore(old: Flowing, *options: object, **settings: Any) -> Any:
    """Restores its jobs.backup into a cluster with these settings."""
    with Flowing(**settings) as new:
        return new.succeed(*new.restoring(old.folder / "jobs.backup", 1, *options))


def test_a_loss_is_told_until_it_is_acknowledged() -> None:
    with Flowing(snapshot_bytes=1 << 16) as cluster:
        pass_through(started(cluster), range(5))
        await_snapshots(cluster)
        await_archives(cluster)
        assert "is whole" in cluster.succeed("check", "archive").stdout
        assert cluster.succeed("backup", "jobs.backup").stderr == ""
        assert cluster.succeed("acknowledge-loss").stdout == "there is no loss to acknowledge\n"
        whole = (cluster.folder / "jobs.backup").read_bytes()
        cluster.stop(1)
        damage(min((cluster.folder / "n1").glob("finished-0*")))
        # The cluster has yet to notice.
        cluster.refuse(1, "lacks the finished jobs", "backup", "folder.backup", "--data", "n1")
        cluster.succeed("backup", "rest.backup", "--data", "n1", "--until-damage")
        pass_through(cluster.start(), range(5, 10))
        (lost,) = wait_for(lambda: finished(cluster).get("lost_ranges"), "noticing the loss")
        those = f"the finished jobs of position{'s 1 to' if lost['last'] > 1 else ''} {lost['last']}"

        def are_told() -> list[bool]:
            check = cluster.run(["check", "archive"])
            metric = re.search(r'archive_unacknowledged_positions{.*"finished"} (\d+)', cluster.get(1, "/metrics")[1])
            status = cluster.succeed("status", "-o", "table").stdout
            commands = (["jobs.backup"], ["verify", "jobs.backup"], ["folder.backup", "--data", "n1"])
            backups = [cluster.run(["backup", *command]) for command in commands]
            assert metric and check.returncode in (0, 2), check
            assert all(done.returncode == (f"lacks {those}" in done.stderr) for done in backups), backups
            return [check.returncode == 2, int(metric[1]) > 0, those in status, *(done.returncode == 1 for done in backups)]

        wait_for(lambda: all(are_told()), "telling of the loss")
        assert whole in [file.read_bytes() for file in cluster.folder.glob("jobs.backup.*")]
        assert f"the cluster had lost {those}" in restore(cluster).stderr
        for check in ("lag", "disk"):
            cluster.succeed("check", check)
        assert f"would acknowledge the loss of {those}" in cluster.succeed("acknowledge-loss", "--dry-run").stderr
        assert cluster.ask("acknowledge-loss", "--yes") == [{"events": [], "finished": [lost]}]
        wait_for(lambda: not any(are_told()), "silence about the loss")
        cluster.stop(1)
        await_archives(cluster.start())
        assert not any(are_told())


def test_a_backup_fails_for_a_loss_that_it_is_the_first_to_meet() -> None:
    with Flowing(snapshot_bytes=1 << 16) as cluster:
        finish_large_jobs(started(cluster))
        await_snapshots(cluster)
        await_archives(cluster)
        damage(min((cluster.folder / "n1").glob("finished-0*")))
        done = cluster.run(["backup", "jobs.backup"])
        assert done.returncode == 1 and "lacks the finished jobs" in done.stderr, done


def test_replacing_a_more_generous_voter_warns_first() -> None:
    with Flowing(finished_bytes=1 << 30) as cluster:
        finish_large_jobs(started(cluster))
        cluster.prepare(2)
        assert "warning" not in cluster.succeed("members", "replace", 1, 2, "--dry-run").stderr
        # Node 1 keeps the limit with which it has started.
        cluster.settings["finished_bytes"] = SMALL
        cluster.list_nodes(3)
        cluster.write_file([])
        cluster.hangup(1, "reloaded the nodes")
        cluster.launch(3)
        wait_for(lambda: "whether this node is a member" in cluster.log(3), "node 3 to wait")
        for option in ("--dry-run", "--yes"):
            warning = cluster.succeed("members", "replace", 1, 3, option).stderr
            assert "lower limits for finished jobs than node 1, so the cluster drops about the oldest" in warning
            assert "first set finished_bytes to 1073741824" in warning and "for events" not in warning


class TestAStoppedNode:
    @pytest.fixture(scope="class")
    @staticmethod
    def old() -> Iterator[Flowing]:
        with Flowing(snapshot_bytes=1 << 16, finished_bytes=8 * SMALL) as cluster:
            finish_large_jobs(started(cluster))
            await_snapshots(cluster)
            await_archives(cluster)
            cluster.succeed("backup", "jobs.backup")
            cluster.stop(1)
            yield cluster

    def test_a_restore_says_what_its_limits_drop(self, old: Flowing) -> None:
        assert "warning" not in restore(old).stderr
        assert "drops all finished jobs, since its finished_bytes is 0" in restore(old, finished_bytes=0).stderr
        assert "drops all events, since its journal_bytes is 0" in restore(old, journal_bytes=0).stderr
        with Flowing(finished_bytes=SMALL) as new:
            warning = new.succeed(*new.restoring(old.folder / "jobs.backup", 1)).stderr
            dropped = re.search(r"drops the finished jobs of positions 1 to (\d+), .* finished_bytes of 8388608", warning)
            assert dropped, warning
            new.start()
            wait_for(lambda: new.statuses()[1].get("archive") and finished(new)["first_position"] > 1, "retention")
            assert finished(new)["first_position"] == int(dropped[1]) + 1

    @pytest.mark.parametrize("gone", [slice(None), slice(1), slice(1, None)], ids=["all", "oldest", "newest"])
    def test_log_verify_finds_missing_finished_jobs(self, old: Flowing, tmp_path: Path, gone: slice) -> None:
        copy = shutil.copytree(old.folder / "n1", tmp_path / "n1")
        files = sorted(copy.glob("finished-0*"))
        for file in files[gone]:
            file.unlink()
        done, (report,) = old.succeed("log", "verify", copy), old.ask("log", "verify", copy)
        (missing,) = report["archive"]["finished"]["missing"]
        assert f"missing: no file has the finished jobs of positions {missing['first']} to {missing['last']}\n" in done.stdout
        assert done.stdout.endswith("the log is whole, but the archive is not\n")
        first, second, *_ = (int(file.name.removeprefix("finished-")) for file in files)
        assert missing["first"] == (second if gone.start else first) and (missing["last"] == second - 1) == (gone.stop == 1)

    def test_log_verify_finds_damage_and_holes_in_the_archive(self, old: Flowing) -> None:
        assert old.ask("log", "verify", "n1")[0]["archive"]["whole"]
        files = sorted((old.folder / "n1").glob("finished-0*"))
        damage(files[1])
        files[3].unlink()
        files[-1].write_bytes(b"x" * 5000)
        before = contents(old.folder / "n1")
        text, (report,) = old.succeed("log", "verify", "n1").stdout, old.ask("log", "verify", "n1")
        starts = [int(file.name.removeprefix("finished-")) for file in files]
        found = report["archive"]["finished"]
        assert found["damaged_files"] == [files[1].name, files[-1].name] and found["damaged"][0]["first"] == starts[1]
        hole = f"positions {starts[3]} to {starts[4] - 1}" if starts[4] > starts[3] + 1 else f"position {starts[3]}"
        assert found["holes"] == [{"first": starts[3], "last": starts[4] - 1}]
        assert f"hole: no file has the finished jobs of {hole}\n" in text
        assert report["whole"] and text.endswith("the log is whole, but the archive is not\n")
        assert contents(old.folder / "n1") == before


@pytest.mark.long
def test_log_verify_misses_nothing_that_a_nodes_own_limits_have_removed() -> None:
    with Flowing(3, snapshot_bytes=1 << 16) as cluster:
        started(cluster)
        for node, limit in ((2, SMALL), (3, 0)):
            cluster.stop(node)
            cluster.settings["finished_bytes"] = limit
            cluster.write_file(hangup=[])
            cluster.start(node)
        finish_large_jobs(cluster)
        await_snapshots(cluster)

        def archive(node: int) -> Any:
            return cluster.ask("log", "verify", f"n{node}")[0]["archive"]

        wait_for(lambda: archive(2)["finished"]["held"][0]["first"] > 1, "retention")
        # The leader may have yet to log the new limits.
        wait_for(lambda: all(archive(node)["whole"] for node in cluster.nodes), "whole archives")
        assert finished(cluster)["first_position"] == 1


def test_log_verify_tells_files_that_a_start_rebuilds_from_those_that_it_does_not() -> None:
    with Flowing(journal_bytes=SMALL) as cluster:
        pass_through(started(cluster), range(5))
        cluster.call("jobs", [{"name": os.urandom(16).hex()} for _ in range(2000)], "fillers")
        await_archives(cluster)
        cluster.stop(1)
        oldest, second, *_ = sorted(cluster.folder.glob("n1/events-0*"))
        for file in (oldest, *cluster.folder.glob("n1/finished-*")):
            file.unlink()
        text = cluster.succeed("log", "verify", "n1").stdout
        assert "finished jobs: no files; a start rebuilds any that the node keeps\n" in text
        assert f"missing: no file has the events of positions 1 to {int(second.name.removeprefix('events-')) - 1}\n" in text


@pytest.mark.long
def test_the_jumps_of_restores_are_no_holes() -> None:
    with Flowing() as cluster:
        for start in range(3):
            pass_through(started(cluster), range(5 * start, 5 * start + 5))
            cluster.succeed("backup", "jobs.backup")
            cluster.stop(1)
            (report,) = cluster.ask("log", "verify", "n1")
            assert report["archive"]["whole"] and len(report["archive"]["finished"]["held"]) == start + 1
            (cluster.folder / "n1").rename(cluster.folder / f"old{start}")
            cluster.restore("jobs.backup")


@pytest.mark.long
def test_a_restore_names_the_purged_jobs_that_it_cannot_bring_back() -> None:
    with Flowing(snapshot_bytes=1 << 20) as cluster:
        pass_through(started(cluster), range(5))
        await_snapshots(cluster)
        # The log still has this one.
        pass_through(cluster, range(5, 6))
        before = cluster.statuses()[1]["position"]
        pass_through(cluster, range(6, 7))
        for number in (0, 4, 5, 6):
            cluster.succeed("purge", job_id(number), "--yes")
        # A node erases at its start, and later only now and then.
        cluster.kill()
        cluster.start()

        def restored_without_both() -> Any:
            cluster.succeed("backup", "jobs.backup")
            done = restore(cluster, "--until", before, "-o", "json")
            return len(json.loads(done.stdout).get("erased_jobs", [])) >= 2 and done

        done = wait_for(restored_without_both, "erasing the jobs")
        assert json.loads(done.stdout)["erased_jobs"] == [{"board": BOARD, "uuid": job_id(number)} for number in (0, 4)]
        assert f"can't undo the purge of 2 finished jobs that the nodes had already erased: {job_id(0)}" in done.stderr
        assert "warning" not in restore(cluster).stderr
