"""A shared rate over busy groups, while the leader is killed."""

from __future__ import annotations

import re
import signal
import time
from bisect import bisect_left
from collections import Counter
from dataclasses import dataclass
from datetime import datetime
from itertools import pairwise

from conversation_cluster import Cluster, Settings, fresh_cluster, print_table
from nodes import Failure
from tenant_tasks import WORKER, work

RATE, GROUPS, SECONDS = 100, 1000, 120
WORKERS = ["worker0", "worker1"]
HEADINGS = [
    "groups", "seconds", "claims", "most in any second", "used", "used while there was a leader", "no leader, ms",
    "longest pause, ms", "claims of a group",
]


@dataclass(frozen=True)
class Run:
    seconds: int
    #: The claims' log times, in milliseconds from the first.
    times: list[int]
    #: Each group's number of claims.
    served: list[int]
    leaderless_seconds: float

    @property
    def most_in_a_second(self) -> int:
        return max(bisect_left(self.times, start + 1000) - index for index, start in enumerate(self.times))

    def row(self) -> list[str]:
        counts = (len(self.served), self.seconds, len(self.times), self.most_in_a_second)
        pause = max(later - earlier for earlier, later in pairwise([*self.times, self.seconds * 1000]))
        # On a busy machine, the kill and the log line can be late. Without a leader there are no claims.
        leaderless = min(self.leaderless_seconds * 1000, pause)
        spans = (self.seconds, self.seconds - leaderless / 1000)
        return [
            *(f"{count:,}" for count in counts),
            *(f"{100 * len(self.times) / (RATE * span):.2f} %" for span in spans),
            f"{leaderless:,.0f}",
            f"{pause:,}",
            f"{min(self.served):,} to {max(self.served):,}",
        ]


def _next_election(cluster: Cluster, after: float) -> float | None:
    """When a node has first logged that it leads."""
    times = (
        datetime.fromisoformat(stamp).timestamp()
        for node in cluster.nodes.nodes
        for stamp in re.findall(rf"^(\S+) .* raft\.leader={node}\b", cluster.nodes.log(node), re.MULTILINE)
    )
    return min((moment for moment in times if moment > after), default=None)


def _work_through_a_kill(cluster: Cluster, seconds: int) -> float:
    """Returns the seconds without a leader."""
    for name in WORKERS:
        cluster.stage.spawn(name, WORKER)
    cluster.wait_for(lambda: cluster.client.count("complete"), "the workers don't start")
    end = time.monotonic() + seconds
    time.sleep(seconds / 2)
    leader, killed = cluster.leader(), time.time()
    cluster.kill_and_restart(leader)
    time.sleep(max(end - time.monotonic(), 0))
    cluster.stage.check()
    for name in WORKERS:
        cluster.stage.end(name, signal.SIGKILL)
    return cluster.wait_for(lambda: _next_election(cluster, killed), "no new leader") - killed


def _measure(groups: list[str], seconds: int) -> Run:
    # Twice a fair share, so that every group stays busy, and one that is favoured shows.
    each = 2 * (RATE * seconds // len(groups) + 1)
    with fresh_cluster() as cluster:
        cluster.nodes.succeed("group", "set", "tenant:*", "--together", "--rate", f"{RATE}/1s", "--config", "cluster.json")
        cluster.post(work.using(group=group).job() for group in groups for _ in range(each))
        leaderless = _work_through_a_kill(cluster, seconds)
        events = cluster.events("claimed")
    claims = [(round((event.at - events[0].at).total_seconds() * 1000), event.group) for event in events]
    claims = [(at, group) for at, group in claims if at < seconds * 1000]
    served = Counter(group for _, group in claims)
    return Run(seconds, [at for at, _ in claims], [served[group] for group in groups], leaderless)


def limit(settings: Settings) -> None:
    """how exactly a shared limit of 100 claims a second holds for 1,000 busy groups, through a fail-over"""
    groups = [f"tenant:{number}" for number in range(settings.scaled(GROUPS, 2))]
    runs = [_measure(groups, settings.scaled(SECONDS, 4)) for _ in settings.turns([None])]
    print_table(HEADINGS, (run.row() for run in runs))
    if any(run.most_in_a_second > RATE for run in runs):
        raise Failure(f"a second had more than {RATE} claims")
