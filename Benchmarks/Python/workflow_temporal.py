"""Temporal's development server on an SQLite file. As a program, this file is its worker; the arguments are those of `serve`."""

from __future__ import annotations

import asyncio
import shutil
import sys
from collections.abc import Awaitable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from datetime import timedelta
from typing import Any
from uuid import uuid4

import servers
from Comparison import builds, tools
from nodes import TIMEOUT, Failure, free_port
from temporalio import activity, workflow
from temporalio.client import Client
from temporalio.worker import PollerBehaviorAutoscaling, UnsandboxedWorkflowRunner, Worker
from workflow_steps import STEPS, work
from workflow_system import System, Variant

VERSION = "1.7.0"
#: One worker's pollers would have to search several partitions. Eager activities skip the queue.
SETTINGS = (
    "matching.numTaskqueueReadPartitions=1", "matching.numTaskqueueWritePartitions=1", "system.enableActivityEagerExecution=true",
)
#: Whether this worker runs steps as local activities, which don't pass through the server's queues.
_is_local = False


@activity.defn
async def step(value: int) -> int:
    return work(value)


async def run_step(value: int) -> int:
    execute: Any = workflow.execute_local_activity if _is_local else workflow.execute_activity
    return int(await execute(step, value, start_to_close_timeout=timedelta(seconds=60)))


@workflow.defn(name="chain")
class Chain:
    @workflow.run
    async def run(self, number: int) -> int:
        for _ in range(STEPS):
            number = await run_step(number)
        return number


@workflow.defn(name="waiter")
class Waiter:
    def __init__(self) -> None:
        self._values: list[int] = []

    @workflow.signal
    def go(self, value: int) -> None:
        self._values.append(value)

    @workflow.run
    async def run(self, number: int) -> int:
        await run_step(number)
        await workflow.wait_condition(lambda: bool(self._values))
        return await run_step(number + self._values[0])


async def serve(address: str, queue: str, kind: str) -> None:
    global _is_local
    _is_local = kind == "local"
    worker = Worker(
        await Client.connect(address), task_queue=queue, workflows=[Chain, Waiter], activities=[step],
        workflow_runner=UnsandboxedWorkflowRunner(),
        workflow_task_poller_behavior=PollerBehaviorAutoscaling(), activity_task_poller_behavior=PollerBehaviorAutoscaling(),
    )
    await worker.run()


def find_program() -> str:
    """The one on the path, or else conda-forge's."""
    folder = builds.ROOT / ".build-tools/temporal"
    if found := shutil.which("temporal") or shutil.which(folder / "bin/temporal"):
        return str(found)
    if not shutil.which("micromamba"):
        raise Failure("put Temporal's command `temporal` on the path, or micromamba, which can install it")
    print("installing temporalio-cli (conda-forge)", file=sys.stderr)
    command = ["micromamba", "create", "-qy", "-p", str(folder), "-c", "conda-forge", f"temporalio-cli={VERSION}"]
    tools.run(command, "can't install temporalio-cli")
    return str(folder / "bin/temporal")


class Temporal(System):
    def __init__(self) -> None:
        self.title, self.program, self._port = "Temporal's development server", find_program(), free_port()
        self._address = f"127.0.0.1:{self._port}"
        self.listener = [__file__, self._address, "waiter", "local"]
        self.variants = [
            Variant(f"{self.title}, activities", 50, [__file__, self._address, "chain", "queued"]),
            Variant(f"{self.title}, local activities", 150, [__file__, self._address, "chain", "local"]),
        ]

    @contextmanager
    def running(self) -> Iterator[None]:
        with servers.empty_stage() as self.stage, asyncio.Runner() as self._runner:
            command = [self.program, "server", "start-dev", "--headless", "--ip", "127.0.0.1", "--port", str(self._port)]
            command += ["--db-filename", "temporal.db", "--sqlite-pragma", "journal_mode=wal", "--sqlite-pragma", "synchronous=2"]
            self.stage.spawn("temporal", command + [f"--dynamic-config-value={setting}" for setting in SETTINGS])
            self.stage.wait_for_port(self._port)
            self._client = self._runner.run(Client.connect(self._address))
            yield

    def _gather(self, calls: Iterable[Awaitable[Any]]) -> list[Any]:
        async def gather() -> list[Any]:
            slots = asyncio.Semaphore(16)

            async def limited(call: Awaitable[Any]) -> Any:
                async with slots:
                    return await asyncio.wait_for(call, TIMEOUT)

            return await asyncio.gather(*map(limited, calls))

        return self._runner.run(gather())

    def start(self, workflow: str, count: int) -> list[str]:
        ids = [str(uuid4()) for _ in range(count)]
        self._gather(self._client.start_workflow(workflow, at, id=each, task_queue=workflow) for at, each in enumerate(ids))
        return ids

    def signal(self, workflow: str, value: int) -> None:
        self._runner.run(self._client.get_workflow_handle(workflow).signal("go", value))

    def results(self, workflows: Sequence[str]) -> list[object]:
        return self._gather(self._client.get_workflow_handle(each).result() for each in workflows)


if __name__ == "__main__":
    asyncio.run(serve(*sys.argv[1:]))
