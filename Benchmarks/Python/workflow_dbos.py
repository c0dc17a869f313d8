"""DBOS on one PostgreSQL that syncs each commit. As a program, this file is its worker, with the arguments of `serve`."""

from __future__ import annotations

import itertools
import os
import sys
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial

import dbos
import servers
from Comparison import tools
from Comparison.systems import postgresql
from dbos import DBOS
from nodes import wait_for
from workflow_steps import STEPS, work
from workflow_system import System, Variant

URL = f"postgresql://postgres@127.0.0.1:{postgresql.PORT + 1}/postgres"
#: Seconds between polls, for each thread. With the default of 1 s a worker would mostly be idle, but each poll costs time.
POLLING = 0.002

step = DBOS.step()(work)


@DBOS.workflow(name="chain")
def chain(number: int) -> int:
    for _ in range(STEPS):
        number = step(number)
    return number


@DBOS.workflow(name="waiter")
def waiter(number: int) -> int:
    step(number)
    return int(step(number + DBOS.recv("go", timeout_seconds=3600)))


@DBOS.workflow(name="adder")
def adder(number: int) -> None:
    for count in itertools.count(1):
        DBOS.set_event(f"answer {count}", number + DBOS.recv("add", timeout_seconds=3600))


def serve(concurrency: int, coalescing_ms: int = 10) -> None:
    """`coalescing_ms`: how long it gathers the notifications of events. The default is DBOS's own."""
    DBOS(config={
        "name": "benchmark", "system_database_url": URL, "sys_db_pool_size": max(concurrency + 4, 20),
        "executor_id": str(os.getpid()), "application_version": "1", "log_level": "WARNING",
        "notification_coalesce_sec": coalescing_ms / 1000,
    })
    DBOS.launch()
    # A workflow keeps its thread while it waits, so that queue has no limit.
    DBOS.register_queue("waiter", on_conflict="always_update")
    if concurrency:
        polling = POLLING * concurrency
        DBOS.register_queue("chain", worker_concurrency=concurrency, polling_interval_sec=polling, on_conflict="always_update")
    threading.Event().wait()


class Dbos(System):
    """`listens`: the client is woken by `NOTIFY`. Otherwise `get_event` polls."""

    def __init__(self, levels: Sequence[int], listens: bool = False) -> None:
        self._listens = listens
        tools.install(["postgresql-15"], partial(print, file=sys.stderr))
        self.title, self.listener = "DBOS", [__file__, "0"]
        self.variants = [Variant(f"DBOS, {level} threads", 250, [__file__, str(level)]) for level in levels]

    @contextmanager
    def running(self) -> Iterator[None]:
        with servers.empty_stage() as self.stage:
            # PostgreSQL may run as another user.
            self.stage.folder.parent.chmod(0o755)
            postgresql.PostgreSQLSingle().start(self.stage)
            dbos.run_dbos_database_migrations(URL)
            self._client = dbos.DBOSClient(system_database_url=URL, use_listen_notify=self._listens)
            try:
                yield
            finally:
                self._client.destroy()

    def start(self, workflow: str, count: int) -> list[str]:
        options: dbos.EnqueueOptions = {"workflow_name": workflow, "queue_name": "chain" if workflow == "chain" else "waiter"}
        return [self._client.enqueue(options, number).get_workflow_id() for number in range(count)]

    def signal(self, workflow: str, value: int) -> None:
        self._client.send(workflow, value, "go")

    def ask(self, workflow: str, value: int, count: int) -> object:
        """Sends an `adder` its request number `count`, from 1, and waits for the answer."""
        self._client.send(workflow, value, "add")
        return self._client.get_event(workflow, f"answer {count}")

    def results(self, workflows: Sequence[str]) -> list[object]:
        wait_for(lambda: not self._client.list_workflows(status=["ENQUEUED", "PENDING"], limit=1), "DBOS's workflows don't end")
        found = {each.workflow_id: each for each in self._client.list_workflows(workflow_ids=list(workflows), load_output=True)}
        return [found[workflow].output for workflow in workflows]


if __name__ == "__main__":
    serve(*map(int, sys.argv[1:]))
