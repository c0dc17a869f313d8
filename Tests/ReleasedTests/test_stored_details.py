"""The records from format 6 on have large details and moved results where they are meant to, and none of their bytes is lost.

test_stored.py compares their answers, which have all these bytes. The tests here also fail if the files have them elsewhere.
"""

import lzma
import struct
from pathlib import Path

import pytest
from FlowTests.decompressed import _blocks, files_with
from Harness.cluster import Cluster, program
from record_single import PLACES, RESULTS, with_lost_files
from releases import SINCE_FORMAT_6
from steps import Conversation
from stored_details import WAITING, text
from stored_exchanges import LARGE
from stored_steps import Board
from test_stored import StoredCase, expected_of

pytestmark = pytest.mark.parametrize("release", SINCE_FORMAT_6, ids=lambda folder: folder.name)
BOTH = pytest.mark.parametrize("name", ["compacted", "upgraded"])
CHECKS = StoredCase()


def stored(release: Path, name: str) -> Cluster:
    return Cluster.stored(program(), release / f"{name}.tar.xz")


def kinds_with(folder: Path, value: str) -> set[str]:
    """The kinds of file that have this string. Files that aren't closed, and spare ones, are kinds of their own."""
    return {name.rpartition("-")[0] for name in files_with(f'"{value}"'.encode(), folder)}


def folders(cluster: Cluster) -> list[Path]:
    """Without the log's spare segments, which are large and slow the search."""
    for path in cluster.folder.glob("n*/spare-*"):
        path.unlink()
    return [cluster.folder / f"n{node}" for node in cluster.nodes]


@pytest.mark.long
@BOTH
def test_large_details_are_in_closed_files_or_only_in_the_log_and_never_in_a_snapshot(release: Path, name: str) -> None:
    with stored(release, name) as cluster:
        for folder in folders(cluster):
            for job in WAITING:
                kinds = kinds_with(folder, text("snapshot-backlog", job))
                assert "details" in kinds and "snapshot" not in kinds, (folder.name, job, kinds)
                assert kinds_with(folder, text("log-backlog", job)) == {"segment"}, (folder.name, job)
            kinds = kinds_with(folder, text("snapshot-backlog", "small"))
            assert "snapshot" in kinds and "details" not in kinds, (folder.name, kinds)


def test_a_node_that_joined_from_a_snapshot_has_its_details_nowhere_else(release: Path) -> None:
    with stored(release, "compacted") as cluster:
        folder = folders(cluster)[-1]
        assert kinds_with(folder, text("snapshot-backlog", "waits")) == {"details"}
        assert kinds_with(folder, text("snapshot-archived", "early")) == {"finished"}
        assert all(b"evtx" in path.read_bytes() for path in folder.glob("events-*"))


def test_large_details_from_before_an_upgrade_stay_in_the_snapshot(release: Path) -> None:
    with stored(release, "upgraded") as cluster:
        for folder in folders(cluster):
            names = files_with(f'"{LARGE}"'.encode(), folder)
            assert max(folder.glob("snapshot-*")).name in names
            assert not [name for name in names if name.startswith("details-")]
            archive = b"".join(path.read_bytes() for path in folder.glob("events-*"))
            assert b"evtb" in archive and b"evtx" in archive


def test_the_backup_has_the_details_that_its_snapshot_refers_to(release: Path) -> None:
    backup = lzma.decompress((release / "compacted.backup.xz").read_bytes())
    (file_format,), (lacking,) = struct.unpack_from("<I", backup, 4), struct.unpack_from("<I", backup, 492)
    assert (file_format, backup[171], lacking) == (3, 1, 0)
    noise = f'"{text("snapshot-backlog", "noise")}"'.encode()
    # A record's two lengths are equal if it is not compressed.
    assert struct.unpack_from("<II", backup, backup.index(noise) - 16) == (len(noise), len(noise))


