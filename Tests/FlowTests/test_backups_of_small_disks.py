"""Backups of real disks that are full, and the archive's default size on real disks of different sizes."""

import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

import pytest
from archive_proof import await_archives
from backlog_proof import drain, post
from flow import Flowing
from jobboard._nodes import wait_for
from test_large_details import COUNT, JOBS, damage, fill
from test_losses import finish_large_jobs, restore, started

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="mounting needs root")

MIB, GIB = 1 << 20, 1 << 30


@contextmanager
def disks(cluster: Flowing, sizes: dict[int, int]) -> Iterator[None]:
    """Only what is written takes memory."""
    with ExitStack() as mounts:
        for node, size in sizes.items():
            folder = cluster.folder / f"n{node}"
            folder.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "none", folder], check=True)
            mounts.callback(subprocess.run, ["umount", folder], check=True)
        mounts.callback(cluster.kill)
        yield


def resize(cluster: Flowing, size: int) -> None:
    subprocess.run(["mount", "-o", f"remount,size={size}", cluster.folder / "n1"], check=True)


def fill_up(cluster: Flowing, node: int) -> None:
    """Takes the reserve of the stopped node too."""
    folder = cluster.folder / f"n{node}"
    os.truncate(folder / "lock", 0)
    with (folder / "rest").open("wb") as rest:
        os.posix_fallocate(rest.fileno(), 0, shutil.disk_usage(folder).free)


def restored_jobs(cluster: Flowing) -> list[int]:
    assert cluster.succeed("backup", "verify", "jobs.backup").stderr == ""
    with Flowing() as new:
        new.restore(cluster.folder / "jobs.backup")
        return sorted(drain(new.start(), JOBS))


def limit(cluster: Flowing, node: int = 1) -> int:
    return int(cluster.statuses()[node]["budgets"]["finished_bytes"]["limit"])


def test_a_single_node_that_has_restarted_on_a_full_disk_is_backed_up() -> None:
    with Flowing() as cluster, disks(cluster, {1: 200 * MIB}):
        post(fill(cluster), JOBS, range(COUNT, 2 * COUNT))
        cluster.kill()
        fill_up(cluster, 1)
        cluster.start().succeed("backup", "jobs.backup")
        assert restored_jobs(cluster) == list(range(2 * COUNT))


@pytest.mark.long
def test_full_nodes_that_all_lack_details_are_backed_up() -> None:
    with Flowing(3) as cluster, disks(cluster, dict.fromkeys((1, 2, 3), 200 * MIB)):
        fill(cluster).kill()
        for node in cluster.nodes:
            damage(cluster, node, range(node, COUNT, 3))
            fill_up(cluster, node)
        cluster.start()
        assert all(cluster.run(["log", "verify", f"n{node}"]).returncode for node in cluster.nodes)
        cluster.succeed("backup", "jobs.backup")
        assert restored_jobs(cluster) == list(range(COUNT))


def test_finished_jobs_get_a_tenth_of_the_disk_and_keep_that_on_a_smaller_one() -> None:
    with Flowing() as cluster, disks(cluster, {1: 5 * GIB}):

        def restart_on(size: int, expected: int) -> None:
            cluster.kill()
            resize(cluster, size)
            await_archives(cluster.start())
            # Until its first round of upkeep, a node shows only its own disk's share.
            wait_for(lambda: limit(cluster) == expected, f"a limit of {expected}")

        def is_logged() -> bool:
            cluster.succeed("backup", "jobs.backup")
            return f"{4 * GIB}, as in the old cluster" in restore(cluster, finished_bytes=0).stderr

        restart_on(5 * GIB, GIB)
        restart_on(40 * GIB, 4 * GIB)
        wait_for(is_logged, "the log to have the limit")
        # Only a later entry tells a restart that this one is committed.
        cluster.succeed("post", "work")
        restart_on(5 * GIB, 4 * GIB)
        cluster.settings["finished_bytes"] = 2 * GIB
        cluster.write_file([])
        restart_on(5 * GIB, 2 * GIB)


@pytest.mark.long
def test_a_new_member_with_a_smaller_disk_inherits_the_limit() -> None:
    with Flowing() as cluster, disks(cluster, {1: 40 * GIB, 2: 5 * GIB}):
        finish_large_jobs(started(cluster))
        await_archives(cluster)
        cluster.prepare(2)
        assert "warning" not in cluster.succeed("members", "replace", 1, 2, "--yes").stderr
        cluster.forget(1)
        wait_for(lambda: limit(cluster, 2) == 4 * GIB, "the inherited limit")


def test_a_restore_inherits_the_limit_and_refuses_a_disk_that_would_drop_the_archive() -> None:
    with Flowing(finished_bytes=8 * GIB, snapshot_bytes=1 << 16) as old, Flowing() as new, disks(new, {1: 50 * MIB}):
        finish_large_jobs(started(old))
        await_archives(old)
        old.succeed("backup", "jobs.backup")
        new.refuse(1, "more for the node to keep the backup's archive", *new.restoring(old.folder / "jobs.backup", 1))
        resize(new, 60 * MIB)
        new.restore(old.folder / "jobs.backup")
        await_archives(new.start())
        wait_for(lambda: limit(new) == 8 * GIB, "the inherited limit")
        assert len(new.ask("list", "--stored")) == 16
