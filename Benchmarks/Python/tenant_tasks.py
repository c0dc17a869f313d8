"""The tasks of Benchmarks/tenants."""

import sys
import time

import jobboard

app = jobboard.App("default")
WORKER = [sys.executable, "-m", "jobboard", "tenant_tasks", "--concurrency", "8"]


@app.task
def work() -> None:
    time.sleep(0.02)


@app.task
def fan_out(children: int) -> None:
    jobboard.current().call_all("work", [work.job() for _ in range(children)])


@app.task
def small_child() -> None:
    pass


@app.task
def small_job() -> None:
    jobboard.current().call("child", small_child.job())