def test_the_archive_and_its_backup_have_details_that_are_compressed_on_their_own(release: Path) -> None:
    with stored(release, "crowded") as cluster:
        archive = b"".join(path.read_bytes() for path in cluster.folder.glob("n1/finished-[0-9]*"))
    backup = lzma.decompress((release / "crowded.backup.xz").read_bytes())
    for data in (archive, backup[struct.unpack_from("<Q", backup, 8)[0] :]):
        (block,) = [block for block in _blocks(data) if block[:1] == b"\x03" and b"by-log of packed" in block]
        assert text("packed", "by-log").encode() not in block


def rewrite_files(cluster: Cluster) -> None:
    """Format 6 can erase everything but events, and must not call that a success."""
    done = cluster.run(["erase-purged", "--yes"])
    assert done.returncode == 4 and "the jobs are erased, but their events" in done.stderr, done


def test_results_have_moved_before_the_snapshot_and_after_it(release: Path) -> None:
    with stored(release, "crowded") as cluster:
        (folder,) = folders(cluster)
        for name, length in RESULTS.items():
            assert kinds_with(folder, text("snapshot", f"result of {name}", length)) == {"finished"}
        # With room to spare, only the logged command can have moved the others.
        cluster.settings["memory_bytes"] *= 4
        cluster.write_file()
        rewrite_files(cluster.start())
        cluster.stop(1)
        for name, length in RESULTS.items():
            assert kinds_with(folder, text("log", f"result of {name}", length)) == {"finished"}


def test_a_backup_with_moved_results_restores(release: Path) -> None:
    backup = release / "crowded.backup.xz"
    with Cluster(program()) as cluster:
        (cluster.folder / "stored.backup").write_bytes(lzma.decompress(backup.read_bytes()))
        CHECKS.check_restore(cluster, "stored.backup", expected_of(backup))


@pytest.mark.long
@BOTH
def test_details_survive_new_snapshots_and_the_rewriting_of_their_files(release: Path, name: str) -> None:
    with stored(release, name) as cluster:
        old_files = set(cluster.folder.glob("n*/details-0*"))
        rewrite_files(cluster.start())
        cluster.kill()
        assert old_files - set(cluster.folder.glob("n*/details-0*"))
        talk = Conversation(cluster.start())
        for board in (Board(f"{place}-backlog") for place in PLACES):
            (page,) = talk.perform(board.list(until='"jobs"'))["out"]
            found = {job["name"]: job["details"] for job in page["jobs"] if job["name"] in WAITING}
            assert found == {job: text(board.name, job) for job in WAITING}


def test_jobs_with_lost_details_stay_held_until_the_files_return(release: Path) -> None:
    expected = expected_of(release / "unusual/held.tar.xz")
    with stored(release, "unusual/held") as cluster:
        CHECKS.check_answers(cluster.start(), expected["reads"], [])
        cluster.stop(1)
        CHECKS.check_answers(with_lost_files(cluster).start(), [], expected["writes"])


def test_claims_stay_prolonged_after_a_jump_of_the_test_clock(release: Path) -> None:
    with stored(release, "unusual/test-clock") as cluster:
        refused = cluster.run(cluster.serve_arguments(1))
        assert refused.returncode and "--test-clock" in refused.stderr
        cluster.options.append("--test-clock")
        CHECKS.check_whole(cluster.start(), expected_of(release / "unusual/test-clock.tar.xz"))


@BOTH
def test_the_answers_show_each_kind_of_state_of_attempts_from_the_snapshot_and_from_the_log(release: Path, name: str) -> None:
    reads = expected_of(release / f"{name}.tar.xz")["reads"]
    for place in PLACES:
        pages = [page for step in reads if f"/v1/boards/{place}-" in str(step.get("http")) for page in step["out"]]
        jobs = [job for page in pages for job in page.get("jobs", [page])]
        steps = [step for job in jobs for step in job.get("steps") or []]
        assert {"begun", "required"} <= {job.get("strict") for job in jobs}
        assert any(isinstance(job.get("held"), dict) for job in jobs)
        assert any(job.get("claimed_on") not in (None, job.get("last_modified")) for job in jobs)
        assert any(str(job.get("last_failure")).startswith("outcome unknown") for job in jobs)
        for key in ("attempt_of", "duration_ms", "handled"):
            assert any(step.get(key) for step in steps), key
        assert any(step.get("late") and step["kind"] == "child" for step in steps)
