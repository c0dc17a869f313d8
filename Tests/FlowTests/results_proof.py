"""Checks on three real nodes that results last, that a fan-in is exact, and that large workflows hold up no other board.

`Scripts/prove results` runs it. The times mean something only with a release build on a quiet machine:

    Scripts/check-python run Tests/FlowTests/results_proof.py PROGRAM [--quick] [--jobs N] [--only fan_in]
"""

import argparse
import http.client
import os
import random
import subprocess
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from itertools import count
from typing import Any, NamedTuple

from flow import Flowing
from jobboard._nodes import TIMEOUT, wait_for

BATCH = 1000


class Sizes(NamedTuple):
    jobs: int
    kills: int
    samples: int
    parts: int
    groups: int


FULL = Sizes(jobs=5_000_000, kills=10, samples=2000, parts=100_000, groups=50_000)
QUICK = Sizes(jobs=40_000, kills=2, samples=100, parts=5000, groups=3000)


def send(cluster: Flowing, path: str, body: object) -> Any:
    """Like `Flowing.call`, but without an idempotency key, whose memory would hide that of the jobs."""
    deadline = time.monotonic() + TIMEOUT
    while True:
        status, answer = 503, "no answer"
        with suppress(OSError, http.client.HTTPException):
            status, answer = cluster.request(random.choice(list(cluster.nodes)), f"/v1/{path}", body)
        if status not in (429, 503, 504) or time.monotonic() > deadline:
            assert status < 300, f"{path}: {status} {answer}"
            return answer
        time.sleep(0.05)


def job_id(number: int) -> str:
    return str(uuid.uuid5(uuid.NAMESPACE_OID, str(number)))


def post(cluster: Flowing, board: str, numbers: range, **fields: object) -> None:
    for start in range(0, len(numbers), BATCH):
        jobs = [{"uuid": job_id(n), "name": "square", "details": {"n": n}, **fields} for n in numbers[start:start + BATCH]]
        send(cluster, f"boards/{board}/jobs", jobs)


def work(cluster: Flowing, board: str) -> int:
    """Consumes a batch of jobs, each with the square of its number. Returns how many it has claimed."""
    jobs = send(cluster, f"boards/{board}/claim", {"who": "w", "name": "square", "count": BATCH, "lease_ms": 10_000})["jobs"]
    endings = [
        {"board": board, "uuid": job["uuid"], "fence": job["fence"], "action": "consume", "result": job["details"]["n"] ** 2}
        for job in jobs
    ]
    if endings:
        send(cluster, "finish", {"who": "w", "jobs": endings})
    return len(jobs)


def drain(cluster: Flowing, board: str, leaving: int = 0) -> None:
    """Also waits for the leases of claims whose answers were lost."""
    while work(cluster, board) or cluster.call("count", board=board)["count"] > leaving:
        pass


def read(cluster: Flowing, node: int, board: str, number: int) -> float:
    """Checks a job's details and result. Returns the seconds that it took."""
    start = time.perf_counter()
    status, job = cluster.request(node, f"/v1/boards/{board}/jobs/{job_id(number)}")
    seconds = time.perf_counter() - start
    assert status == 200 and job["state"] == "COMPLETE" and job["result"] == number**2, f"job {number}, node {node}: {job}"
    # A complete job in memory has none.
    assert job.get("details") in ({"n": number}, {}, None), job
    return seconds


def parents(cluster: Flowing, board: str, job: str) -> Iterator[dict[str, Any]]:
    cursor = ""
    while cursor is not None:
        page = cluster.call(f"jobs/{job}/parents?limit=1000" + (f"&cursor={cursor}" if cursor else ""), board=board)
        yield from page["jobs"]
        cursor = page["cursor"]


def spread(seconds: list[float]) -> str:
    ordered = sorted(seconds)
    median, high, most = (1000 * ordered[int(share * (len(ordered) - 1))] for share in (0.5, 0.99, 1))
    return f"median {median:.1f} ms, 99 % {high:.1f} ms, longest {most:.1f} ms"


def resident_mib(cluster: Flowing) -> int:
    """Of the node that has the most."""
    processes = ",".join(str(process.pid) for process in cluster.running.values())
    return max(map(int, subprocess.check_output(["ps", "-o", "rss=", "-p", processes]).split())) >> 10


@contextmanager
def repeating(action: Callable[[], object]) -> Iterator[list[float]]:
    """Repeats an action in another thread. Yields the seconds that each has taken."""
    seconds: list[float] = []
    stop = threading.Event()

    def repeat() -> None:
        while not (stop.is_set() and seconds):
            start = time.perf_counter()
            action()
            seconds.append(time.perf_counter() - start)

    with ThreadPoolExecutor(1) as pool:
        thread = pool.submit(repeat)
        try:
            yield seconds
        finally:
            stop.set()
        thread.result()


