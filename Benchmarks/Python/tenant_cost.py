"""The nodes' processor time for a job under a shared limit, with many groups and policies and with few groups."""

from __future__ import annotations

import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import jobboard
import servers
from Comparison import processes
from Comparison.ratios import ratio, spread
from conversation_cluster import Cluster, Settings, fresh_cluster, print_table
from nodes import Failure

MANY, FEW = 100_000, 100
#: Each claim reaches this limit. The rate is counted, but never reached.
RUNNING, RATE = 100, "1000000/1s"
NAME = "work"


@dataclass(frozen=True)
class Case:
    groups: int
    policies: int

    def __str__(self) -> str:
        return f"{self.groups:,} groups, {self.policies:,} policies"


def _fill(cluster: Cluster, case: Case, jobs: int) -> None:
    limits = ["--together", "--running", RUNNING, "--rate", RATE]
    cluster.nodes.succeed("group", "set", "tenant:*", *limits, "--config", "cluster.json")
    patterns = (f"tenant:{number * case.groups // case.policies}" for number in range(case.policies))
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda pattern: cluster.client.set_group(pattern, running=2), patterns))
    cluster.post(jobboard.NewJob(NAME, group=f"tenant:{number % case.groups}") for number in range(jobs))


def _is_resting(pids: list[int]) -> bool:
    """Whether they use less than half a core together. The nodes of a debug build use a quarter while idle."""
    before = sum(map(processes.processor_seconds, pids))
    time.sleep(0.5)
    return sum(map(processes.processor_seconds, pids)) - before < 0.25


def _measure(case: Case, jobs: int) -> float:
    """Microseconds for each of `jobs`. As many again are posted, so that every group stays busy."""
    served: list[str | None] = []
    with fresh_cluster() as cluster:

        def work() -> None:
            while len(served) < jobs:
                claimed = cluster.client.claim_next(2 * RUNNING, name=NAME)
                if len(claimed) != RUNNING:
                    raise Failure(f"{case}: a claim got {len(claimed)} jobs under a limit of {RUNNING}")
                if errors := cluster.client.finish(map(jobboard.Consume, claimed)):
                    raise next(iter(errors.values()))
                served.extend(job.group for job in claimed)

        _fill(cluster, case, 2 * jobs)
        nodes = cluster.stage.all_pids()
        # A snapshot that the posts have started is not the claims' cost.
        cluster.wait_for(lambda: _is_resting(nodes), "the nodes don't come to rest")
        figures = servers.measure(lambda: len(served), work, [], nodes)
        cluster.stage.check()
    if len(set(served)) != case.groups:
        raise Failure(f"{case}: only {len(set(served)):,} groups had a turn")
    return figures.servers


def cost(settings: Settings) -> None:
    """the nodes' processor time for a claimed and consumed job, with 100,000 groups and 10,000 policies, and with 100 groups"""
    jobs = settings.scaled(MANY, 1000)
    few, many = Case(FEW, 0), Case(jobs, min(jobs, MANY) // 10)
    costs: dict[Case, list[float]] = {few: [], many: []}
    for case in settings.turns([few, many]):
        costs[case].append(_measure(case, jobs))
        print(f"{case}: {costs[case][-1]:,.1f} µs", file=sys.stderr)
    print_table([f"{jobs:,} jobs", "nodes, µs of CPU per job"], ([str(case), spread(costs[case], 1)] for case in costs))
    print(f"\nWith many groups, as a multiple of the cost with few: {ratio(costs[many], costs[few])}")
