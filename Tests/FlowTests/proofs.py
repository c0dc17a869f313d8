"""Checks the promises of Docs/Flow.md on three real nodes whose leader is killed again and again.

`Scripts/prove flow` runs it, which takes over ten minutes:

    Scripts/check-python run Tests/FlowTests/proofs.py PROGRAM [--quick]
"""

import argparse
import os
import random
import time
from collections import Counter, defaultdict
from datetime import datetime
from typing import NamedTuple

from flow import Flowing, Workers


class Sizes(NamedTuple):
    limited: int
    backlog: int
    dependants: int
    seconds: int
    # For each proof but the schedule's, which sees all of them.
    kills: int


FULL = Sizes(limited=10_000, backlog=1_000_000, dependants=10_000, seconds=600, kills=10)
QUICK = Sizes(limited=90, backlog=1000, dependants=100, seconds=5, kills=1)


def consume_all(cluster, workers, count, kills):
    """Kills the leader at even steps of the work. Returns how often that was before its end."""
    in_time = 0
    for step in range(kills):
        workers.await_consumed(count * step // kills + 1)
        in_time += len(workers.consumed) < count
        cluster.kill_leader()
    workers.await_consumed(count)
    assert in_time, "the work ended before the first kill"
    return in_time


def require_once(events, kind, count):
    found = Counter(event["uuid"] for event in events if event["event"] == kind)
    assert len(found) == found.total() == count, f"{found.total()} {kind} events for {len(found)} jobs, instead of {count}"


def limit(cluster, sizes):
    board, start, groups = "limit", cluster.position(), [f"tenant:{number}" for number in range(3)]
    cluster.call("groups/set", {"pattern": "tenant:*", "running": 2}, board)
    # Events have a job's name, but not its group.
    cluster.post_all([{"name": group, "group": group} for group in groups] * (sizes.limited // len(groups)), board)
    count = sizes.limited // len(groups) * len(groups)
    with Workers(cluster, board, 50, seconds=0.02, unreliable=0.1) as workers:
        kills = consume_all(cluster, workers, count, sizes.kills)
    events, claimed, most = list(cluster.events(board, start)), defaultdict(set), 0
    for event in events:
        held = claimed[event["name"]]
        if event["event"] == "CLAIMED":
            assert event["uuid"] not in held and len(held) < 2, f"{event} while {held} are claimed"
            held.add(event["uuid"])
            most = max(most, len(held))
        elif event["event"] != "POSTED":
            assert event["event"] in ("CONSUMED", "ABANDONED", "LEASE_EXPIRED") and event["uuid"] in held, event
            held.remove(event["uuid"])
    require_once(events, "CONSUMED", count)
    assert most == 2, "the limit was never reached"
    claims = sum(event["event"] == "CLAIMED" for event in events)
    return f"limit: at most {most} claimed in a group; 50 workers, {claims:,} claims, {count:,} jobs consumed, {kills} kills"


def fairness(cluster, sizes):
    board, kills = "fairness", cluster.kills
    cluster.post_all([{"name": "large", "group": "large"}] * sizes.backlog, board)
    start = cluster.position()

    def post_small():
        return cluster.call("jobs", {"name": "small", "group": "small"}, board)["uuid"]

    def await_served(job):
        workers.wait_for(lambda: cluster.call(f"jobs/{job}", board=board)["state"] == "COMPLETE", "the small tenant's job")

    # The first one waits through a change of leader; the others arrive while the large tenant is being served.
    first = post_small()
    cluster.kill_leader()
    with Workers(cluster, board, 4, seconds=0.02) as workers:
        await_served(first)
        for step in range(sizes.kills):
            if step:
                cluster.kill_leader()
            workers.await_consumed(len(workers.consumed) + 10)
            await_served(post_small())
    before, is_waiting = [], False
    for event in cluster.events(board, start):
        if event["event"] == "POSTED":
            before.append(0)
            is_waiting = True
        elif event["event"] == "CLAIMED" and is_waiting:
            is_waiting = event["name"] == "large"
            before[-1] += is_waiting
    assert len(before) == sizes.kills + 1 and not is_waiting and max(before) <= 1, f"claims before the small tenant's: {before}"
    assert len(workers.consumed) < sizes.backlog / 2, "the backlog was too small"
    return (
        f"fairness: one job behind {sizes.backlog:,}, {len(before)} times; claims that went before it: "
        f"{', '.join(map(str, before))}; {cluster.kills - kills} kills"
    )


def dependants(cluster, sizes):
    board, start = "dependants", cluster.position()
    first = cluster.call("jobs", {"name": "first"}, board)["uuid"]
    fence = cluster.call(f"jobs/{first}/claim", {"who": "first", "lease_ms": 3_600_000}, board)["fence"]
    cluster.post_all([{"name": "dependant", "after": [first]}] * sizes.dependants, board)
    with Workers(cluster, board, 8, seconds=0.02) as workers:
        cluster.kill_leader()
        workers.await_idle()
        leader = cluster.leader()
        cluster.call(f"jobs/{first}/consume", {"who": "first", "fence": fence}, board)
        # At once, since only the first 1,000 become ready with the entry that consumes it.
        cluster.kill_leader(leader)
        kills = 2 + (consume_all(cluster, workers, sizes.dependants, sizes.kills - 1) if sizes.kills > 1 else 0)
        workers.await_consumed(sizes.dependants)
    events = list(cluster.events(board, start))
    (release,) = (event["position"] for event in events if event["event"] == "CONSUMED" and event["uuid"] == first)
    events = [event for event in events if event["uuid"] != first]
    early = [event for event in events if event["event"] == "CLAIMED" and event["position"] < release]
    assert not early, f"{len(early)} ran early, such as {early[0]}"
    for kind in ("CLAIMED", "CONSUMED"):
        require_once(events, kind, sizes.dependants)
    return f"dependants: all {sizes.dependants:,} ran once, none early; {kills} kills"


def seconds(text):
    return datetime.fromisoformat(text).timestamp()


def prove(sizes):
    """Yields a line for each proof. The schedule runs beside the others."""
    board = "schedule"
    with Flowing(3) as cluster:
        start = cluster.start().position()
        # Its jobs are forgotten at once, so that the board can't drop a repeated run as a duplicate.
        cluster.call("set", {"keep_complete": 0}, board)
        with Workers(cluster, board, 1) as worker:
            before = time.time()
            cluster.call("schedules/tick/set", {"cron": "* * * * * *", "catch_up": "all", "job": {"name": "tick"}}, board)
            since = time.time()
            for proof in (limit, dependants, fairness):
                yield proof(cluster, sizes)
            while len(worker.consumed) < sizes.seconds:
                cluster.kill_leader()
                worker.await_consumed(len(worker.consumed) + random.randint(1, 8))
                time.sleep(random.random())
            until = time.time()
            worker.wait_for(lambda: seconds(worker.consumed[-1]["scheduled_for"]) >= until, "the schedule to catch up")
            status = cluster.call("schedules/tick/pause", {}, board)
            worker.await_consumed(status["runs"])
        runs = sorted(seconds(job["scheduled_for"]) for job in worker.consumed)
        wanted = Counter(range(int(runs[0]), int(runs[-1]) + 1))
        assert Counter(runs) == wanted, f"missing: {list(wanted - Counter(runs))}, extra: {list(Counter(runs) - wanted)}"
        assert before <= runs[0] <= since + 1, f"set at {since}, but the first run is for {runs[0]}"
        assert (status["runs"], status["missed"], status["skipped"]) == (len(runs), 0, 0), status
        require_once(list(cluster.events(board, start)), "POSTED", len(runs))
        delays = [seconds(job["created_on"]) - seconds(job["scheduled_for"]) for job in worker.consumed]
        assert min(delays) >= 0, "a run was posted early"
        cluster.await_agreement()
        yield f"schedule: each of {len(runs)} seconds ran exactly once, at most {max(delays):.1f} s late; {cluster.kills} kills"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--quick", action="store_true", help="small sizes, for a debug build")
    options = parser.parse_args()
    os.environ["JOBBOARD"] = options.program
    for line in prove(QUICK if options.quick else FULL):
        print(line, flush=True)


if __name__ == "__main__":
    main()
