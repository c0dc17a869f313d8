"""Runs workflows at a scale where small leaks add up. JOBBOARD names the server.

    Scripts/check-python run Tests/PythonTests/workflow_scale.py backlog --count 100000

backlog: workflows of three levels must end in memory and a quota that hold all roots, but the rest of only a hundredth.
loop: one job with continue_with must receive each signal once and in order, while its workers and the leaders are killed.
"""

import argparse
import json
import statistics
import subprocess
import sys
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path

import jobboard
import scaled_workflows as tasks
import unruly
from jobboard._nodes import TIMEOUT, Failure, Nodes, wait_for
from jobboard.testing import LocalCluster
from soak import server

#: Signals that are sent before the job must have caught up.
ROUND = 20


@contextmanager
def worker(app, urls, folder, concurrency):
    """Ends with SIGKILL."""
    variables = {**jobboard._nodes.inherited_environment(), unruly.MARKER: str(folder), "JOBBOARD_URL": ",".join(urls)}
    options = ["--ttl=10s" if concurrency > 1 else "--ttl=2s", f"--concurrency={concurrency}", "--log-level=error"]
    command = [sys.executable, "-m", "jobboard", f"{tasks.__name__}:{app}", *options]
    process = subprocess.Popen(command, cwd=Path(__file__).parent, env=variables)
    try:
        yield
    finally:
        unruly.kill_all(str(folder))
        process.wait()


def memory(nodes):
    (report,) = json.loads(nodes.succeed("status", "-o", "json", "--config", "cluster.json").stdout)
    return report["status"]["budgets"]["memory"]["used"]


def post_roots(client, count, size, padding):
    for first in range(0, count, 100):
        client.post_many([tasks.root.job(number, size, padding) for number in range(first, min(first + 100, count))])


def backlog(program, count):
    # The sizes make the roots take about 70 MB at any count, since memory_bytes can't be much lower.
    size, padding = 200_000_000 // count * 2, "x" * max(70_000_000 // count - 400, 0)
    with Nodes(program).start() as nodes, jobboard.Client(nodes.url(), timeout=TIMEOUT) as client:
        post_roots(client, 1000, size, padding)
        root_bytes = memory(nodes) // 1000 + 1
    # A workflow's steps and children take more than their values, so this holds fewer than a hundredth.
    limit = count * root_bytes + count // 100 * 3 * size
    with Nodes(program, memory_bytes=limit).start() as nodes, jobboard.Client(nodes.url(), timeout=TIMEOUT) as client:
        client.configure(max_jobs=count + count // 100 * 2, keep_complete=100)
        post_roots(client, count, size, padding)
        began, used = time.monotonic(), [memory(nodes)]
        with worker("roots", [nodes.url()], nodes.folder, 64), worker("children", [nodes.url()], nodes.folder, 16):
            while left := client.count():
                used.append(memory(nodes))
                wait_for(lambda left=left: client.count() <= max(0, left - count // 100), "the workflows go on", 120)
        if trashed := list(client.jobs(state="trashed")):
            raise Failure(f"{len(trashed)} jobs are in the trash: {trashed[0].last_failure}")
        print(f"{count} workflows ended in {time.monotonic() - began:.0f} s, with memory_bytes of {limit}")
        print(f"the roots took {used[0] / limit:.0%} of that, and the highest of {len(used)} samples was {max(used) / limit:.0%}")


def loop(program, count):
    rounds, seconds, kills = count // ROUND, [], {"workers": 0, "leaders": 0}
    with LocalCluster(3, program) as nodes, jobboard.Client(nodes.urls, timeout=TIMEOUT) as client, ExitStack() as working:
        (posted,) = client.post_many([tasks.counter.job(0)])

        def has_caught_up(number):
            if (job := client.get(posted)).state == "TRASHED":
                raise Failure(job.last_failure)
            return job.details["count"] == number

        for index in range(rounds):
            began = time.monotonic()
            for number in range(index * ROUND + 1, (index + 1) * ROUND + 1):
                client.signal(posted, "next", number, idempotency_key=f"signal-{number}")
            # The job is busy with those signals now.
            if index % max(rounds // 20, 5) == 0:
                working.close()
                working.enter_context(worker("roots", nodes.urls, nodes.folder / "worker", 1))
                kills["workers"] += index > 0
            if index % max(rounds // 10, 5) == 3:
                nodes.kill_leader()
                nodes.start()
                kills["leaders"] += 1
            wait_for(lambda number=number: has_caught_up(number), "the job receives its signals")
            seconds.append(time.monotonic() - began)
        job = client.get(posted)
        if job.signals or len(job.steps) > 1:
            raise Failure(f"the job is left with {job.signals} and {job.steps}")
    tenths = [statistics.median(seconds[part * rounds // 10 : (part + 1) * rounds // 10]) / ROUND for part in range(10)]
    print(f"{rounds * ROUND} signals came once, in order; {kills['workers']} killed workers, {kills['leaders']} killed leaders")
    print("median ms for a signal, in each tenth of the run:", *(f"{1000 * each:.1f}" for each in tenths))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("trial", choices=["backlog", "loop"])
    parser.add_argument("--count", type=int, default=100_000, help="of workflows or signals (default: 100000)")
    options = parser.parse_args()
    if options.count < 2000:
        parser.error("--count must be at least 2000")
    {"backlog": backlog, "loop": loop}[options.trial](server(parser), options.count)


if __name__ == "__main__":
    main()
