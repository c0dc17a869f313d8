"""Checks on three real nodes that results outlast their machines, and that a purge is exact and erases them.

`Scripts/prove archive` runs it. It needs root, to cut the power of a file system. The times mean something only with a release
build on a quiet machine:

    Scripts/check-python run Tests/FlowTests/archive_proof.py PROGRAM [--quick] [--jobs N] [--only purge]
"""

import argparse
import fcntl
import os
import random
import signal
import struct
import subprocess
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import count
from pathlib import Path

from decompressed import files_with
from flow import Flowing
from jobboard._nodes import wait_for
from results_proof import BATCH, drain, job_id, post, read, repeating, resident_mib, send, spread, work

BOARD = "default"
# Linux's EXT4_IOC_SHUTDOWN, and the flag with which it writes nothing more.
SHUTDOWN, NO_FLUSH = 0x8004587D, 2


def pass_through(cluster: Flowing, numbers: range) -> None:
    def one_batch(start: int) -> None:
        post(cluster, BOARD, numbers[start:start + BATCH])
        work(cluster, BOARD)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(one_batch, range(0, len(numbers), BATCH)))
    drain(cluster, BOARD)


def await_archives(cluster: Flowing) -> None:
    def are_whole() -> bool:
        parts = [status.get("archive", {}).values() for status in cluster.statuses().values()]
        return all(each and all(part["first_position"] and not part["missing"] for part in each) for each in parts)

    cluster.await_agreement()
    wait_for(are_whole, "whole archives")
    # A node counts as sick for a while after a stall.
    wait_for(lambda: cluster.run(["check", "lag"]).returncode == 0, "check lag")


def sample(cluster: Flowing, jobs: int, samples: int = 1000) -> str:
    numbers = random.sample(range(jobs), min(samples, jobs))
    seconds = [[read(cluster, node, BOARD, number) for number in numbers] for node in cluster.nodes]
    return f"{spread([one for each in seconds for one in each])}; the first {max(each[0] for each in seconds) * 1000:.1f} ms"


def replace(cluster: Flowing, old: int, new: int) -> float:
    """Replaces a dead machine by the runbook. Returns the seconds until the new one votes."""
    cluster.kill(old)
    start = time.monotonic()
    cluster.prepare(new)
    cluster.change("replace", old, new)
    seconds = time.monotonic() - start
    cluster.forget(old)
    cluster.start()
    return seconds


def search(cluster: Flowing, condition: str) -> tuple[list[str], float]:
    start = time.monotonic()
    found = cluster.succeed("list", "--stored", condition, "-o", "id").stdout.split()
    return found, time.monotonic() - start


@contextmanager
def file_system() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="jobboard-") as name:
        folder, image = Path(name, "mounted"), Path(name, "image")
        folder.mkdir()
        subprocess.run(["mkfs.ext4", "-q", image, "24G"], check=True, stdout=subprocess.DEVNULL)
        subprocess.run(["mount", "-o", "loop", image, folder], check=True)
        try:
            yield folder
        finally:
            subprocess.run(["umount", folder], check=True)


def cut_power(cluster: Flowing) -> None:
    """Loses all that was not synced. Precondition: the cluster is in a `file_system`."""
    for process in cluster.running.values():
        process.send_signal(signal.SIGSTOP)
    folder = os.open(cluster.folder, os.O_RDONLY)
    fcntl.ioctl(folder, SHUTDOWN, struct.pack("I", NO_FLUSH))
    os.close(folder)
    cluster.kill()
    subprocess.run(["umount", cluster.folder], check=True)
    image = cluster.folder.with_name("image")
    # Until the kernel has released the old file system, a mount would get that one again.
    wait_for(lambda: not subprocess.check_output(["losetup", "--associated", image]), "releasing the file system")
    subprocess.run(["mount", "-o", "loop", image, cluster.folder], check=True)


