"""The time of an ask, beside DBOS's `send` and `get_event`. Both systems run at once, and take turns."""

from __future__ import annotations

import statistics
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import partial
from importlib.metadata import version

from Comparison import tools
from conversation_cluster import PYTHON_WORKER, Cluster, Settings, fresh_cluster, percentiles, print_table
from conversation_tasks import adder
from nodes import TIMEOUT, Failure, wait_for
from workflow_dbos import Dbos

OURS, THEIRS = "jobboard: `ask`", "DBOS: `send` and `get_event`"
#: For how many milliseconds DBOS gathers notifications: its default, and its minimum.
COALESCING = [10, 1]
#: Each workflow is asked this often, after a first time that isn't measured, since the workflow may not have started.
ASKS_EACH = 10
#: Seconds before each ask, in which the other system gets to its next wait.
REST = 0.03


def _asks(cluster: Cluster, dbos: Dbos, coalescing: int, workflows: int) -> Iterator[tuple[str, float]]:
    client = cluster.client
    cluster.stage.spawn("worker", PYTHON_WORKER)
    dbos.stage.spawn("worker", [sys.executable, *(dbos.listener or []), str(coalescing)])
    pairs = list(zip(client.post_many(map(adder.job, range(workflows))), dbos.start("adder", workflows), strict=True))

    def await_suspension(uuid: str) -> None:
        cluster.stage.check()
        dbos.stage.check()
        wait_for(lambda: client.get(uuid).suspended, f"the job {uuid} is not suspended")

    for count in range(1, ASKS_EACH + 2):
        for number, (job, workflow) in enumerate(pairs):
            value = 1000 * count
            calls: list[tuple[str, Callable[[], object]]] = [
                (OURS, partial(client.ask, job, "add", value, timeout=TIMEOUT)),
                (THEIRS, partial(dbos.ask, workflow, value, count)),
            ]
            await_suspension(job.uuid)
            for title, call in calls[:: -1 if count % 2 else 1]:
                time.sleep(REST)
                start = time.monotonic()
                answer = call()
                milliseconds = (time.monotonic() - start) * 1000
                if answer != number + value:
                    raise Failure(f"{title} has returned {answer!r} instead of {number + value}")
                if count > 1:
                    yield title, milliseconds


def ask(settings: Settings) -> None:
    """an ask of a suspended job in Python, beside DBOS's send and get_event"""
    dbos, latencies = Dbos([], listens=True), defaultdict[tuple[int, str], list[float]](list)
    print(f"DBOS {version('dbos')}, PostgreSQL {tools.version('postgresql-15')}.")
    for coalescing in settings.turns(COALESCING):
        with dbos.running(), fresh_cluster() as cluster:
            for title, milliseconds in _asks(cluster, dbos, coalescing, settings.scaled(10)):
                latencies[coalescing, title].append(milliseconds)
    rows = []
    for coalescing in COALESCING:
        ours, theirs = latencies[coalescing, OURS], latencies[coalescing, THEIRS]
        share = statistics.median(ours) / statistics.median(theirs)
        rows.append([f"{coalescing} ms", *percentiles(ours), *percentiles(theirs), f"{share:.2f}", f"{len(ours):,}"])
    times = ["jobboard: median, ms", "p99, ms", "DBOS: median, ms", "p99, ms"]
    print_table(["DBOS gathers notifications for", *times, "ratio of the medians", "requests to each"], rows)
