"""The user is told wherever a cancelled job is taken for a failed or a live one."""

import pytest
from jobboard import NewJob


@pytest.fixture
def cancelled(client):
    client.cancel(job := client.post("charge", key="k", key_for="1h"))
    return job.uuid


@pytest.fixture
def failed(shell, client):
    shell("trash", uuid := client.post("charge", tags=["failed"]).uuid, "--reason", "CancelledError")
    return uuid


def test_a_bulk_retry_names_the_cancelled_jobs_that_it_restores(shell, client, cancelled, failed):
    warning = f"restores 1 cancelled job, such as {cancelled}"
    assert "warning" not in shell("bulk", "retry", "tag=failed", "--dry-run")
    assert warning in shell("restore", "--where", "state=trashed", "--dry-run")
    assert warning in shell("bulk", "retry", "name=charge", "--yes", "--wait")
    assert client.count() == 2
    for job in client.post_many([NewJob("many")] * 12):
        client.cancel(job)
    assert "up to 12 cancelled jobs" in shell("bulk", "restore", "name=many", "--dry-run")


def test_commands_say_that_a_job_was_cancelled(shell, cancelled, failed):
    assert "was cancelled" in shell("wait", cancelled, status=4)
    assert "was cancelled" in shell("post", "charge", "--key", "k")
    assert "won't run" in shell("post", "ship", "--after", cancelled)
    assert "1 job won't run" in shell("post", "charge", "--from", "-", stdin=b"key\nk\nother")
    assert "still counts as failed" in shell("cancel", failed)
    assert "warning" not in shell("cancel", cancelled)


def test_python_warns_of_cancelled_jobs(client, cancelled, failed, caplog):
    client.start_bulk("retry", "tag=failed")
    assert not caplog.text
    client.post("charge", key="k")
    client.start_bulk("retry", "name=charge")
    assert f"nothing was posted: job {cancelled}" in caplog.text and "cancelled jobs: up to 1" in caplog.text
