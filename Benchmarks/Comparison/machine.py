"""Describes the machine, and whether anything else uses it."""

import os
import platform
import statistics
import tempfile
import time

from .processes import TICK, text


def look(folder):
    """A description of the machine, as a dictionary for the raw results."""
    names = [line for line in text("/proc/cpuinfo").splitlines() if line.startswith("model name")]
    memory = [line for line in text("/proc/meminfo").splitlines() if line.startswith("MemTotal:")]
    release = dict(line.split("=", 1) for line in text("/etc/os-release").splitlines() if "=" in line)
    return {
        "cores": len(os.sched_getaffinity(0)),
        "processor": names[0].split(":", 1)[1].strip() if names else platform.machine(),
        "memory_gib": round(int(memory[0].split()[1]) / 2**20) if memory else None,
        "kernel": platform.release(),
        "system": release.get("PRETTY_NAME", "Linux").strip('"'),
        "file_system": file_system(folder),
        "sync_p50_us": round(sync_microseconds(folder)),
        "load": os.getloadavg()[0],
    }


def wait_until_quiet(seconds):
    """Waits until the load average is low: the programs that were just built still count in it for a while."""
    end = time.monotonic() + seconds
    while os.getloadavg()[0] > len(os.sched_getaffinity(0)) / 4 and time.monotonic() < end:
        time.sleep(1)


def disturbance(machine, runs):
    """Why the figures may be worse than on a quiet machine; None if it was quiet."""
    reasons = []
    if machine["load"] > machine["cores"] / 4:
        reasons.append(f"the load was {machine['load']:.2f} before it began")
    for figure, limit, who, what in (("stolen", 0.01, "machines", "the processor"), ("others_cpu", 0.1, "processes", "a core")):
        shares = [run[figure] for run in runs]
        if max(shares, default=0) > limit:
            reasons.append(
                f"other {who} took up to {max(shares) * 100:.0f} % of {what} during a run "
                f"(median {statistics.median(shares) * 100:.0f} %)")
    return "not a quiet machine: " + ", ".join(reasons) if reasons else None


def file_system(folder):
    """The type of the file system that the folder is on: the one with the longest mount point above it."""
    folder = os.path.realpath(folder)
    mounts = [line.split() for line in text("/proc/mounts").splitlines()]
    above = [(len(one[1]), one[2]) for one in mounts if os.path.commonpath([folder, one[1]]) == one[1]]
    return max(above)[1] if above else "unknown"


def sync_microseconds(folder, count=64):
    """The median time to overwrite a page of 4 KiB and call fdatasync."""
    page = b"\x5a" * 4096
    times = []
    with tempfile.TemporaryFile(dir=folder) as file:
        file.write(page * count)
        file.flush()
        os.fsync(file.fileno())
        for place in range(count):
            begin = time.perf_counter()
            os.pwrite(file.fileno(), page, place * len(page))
            os.fdatasync(file.fileno())
            times.append((time.perf_counter() - begin) * 1e6)
    return statistics.median(times)


def processor_time():
    """Seconds of all cores since the start of the machine: in total, busy, and stolen by other virtual machines."""
    ticks = [int(field) for field in text("/proc/stat").splitlines()[0].split()[1:9]]
    idle, stolen = ticks[3] + ticks[4], ticks[7]
    return sum(ticks) * TICK, (sum(ticks) - idle - stolen) * TICK, stolen * TICK


def device_bytes(folder) -> int | None:
    """Bytes that all processes have written to the folder's device; None if the folder is not on a single device.

    The kernel's count of bytes written by a process is of no use: it counts a whole large folio for one page of it.
    """
    device = os.stat(folder).st_dev
    number = [str(os.major(device)), str(os.minor(device))]
    for line in text("/proc/diskstats").splitlines():
        fields = line.split()
        if fields[:2] == number:
            return int(fields[9]) * 512
    return None
