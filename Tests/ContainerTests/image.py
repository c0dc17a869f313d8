"""Stands in for Docker: it lays out the Dockerfile's files, and runs containers as processes in a network of their own."""

import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path

from chart import ROOT
from jobboard._nodes import TIMEOUT, wait_for

DOCKERFILE = (ROOT / "Dockerfile").read_text().rpartition("\nFROM ")[2]
PROGRAM = "/usr/local/bin/jobboard"
# Takes the root folder, the host name, and a source, target and mode for each mount. The command follows after --.
ENTER = """
root=$0; hostname "$1"; shift
while [ "$1" != -- ]; do
    # All commands of a container share its root. Replacing a file would undo another command's mount on it.
    if [ -d "$1" ]; then mkdir -p "$root$2"; elif [ ! -e "$root$2" ]; then mkdir -p "$(dirname "$root$2")"; : >>"$root$2"; fi
    mount --rbind "$1" "$root$2"
    [ "$3" = rw ] || mount -o remount,bind,ro "$root$2"
    shift 3
done
exec unshare --map-user 10001 --map-group 10001 --root "$root" --wd /tmp "$@"
"""


def instruction(name):
    return re.findall(rf"^{name} (?!--from)(.*)", DOCKERFILE, re.M)


def base_mounts():
    """This machine's programs and libraries stand in for the base image."""
    program = os.environ["JOBBOARD"]
    libraries = re.findall(r"=> (/\S+)/", subprocess.check_output(["ldd", program], text=True))
    folders = {"/bin", "/lib", "/lib64", "/usr/bin", "/usr/lib", "/dev", "/proc", *libraries}
    return [*(f"{folder}:{folder}" for folder in sorted(folders) if Path(folder).exists()), f"{program}:{PROGRAM}"]


class Engine(ExitStack):
    """The names node1 to node3 and queue resolve to loopback, which is all that the network has."""

    def __init__(self):
        super().__init__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.base = base_mounts()
        holder = self.enter_context(subprocess.Popen(
            ["unshare", "--map-root-user", "--net", "sh", "-c", "ip link set lo up && echo ready && exec cat"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert holder.stdout.readline() == b"ready\n"
        self.network = ["nsenter", f"--target={holder.pid}", "--user", "--net", "--preserve-credentials"]

    def volume(self, name):
        (self.folder / name).mkdir(exist_ok=True)
        return self.folder / name

    def outside(self, *command, **variables):
        """Runs a command on the engine's machine, which reaches the containers' ports."""
        return subprocess.run([*self.network, *command], env={"PATH": os.environ["PATH"], **variables}, cwd=self.folder,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT, check=False)


class Container:
    """`mounts` are written as for Docker, with absolute paths."""

    def __init__(self, engine, *mounts, hostname="0123456789ab", **variables):
        self.engine, self.hostname, self.mounts = engine, hostname, mounts
        self.root = Path(tempfile.mkdtemp(dir=engine.folder))
        for source, target in map(str.split, instruction("COPY")):
            (self.root / target[1:]).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / source, self.root / target[1:])
        for folder in ("tmp", "var/lib/jobboard"):
            (self.root / folder).mkdir(parents=True)
        (self.root / "etc/hosts").write_text("127.0.0.1 localhost node1 queue\n127.0.0.2 node2\n127.0.0.3 node3\n")
        pairs = " ".join(instruction("ENV")).replace("$PATH", "/usr/local/bin:/usr/bin").split()
        self.variables = {**dict(pair.split("=") for pair in pairs), "JOBBOARD_TIMEOUT": f"{TIMEOUT}s", **variables}

    def spawn(self, command, **streams):
        mounts = [word for mount in (*self.engine.base, *self.mounts) for word in [*mount.split(":"), "rw"][:3]]
        variables = [f"{name}={value}" for name, value in self.variables.items()]
        process = self.engine.enter_context(subprocess.Popen(
            [*self.engine.network, "unshare", "--mount", "--uts", "sh", "-ec", ENTER, self.root, self.hostname, *mounts, "--",
             "env", "-i", *variables, *command], stdin=subprocess.DEVNULL, text=True, start_new_session=True, **streams))
        self.engine.callback(lambda: process.poll() is None and os.killpg(process.pid, signal.SIGKILL))
        return process

    def attempt(self, *command):
        """Like `docker exec`."""
        process = self.spawn(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        output, errors = process.communicate(timeout=2 * TIMEOUT)
        return subprocess.CompletedProcess(command, process.returncode, output, errors)

    def run(self, *arguments):
        """Like `docker run` with a command that must succeed. Returns its output."""
        done = self.attempt(*json.loads(*instruction("ENTRYPOINT")), *arguments)
        assert done.returncode == 0, done
        return done.stdout

    def start(self, *command):
        with (self.root / "log").open("w") as log:
            default = json.loads(*instruction("ENTRYPOINT")) + json.loads(*instruction("CMD"))
            self.process = self.spawn(command or default, stdout=log, stderr=log)
        return self

    def ready(self, *options):
        def is_ready():
            assert self.process.poll() is None, self.log
            return self.attempt("jobboard", "check", "readyz", *options).returncode == 0

        wait_for(is_ready, "the node is ready")
        return self

    def stop(self):
        self.process.terminate()
        assert self.process.wait(TIMEOUT) == 0, self.log

    @property
    def log(self):
        return (self.root / "log").read_text()
