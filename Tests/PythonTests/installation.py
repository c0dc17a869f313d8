"""Installs the packages outside the checkout and follows the examples in Docs/Python.md. See Scripts/check-python."""

import os
import re
import subprocess
import sys
from pathlib import Path

import jobboard
import pytest

ROOT = Path(__file__).resolve().parents[2]
PACKAGE = "jobboard[server,pydantic]"
SOURCES = {
    "wheels": ["--find-links", ROOT / ".build-python/dist", f"{PACKAGE}=={jobboard.__version__}", "taskflow-jobboard"],
    "git": [
        f"{PACKAGE} @ git+file://{ROOT}#subdirectory=Clients/python",
        f"taskflow-jobboard @ git+file://{ROOT}#subdirectory=Clients/taskflow",
    ],
}
#: A file that starts with its name, the commands that use it, and what they print.
EXAMPLE = r"```python\n(# (\w+\.py)\n[^`]*)```\s*```sh\n([^`]*)```\s*This prints `([^`]*)`"


@pytest.mark.parametrize("source", SOURCES)
def test_the_examples(source, tmp_path):
    subprocess.run([sys.executable, "-m", "venv", tmp_path / "env"], check=True)
    subprocess.run([tmp_path / "env/bin/pip", "install", "-q", "--find-links", ROOT / "dist", *SOURCES[source]], check=True)
    page = (ROOT / "Docs/Python.md").read_text()
    install, runs, outputs = re.search(r"```sh\n(.*?)```", page, re.DOTALL)[1], [], []
    for text, name, run, output in re.findall(EXAMPLE, page):
        (tmp_path / name).write_text(text)
        runs.append(run)
        outputs.append(output)
    assert len(runs) == 2
    (tmp_path / "board.py").write_text(re.search(r"```python\n(.*?)```", (ROOT / "Docs/TaskFlow.md").read_text(), re.DOTALL)[1])
    # Namespaces free the default ports, and end the background processes with the shell.
    script = "\n".join(["set -e", "ip link set lo up", install.partition("\n")[2], *runs, "python board.py"])
    done = subprocess.run(
        ["unshare", "--map-root-user", "--net", "--pid", "--fork", "bash", "-c", script],
        cwd=tmp_path,
        env={"PATH": os.pathsep.join([f"{tmp_path}/env/bin", "/usr/bin:/bin:/usr/sbin:/sbin"])},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0 and done.stdout.splitlines() == [*outputs, "resize CLAIMED"], done
