"""One run: puts a load on a running system and measures what it costs."""

import os
import re
import subprocess
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from . import machine
from .datafiles import Keeper
from .processes import kernel_seconds, peak_memory, processor_seconds, wait_for
from .tools import Failure

# How much longer than told a load may take before it is killed, in seconds.
GRACE = 60


def run_load(command: list[str], folder: Path, seconds: float) -> tuple[str, float]:
    """Runs a load program. Returns its output and the processor time it took, in seconds."""
    with open(folder / "load.out", "w+b") as out, open(folder / "load.err", "w+b") as err:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=err, cwd=folder)
        end = time.monotonic() + seconds + GRACE
        usage = None
        try:
            while True:
                pid, status, usage = os.wait4(process.pid, os.WNOHANG)
                if pid:
                    process.returncode = os.waitstatus_to_exitcode(status)
                    break
                if time.monotonic() > end:
                    raise Failure(f"the load took longer than {seconds + GRACE:.0f} s")
                time.sleep(0.02)
        finally:
            if process.returncode is None:
                process.kill()
                process.wait()
        out.seek(0)
        err.seek(0)
        printed, complaint = out.read().decode(errors="replace"), err.read().decode(errors="replace")
    if process.returncode != 0 or not printed.strip():
        raise Failure(f"the load failed: {complaint.strip()[-300:]}")
    return printed, usage.ru_utime + usage.ru_stime


def figures(line: str) -> dict[str, Any]:
    """The `name=value` words of a line as a dictionary; numeric values become numbers."""
    found = dict(re.findall(r"(\w+)=(\S+)", line))
    return {name: float(value) if re.fullmatch(r"-?[\d.]+", value) else value for name, value in found.items()}


def measure(system, stage, level: int, warm_up: float, seconds: float) -> dict[str, Any]:
    """Runs one load. Returns a dictionary for the raw results; bytes per job are those of all nodes together."""
    os.sync()
    sync = machine.sync_microseconds(stage.folder)
    pids = stage.all_pids()
    keeper = Keeper(stage.data, stage.folder / "kept")
    cpu_before = sum(map(processor_seconds, pids))
    jobs_before = system.jobs_so_far(stage)
    device_before = machine.device_bytes(stage.folder)
    kernel_before = kernel_seconds()
    all_before, busy_before, stolen_before = machine.processor_time()
    begin = time.monotonic()
    try:
        printed, client_cpu = run_load(system.load(stage, level, warm_up, seconds), stage.folder, warm_up + seconds)
        took = time.monotonic() - begin
        # PostgreSQL has a process for each connection, whose time would be missed if it ended while being read.
        with suppress(Failure):
            wait_for(lambda: set(stage.all_pids()) <= set(pids), seconds=2)
        all_after, busy_after, stolen_after = machine.processor_time()
        # The kernel's threads do the servers' writes, so they are no disturbance.
        kernel = kernel_seconds() - kernel_before
        stage.check()
        now = stage.all_pids()
        cpu_after = sum(map(processor_seconds, now))
        memory = max((peak_memory(pid) for pid in now), default=0)
        result = system.read(printed)
        jobs = system.jobs_so_far(stage)
        jobs = jobs - jobs_before if jobs is not None else result.pop("total", 0)
        # Data that is not synced yet counts as well.
        os.sync()
        device_after = machine.device_bytes(stage.folder)
    finally:
        grown, space = keeper.finish()
    servers = (cpu_after - cpu_before) / took
    clients = client_cpu / took
    result.update({
        "lives": round(jobs), "servers_cpu": round(servers, 3), "client_cpu": round(clients, 3),
        "others_cpu": round(max(0.0, (busy_after - busy_before - kernel) / took - servers - clients), 3),
        "stolen": round((stolen_after - stolen_before) / max(all_after - all_before, 1e-9), 4),
        "sync_p50_us_before": round(sync), "peak_node_bytes": memory,
    })
    if stage.data and jobs > 0:
        result["file_bytes_per_life"] = round(grown / jobs, 1)
        result["du_bytes_per_life"] = round(space / jobs, 1)
        if device_before is not None and device_after is not None:
            result["device_bytes_per_life"] = round((device_after - device_before) / jobs, 1)
    return result

