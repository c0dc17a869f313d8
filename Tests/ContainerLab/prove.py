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
pack() { # a tarball or a program, the folder for program.tar.gz
    if gzip -t "$1" 2>/dev/null; then cp "$1" "$2/program.tar.gz"; return; fi
    mkdir -p "$0"/tree/{bin,share/doc}
    strip -o "$0/tree/bin/jobboard" "$1"
    # A program from `swift build` also looks for Swift's libraries beside itself.
    ldd "$1" | awk '$3 ~ "/swift/" { print $3 }' | xargs -r cp -t "$0/tree/bin"
    tar -C "$0" -c --remove-files tree | gzip -1 >"$2/program.tar.gz"
}
mkdir "$0"/{project,logs}
git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$0/project"
pack "$1" "$0/project"
gcc -shared -fPIC -o "$0/project/faulty_disk.so" Tests/Harness/faulty_disk.c
if [ -n "$2" ]; then
    mkdir "$0/released"
    git archive "$(cat Tests/ReleasedTests/Releases/0.6.0/commit)" | tar -x -C "$0/released"
    pack "$2" "$0/released"
fi
"""


def in_lab(name, programs):
    command = ["python3", "-u", f"/lab/project/Tests/ContainerLab/{name.replace('-', '_')}.py"]
    logs = TOOLS / "logs" / name
    shutil.rmtree(logs, ignore_errors=True)
    with isolation.workspace() as lab:
        subprocess.run(["bash", "-eo", "pipefail", "-c", COPY, lab, *programs], cwd=ROOT, check=True)
        try:
            return isolation.run(TOOLS / "root", lab, command)
        finally:
            shutil.copytree(lab / "logs", logs, symlinks=True)


def main(new, old, *parts):
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda *_: sys.exit(1))
    failed = [part for part in parts if in_lab(part, (new, old))]
    if failed:
        sys.exit(f"jobboard: {', '.join(failed)} failed; the logs are in {TOOLS / 'logs'}")
    print(f"{', '.join(parts)}: every step passed")


if __name__ == "__main__":
    main(*sys.argv[1:])
