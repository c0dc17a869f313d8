"""Checks on 20 new clusters that no result is lost when 800 jobs of 1 MB end together, beside small ones on another board.

Half of the clusters have slow disks. After a snapshot and a restart, every result and all details are read from every node.
`Scripts/prove bursts` runs it. It needs about 5 GB of memory and 3 GB of disk space, and with --incompressible 15 GB of disk:

    Scripts/check-python run Tests/FlowTests/burst_proof.py PROGRAM [--quick] [--clusters N] [--jobs N] [--incompressible]
"""

import argparse
import base64
import os
import random
import re
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

from flow import Flowing
from Harness.surroundings import disk_fault, faulty_disks
from jobboard._nodes import wait_for
from results_proof import job_id, repeating, send, spread

_NOISE = base64.b64encode(random.Random(0).randbytes(1 << 20)).decode()


class Jobs(NamedTuple):
    """Numbered jobs, whose details and results follow from their numbers."""

    board: str
    #: The length of the details, and how much of it doesn't compress.
    size: int = 20
    noise: int = 0
    name: str = "job"

    def details(self, number: int) -> dict[str, Any]:
        start = number * 7919 % (len(_NOISE) - self.noise)
        return {"n": number, "text": f"{self.name}-{number}-{_NOISE[start:start + self.noise]}".ljust(self.size, ".")}

    def begin(self, cluster: Flowing, numbers: Sequence[int]) -> list[dict[str, Any]]:
        """Posts and claims them. Returns what `end` needs."""
        at_once = min(1000, 4_000_000 // (self.size + 200))
        for start in range(0, len(numbers), at_once):
            new = [{"uuid": job_id(n), "name": self.name, "details": self.details(n)} for n in numbers[start:start + at_once]]
            send(cluster, f"boards/{self.board}/jobs", new)
        endings: list[dict[str, Any]] = []
        while len(endings) < len(numbers):
            jobs = cluster.call("claim", {"who": "w", "count": 1000, "lease_ms": 3_600_000}, self.board)["jobs"]
            assert jobs, f"only {len(endings)} of {len(numbers)} jobs could be claimed"
            common = {"board": self.board, "action": "consume"}
            endings += [common | {"uuid": job["uuid"], "fence": job["fence"], "result": job["details"]["n"] ** 2} for job in jobs]
        return endings

    def finish(self, cluster: Flowing, numbers: Sequence[int]) -> None:
        for start in range(0, len(numbers), 1000):
            end(cluster, self.begin(cluster, numbers[start:start + 1000]))

    def stored(self, cluster: Flowing, node: int, number: int) -> tuple[int, Any]:
        """Unlike a plain read, this one can't be answered from memory."""
        return cluster.request(node, f"/v1/boards/{self.board}/jobs/{job_id(number)}/stored")

    def unserved(self, cluster: Flowing, node: int, numbers: Sequence[int]) -> list[int]:
        """Those for which this node's gateway doesn't give the right result and details."""

        def is_served(number: int) -> bool:
            def answer() -> tuple[int, Any] | None:
                status, job = self.stored(cluster, node, number)
                # During an election, or while a peer is slow, nodes say that they can't tell.
                return None if status in (429, 503, 504) else (status, job)

            status, job = wait_for(answer, f"node {node} to answer for job {number}")
            return (status, job.get("result"), job.get("details")) == (200, number**2, self.details(number))

        with ThreadPoolExecutor(2) as pool:
            return [number for number, is_right in zip(numbers, pool.map(is_served, numbers), strict=True) if not is_right]

    def unreadable(self, cluster: Flowing, numbers: Sequence[int]) -> list[int]:
        """Those that one of the running nodes doesn't serve."""
        return sorted({number for node in cluster.running for number in self.unserved(lead(cluster, node), node, numbers)})


def transfer(cluster: Flowing, node: int) -> None:
    wait_for(lambda: cluster.leader() == node or not cluster.run(["transfer-leader", node]).returncode, f"node {node} to lead")


def lead(cluster: Flowing, node: int) -> Flowing:
    """Makes a node answer the reads of its own gateway, which sends them where it sent its last write."""
    if len(cluster.nodes) > 1:
        transfer(cluster, node)
        wait_for(lambda: cluster.request(node, "/v1/boards/marks/jobs", {"name": "mark"})[0] == 201, f"a post at node {node}")
    return cluster


def end(cluster: Flowing, endings: list[dict[str, Any]]) -> None:
    """Consumes jobs in one request, and repeats it for those that the nodes have no room for yet."""

    def are_all_ended() -> bool:
        nonlocal endings
        errors = [outcome.get("error") for outcome in send(cluster, "finish", {"who": "w", "jobs": endings})["outcomes"]]
        assert {error["code"] for error in errors if error} <= {"overloaded", "unavailable", "timeout"}, errors
        endings = [ending for ending, error in zip(endings, errors, strict=True) if error]
        return not endings

    wait_for(are_all_ended, "the consumes")


def archives(cluster: Flowing) -> dict[int, dict[str, Any]]:
    """What each running node says of the finished jobs."""
    return {node: status.get("archive", {}).get("finished", {}) for node, status in cluster.statuses().items()}


def await_settled(cluster: Flowing) -> None:
    """Waits until each node has all that any has."""

    def is_settled() -> bool:
        parts = archives(cluster).values()
        return all(part.get("first_position") and not part["missing"] and not part["unavailable"] for part in parts)

    wait_for(is_settled, "the nodes to copy the archive")


def peak_mib(cluster: Flowing) -> int:
    """Of the node that has had the most since its start."""
    texts = [Path(f"/proc/{process.pid}/status").read_text() for process in cluster.running.values()]
    return max(int(kib) for text in texts for kib in re.findall(r"VmHWM:\s*(\d+)", text)) >> 10


class Outcome(NamedTuple):
    large_lost: int
    small_lost: int
    lost_positions: int
    peak_mib: int
    remarks: str

    @property
    def is_good(self) -> bool:
        return not (self.large_lost or self.small_lost or self.lost_positions)


def burst(cluster: Flowing, count: int, requests: int = 1, noise: int = 125_000) -> Outcome:
    """Ends `count` large jobs in this many concurrent requests, on a new cluster."""
    large, small, ended = Jobs("large", 1_000_000, noise), Jobs("small"), 0

    def finish_small() -> None:
        nonlocal ended
        small.finish(cluster, range(ended, ended + 5))
        ended += 5

    endings = large.begin(cluster.start(), range(count))
    with repeating(finish_small) as rounds, ThreadPoolExecutor(requests) as pool:
        wait_for(lambda: rounds, "the first small jobs")
        start = time.monotonic()
        list(pool.map(lambda first: end(cluster, endings[first::requests]), range(requests)))
        seconds, before = time.monotonic() - start, len(rounds)
        wait_for(lambda: len(rounds) > before + 1, "small jobs after the large ones")
    applied = max(status["applied"] for status in cluster.statuses().values())
    # It replaces both snapshots and the log, so that no replay can bring the results back.
    cluster.succeed("erase-purged", "--yes", "--timeout", "5m")
    assert all(status["snapshot_index"] >= applied for status in cluster.statuses().values())
    peak = peak_mib(cluster)
    cluster.kill()
    await_settled(cluster.start())
    return Outcome(
        len(large.unreadable(cluster, range(count))),
        len(small.unreadable(cluster, range(ended))),
        max(part["lost"] for part in archives(cluster).values()),
        max(peak, peak_mib(cluster)),
        f"the large ones ended in {seconds:.1f} s; {ended} small ones, five at a time: {spread(rounds)}",
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--quick", action="store_true", help="one cluster of each kind")
    parser.add_argument("--clusters", type=int, metavar="N", help="of each kind; default: 10")
    parser.add_argument("--jobs", type=int, default=800, metavar="N", help="at most 1,000; default: 800")
    parser.add_argument("--incompressible", action="store_true", help="by default, only an eighth of the details is")
    options = parser.parse_args()
    os.environ["JOBBOARD"] = options.program
    noise, outcomes = 999_980 if options.incompressible else 125_000, []
    for number in range(options.clusters or (1 if options.quick else 10)):
        for disks, slow in (("plain", ()), ("slow", (1, 2, 3))):
            start, requests = time.monotonic(), 16 if number % 2 else 1
            # That is the default, which the tests' clusters lower.
            with Flowing(3, segment_bytes=64 << 20) as cluster, faulty_disks(cluster), disk_fault(cluster, "slow", slow):
                outcomes.append(outcome := burst(cluster, options.jobs, requests, noise))
            print(
                f"cluster {len(outcomes)}, {disks} disks, {requests} at once: lost {outcome.large_lost} large and "
                f"{outcome.small_lost} small results, and {outcome.lost_positions} positions; peak {outcome.peak_mib} MiB; "
                f"{outcome.remarks}; {time.monotonic() - start:.0f} s in all",
                flush=True,
            )
    bad, peak = sum(not each.is_good for each in outcomes), max(each.peak_mib for each in outcomes)
    print(f"{bad} of {len(outcomes)} clusters lost results; the peak memory of a node was {peak} MiB")
    sys.exit(1 if bad else 0)


if __name__ == "__main__":
    main()
