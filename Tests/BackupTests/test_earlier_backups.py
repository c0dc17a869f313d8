"""No backup, and no script that we ship, costs the last whole backup. No restore repeats a generation."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from Harness.backups import Board
from Harness.cluster import contents

ROOT = Path(__file__).resolve().parents[2]
OLD = {"manual": "2001-01-01.backup", "chart": "2001-01-01T000000Z.backup"}


def nightly(board: Board, kind: str) -> subprocess.CompletedProcess[str]:
    """Runs the manual's script or the chart's, each with a folder of its name. Both would delete the file in OLD."""
    folder = board.folder / kind
    script = (ROOT / "Deploy/helm/files/backup.sh").read_text()
    if kind == "manual":
        (script,) = re.findall(r"```sh\n(#!/bin/sh.*?)```", (ROOT / "Docs/Backups.md").read_text(), re.S)
        script = script.replace("/var/backups/jobboard", str(folder)).replace("/etc/jobboard", str(board.folder))
    variables = {"BACKUP_FOLDER": str(folder), "BACKUP_KEEP": "1", "BACKUP_RATE": "50MB"}
    variables["PATH"] = f"{Path(board.program).parent}:{os.environ['PATH']}"
    return subprocess.run(["sh", "-c", script], env=board.environment | variables, capture_output=True, text=True, check=False)


def keep_old_backups(board: Board) -> None:
    for kind, name in OLD.items():
        (board.folder / kind).mkdir()
        board.succeed("backup", f"{kind}/{name}")
        os.utime(board.folder / kind / name, (0, 0))


def backups(board: Board, kind: str) -> set[str]:
    return {file.name for file in (board.folder / kind).iterdir()} - {".lock"}


@pytest.mark.parametrize("is_deleted", [False, True], ids=["damaged", "deleted"])
def test_the_scripts_delete_nothing_until_lost_details_are_purged(is_deleted: bool) -> None:
    with Board() as board:
        (job,) = board.start().ask("post", "large", "--details", f'"{os.urandom(2000).hex()}"')
        board.succeed("erase-purged", "--yes")
        keep_old_backups(board)
        board.kill()
        for file in board.folder.glob("n1/details-*"):
            if is_deleted:
                file.unlink()
            else:
                file.write_bytes(b"x" * file.stat().st_size)
        board.start()
        for kind, name in OLD.items():
            done = nightly(board, kind)
            assert done.returncode == 1 and "lacks the details of 1 job" in done.stderr and "purge" in done.stderr, done
            (new,) = backups(board, kind) - {name}
            assert name in backups(board, kind)
            verified = board.run(["backup", "verify", f"{kind}/{new}"])
            assert verified.returncode == 1 and "can be restored, but lacks the details of 1 job" in verified.stderr
        board.succeed("cancel", job["uuid"])
        board.succeed("purge", job["uuid"], "--yes")
        for kind, name in OLD.items():
            done = nightly(board, kind)
            assert done.returncode == 0, done
            assert not backups(board, kind) & {name, "incomplete.backup"}


@pytest.mark.parametrize("has_snapshot", [False, True])
def test_a_node_that_started_on_an_empty_disk_displaces_no_backup(has_snapshot: bool) -> None:
    with Board() as board:
        board.start().post(3)
        if has_snapshot:
            board.succeed("erase-purged", "--yes")
        keep_old_backups(board)
        before = [contents(board.folder / kind) for kind in OLD]
        board.kill()
        board.set_aside()
        board.start().post(3)
        for source in ([], ["--data", "n1"]):
            board.refuse(2, "another cluster of the same name", "backup", f"manual/{OLD['manual']}", *source)
        for kind in OLD:
            done = nightly(board, kind)
            assert done.returncode and "move the old cluster's backups" in done.stderr, done
        (board.folder / "chart/.lock").unlink()
        assert [contents(board.folder / kind) for kind in OLD] == before
        assert not (board.folder / "n1/last-backup").exists()
        board.succeed("backup", "manual/new.backup")


def test_a_restored_cluster_keeps_its_source_and_older_states_replace_nothing() -> None:
    with Board() as board, Board(cluster="rehearsal") as rehearsal:
        board.start().post(3)
        board.kill()
        shutil.copytree(board.folder / "n1", board.folder / "copy")
        board.start().post(3)
        board.succeed("backup", "jobs.backup")
        file = board.folder / "jobs.backup"
        source = file.read_bytes()
        board.refuse(2, "a later state", "backup", file, "--data", "copy")
        rehearsal.restore(file)
        board.refuse(2, 'another cluster, "released"', "backup", file, "--data", rehearsal.folder / "n1")
        board.kill()
        board.set_aside()
        board.restore(file, "--until", 3)
        assert not [path for path in (file, *board.folder.glob("n1/**/*"), board.folder / "n1") if path.stat().st_mode & 0o077]
        assert "is kept as" in board.start().succeed("backup", file).stderr
        assert board.succeed("backup", file).stderr == ""
        assert [kept.read_bytes() for kept in board.folder.glob("jobs.backup.*")] == [source]
        board.refuse(2, "a later restore", "backup", file, "--data", "old1")


def test_a_generation_is_refused_if_a_neighbour_with_a_damaged_superblock_has_served_it() -> None:
    with Board() as old, Board(3) as new:
        old.start().succeed("backup", "jobs.backup")
        file = old.folder / "jobs.backup"
        generation = new.restore(file, nodes=[1, 2])
        shutil.copytree(new.folder / "n1", old.folder / "unused/n1")
        new.start(1, 2).post(1)
        new.kill()
        shutil.rmtree(new.folder / "n2")
        new.set_aside(1)
        for superblock in (new.folder / "old1/superblock", old.folder / "unused/n1/superblock"):
            superblock.write_bytes(b"x" * superblock.stat().st_size)
        again = new.restoring(file, 3, "--generation", generation)
        new.refuse(2, "has already served from", *again)
        assert not (new.folder / "n3").exists()
        new.succeed(*again, "--data", old.folder / "unused/n3")
