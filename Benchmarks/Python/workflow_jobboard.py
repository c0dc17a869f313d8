"""jobboard: three nodes with default settings, and `jobboard-worker`."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

import jobboard
import servers
from nodes import TIMEOUT, wait_for
from workflow_system import System, Variant
from workflow_tasks import app

RELEASE = "a81bbbb4"
WORKER = ["-m", "jobboard", "workflow_tasks"]


class Jobboard(System):
    """`released`: the program of 0.3.0, to run that release's package with."""

    def __init__(self, levels: Sequence[int], released: str | None = None) -> None:
        self._released = released
        self.title = "jobboard 0.3.0" if released else "jobboard"
        self.listener = None if released else WORKER
        self.variants = [
            Variant(f"{self.title}, {level} threads", 1000 if released else 3000, [*WORKER, "--concurrency", str(level)])
            for level in levels
        ]

    @contextmanager
    def running(self) -> Iterator[None]:
        with servers.running("jobboard", self._released) as self.stage, jobboard.Client(board="default") as self._client:
            if self._released:
                self.environment = os.environ | servers.package_of(RELEASE, self.stage.folder)
            yield

    def start(self, workflow: str, count: int) -> list[str]:
        jobs = [app.tasks[workflow].job(number) for number in range(count)]
        return [job.uuid for first in range(0, count, 1000) for job in self._client.post_many(jobs[first : first + 1000])]

    def signal(self, workflow: str, value: int) -> None:
        self._client.signal(workflow, "go", value)

    def results(self, workflows: Sequence[str]) -> list[object]:
        wait_for(lambda: not self._client.count(), "jobboard's workflows don't end", TIMEOUT)
        recent = {job.uuid: job for job in self._client.jobs(state="complete")}
        return [(recent.get(uuid) or self._client.get(uuid)).result for uuid in workflows]
