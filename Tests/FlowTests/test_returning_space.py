"""The space of jobs that have ended returns, and a refusal names a remedy that works."""

import re
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from backlog_proof import JOBS, drain
from burst_proof import Jobs, end
from disks import MIB, SmallDisks, let_timers_run, needs_root, post_until_refused, refusal
from Harness.surroundings import disk_fault, faulty_disks
from jobboard._nodes import wait_for
from results_proof import job_id

pytestmark = [pytest.mark.long, needs_root]

LARGE = Jobs("default", 1_000_000, 1_000_000)
#: So that finished jobs don't take the space that their backlog has freed.
TINY_ARCHIVE = {"finished_bytes": MIB, "journal_bytes": MIB}


@contextmanager
def under_btrfs_quota() -> Iterator[SmallDisks]:
    if not shutil.which("mkfs.btrfs"):
        pytest.skip("btrfs-progs is not installed")
    with SmallDisks(1, small=[], **TINY_ARCHIVE) as cluster:
        image = cluster.folder / "image"
        subprocess.run(["truncate", "-s", "8G", image], check=True)
        subprocess.run(["mkfs.btrfs", image], check=True, stdout=subprocess.DEVNULL)
        cluster.mount(1, "-o", "loop", image)
        subprocess.run(["btrfs", "quota", "enable", cluster.data(1)], check=True)
        subprocess.run(["btrfs", "qgroup", "limit", "120M", cluster.data(1)], check=True)
        yield cluster


@contextmanager
def under_user_quota() -> Iterator[SmallDisks]:
    """Few kernels for virtual machines have those, so this is a small disk that reports plenty of space."""
    with SmallDisks(1, 120, **TINY_ARCHIVE) as cluster, faulty_disks(cluster), disk_fault(cluster, "free", [1], 100 << 30):
        yield cluster


@pytest.mark.parametrize("under_quota", [under_user_quota, pytest.param(under_btrfs_quota, marks=pytest.mark.proof)])
def test_under_a_quota_that_only_a_write_reveals_a_drain_frees_the_space(under_quota):
    with under_quota() as cluster:
        count = post_until_refused(cluster.start_led_by(1), JOBS, range(3000))
        assert count >= 100
        assert sorted(drain(cluster, JOBS)) == list(range(count))
        wait_for(lambda: cluster.taken(1, "details-*") < 4 * MIB, "the details to go")
        wait_for(lambda: not refusal(cluster, JOBS, count), "a post")
        wait_for(cluster.are_checks_ok, "all checks to pass")
        again = post_until_refused(cluster, JOBS, range(count + 1, count + 3000)) - count
        assert again > count / 2


def purge(cluster: SmallDisks) -> None:
    cluster.succeed("bulk", "trash", "--all", "--yes", "--wait")
    cluster.succeed("bulk", "purge", "--all", "--yes", "--wait")


def expire(cluster: SmallDisks) -> None:
    cluster.call("set", {"keep_trashed_ms": 1000})
    cluster.succeed("bulk", "trash", "--all", "--yes", "--wait")


@pytest.mark.parametrize("delete", [purge, expire])
def test_the_files_of_deleted_jobs_are_shown_until_a_quiet_node_removes_them(delete):
    with SmallDisks(1, 300) as cluster:
        cluster.start_led_by(1)
        assert not any(refusal(cluster, LARGE, number) for number in range(60))
        wait_for(lambda: cluster.taken(1, "details-*") > 20 * MIB, "files with details")
        delete(cluster)
        wait_for(lambda: cluster.statuses()[1]["trashed"] == 0, "an empty trash")

        def are_files_gone() -> bool:
            table, status = cluster.table(), cluster.statuses()[1]
            if (taken := cluster.taken(1, "details-*")) < MIB:
                return True
            assert "details" in table and status.get("backlog", {}).get("file_bytes", 0) > taken / 2, f"{taken} bytes are unseen"
            return False

        wait_for(are_files_gone, "the files to go")
        assert not any(refusal(cluster, LARGE, number) for number in range(60, 120))


