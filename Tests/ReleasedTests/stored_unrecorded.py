"""Runs the workers of the stored cluster `unrecorded`, for record_unrecorded.py and test_unrecorded.py."""

import subprocess
import sys
from pathlib import Path

from Harness.cluster import Cluster
from toolchains import output

#: The conformance drivers' board. Each of the other workers has a board with its own name.
BOARD = "shop"
SIGNAL = "vote"
#: The workers in Programs/unrecorded, and the cases that each knows.
CASES = {"django": ["caught", "kept", "post", "later"], "script": ["caught", "kept", "post"], "node": ["kept"]}


def variables(cluster: Cluster, sources: Path) -> dict[str, str]:
    path = f"{Path(cluster.program).parent}:{cluster.environment['PATH']}"
    return {"JOBBOARD_URL": cluster.url(), "PYTHONPATH": str(sources / "Clients/python"), "PATH": path}


def start_worker(name: str, cluster: Cluster, sources: Path) -> subprocess.Popen[str]:
    """With the libraries in `sources`, of which TypeScript's must be built."""
    if name == "django":
        command = [sys.executable, "orders.py", "jobboard_worker"]
    elif name == "script":
        command = [cluster.program, "work", "--who", name, "--board", name, "--", "sh", "orders.sh"]
    else:
        (cluster.folder / "node_modules").mkdir()
        (cluster.folder / "node_modules/jobboard").symlink_to(sources / "Clients/typescript")
        command = [output("node", "--print", "process.execPath").strip(), "orders.mjs"]
    return cluster.spawn(command[1:], command[0], variables(cluster, sources))
