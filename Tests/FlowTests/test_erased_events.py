"""After a purge and `erase-purged`, no answer and no file has the texts of the job's events."""

import pytest
from decompressed import files_with
from flow import Flowing

pytestmark = pytest.mark.long


def fail_and_trash(cluster, customer):
    job = cluster.call("jobs", {"name": f"{customer}-name", "key": f"{customer}-key", "tags": [f"{customer}-tag"]})["uuid"]
    cluster.call(f"jobs/{job}/claim", {"who": f"{customer}-owner"})
    cluster.call(f"jobs/{job}/abandon", {"who": f"{customer}-owner", "failure": f"no mailbox {customer}-address"})
    cluster.succeed("trash", job, "--reason", f"{customer}-reason")
    return job


def test_history_events_files_and_later_backups_have_no_text_of_an_erased_job():
    with Flowing(3) as cluster:
        cluster.start()
        old, other = fail_and_trash(cluster, "erased"), fail_and_trash(cluster, "kept")
        cluster.post_all([{"name": "filler"}] * 1000, "filler")
        recent = fail_and_trash(cluster, "erased")
        for job in (old, recent):
            cluster.succeed("purge", job, "--yes")
        before = list(cluster.events("default", 1))
        assert "erased-address" in cluster.succeed("history", old).stdout
        cluster.succeed("erase-purged", "--yes")
        backups = cluster.folder / "backups"
        backups.mkdir()
        cluster.succeed("backup", backups / "later")

        def check_answers():
            after = list(cluster.events("default", 1))
            assert [(each["position"], each["event"]) for each in after] == [(each["position"], each["event"]) for each in before]
            assert "erased-" not in str(after) and "kept-address" in cluster.succeed("history", other).stdout
            for job in (old, recent):
                history = cluster.succeed("history", job).stdout
                assert "POSTED" in history and "FAILED" in history and "erased-" not in history

        check_answers()
        cluster.kill()
        for folder in [backups, *(cluster.folder / f"n{node}" for node in cluster.nodes)]:
            assert files_with(b"erased-", folder) == [] != files_with(b"kept-address", folder)
        cluster.start()
        check_answers()
