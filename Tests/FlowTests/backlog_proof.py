"""Checks that nodes with 512 MiB of memory keep a backlog of many gigabytes that doesn't compress, and give back every job.

It posts the backlog, kills the nodes, replaces one, backs the cluster up, restores it, and drains it with a cold page cache.
Meanwhile a small job on another board must never be refused. `Scripts/prove backlog` runs it with 20 GB on one node and 10 GB on
three, and with a tenth of each. It needs root, for the limit, and 65 GB of disk space:

    Scripts/check-python run Tests/FlowTests/backlog_proof.py PROGRAM [--quick] [--nodes N] [--gigabytes N]
"""

import argparse
import os
import shutil
import subprocess
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from burst_proof import Jobs, end
from flow import Flowing
from jobboard._nodes import wait_for
from results_proof import job_id, repeating, send

MEMORY = 512 << 20
JOBS = Jobs("default", 100_000, 100_000)


def post(cluster: Flowing, jobs: Jobs, numbers: Sequence[int]) -> None:
    at_once = min(1000, 2_000_000 // jobs.size)
    for start in range(0, len(numbers), at_once):
        new = [{"uuid": job_id(n), "name": jobs.name, "details": jobs.details(n)} for n in numbers[start:start + at_once]]
        send(cluster, f"boards/{jobs.board}/jobs", new)


def drain(cluster: Flowing, jobs: Jobs) -> list[int]:
    """Consumes all jobs that are ready, checks their details, and returns their numbers."""
    numbers: list[int] = []
    while claimed := cluster.call("claim", {"who": "w", "count": 100, "lease_ms": 3_600_000}, jobs.board)["jobs"]:
        for job in claimed:
            numbers.append(number := job["details"]["n"])
            assert (job["uuid"], job["details"]) == (job_id(number), jobs.details(number)), f"job {number} has other details"
        end(cluster, [{"board": jobs.board, "action": "consume", "uuid": job["uuid"], "fence": job["fence"]} for job in claimed])
    return numbers


def file_bytes(cluster: Flowing) -> int:
    """What the details take on the node that has most."""
    return max(status.get("backlog", {}).get("file_bytes", 0) for status in cluster.statuses().values())


def await_copies(cluster: Flowing) -> None:
    """Waits until every running node has caught up, and has all details that any has."""
    position = cluster.position()

    def are_whole() -> bool:
        cluster.check()
        time.sleep(0.2)
        return all(s["position"] >= position and not s.get("backlog", {}).get("missing") for s in cluster.statuses().values())

    # A node that has just started may not have counted what it lacks yet.
    wait_for(lambda: are_whole() and are_whole(), "all details on all nodes", 3600)


class Limited(Flowing):
    """Each node is in a control group of its own, which also counts its page cache."""

    def __init__(self, size: int) -> None:
        super().__init__(size, segment_bytes=64 << 20)
        self.written, self.peak = 0, 0
        is_unified = Path("/sys/fs/cgroup/cgroup.controllers").exists()
        for node in self.nodes:
            self._group(node).mkdir()
            self._cleanup.callback(self._group(node).rmdir)
            (self._group(node) / ("memory.max" if is_unified else "memory.limit_in_bytes")).write_text(str(MEMORY))

    def _group(self, node: int) -> Path:
        root = Path("/sys/fs/cgroup")
        return (root if (root / "cgroup.controllers").exists() else root / "memory") / f"{self.folder.name}-{node}"

    def launch(self, node: int, *options: object, program: str | None = None) -> subprocess.Popen[Any]:
        enter = f'echo $$ >{self._group(node)}/cgroup.procs && exec "$@"'
        with open(self.folder / f"n{node}.log", "a") as log:
            arguments = ["-c", enter, "sh", program or self.program, *self.serve_arguments(node), *options]
            self.running[node] = self.spawn(arguments, "/bin/sh", stdout=log, stderr=log)
        return self.running[node]

    def kill(self, *nodes: int) -> None:
        self.check()
        for node in nodes or self.running:
            process = Path(f"/proc/{self.running[node].pid}")
            facts = dict(line.split(":", 1) for name in ("io", "status") for line in (process / name).read_text().splitlines())
            self.written += int(facts["write_bytes"])
            self.peak = max(self.peak, int(facts["VmHWM"].split()[0]) << 10)
        super().kill(*nodes)

    def drop_page_cache(self) -> None:
        for path in self.folder.glob("n*/*"):
            with open(path, "rb") as file:
                os.fsync(file.fileno())
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def small_job(cluster: Flowing) -> None:
    status, answer = cluster.request(1, "/v1/boards/small/jobs", {"name": "small"})
    assert status == 201, f"a small post is refused: {status} {answer}"
    status, answer = cluster.request(1, "/v1/boards/small/claim", {"who": "w"})
    assert status == 200, f"a small claim is refused: {status} {answer}"
    end(cluster, [{"board": "small", "action": "consume", "uuid": job["uuid"], "fence": job["fence"]} for job in answer["jobs"]])
    time.sleep(0.05)


def prove(nodes: int, gigabytes: float) -> None:
    count, figures = int(gigabytes * 1e9) // JOBS.size, list[str]()

    @contextmanager
    def timed(what: str, beside_small_jobs: bool = True) -> Iterator[None]:
        start = time.monotonic()
        with repeating(lambda: small_job(cluster) if beside_small_jobs else time.sleep(0.05)) as seconds:
            yield
        slowest = f" (slowest small job {max(seconds) - 0.05:.2f} s)" if beside_small_jobs else ""
        figures.append(f"{what} {time.monotonic() - start:.1f} s{slowest}")

    with Limited(nodes) as cluster, ThreadPoolExecutor(2) as pool:
        cluster.start().position()
        with timed("post"):
            list(pool.map(lambda first: post(cluster, JOBS, range(first, count, 2)), (0, 1)))
        cluster.kill()
        with timed("restart", beside_small_jobs=False):
            cluster.start().position()
        if nodes > 1:
            cluster.kill(nodes)
            shutil.rmtree(cluster.folder / f"n{nodes}")
            cluster.position()
            with timed("replace a node"):
                cluster.launch(nodes, "--rejoin")
                await_copies(cluster.start())
        with timed("back up"):
            cluster.succeed("backup", "all.backup", "--from", nodes, timeout=None)
        cluster.kill()
        for node in cluster.nodes:
            shutil.rmtree(cluster.folder / f"n{node}")
        with timed("restore", beside_small_jobs=False):
            cluster.restore("all.backup")
        (cluster.folder / "all.backup").unlink()
        cluster.drop_page_cache()
        cluster.start().position()
        with timed("drain"):
            numbers = [number for part in pool.map(lambda _: drain(cluster, JOBS), (0, 1)) for number in part]
        assert sorted(numbers) == list(range(count)), f"{len(numbers)} of {count} jobs have arrived"
        with timed("free the space"):
            wait_for(lambda: file_bytes(cluster) <= (256 << 20) * (2 if nodes == 1 else 1), "the files to shrink")
        cluster.kill()
        written = cluster.written / nodes / (count * JOBS.size)
        print(
            f"{gigabytes:g} GB on {nodes} node(s), all {count} jobs intact: {', '.join(figures)}; a node wrote "
            f"{written:.2f} bytes for each byte of details, and had at most {cluster.peak >> 20} MiB of memory",
            flush=True,
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--quick", action="store_true", help="only the runs with a tenth of the size")
    parser.add_argument("--nodes", type=int, choices=(1, 3))
    parser.add_argument("--gigabytes", type=float)
    options = parser.parse_args()
    os.environ["JOBBOARD"] = os.path.abspath(options.program)
    for nodes, full in ((1, 20), (3, 10)):
        if options.nodes in (None, nodes):
            for gigabytes in [options.gigabytes] if options.gigabytes else [full / 10] + [full] * (not options.quick):
                prove(nodes, gigabytes)


if __name__ == "__main__":
    main()
