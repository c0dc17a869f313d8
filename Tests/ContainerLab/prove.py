"""Runs each part of the proof in a new lab. Scripts/containers starts this."""

import shutil
import signal
import subprocess
import sys
from pathlib import Path

import isolation

ROOT = Path(__file__).resolve().parents[2]
TOOLS = ROOT / ".build-containers"
COPY = """
mkdir "$0"/{project,released,logs}
git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$0/project"
git archive "$(cat Tests/ReleasedTests/Releases/0.3.0/commit)" | tar -x -C "$0/released"
cp "$1" "$0/project/program.tar.gz"
cp "$2" "$0/released/program.tar.gz"
"""


def in_lab(name, tarballs, command):
    logs = TOOLS / "logs" / name
    shutil.rmtree(logs, ignore_errors=True)
    with isolation.workspace() as lab:
        subprocess.run(["bash", "-eo", "pipefail", "-c", COPY, lab, *tarballs], cwd=ROOT, check=True)
        try:
            return isolation.run(TOOLS / "root", lab, command)
        finally:
            shutil.copytree(lab / "logs", logs, symlinks=True)


def main(new, old, *parts):
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda *_: sys.exit(1))
    failed = [part for part in parts if in_lab(part, (new, old), ["python3", "-u", f"/lab/project/Tests/ContainerLab/{part}.py"])]
    if failed:
        sys.exit(f"jobboard: {', '.join(failed)} failed; the logs are in {TOOLS / 'logs'}")
    print(f"{', '.join(parts)}: every step passed")


if __name__ == "__main__":
    main(*sys.argv[1:])
