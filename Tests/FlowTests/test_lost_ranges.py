"""What the interfaces answer from behind a part of the archive that a real node has lost."""

import json
import logging
import os
from collections.abc import Iterator

import jobboard
import pytest
from archive_proof import pass_through
from flow import Flowing
from jobboard._nodes import wait_for
from results_proof import drain, job_id
from test_finished_jobs import await_snapshots


def lose_a_range(cluster: Flowing) -> None:
    """Jobs 0 to 4 are before the range. In it, job 1 runs again. Jobs 10 to 14 follow it."""
    cluster.start().call("set", {"keep_complete": 2})
    pass_through(cluster, range(5))
    await_snapshots(cluster)
    cluster.stop(1)
    kept = {file: file.read_bytes() for file in (cluster.folder / "n1").glob("finished-*")}
    # A uuid that a library seems to have made is not looked up.
    again = {"uuid": job_id(1), "name": "square", "details": {"n": 1}}
    assert cluster.start().request(1, "/v1/boards/default/jobs", again, {"User-Agent": "jobboard-python"})[0] == 201
    drain(cluster, "default")
    await_snapshots(cluster)
    cluster.stop(1)
    for file in (cluster.folder / "n1").glob("finished-*"):
        file.unlink()
    for file, content in kept.items():
        file.write_bytes(content)
    pass_through(cluster.start(), range(10, 15))
    wait_for(lambda: cluster.statuses()[1].get("archive", {}).get("finished", {}).get("lost"), "noticing the loss")


@pytest.fixture(scope="module")
def lossy() -> Iterator[Flowing]:
    with Flowing(snapshot_bytes=1 << 16) as cluster:
        lose_a_range(cluster)
        yield cluster


def test_the_events_withhold_only_the_job_that_ran_again(lossy: Flowing) -> None:
    lossy.refuse(3, "lost its newer result", "show", job_id(1))
    assert "may_be_outdated" not in lossy.call(f"jobs/{job_id(0)}")


def test_searches_and_purges_report_the_range(lossy: Flowing, caplog: pytest.LogCaptureFixture) -> None:
    # The first page ends where the range does.
    cursor = lossy.call("jobs?stored=true")["cursor"]
    lost = lossy.call(f"jobs?stored=true&cursor={cursor}")["lost_ranges"]
    positions = f"positions {lost[0]['first']} to {lost[0]['last']}"
    text = lossy.succeed("list", "--stored", "-o", "table").stderr
    assert positions in text and "5 of these jobs may be outdated" in text
    assert json.loads(lossy.succeed("list", "--stored", "name=none", "-o", "json").stderr)["lost_ranges"] == lost
    for option in ("--dry-run", "--yes"):
        done = lossy.succeed("bulk", "purge", "state=complete name=none", option, "-o", "json")
        assert json.loads(done.stdout)["lost_ranges"] == lost and done.stderr.count(positions) == 1
    ranges = tuple(jobboard.models.LostRange(**each) for each in lost)
    with jobboard.Client(lossy.url()) as client, caplog.at_level(logging.WARNING):
        assert [job.may_be_outdated for job in client.jobs(stored=True)] == [False] * 5 + [True] * 5
        assert positions in caplog.text
        assert client.page(stored=True, cursor=cursor).lost_ranges == ranges
        assert client.preview_bulk("purge", "state=complete").lost_ranges == ranges
        assert client.bulk(client.start_bulk("purge", "state=complete name=none").id).lost_ranges == ranges


def test_once_the_events_have_expired_a_job_behind_the_range_is_marked(caplog: pytest.LogCaptureFixture) -> None:
    with Flowing(snapshot_bytes=1 << 16, journal_bytes=1 << 20, finished_bytes=1 << 24) as cluster:
        lose_a_range(cluster)

        def is_marked() -> bool:
            cluster.post_all([{"name": os.urandom(120).hex()} for _ in range(1000)], "fillers")
            return "may_be_outdated" in cluster.call(f"jobs/{job_id(0)}")

        wait_for(is_marked, "the expiry of the events")
        assert cluster.ask("show", job_id(1))[0]["may_be_outdated"]
        for command in (["show"], ["show", "--stored"], ["wait"]):
            assert "this job may be outdated" in cluster.succeed(*command, job_id(1), "-o", "table").stderr
        assert cluster.succeed("show", job_id(10)).stderr == ""
        app = jobboard.App(urls=cluster.url())
        assert app.handle(job_id(1)).result() == 1 and "may be outdated" in caplog.text
