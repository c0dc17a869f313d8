"""Fills the real small disks of three nodes to the last byte and empties them at random, and kills nodes, under large jobs.

Every accepted job must be consumed once, with its details, and its result must last as long as retention allows. No node may
exit. While all nodes run and at most one disk is full, workers must have no failed call, and pause for under a second. In the
end, all checks must pass and the space must return, without an operator. `Scripts/prove disks` runs it. It needs root:

    JOBBOARD=PROGRAM Scripts/check-python run Tests/FlowTests/disks_proof.py [--seconds N] [--seed N]
"""

import argparse
import os
import random
import time
from contextlib import ExitStack

from disk_load import REFUSALS, Calls, Load
from disks import MIB, SmallDisks
from jobboard._nodes import is_ready, wait_for
from jobboard.errors import NotFound
from results_proof import job_id

SEGMENT, FINISHED, JOURNAL = 8 * MIB, 96 * MIB, 16 * MIB
ARCHIVE_FILES = ("finished-*", "events-*", "index-*")


class Chaos:
    def __init__(self, cluster: SmallDisks, load: Load, seed: int) -> None:
        self.cluster, self.load, self.chance = cluster, load, random.Random(seed)
        self.full = set[int]()
        #: By the number of full disks, while all nodes run.
        self.calls = {0: Calls(), 1: Calls()}
        #: Whether the cluster may still be recovering from more than one full disk, or from a kill.
        self.is_shaken = False
        self.audited = self.read = self.fills = 0
        self.start = time.monotonic()

    def say(self, text: str) -> None:
        load = self.load
        counts = f"{len(load.accepted)} accepted, {len(load.refused)} refused, {len(load.consumed)} consumed"
        print(f"{time.strftime('%T', time.gmtime())} {time.monotonic() - self.start:5.0f} s: {text}; {counts}", flush=True)

    def step(self) -> None:
        """Draws everything first, so that a seed gives the same faults however the cluster reacts."""
        chance, nodes = self.chance, list(self.cluster.nodes)
        full = set(chance.sample(nodes, chance.choice((0, 0, 1, 1, 1, 2, 2, 3))))
        greedy = {node for node in sorted(full) if chance.random() < 0.5}
        victims = chance.sample(nodes, chance.choice((0,) * 12 + (1, 1, 1, 3)))
        seconds, are_workers_away = chance.choice((3, 10, 20, 40, 90)), chance.random() < 0.2
        self.say(
            f"for {seconds} s, full {sorted(full)}, kept full {sorted(greedy)}, killed {victims}, workers away {are_workers_away}"
        )
        self.empty(self.full - full)
        is_harmless = len(full) <= 1 and not victims
        if is_harmless and self.is_shaken:
            self.await_recovery()
        self.is_shaken = not is_harmless
        self.load.are_workers_away = are_workers_away
        with ExitStack() as period:
            if is_harmless:
                period.enter_context(self.load.measuring(self.calls[len(full)]))
            self.fills += len(full - self.full)
            self.full = full
            for node in full:
                self.cluster.fill_disk(node)
            for node in greedy:
                period.enter_context(self.cluster.kept_full(node))
            self.run_for(seconds / 2)
            if victims:
                self.cluster.kill(*victims)
                self.cluster.kills += len(victims)
                self.run_for(seconds / 4)
                for node in victims:
                    self.cluster.launch(node)
            self.run_for(seconds / 2)
        failures = [failure for calls in self.calls.values() for failure in calls.failures]
        assert not failures, f"with at most one full disk, {len(failures)} calls of workers failed: {failures[:3]}"
        if not full and not victims:
            self.audit(self.audited)

    def run_for(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.load.check()
            time.sleep(0.2)

    def empty(self, nodes: set[int]) -> None:
        for node in nodes:
            self.cluster.empty_disk(node)
        self.full = self.full - nodes

    def await_recovery(self) -> None:
        """Until the nodes that have space serve again, and have caught up."""
        cluster, start = self.cluster, time.monotonic()
        healthy = cluster.nodes.keys() - self.full
        wait_for(lambda: self.load.check() or all(is_ready(cluster.nodes[n]["http_port"]) for n in healthy), "ready nodes")
        position = max(status["position"] for status in cluster.statuses().values())

        def have_recovered() -> bool:
            self.run_for(0.2)
            statuses = cluster.statuses()
            return all(statuses[node]["position"] >= position and statuses[node]["headroom"] == "ample" for node in healthy)

        wait_for(have_recovered, f"nodes {sorted(healthy)} to recover")
        lost = [part["lost"] for status in cluster.statuses().values() for part in status.get("archive", {}).values()]
        assert not any(lost), "a part of the archive is lost"
        self.say(f"recovered after {time.monotonic() - start:.1f} s")

    def retained(self) -> set[int]:
        """The newest jobs, which take at most three quarters of `finished_bytes`. Whole files are dropped."""
        numbers, room = set(), FINISHED * 3 // 4
        for number in reversed(list(self.load.consumed)):
            details, result = self.load.shapes(number)
            if (room := room - details.noise - details.size // 50 - result.size - 8192) < 0:
                break
            numbers.add(number)
        return numbers

    def audit(self, first: int) -> None:
        """Reads the consumed jobs from the archive, beginning with the `first`th."""
        consumed, retained = list(self.load.consumed.items()), self.retained()
        for number, fence in consumed[first:]:
            if number in retained:
                wait_for(lambda number=number, fence=fence: self.has_read(number, fence), f"the result of job {number}")
        self.audited = len(consumed)

    def has_read(self, number: int, fence: int) -> bool:
        # Leaves the processor to others.
        time.sleep(0.02)
        try:
            job = self.load.client.stored(job_id(number))
        except NotFound as error:
            assert number not in self.retained(), f"the result of job {number} is lost: {error}"
            return True
        except REFUSALS:
            return False
        assert job.result == self.load.result(number, fence), f"job {number} has another result"
        assert job.details == self.load.shapes(number)[0].details(number), f"job {number} has other details"
        self.read += 1
        return True


def await_space(cluster: SmallDisks, fresh: int) -> None:
    """`fresh`: what a new node takes. The log may keep what two snapshots cover, and a segment at each end."""

    def is_back(node: int) -> bool:
        archive = cluster.taken(node, *ARCHIVE_FILES)
        return (
            archive <= (FINISHED + JOURNAL) * 5 // 4
            and cluster.taken(node, "details-*") <= 4 * MIB
            and cluster.taken(node, "*") - archive <= fresh + 5 * SEGMENT
        )

    wait_for(lambda: time.sleep(0.5) or cluster.check() or all(map(is_back, cluster.nodes)), "the space to return")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=int, default=3600, help="how long the faults go on")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32), help="chooses the faults and the jobs")
    parser.add_argument("--rate", type=float, default=4, help="jobs a second")
    options = parser.parse_args()
    if not os.environ.get("JOBBOARD") or os.geteuid() != 0:
        parser.error("it needs root, and JOBBOARD must name the program")
    print(f"seed {options.seed}", flush=True)
    limits = {"segment_bytes": SEGMENT, "snapshot_bytes": SEGMENT, "finished_bytes": FINISHED, "journal_bytes": JOURNAL}
    with SmallDisks(3, 500, **limits) as cluster:
        # Older results are then only on the disks.
        cluster.start_led_by(1).call("set", {"keep_complete": 50})
        fresh = cluster.taken(1, "*")
        with Load(cluster, options.seed, options.rate) as load:
            chaos = Chaos(cluster, load, options.seed)
            while time.monotonic() < chaos.start + options.seconds:
                chaos.step()
            chaos.say("all disks are emptied")
            chaos.empty(chaos.full)
            chaos.await_recovery()
            load.are_workers_away = False
            load.await_consumed(10)
            load.finish()
            wait_for(lambda: time.sleep(0.5) or cluster.are_checks_ok(), "all checks to pass")
            await_space(cluster, fresh)
            chaos.audit(0)
        largest = max(cluster.taken(node, "*") for node in cluster.nodes)
    calm, one = chaos.calls[0], chaos.calls[1]
    print(f"{chaos.fills} disks filled, {cluster.kills} nodes killed, {len(load.refused)} posts refused")
    print(f"with no full disk, the longest of the workers' {calm.count} calls took {calm.longest:.2f} s")
    print(
        f"{len(load.consumed)} jobs consumed once, {chaos.read} results read back, {largest >> 20} MiB left; one full disk: "
        f"{one.count} calls, none failed, longest {one.longest:.2f} s"
    )
    assert one.longest < 1, f"with one full disk, a worker paused for {one.longest:.2f} s"


if __name__ == "__main__":
    main()
