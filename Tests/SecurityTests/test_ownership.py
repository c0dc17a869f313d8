"""A user who can't write a folder, as in a container with a bind mount, is told the uid and the remedy."""

import os
import subprocess

import pytest
from Harness.backups import Board
from jobboard._nodes import TIMEOUT

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can run a command as another user")
NODE = "--config cluster.json --node 1 --data"


@pytest.fixture(scope="module")
def cluster():
    with Board(1) as cluster:
        cluster.start().succeed("backup", "jobs.backup")
        cluster.kill()
        (cluster.folder / "mount").mkdir()
        for name in (".", "mount", "cluster.json", "jobs.backup"):
            (cluster.folder / name).chmod(0o755)
        yield cluster


@pytest.mark.parametrize(
    ("command", "remedy"),
    [
        (f"serve {NODE} mount", "chown -R 1234:5678 mount"),
        (f"serve {NODE} n1", "chown -R 1234:5678 n1"),
        (f"serve {NODE} mount/a/b", "mkdir -p mount/a/b && chown 1234:5678 mount/a/b"),
        (f"serve {NODE} n1/below", "chown 1234:5678 ./n1"),
        (f"serve --check {NODE} mount", "chown -R 1234:5678 mount"),
        (f"serve --check {NODE} mount/$a", "chown 1234:5678 'mount/$a'"),
        (f"restore-backup jobs.backup {NODE} mount", "chown -R 1234:5678 mount"),
        ("resume-node n1", "chown -R 1234:5678 n1"),
        ("backup mount/new.backup", "chown 1234:5678 mount"),
        ("certs ca --dir mount/pki", "chown 1234:5678 mount/pki"),
        ("tokens add ops --roles admin --access-file mount/access.json", "chown 1234:5678 mount"),
    ],
)
def test_a_denial_names_the_uid_and_the_chown(cluster, command, remedy):
    # That user may be unable to reach the program by its path.
    with open(cluster.program, "rb") as program:
        user = {"user": 1234, "group": 5678, "extra_groups": [], "pass_fds": [program.fileno()]}
        path = f"/proc/self/fd/{program.fileno()}"
        process = cluster.spawn(command.split(), path, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **user)
    output, _ = process.communicate(timeout=TIMEOUT)
    # The node may run as another user than its check.
    assert (process.returncode == 0) == (command == f"serve --check {NODE} mount"), output
    assert "Permission denied for uid 1234" in output and remedy in output, output
