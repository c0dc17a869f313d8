"""The chart's containers, run as processes with their own commands, variables and files."""

import fcntl
import subprocess
import time

import pytest
from chart import EVERYTHING
from release import Release

# A busy machine must not cause elections.
SETTINGS = {"election_timeout_ms": 3000, "segment_bytes": 8 << 20}
WORKER = {**EVERYTHING["worker"], "run": ["sh", "-c", 'test "$$" -gt 1 && test "$(cat)" = 640']}
VALUES = {**EVERYTHING, "size": 1, "settings": SETTINGS, "worker": WORKER, "backup": {**EVERYTHING["backup"], "keep": 2}}


def until(condition):
    deadline = time.monotonic() + 600
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.1)


@pytest.fixture
def release(request):
    """One node, with a certificate like cert-manager's."""
    with Release(VALUES | getattr(request, "param", {})) as release:
        release.connect()
        release.log = release.folder / "log"
        with release.log.open("w") as log:
            release.first = release.start("StatefulSet", "jobboard-0", stdout=log, stderr=log)
        until(lambda: release.first.poll() is not None or release.ask("count"))
        assert release.first.poll() is None, release.log.read_text()
        yield release


def test_a_node_reloads_its_files_and_grows_to_three_without_a_restart(release):
    assert release.ask("post", "resize")
    release.upgrade(size=3)
    others = [release.start("StatefulSet", pod) for pod in ("jobboard-1", "jobboard-2")]
    release.mount("StatefulSet", "jobboard-0")
    assert release.ask("members", "add", "2", "3", "--yes") is not None

    def check_quorum():
        return release.start("StatefulSet", "jobboard-0", ["jobboard", "check", "quorum"]).wait()

    until(lambda: check_quorum() == 0)
    others[0].kill()
    until(lambda: check_quorum() == 2)
    assert release.log.read_text().count("SIGHUP: reloaded the log level") == 1
    release.first.terminate()
    assert release.first.wait() == 0


@pytest.mark.parametrize("release", [{"ipFamilies": ["IPv6", "IPv4"]}], indirect=True)
def test_a_dual_stack_node_answers_its_probes_and_its_hook(release):
    def is_ready(address):
        return release.spawn("kubelet", ["curl", "-gsf", f"http://{address}:7301/readyz"], {}).wait() == 0

    until(lambda: is_ready("127.0.0.11"))
    assert is_ready("[::1]")
    hook = release.start("StatefulSet", "jobboard-0", ["jobboard", "check", "quorum"], stdout=subprocess.PIPE)
    assert "node 1 is the only voter" in hook.communicate()[0]


def test_a_worker_runs_a_job(release):
    worker = release.start("Deployment", "jobboard-worker-1")
    job = release.ask("post", "resize", "--details", "640", "-o", "id").strip()
    until(lambda: worker.poll() is not None or '"state":"COMPLETE"' in (release.ask("show", job) or ""))
    assert worker.poll() is None
    worker.terminate()
    assert worker.wait() == 0


def test_backups_are_rotated_only_after_one_is_verified(release):
    def back_up():
        process = release.start("CronJob", "backup", stderr=subprocess.PIPE)
        return process.communicate()[1], process.returncode

    def names():
        return {file.name for file in folder.iterdir()} - {".lock"}

    folder = release.folder / "backup/backups/jobboard"
    folder.mkdir(parents=True)
    # The last two come from a wrong clock.
    old = {"mine.backup", "2001-01-01T000000Z.backup", "2998-01-01T000000Z.backup", "2999-01-01T000000Z.backup"}
    for name in old:
        (folder / name).touch()
    assert release.ask("post", "resize")

    with (folder / ".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert back_up() == (f"jobboard: can't lock {folder}; is another backup running?\n", 1)

    # A disk that loses the end of the new file.
    program = release.folder / "jobboard"
    real = program.rename(release.folder / "real")
    program.write_text(f'#!/bin/sh\n[ "$2" != verify ] || truncate -s -1 "$3"\nexec "{real}" "$@"\n')
    program.chmod(0o755)
    message, code = back_up()
    assert code == 1 and ".unverified" in message
    assert names() == old
    real.replace(program)

    (folder / "killed.unverified").touch()
    assert back_up()[1] == 0
    (new,) = names() - old
    assert names() == {new, "mine.backup", "2999-01-01T000000Z.backup"}
    assert release.ask("backup", "verify", folder / new)
