"""Runs a command as root of the lab: in user, network and other namespaces of its own, on a copy-on-write Debian.

Outside, that user is unprivileged, so neither Docker nor a kubelet can change a setting of the real machine.
"""

import os
import subprocess
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path

USER = 1_000_000
CGROUPS = Path("/sys/fs/cgroup")
PATH = "/usr/local/bin:/usr/sbin:/usr/bin"

# As the real root, in a mount namespace that ends with the lab.
OUTSIDE = r"""
for group in $LAB_CGROUPS; do echo $$ >"$group/cgroup.procs"; done
mount -t overlay overlay -o "lowerdir=$LAB_SYSTEM,upperdir=upper,workdir=work" root
mkdir root/lab
mount --bind lab root/lab
exec unshare --user --keep-caps sh -c 'echo >"/dev/fd/$LAB_UNSHARED"; until grep -q . /proc/self/gid_map; do sleep 0.1; done
    exec unshare --setuid 0 --setgid 0 --mount --net --pid --cgroup --uts --ipc --kill-child "$@"' - "$@"
"""
INSIDE = r"""
mount --no-canonicalize --rbind root root
cd -P root
mount -t proc proc proc
mount -t sysfs sysfs sys
mount -t tmpfs tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
for device in null zero full random urandom tty; do touch dev/$device; mount --bind /dev/$device dev/$device; done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx /proc/self/fd dev
pivot_root . mnt
umount --lazy /mnt
"""
# In a new cgroup namespace, these mounts show only its own part of each hierarchy.
MOUNT_CGROUPS = r"""
mount -t tmpfs tmpfs /sys/fs/cgroup
for controllers in $(cut -d: -f2 /proc/self/cgroup); do
    mount --mkdir -t cgroup -o "$controllers" cgroup "/sys/fs/cgroup/${controllers#name=}"
done
mount --make-rshared /
ip link set lo up
"""


def new_cgroups(name):
    """Makes a cgroup below this process's own in each hierarchy."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if controllers:
            group = CGROUPS / controllers.removeprefix("name=") / path[1:] / name
            group.mkdir(exist_ok=True)
            if controllers == "cpuset":
                for file in ("cpuset.cpus", "cpuset.mems"):
                    (group / file).write_text((group.parent / file).read_text())
                (group / "cgroup.clone_children").write_text("1")
            yield group


@contextmanager
def delegated_cgroups():
    groups = []
    try:
        for group in new_cgroups(f"jobboard-lab-{os.getpid()}"):
            groups.append(group)
            for path in (group, *group.iterdir()):
                os.chown(path, USER, USER)
        yield groups
    finally:
        for group in groups:
            for folder, _, _ in os.walk(group, topdown=False):
                while Path(folder, "tasks").read_text():
                    time.sleep(0.1)
                os.rmdir(folder)


@contextmanager
def workspace():
    """The folder that becomes /lab. Not below the project, which the lab's user may not be allowed to enter."""
    folder = tempfile.mkdtemp(prefix="jobboard-lab-", dir="/var/tmp")
    try:
        for name in ("lab", "root", "upper", "work"):
            Path(folder, name).mkdir()
        yield Path(folder, "lab")
    finally:
        # It finishes even if this process is interrupted meanwhile.
        subprocess.Popen(["rm", "-rf", "--one-file-system", folder], start_new_session=True).wait()


def run(system, lab, command):
    """Returns the exit code. All of the lab's processes end with the command."""
    subprocess.run(["chown", "-R", "--no-dereference", f"{USER}:{USER}", lab.parent], check=True)
    unshared, notifier = os.pipe()
    with delegated_cgroups() as groups:
        variables = {"PATH": PATH, "HOME": "/root", "LANG": "C.UTF-8", "LAB_SYSTEM": str(system), "LAB_UNSHARED": str(notifier),
                     "LAB_CGROUPS": " ".join(map(str, groups))}
        inside = ["sh", "-ec", INSIDE + MOUNT_CGROUPS + 'exec tini -- "$@"', "-", *command]
        with subprocess.Popen(["unshare", "--mount", "sh", "-ec", OUTSIDE, "-", *inside], cwd=lab.parent, env=variables,
                              pass_fds=[notifier], extra_groups=[]) as process:
            try:
                os.close(notifier)
                if os.read(unshared, 1):
                    for kind in ("uid", "gid"):
                        Path(f"/proc/{process.pid}/{kind}_map").write_text(f"0 {USER} 131072")
                return process.wait()
            finally:
                # The kernel ends all processes of the namespace with its first one.
                if process.poll() is None:
                    kill_children(process)
                    process.kill()


def children(process):
    return subprocess.run(["pgrep", "-P", str(process.pid)], capture_output=True, text=True, check=False).stdout.split()


def kill_children(process):
    for child in children(process):
        os.kill(int(child), 9)
