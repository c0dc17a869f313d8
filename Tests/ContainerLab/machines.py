"""The lab's machines: nested namespaces on one bridge, which leads nowhere else."""

import subprocess
import time
from pathlib import Path

from isolation import MOUNT_CGROUPS, children, kill_children, new_cgroups

LAB = Path("/lab")
PROJECT = LAB / "project"
BRIDGE = "10.0.0.1"
BOOT = r"""
hostname "$0"
umount --recursive /sys/fs/cgroup
mount -t sysfs sysfs /sys
mount -t tmpfs tmpfs /run
for folder in /var/lib /var/log /etc/cni; do
    mkdir -p "$1$folder"
    mount --mkdir --bind "$1$folder" $folder
done
echo 1 >/proc/sys/net/ipv4/ip_forward
""" + MOUNT_CGROUPS + "echo booted; exec tini -- sleep infinity"


def run(script, *, prefix=(), check=True, text="", seconds=900):
    """Returns the script's output, or without `check` None if it fails."""
    done = subprocess.run([*prefix, "bash", "-eo", "pipefail", "-c", script], input=text, capture_output=True, text=True,
                          timeout=seconds, check=False)
    assert done.returncode == 0 or not check, f"exit code {done.returncode}: {script}\n{done.stdout}{done.stderr}"
    return None if done.returncode else done.stdout


def spawn(name, command, prefix=()):
    with (LAB / f"logs/{name}.log").open("a") as log:
        return subprocess.Popen([*prefix, *command.split()], stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def until(condition, what, seconds=600):
    deadline = time.monotonic() + seconds
    while not (value := condition()):
        assert time.monotonic() < deadline, f"waited {seconds} s for {what}"
        time.sleep(2)
    return value


def make_bridge():
    assert len(run("ip -brief link show up").splitlines()) == 1, "this is not the lab's own network"
    run(f"""ip link add lab address 02:00:00:00:00:01 type bridge; ip address add {BRIDGE}/24 dev lab; ip link set lab up
            echo 1 >/proc/sys/net/ipv4/ip_forward
            echo 127.0.0.1 localhost >/etc/hosts; echo nameserver 127.0.0.1 >/etc/resolv.conf
            # A dead machine is silent, as in a cloud.
            iptables -A OUTPUT -p icmp -o lab -j DROP""")


class Machine:
    def __init__(self, number, name=None):
        self.number, self.name, self.address = number, name or f"machine-{number}", f"10.0.0.{number + 10}"
        self.disk = LAB / self.name

    def boot(self):
        join = "".join(f"echo $$ >{group}/cgroup.procs; " for group in new_cgroups(self.name))
        joined = ["sh", "-ec", join + 'exec "$@"', "-"]
        self._process = subprocess.Popen(
            [*joined, "unshare", "-mnpCuif", "--mount-proc", "sh", "-ec", BOOT, self.name, self.disk],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        line = self._process.stdout.readline()
        assert line == "booted\n", line
        (first,) = children(self._process)
        self.prefix = [*joined, "nsenter", f"--target={first}", "-m", "-n", "-p", "-C", "-u", "-i"]
        run(f"""ip link add {self.name} type veth peer name eth0 address 02:00:00:00:01:{self.number:02} netns {first}
                ip link set {self.name} master lab up""")
        self.run(f"ip address add {self.address}/24 dev eth0; ip link set eth0 up; ip route add default via {BRIDGE}")
        return self

    def power_off(self):
        # The cable goes first, so that no peer is told of closed connections.
        run(f"ip link delete {self.name}")
        kill_children(self._process)
        self._process.wait()

    def run(self, script, **options):
        return run(script, prefix=self.prefix, **options)

    def spawn(self, command):
        return spawn(f"{self.name}-{command.split()[0]}", command, self.prefix)
