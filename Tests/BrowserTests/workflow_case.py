"""Drives workflows through HTTP, as a worker would."""

import json
import urllib.request
from typing import ClassVar

from console_case import ConsoleCase


def child(step: str, name: str | None = None, **fields) -> dict:
    return {"name": step, "kind": "child", "job": {"name": name or step, **fields}}


class WorkflowCase(ConsoleCase):
    """A job is given by its `BOARD/UUID`."""

    settings: ClassVar = {"nodes": 1}
    steps_version = "2"

    def start(self, board: str, name: str = "order", **fields) -> str:
        return f"{board}/{self.post(board, name=name, **fields)}"

    def path(self, job: str) -> str:
        return "v1/boards/{}/jobs/{}".format(*job.split("/"))

    def read(self, job: str) -> dict:
        return self.cluster.get(self.path(job))

    def send(self, job: str, verb: str, **body) -> dict:
        return self.cluster.post(f"{self.path(job)}/{verb}", body)

    def run_once(self, job: str, verb: str, **body) -> dict:
        """Sends a request as the job's owner, after claiming it if necessary."""
        if self.read(job)["state"] != "CLAIMED":
            headers = {"Content-Type": "application/json", "Jobboard-Steps": "1", "Jobboard-Steps-Version": self.steps_version}
            if hasattr(self.cluster, "admin"):
                headers["Authorization"] = f"Bearer {self.cluster.admin}"
            claim = json.dumps({"who": "w", "lease_ms": 3_600_000}).encode()
            request = urllib.request.Request(f"{self.cluster.url()}{self.path(job)}/claim", claim, headers)
            urllib.request.urlopen(request, timeout=20, context=getattr(self.cluster, "context", None)).close()
        return self.send(job, verb, who="w", **body)

    def record(self, job: str, *steps: dict, **body) -> None:
        self.run_once(job, "record", steps=steps, **body)

    def call(self, job: str, *steps: dict, **body) -> list[str]:
        """Suspends the job for these steps, and returns their children."""
        names = [step["name"] for step in steps]
        self.record(job, *steps, suspend={"any" if body.get("first") else "all": names}, **body)
        links = [step["child"] for step in self.read(job)["steps"][-len(steps) :] if "child" in step]
        return [f"{link['board']}/{link['uuid']}" for link in links]

    def break_down(self, job: str, failure: str, delay_ms: int = 3_600_000) -> None:
        self.run_once(job, "abandon", failure=failure, delay_ms=delay_ms)