def lasting(cluster: Flowing, sizes: Sizes) -> Iterator[str]:
    board, memory, start = "lasting", [], time.monotonic()
    batches = [range(first, min(first + BATCH, sizes.jobs)) for first in range(0, sizes.jobs, BATCH)]

    def pass_through(numbers: range) -> None:
        post(cluster, board, numbers)
        work(cluster, board)

    steps = max(sizes.kills, 1)
    with ThreadPoolExecutor(4) as pool:
        for step in range(steps):
            running = [pool.submit(pass_through, numbers) for numbers in batches[step::steps]]
            if sizes.kills and running:
                running[len(running) // 4].result()
                cluster.kill_leader()
            for batch in running:
                batch.result()
            drain(cluster, board)
            memory.append(resident_mib(cluster))
    cluster.await_agreement()
    yield f"lasting: {sizes.jobs:,} jobs in {time.monotonic() - start:.0f} s, {sizes.kills} kills; MiB after each step: {memory}"
    stored = [sum(path.stat().st_size for path in cluster.folder.glob(f"n{node}/finished-*")) for node in cluster.nodes]
    yield f"disk: {', '.join(f'{size / sizes.jobs:.0f}' for size in stored)} bytes for each job on the three nodes"

    def sample() -> str:
        numbers = random.sample(range(sizes.jobs), min(sizes.samples, sizes.jobs))
        return spread([read(cluster, random.choice(list(cluster.running)), board, number) for number in numbers])

    yield f"reads by id: {sample()}"
    leader = cluster.leader()
    cluster.kill(leader)
    cluster.call("count", board=board)
    yield f"reads with one node down: {sample()}"
    cluster.start(leader)
    half = len(memory) // 2
    assert not half or max(memory[half:]) < 1.5 * max(memory[:half]) + 64, f"memory grows: {memory} MiB"


def fan_in(cluster: Flowing, sizes: Sizes) -> Iterator[str]:
    board, numbers, busy = "fan-in", range(sizes.parts), count(0, BATCH)

    def keep_busy() -> None:
        first = next(busy)
        post(cluster, "busy", range(first, first + BATCH))
        work(cluster, "busy")

    with repeating(keep_busy) as rounds:
        # The first half ends before its dependant exists, so nothing pins it.
        post(cluster, board, numbers[:sizes.parts // 2], group="parts")
        drain(cluster, board)
        post(cluster, board, numbers[sizes.parts // 2:], group="parts")
        total = cluster.call("jobs", {"name": "sum", "after_group": "parts"}, board)["uuid"]
        drain(cluster, board, leaving=1)
        claimed = cluster.call("claim", {"who": "w", "name": "sum", "lease_ms": 3_600_000, "wait_ms": 10_000}, board)["jobs"]
        assert [job["uuid"] for job in claimed] == [total], claimed
        start = time.monotonic()
        results = [job["result"] for job in parents(cluster, board, total)]
        seconds = time.monotonic() - start
    assert results == [n**2 for n in numbers], f"{len(results)} parents with the sum {sum(results)}"
    yield f"fan-in: the exact sum of {sizes.parts:,} parts, read in {seconds:.1f} s, beside {len(rounds) * BATCH:,} other jobs"


def cascade(cluster: Flowing, parts: int) -> list[float]:
    """The seconds to trash and to restore a workflow by its first job."""
    board = f"cascade-{parts}"
    first = cluster.call("jobs", {"name": "first"}, board)["uuid"]
    post(cluster, board, range(parts), group="parts", after=[first])
    cluster.call("jobs", {"name": "sum", "after_group": "parts"}, board)

    def timed(action: str, trashed: int) -> float:
        start = time.monotonic()
        cluster.call(f"jobs/{first}/{action}", {}, board)
        wait_for(lambda: cluster.call("count?state=TRASHED", board=board)["count"] == trashed, f"the end of {action}")
        return time.monotonic() - start

    return [timed("cancel", parts + 2), timed("restore-with-dependants", 0)]


def cascades(cluster: Flowing, sizes: Sizes) -> Iterator[str]:
    small, large = cascade(cluster, sizes.parts // 10), cascade(cluster, sizes.parts)
    for name, short, long in zip(("trashing", "restoring"), small, large, strict=True):
        yield f"{name}: {short:.2f} s for {sizes.parts // 10:,} parts, {long:.2f} s for {sizes.parts:,}: {long / short:.1f} times"
        # Quadratic work would take a hundred times as long.
        assert long < 30 * short + 1, f"{name} is not linear"


def stalls(cluster: Flowing, sizes: Sizes) -> Iterator[str]:
    board = "groups"
    for number in range(63):
        cluster.call("groups/set", {"pattern": f"tenant-{number}:*", "running": 2}, board)
    cluster.post_all([{"name": "square", "group": f"tenant-{n % 100}:{n}"} for n in range(sizes.groups)], board)
    changes = {"count": None, "groups/set": {"pattern": "*", "running": 1}, "pause": {"out": True, "name": "square"}}
    for path, body in changes.items():
        with repeating(lambda: send(cluster, "boards/probes/jobs", {"name": "probe"})) as seconds:
            wait_for(lambda seconds=seconds: len(seconds) >= 10, "the first probes")
            cluster.call(path, body, board)
            # Long enough for the work that goes on in later blocks.
            end = len(seconds) + 500
            wait_for(lambda seconds=seconds, end=end: len(seconds) >= end, "the last probes")
        yield f"posts beside {path if body else 'nothing'} with 64 policies and {sizes.groups:,} groups: {spread(seconds)}"


def main() -> None:
    proofs = {proof.__name__: proof for proof in (lasting, fan_in, cascades, stalls)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--quick", action="store_true", help="small sizes")
    parser.add_argument("--only", choices=proofs, action="append", help="run this proof; can be repeated")
    for name in Sizes._fields:
        parser.add_argument(f"--{name}", type=int, metavar="N", help=f"default: {getattr(FULL, name)}")
    options = parser.parse_args()
    os.environ["JOBBOARD"] = options.program
    given = {name: size for name in Sizes._fields if (size := getattr(options, name)) is not None}
    for name in options.only or proofs:
        with Flowing(3, finished_bytes=1 << 32) as cluster:
            for line in proofs[name](cluster.start(), (QUICK if options.quick else FULL)._replace(**given)):
                print(line, flush=True)


if __name__ == "__main__":
    main()
