"""Wrong clocks, narrow networks and faulty disks for the processes that a cluster starts inside a `with` block."""

import subprocess
from contextlib import contextmanager
from pathlib import Path

HOUR, YEAR = 3600, 365 * 86400


@contextmanager
def _preloaded(cluster, source, *flags, **variables):
    source = Path(__file__).parents[1] / source
    library = cluster.folder / f"{source.stem}{''.join(flags)}.so"
    if not library.exists():
        subprocess.run(["clang", "-shared", "-fPIC", *flags, "-o", library, source], check=True)
    before = cluster.environment
    cluster.environment = before | variables | {"LD_PRELOAD": str(library)}
    try:
        yield
    finally:
        cluster.environment = before


def clock_ahead(cluster, seconds):
    return _preloaded(cluster, "ReleasedTests/clock_ahead.c", f"-DAHEAD={seconds}")


def only_through(cluster, node):
    """Commands know and reach only this node's client port."""
    port = cluster.nodes[node]["client_port"]
    return _preloaded(cluster, "Harness/one_address.c", ONLY_PORT=str(port), JOBBOARD_NODES=f"127.0.0.1:{port}")


def faulty_disks(cluster):
    """The nodes' disks can be given faults with `disk_fault`."""
    return _preloaded(cluster, "Harness/faulty_disk.c")


@contextmanager
def disk_fault(cluster, fault, nodes, value=""):
    """Lasts for the block, also for nodes that already run. `faulty_disk.c` lists the faults."""
    files = [cluster.folder / f"n{node}.{fault}" for node in nodes]
    for file in files:
        file.write_text(str(value))
    try:
        yield
    finally:
        for file in files:
            file.unlink()