def lasting(jobs: int) -> Iterator[str]:
    with file_system() as folder, Flowing(3, folder=folder, segment_bytes=64 << 20) as cluster:
        cluster.start()
        memory = []
        for step in range(5):
            pass_through(cluster, range(step * jobs // 5, (step + 1) * jobs // 5))
            memory.append(resident_mib(cluster))
        yield f"{jobs:,} jobs; MiB after each fifth: {memory}"
        assert max(memory[3:]) < 1.5 * max(memory[:3]) + 64, "memory grows"
        found, seconds = search(cluster, "position<=1")
        assert len(found) == 1, found
        yield f"a search through all of them: {seconds:.1f} s"
        fills = [replace(cluster, old, old + 3) for old in (1, 2, 3)]
        yield f"filling a new node: {', '.join(f'{each:.1f}' for each in fills)} s, with {resident_mib(cluster)} MiB"
        yield f"reads after replacing all nodes: {sample(cluster, jobs)}"
        # For the cluster file.
        os.sync()
        more = range(jobs, jobs + jobs // 100)
        pass_through(cluster, more)
        cut_power(cluster)
        cluster.start()
        yield f"reads after a power cut: {sample(cluster, more.stop)}"
        for node in cluster.nodes:
            for number in more[::max(1, len(more) // 200)]:
                assert cluster.request(node, f"/v1/boards/{BOARD}/jobs/{job_id(number)}/stored")[1]["result"] == number**2
        start = time.monotonic()
        size = cluster.ask("backup", "all.backup")[0]["bytes"]
        yield f"backup: {size / 1e6:.0f} MB in {time.monotonic() - start:.1f} s"
        cluster.kill()
        cluster.set_aside()
        start = time.monotonic()
        cluster.restore("all.backup")
        yield f"restoring three nodes: {time.monotonic() - start:.1f} s"
        yield f"reads after the restore: {sample(cluster.start(), more.stop)}"
        await_archives(cluster)
        assert not any(part["lost"] for status in cluster.statuses().values() for part in status["archive"].values())


def finish_for_customers(cluster: Flowing, jobs: int) -> None:
    """Job n belongs to customer n % 10, whose name is in its details and its result."""
    for start in range(0, jobs, BATCH):
        numbers = range(start, min(start + BATCH, jobs))
        new = [
            {"uuid": job_id(n), "name": "bill", "tags": [f"customer:{n % 10}"], "details": f"secret-{n % 10}-"} for n in numbers
        ]
        send(cluster, f"boards/{BOARD}/jobs", new)
        claimed = send(cluster, f"boards/{BOARD}/claim", {"who": "w", "count": len(new), "lease_ms": 3_600_000})["jobs"]
        ends = [
            {"board": BOARD, "uuid": job["uuid"], "fence": job["fence"], "action": "consume", "result": job["details"]}
            for job in claimed
        ]
        send(cluster, "finish", {"who": "w", "jobs": ends})


def purge_and_erase(cluster: Flowing, jobs: int) -> Iterator[str]:
    finish_for_customers(cluster, jobs)
    theirs, condition = {job_id(n) for n in range(7, jobs, 10)}, "state=complete tag=customer:7"
    found, seconds = search(cluster, condition)
    assert len(found) == len(theirs) and set(found) == theirs
    yield f"finding {len(theirs):,} of {jobs:,} jobs: {seconds:.1f} s"
    leader = cluster.leader()
    away = next(node for node in cluster.nodes if node != leader)
    cluster.stop(away)
    assert any(name.startswith("finished-") for name in files_with(b"secret-7-", cluster.folder / f"n{away}"))
    numbers = count()

    def busy() -> None:
        path = f"/v1/boards/busy/jobs/{job_id(next(numbers))}"
        new = {"name": "probe", "uuid": path.rpartition("/")[2]}
        assert cluster.request(leader, "/v1/boards/busy/jobs", new)[0] == 201
        for action in ("claim", "consume"):
            assert cluster.request(leader, f"{path}/{action}", {"who": "w"})[0] == 200

    with repeating(busy) as rounds:
        assert cluster.ask("bulk", "purge", condition, "--dry-run")[0]["matched"] == len(theirs)
        start = time.monotonic()
        (done,) = cluster.ask("bulk", "purge", condition, "--yes", "--wait")
        assert (done["state"], done["changed"]) == ("DONE", len(theirs)), done
        yield f"purging them with a node down: {time.monotonic() - start:.1f} s"
        cluster.refuse(5, f"node {away}: unreachable", "erase-purged", "--yes")
        cluster.start(away)
        start = time.monotonic()
        cluster.succeed("erase-purged", "--yes")
        yield f"erasing them: {time.monotonic() - start:.1f} s"
    yield f"a post, claim and consume on another board meanwhile: {spread(rounds)}"
    cluster.kill()
    for node in cluster.nodes:
        assert (names := files_with(b"secret-7-", cluster.folder / f"n{node}")) == [], f"node {node} has them in {names}"
        assert files_with(b"secret-8-", cluster.folder / f"n{node}")
    left, _ = search(cluster.start(), "name=bill")
    assert len(left) == jobs - len(theirs) and set(left) == {job_id(n) for n in range(jobs)} - theirs
    for node in cluster.nodes:
        assert cluster.request(node, f"/v1/boards/{BOARD}/jobs/{job_id(7)}")[0] == 404
    yield "exactly those are gone, and in no node's files"


def purge(jobs: int) -> Iterator[str]:
    with Flowing(3, segment_bytes=64 << 20) as cluster:
        yield from purge_and_erase(cluster.start(), jobs // 5)


def main() -> None:
    proofs = {proof.__name__: proof for proof in (lasting, purge)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--quick", action="store_true", help="50,000 jobs")
    parser.add_argument("--jobs", type=int, metavar="N", help="default: 5,000,000, and a fifth of that for the purge")
    parser.add_argument("--only", choices=proofs, action="append", help="run this proof; can be repeated")
    options = parser.parse_args()
    os.environ["JOBBOARD"] = options.program
    for name in options.only or proofs:
        for line in proofs[name](options.jobs or (50_000 if options.quick else 5_000_000)):
            print(line, flush=True)


if __name__ == "__main__":
    main()
