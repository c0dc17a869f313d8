"""One Celery app on one broker: the rates of publishing and running, and then a fail-over under load."""

from __future__ import annotations

import itertools
import json
import os
import signal
import sys
import time
from array import array
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import astuple, dataclass
from pathlib import Path

import posting
import workers
from brokers import Broker
from Comparison import processes, tools
from nodes import wait_for

TASKS = 3000
THREADS = 8
#: Tasks that run before the kill, and that are published after it.
BEFORE = AFTER = 500
#: Seconds in which a broker must recover, and then again in which it must deliver all that it holds.
TIMEOUT = 120
#: Seconds for which a broker must stay empty. RabbitMQ's counts can be 5 s old, and Redis's miss a task that was just fetched.
QUIET = 6


@dataclass
class Failover:
    #: Calls of `delay` that returned, and that raised an error.
    published: int
    errors: int
    #: Published tasks that never ran.
    lost: int
    #: Tasks that ran more than once.
    doubled: int
    #: How often the worker crashed and was started again.
    restarts: int


class Trial:
    """Each run of a task appends its number to a file, so that all brokers are counted alike."""

    def __init__(self, broker: Broker, stage: processes.Stage) -> None:
        self._broker, self._stage, self._runs = broker, stage, stage.folder / "runs"
        self._runs.touch()
        self._restarts = 0
        broker.start(stage)

    def _variables(self) -> dict[str, str]:
        return {"BENCHMARK_SETTINGS": json.dumps(self._broker.settings), "BENCHMARK_RUNS": str(self._runs)}

    def _count(self) -> int:
        return self._runs.stat().st_size // array("q").itemsize

    def _start_worker(self) -> None:
        self._stage.spawn("worker", [sys.executable, *workers.CELERY], env=os.environ | self._variables())

    def _restart_worker(self) -> None:
        """As a supervisor would, since a fail-over can crash it."""
        if (worker := dict(self._stage.servers).get("worker")) is not None and worker.poll() is not None:
            self._stage.servers.remove(("worker", worker))
            self._restarts += 1
            self._start_worker()

    def _wait_for(self, condition: Callable[[], object], problem: str) -> None:
        def look() -> object:
            time.sleep(0.2)
            self._restart_worker()
            self._stage.check()
            return condition()

        wait_for(look, f"Celery on {self._broker.title}: {problem}", TIMEOUT)

    def _fill(self, count: int) -> Callable[[], int]:
        tools.run([sys.executable, __file__, "fill", str(count)], "filling the queue", env=os.environ | self._variables())
        return lambda: count - self._count()

    def _is_drained(self) -> bool:
        if self._broker.held(self._stage):
            return False
        runs = self._count()
        time.sleep(QUIET)
        return self._broker.held(self._stage) == 0 and self._count() == runs

    def rates(self) -> tuple[float, ...]:
        """Tasks run per second and their costs, then tasks published per second by eight threads and by one."""
        title, server, variables = self._broker.title, self._broker.server, self._variables()
        together, _, _, alone, _, _ = posting.Producer(title, server, "celery", variables).run(self._stage)
        figures = workers.Worker(title, server, self._fill, TASKS, workers.CELERY, variables=variables).run(self._stage)
        self._wait_for(lambda: self._count() >= TASKS, "the worker did not finish")
        self._stage.end("worker", signal.SIGTERM)
        return *astuple(figures), together, alone

    def failover(self) -> Failover:
        stage, leader = self._stage, self._broker.prepare_failover(self._stage)
        self._runs.write_bytes(b"")
        self._start_worker()
        stage.spawn("publisher", [sys.executable, __file__, "load"], env=os.environ | self._variables())
        self._wait_for(lambda: self._count() >= BEFORE, "the load did not start")
        stage.end(leader, signal.SIGKILL)
        outcomes = stage.folder / "outcomes"
        goal = processes.text(outcomes).count("published") + AFTER
        self._wait_for(lambda: processes.text(outcomes).count("published") >= goal, "publishing did not resume")
        stage.end("publisher", signal.SIGTERM)
        self._wait_for(self._is_drained, "the worker did not empty the queue")
        # A warm shutdown, which waits for the tasks that are still running.
        stage.end("worker", signal.SIGTERM)
        runs = Counter(array("q", self._runs.read_bytes()))
        calls = [line.split() for line in outcomes.read_text().splitlines()]
        published = {int(number) for outcome, number in calls if outcome == "published"}
        doubled = sum(times > 1 for times in runs.values())
        return Failover(len(published), len(calls) - len(published), len(published - runs.keys()), doubled, self._restarts)


def _fill(count: int) -> None:
    from tasks_celery import app, recorded

    app.control.purge()
    with ThreadPoolExecutor(THREADS) as pool:
        list(pool.map(lambda number: recorded.delay(number=number), range(count)))


def _load() -> None:
    """Publishes until SIGTERM, and finishes the calls that have begun. No number is used twice."""
    from tasks_celery import recorded

    # No backlog builds up while the worker starts.
    recorded.delay(number=-1)
    wait_for(lambda: os.path.getsize(os.environ["BENCHMARK_RUNS"]), "the worker did not start")
    numbers, signals = itertools.count(), []
    signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))

    def publish(_: int) -> None:
        with Path("outcomes").open("ab", buffering=0) as outcomes:
            while not signals:
                number = next(numbers)
                try:
                    recorded.delay(number=number)
                except Exception as error:
                    print(repr(error), file=sys.stderr)
                    outcomes.write(b"error %d\n" % number)
                    time.sleep(0.1)
                else:
                    outcomes.write(b"published %d\n" % number)

    with ThreadPoolExecutor(THREADS) as pool:
        list(pool.map(publish, range(THREADS)))


if __name__ == "__main__":
    if sys.argv[1] == "fill":
        _fill(int(sys.argv[2]))
    else:
        _load()
