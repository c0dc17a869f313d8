"""Installs the packages outside the checkout and follows the first example in Docs/Python.md. See Scripts/check-python."""

import os
import re
import subprocess
import sys
from pathlib import Path

import jobboard
import pytest

ROOT = Path(__file__).resolve().parents[2]
SOURCES = {
    "wheels": ["--find-links", ROOT / ".build-python/dist", f"jobboard[server]=={jobboard.__version__}", "taskflow-jobboard"],
    "git": [
        f"jobboard[server] @ git+file://{ROOT}#subdirectory=Clients/python",
        f"taskflow-jobboard @ git+file://{ROOT}#subdirectory=Clients/taskflow",
    ],
}


@pytest.mark.parametrize("source", SOURCES)
def test_the_first_example(source, tmp_path):
    subprocess.run([sys.executable, "-m", "venv", tmp_path / "env"], check=True)
    subprocess.run([tmp_path / "env/bin/pip", "install", "-q", "--find-links", ROOT / "dist", *SOURCES[source]], check=True)
    install, tasks, run = re.findall(r"```\w+\n(.*?)```", (ROOT / "Docs/Python.md").read_text(), re.DOTALL)[:3]
    (tmp_path / "tasks.py").write_text(tasks)
    (tmp_path / "board.py").write_text(re.search(r"```python\n(.*?)```", (ROOT / "Docs/TaskFlow.md").read_text(), re.DOTALL)[1])
    # Namespaces free the default ports, and end the background processes with the shell.
    script = "\n".join(["set -e", "ip link set lo up", install.partition("\n")[2], run, "python board.py"])
    done = subprocess.run(
        ["unshare", "--map-root-user", "--net", "--pid", "--fork", "bash", "-c", script],
        cwd=tmp_path,
        env={"PATH": os.pathsep.join([f"{tmp_path}/env/bin", "/usr/bin:/bin:/usr/sbin:/sbin"])},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0 and done.stdout.splitlines() == ["cat-640.png", "resize CLAIMED"], done
