"""After a purge and `erase-purged`, no answer and no file has the texts of the job's events."""

import pytest
from decompressed import files_with
from flow import Flowing

pytestmark = pytest.mark.long


def fail_and_trash(cluster, customer):
    texts = {field: f"{customer}-{field}" for field in ("name", "key", "group")}
    job = cluster.call("jobs", texts | {"tags": [f"{customer}-tag"]})["uuid"]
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
        cluster.succeed("purge", old, "--yes")
        cluster.succeed("bulk", "purge", "tag=erased-tag", "--reason", "erased-request", "--yes", "--wait")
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
        assert "name=(erased)" in cluster.succeed("bulk", "list").stdout
        # The batch has still failed, and its group can be used again.
        assert cluster.call("jobs", {"name": "end", "after_group": "erased-group"})["state"] == "TRASHED"
        assert cluster.call("jobs", {"name": "part", "group": "erased-group"})["state"] == "UNCLAIMED"
        cluster.succeed("erase-purged", "--yes")
        cluster.kill()
        cluster.start()
        assert cluster.call("claim", {"who": "w"})["jobs"][0]["name"] == "part"
