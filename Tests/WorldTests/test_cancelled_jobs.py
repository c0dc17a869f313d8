"""The user is told wherever a cancelled job is taken for a failed or a live one."""

import pytest


@pytest.fixture
def cancelled(client):
    client.cancel(job := client.post("charge", key="k", key_for="1h"))
    return job.uuid


@pytest.fixture
def failed(shell, client):
    shell("trash", uuid := client.post("charge", tags=["failed"]).uuid, "--reason", "CancelledError")
    return uuid


@pytest.mark.parametrize("command", ["bulk retry", "bulk restore", "bulk restore --keep-steps", "restore --where"])
def test_a_restore_of_many_leaves_cancelled_jobs_unless_it_asks_for_them(shell, client, cancelled, failed, command):
    assert f"job {cancelled} was cancelled" in shell(*command.split(), "name=charge", "--yes", "--wait")
    assert [client.get(job).state for job in (cancelled, failed)] == ["TRASHED", "UNCLAIMED"]
    shell(*command.split(), "failure~cancelled", "--yes", "--wait")
    assert client.count() == 2


def test_commands_say_that_a_job_was_cancelled(shell, cancelled, failed):
    assert "was cancelled" in shell("wait", cancelled, status=4)
    assert "was cancelled" in shell("post", "charge", "--key", "k")
    assert "won't run" in shell("post", "ship", "--after", cancelled)
    assert "1 job won't run" in shell("post", "charge", "--from", "-", stdin=b"key\nk\nother")
    assert "warning" not in shell("cancel", failed) + shell("cancel", cancelled)
    assert f"job {failed} was cancelled" in shell("bulk", "retry", "tag=failed", "--dry-run")


def test_python_warns_of_cancelled_jobs(client, cancelled, failed, caplog):
    client.start_bulk("retry", "tag=failed")
    assert not caplog.text
    client.post("charge", key="k")
    client.start_bulk("retry", "name=charge")
    assert f"nothing was posted: job {cancelled}" in caplog.text and f"job {cancelled} is skipped" in caplog.text
