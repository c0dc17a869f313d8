"""The latency and the rate of output, from a worker to followers in another process."""

from __future__ import annotations

import time
from collections import defaultdict

from Comparison.deadline import deadline
from Comparison.ratios import spread
from conversation_cluster import PYTHON_WORKER, Cluster, Settings, fresh_cluster, percentiles, print_table
from conversation_tasks import TOPIC, stream
from nodes import TIMEOUT, Failure

#: In seconds. It is longer than the latency, so each value travels alone.
PAUSE = 0.02
#: The first values are left out of the latencies, since the processes connect.
WARM_UP = 10
JOBS = 100
#: The values of each job, and the seconds between them. All of them fit into the budget for output.
PACES = {"without a pause": (10_000, 0.0), "600 values a second each": (6000, 1 / 600)}


def _follow_in_go(cluster: Cluster, settings: Settings, jobs: int, count: int, pause: float) -> tuple[float, list[float]]:
    """Returns the seconds for all values, and the milliseconds for each."""
    cluster.stage.spawn("worker", [*settings.load, "work"])
    found = cluster.run(*settings.load, "follow", "-jobs", jobs, "-count", count, "-pause", f"{pause:.9f}s")
    cluster.stage.check()
    return found["seconds"], [each / 1000 for each in found["latencies"]]


def _follow_in_python(cluster: Cluster, count: int) -> list[float]:
    cluster.stage.spawn("worker", PYTHON_WORKER)
    job, latencies = cluster.client.post_many([stream.job(count, PAUSE)])[0], list[float]()
    with deadline(TIMEOUT + count * PAUSE, "following in Python"):
        for entry in cluster.client.follow(job, TOPIC):
            if entry.kind != "value" or entry.value["n"] != len(latencies):
                raise Failure(f"after {len(latencies):,} values, the output has the entry {entry.kind} {entry.value}")
            latencies.append(time.time_ns() / 1e6 - entry.value["t"] / 1000)
    if len(latencies) != count:
        raise Failure(f"the output has {len(latencies):,} values instead of {count:,}")
    return latencies


def latency(settings: Settings) -> None:
    """from an emit to a follower in another process, in Python and in Go"""
    count, latencies = WARM_UP + settings.scaled(500), defaultdict[str, list[float]](list)
    for language in settings.turns(["Python", "Go"]):
        with fresh_cluster() as cluster:
            if language == "Go":
                _, found = _follow_in_go(cluster, settings, 1, count, PAUSE)
            else:
                found = _follow_in_python(cluster, count)
        latencies[language] += found[WARM_UP:]
    rows = [[language, *percentiles(times), f"{len(times):,}"] for language, times in latencies.items()]
    print_table(["from `emit` to a follower", "median, ms", "p99, ms", "values"], rows)


def rate(settings: Settings) -> None:
    """values a second from 100 jobs to 100 followers, in Go"""
    rates, latencies = defaultdict[str, list[float]](list), defaultdict[str, list[float]](list)
    for title, (count, pause) in settings.turns(list(PACES.items())):
        with fresh_cluster() as cluster:
            seconds, found = _follow_in_go(cluster, settings, JOBS, settings.scaled(count), pause)
        rates[title].append(len(found) / seconds)
        latencies[title] += found
    rows = [[title, spread(rates[title]), *percentiles(times), f"{len(times):,}"] for title, times in latencies.items()]
    print_table([f"{JOBS} jobs emit", "values/s", "median, ms", "p99, ms", "values"], rows)
