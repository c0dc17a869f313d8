"""Types the restore of Docs/Kubernetes.md. The pods are folders, and of kubectl's commands only `exec` does anything."""

import re
import textwrap
from pathlib import Path

import pytest
from Harness.backups import Board

pytestmark = pytest.mark.long

PAGE = (Path(__file__).resolve().parents[2] / "Docs/Kubernetes.md").read_text()
KUBECTL = r"""
ns=jobboard name=jobboard pod=jobboard-0 file=jobboard-0.backup
kubectl() {
    [[ $* != *"get statefulset"* ]] || echo 3
    [[ $* =~ \ exec\ (-i\ )?jobboard-([0-9]) ]] || return 0
    local node=$((BASH_REMATCH[2] + 1))
    while [ "$1" != -- ]; do shift; done
    shift
    env -u JOBBOARD_NODES JOBBOARD_CONFIG=cluster.json JOBBOARD_NODE=$node JOBBOARD_DATA=n$node "$@"
}
"""


def test_restoring_a_cluster():
    blocks = re.findall(r"```sh\n(.*?) *```", PAGE.partition("## Restoring a cluster")[2].partition("\n## ")[0], re.S)
    with Board(3) as board:
        board.start().post(3)
        jobs = board.jobs()
        board.succeed("transfer-leader", 1)
        board.kill()
        board.set_aside(2, 3)
        (board.folder / "jobboard").symlink_to(board.program)
        script = KUBECTL + "".join(map(textwrap.dedent, blocks))
        done = board.run(["-ec", script], "bash", {"PATH": f"{board.folder}:{board.environment['PATH']}"})
        assert done.returncode == 0, done.stderr
        assert board.start().jobs() == jobs
        assert len({status["generation"] for status in board.statuses().values()}) == 1
