"""Commands keep the files that they create from other users, and leave alone what is not theirs."""

import os

import pytest
from Harness.backups import Board


@pytest.fixture
def board():
    before = os.umask(0)
    try:
        with Board(1) as board:
            yield board
    finally:
        os.umask(before)


def shared(*folders):
    return [path for folder in folders for path in (folder, *folder.rglob("*")) if path.stat().st_mode & 0o077]


def test_only_the_owner_reads_jobs_and_results(board):
    board.start().fill()
    assert board.run(["post", "--from", "-", "--skip-bad", "refused"], stdin='{"name": ""}\n').returncode == 4
    work = ["work", "--who", "w", "--until-idle", "1s"]
    board.succeed(*work, "--just-consume", "--record", "record")
    board.post(1, details=lambda _: "large" * 20_000)
    board.succeed(*work, "--", "sh", "-c", 'test -s "$JOBBOARD_JOB_FILE" && cp -a "$JOBBOARD_RUN_FOLDER" run')
    board.succeed("backup", "jobs.backup")
    board.stop(1)
    board.succeed("restore-backup", "jobs.backup", "--config", "cluster.json", "--node", 1, "--data", "new/n1")
    assert shared(*(board.folder / name for name in ("n1", "new", "refused", "record", "run", "jobs.backup"))) == []


@pytest.mark.parametrize(("before", "after"), [(0o750, 0o700), (0o2770, 0o2770)], ids=["of 0.6.0", "with an fsGroup"])
def test_an_existing_data_folder_keeps_working(board, before, after):
    board.start().post(1)
    board.stop(1)
    for path in (board.folder / "n1").iterdir():
        path.chmod(before & 0o666)
    (board.folder / "n1").chmod(before)
    assert len(board.start().jobs()) == 1
    assert (board.folder / "n1").stat().st_mode & 0o7777 == after


def test_the_demo_removes_only_the_folders_of_killed_demos_and_keeps_its_own_private(board):
    board.start().stop(1)
    data = (board.folder / "n1").rename(board.folder / "jobboard-demo-data")
    (killed := board.folder / "jobboard-demo-killed").mkdir()
    (killed / "temporary.lock").touch()
    board.succeed("demo", "--nodes", 1, "--jobs", 1, "--workers", 1, "--keep", variables={"TMPDIR": str(board.folder)})
    (kept,) = set(board.folder.glob("jobboard-demo-*")) - {data}
    assert (data / "superblock").exists() and kept != killed and shared(kept) == []


@pytest.mark.parametrize("mode", ["claim-next", "batch"])
def test_bench_consumes_no_jobs_of_others(board, mode):
    bench = ["bench", "--mode", mode, "--batch", 1, "--jobs", 1, "--concurrency", 1, "--warm-up", 0]
    board.start().succeed(*bench, "--held", 1)
    (job,) = board.ask("post", "real", "--board", "bench")
    done = board.run(bench)
    assert done.returncode == 2 and job["uuid"] in done.stderr, done
    assert board.ask("show", job["uuid"], "--board", "bench")[0]["state"] == "UNCLAIMED"
