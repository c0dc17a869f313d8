"""Workers of one language run jobs through killed leaders, deploys, panics and handlers that outlast the session's ttl.

    Scripts/check-python run Tests/Conformance/soak.py go --jobs 100000

The seed fixes the jobs, but not the timing of the faults. JOBBOARD names the server.

No job and no healthy claim may be lost.
"""

import argparse
import os
import random
import sys
import time
from collections import Counter, defaultdict
from contextlib import ExitStack

from Conformance.board import Board, do, flow, job, leader, new_uuid, wait_for
from Conformance.driver import LANGUAGES, ROOT, Driver
from Harness.cluster import Cluster

TTL_MS = 10_000
#: Each round has one fault, and every few rounds have a handler that blocks.
MAX_ROUNDS = 40
ROUNDS_PER_BLOCK = 8


def some_job(dice):
    """A job, and its result."""
    value, kind = dice.getrandbits(62), dice.random()
    if kind < 0.02:
        return job("fail", how="panic", times=1), "done"
    if kind < 0.04:
        waits = do("sleep", "nap", ms=20), do("call", "child", job=job("echo", value=value))
        return flow(do("step", "first", value=1), *waits, do("step", "last", value=2)), [1, None, value, 2]
    return job("echo", value=value), value


class Soak:
    def __init__(self, language, cluster, stack):
        self.language, self.cluster, self.stack, self.board = language, cluster, stack, Board(cluster)
        self.board.ask("set", {"keep_complete": 1 << 20, "keep_complete_bytes": 1 << 30})
        #: By uuid: the job's name and its result.
        self.expected = {}
        self.workers, self.counts = [], Counter()
        for _ in range(2):
            self.add_worker()

    def add_worker(self):
        driver = self.stack.enter_context(Driver(self.language, self.board, timeout_ms=10_000))
        self.workers.append(driver.work(who=f"worker-{len(self.workers)}", concurrency=64, ttl_ms=TTL_MS))

    def post(self, pairs):
        for start in range(0, len(pairs), 1000):
            batch = [(new | {"uuid": new_uuid()}, result) for new, result in pairs[start : start + 1000]]
            self.expected |= {new["uuid"]: (new["name"], result) for new, result in batch}
            self.board.ask("jobs", [new for new, _ in batch])

    def kill_leader(self):
        self.cluster.kill(leader(self.cluster))
        self.counts["killed leaders"] += 1

    def deploy(self):
        self.workers[-2].process.terminate()
        self.add_worker()
        self.counts["deploys"] += 1

    def wait_until_left(self, most):
        def is_done():
            for worker in self.workers[-2:]:
                assert worker.process.poll() is None, worker.report()
            counts = self.board.ask(f"/v1/boards/{self.board.name}")
            return counts["unclaimed"] + counts["claimed"] <= most

        wait_for(is_done, f"at most {most} unfinished jobs")

    def run(self, count, dice):
        rounds = max(2, min(MAX_ROUNDS, count // 500))
        for number in range(rounds):
            pairs = [some_job(dice) for _ in range(number, count, rounds)]
            # Some jobs are running when the fault comes, however fast the workers are.
            slow = [(job("block", ms=TTL_MS + 3000), TTL_MS + 3000)] if number % ROUNDS_PER_BLOCK == 0 else []
            slow = (slow + [(job("pause", ms=300), 300)] * 20)[: len(pairs)]
            pairs[: len(slow)] = slow
            self.post(pairs[: len(pairs) // 2])
            self.deploy() if number % 2 else self.kill_leader()
            self.post(pairs[len(pairs) // 2 :])
            self.cluster.start()
            self.wait_until_left(500)
        self.wait_until_left(0)
        for worker in self.workers[-2:]:
            worker.process.terminate()

    def results(self):
        page = {"cursor": ""}
        while page["cursor"] is not None:
            page = self.board.ask("jobs?state=COMPLETE&limit=1000" + (f"&cursor={page['cursor']}" if page["cursor"] else ""))
            yield from ((each["uuid"], each["result"]) for each in page["jobs"])

    def problems(self):
        #: By uuid: the number of the board's events of each kind, and of the runs and steps that the drivers have printed.
        seen = defaultdict(Counter)
        for worker in self.workers:
            if worker.status() != 0:
                yield worker.report()
            for line in worker.events:
                seen[line.get("uuid")][line["event"]] += 1
        for event in self.board.all_events():
            seen[event["uuid"]][event["event"]] += 1
            self.counts[event["event"]] += 1
        results = dict(self.results())
        children = seen.keys() - self.expected.keys() - {None}
        if len(children) != sum(name == "flow" for name, _ in self.expected.values()):
            yield f"there are {len(children)} children, but not as many workflows"
        for uuid in (*self.expected, *children):
            name, result = self.expected.get(uuid, ("child", results.get(uuid)))
            if problem := judged(name, seen[uuid], uuid in results and results[uuid] == result):
                yield f"{name} {uuid} {problem}: {dict(seen[uuid])}, result {results.get(uuid)!r}"


def judged(name, seen, has_right_result):
    if (seen["POSTED"], seen["CONSUMED"]) != (1, 1):
        return "was not posted and consumed once"
    if not has_right_result:
        return "has the wrong result"
    if seen["LEASE_EXPIRED"] or seen["started"] != 1 + seen["FAILED"] + seen["SUSPENDED"]:
        return "lost a healthy claim"
    if seen["FAILED"] > (name == "fail"):
        return "failed"
    if seen["step"] != (2 if name == "flow" else 0):
        return "did not run each step once"
    return None


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("language", choices=LANGUAGES)
    parser.add_argument("--jobs", type=int, default=100_000)
    parser.add_argument("--seed", type=int, default=1)
    options, began = parser.parse_args(), time.monotonic()
    with ExitStack() as stack:
        cluster = stack.enter_context(Cluster(os.environ.get("JOBBOARD") or ROOT / ".build/debug/jobboard", 3))
        soak = Soak(options.language, cluster.start(), stack)
        soak.run(options.jobs, random.Random(options.seed))
        problems = list(soak.problems())
    for problem in problems[:20]:
        print(problem, file=sys.stderr)
    counts, names = soak.counts, Counter(name for name, _ in soak.expected.values())
    print(
        f"{options.language}: {len(soak.expected):,} jobs in {time.monotonic() - began:.0f} s, with {names['flow']:,} workflows, "
        f"{counts['FAILED']:,} panics, {names['block']} blocked handlers, {counts['killed leaders']} killed leaders and "
        f"{counts['deploys']} deploys: {counts['LEASE_EXPIRED']} lost claims, {len(problems)} problems"
    )
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