def remedies(text: str) -> list[list[str]]:
    """The arguments of the commands in a message, apart from those that only look."""
    commands = []
    for quote, rest in re.findall(r"('?)\bjobboard (.*?)(?=; | \| |'?jobboard |$)", text, re.MULTILINE):
        commands.append(shlex.split(rest.rpartition("'")[0] if quote else rest.removesuffix(" && ")))
    return [words for words in commands if words[0] not in ("status", "check")]


def follow(cluster: SmallDisks, advice: str) -> None:
    assert remedies(advice), f"it names no command: {advice}"
    for words in remedies(advice):
        cluster.succeed(*words, *([] if "--yes" in words else ["--yes"]))


@pytest.mark.parametrize("source", ["refusal", "check"])
def test_a_backlog_of_trashed_jobs_is_refused_with_a_remedy_that_lets_posts_in(source):
    jobs = Jobs("mail", 1_000_000, 1000)
    with SmallDisks(1, small=[], backlog_bytes=64 * MIB) as cluster:
        count = post_until_refused(cluster.start(), jobs, range(100))
        cluster.succeed("bulk", "trash", "--all", "--board", "mail", "--yes", "--wait")
        refused, check = refusal(cluster, jobs, count), cluster.run(["check", "details"])
        assert refused and check.returncode == 2
        follow(cluster, refused if source == "refusal" else check.stdout.replace("--board BOARD", "--board mail"))
        wait_for(lambda: not refusal(cluster, jobs, count), "a post")
        wait_for(cluster.are_checks_ok, "all checks to pass")


@pytest.mark.parametrize("jobs", [pytest.param(JOBS, id="large"), pytest.param(Jobs("default", 900, 900), id="small")])
def test_a_new_node_that_posts_have_filled_reports_no_loss_of_finished_jobs(jobs):
    with SmallDisks(1, 60) as cluster:
        cluster.start_led_by(1)
        at_once = 100_000 // jobs.size
        for first in range(0, 1000 * at_once, at_once):
            batch = [{"name": "job", "details": jobs.details(number)} for number in range(first, first + at_once)]
            if cluster.request(1, "/v1/boards/default/jobs", batch)[0] == 507:
                break
        else:
            pytest.fail("no post is refused")
        for _ in ("running", "restarted"):
            cluster.start()
            # The members compare their archives twice a second.
            let_timers_run(cluster, 3)
            said = cluster.table() + cluster.run(["check", "archive"]).stdout + cluster.run(["check", "disk"]).stdout
            clauses = re.split(r"[;|\n]", said + cluster.log())
            assert [text for text in clauses if "finished" in text and re.search("lost|losing|drop", text)] == []
            assert cluster.statuses()[1]["archive"]["finished"]["lost"] == 0
            cluster.kill()


@pytest.mark.parametrize("size", [1, pytest.param(3, marks=pytest.mark.proof)])
def test_when_results_fill_all_disks_posts_are_refused_with_the_command_that_frees_the_archive(size):
    results = Jobs("default", 200_000, 200_000, "result")
    with SmallDisks(size, 160, snapshot_bytes=8 * MIB) as cluster:
        cluster.start_led_by(1).call("set", {"keep_complete": 10})

        def advice_for(number: int) -> str | None:
            """Posts the job, unless that needs an operator. Other refusals end with a snapshot."""
            return wait_for(lambda: (not (why := refusal(cluster, JOBS, number)) or remedies(why)) and [why], "a remedy")[0]

        count = 0
        while not (advice := advice_for(count)):
            (job,) = cluster.call("claim", {"who": "w", "lease_ms": 3_600_000})["jobs"]
            claim = {"board": "default", "uuid": job["uuid"], "fence": job["fence"]}
            end(cluster, [claim | {"action": "consume", "result": results.details(count)}])
            count += 1
            assert count < 600, "more has been accepted than the disks can hold"
        assert count >= 100
        for number in range(count):
            stored = cluster.call(f"jobs/{job_id(number)}/stored")
            assert (stored["details"], stored["result"]) == (JOBS.details(number), results.details(number))
        assert cluster.run(["check", "archive"]).returncode != 2
        follow(cluster, advice)
        wait_for(lambda: not refusal(cluster, JOBS, count), "a post")
