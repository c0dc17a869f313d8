"""The Celery load: see load_python.py. The results travel through the cluster too."""

import os
from typing import Any

import celery
from breadth.answering import answer

app = celery.Celery()
app.conf.update(
    broker_transport="jobboard.celery:Transport",
    broker_url=f"jobboard://{os.environ['JOBBOARD_URL']}",
    result_backend="rpc://",
    task_acks_late=True,
    task_default_queue=os.environ["JOBBOARD_BOARD"],
)
results: dict[str, Any] = {}


def perform(task: Any, name: str, value: int = 0, **_: object) -> object:
    if name == "fail" and not task.request.retries:
        raise task.retry(countdown=0)
    return "done" if name == "fail" else value


task = app.task(perform, name="perform", bind=True)


def post(job: dict[str, Any]) -> dict[str, str]:
    countdown = job["delay_ms"] / 1000 if "delay_ms" in job else None
    result = task.apply_async([job["name"]], job["details"], countdown=countdown, jobboard_group=job.get("group"))
    results[result.id] = result
    return {"uuid": result.id}


if __name__ == "__main__":
    answer({"post": lambda r: list(map(post, r.jobs)), "result": lambda r: results[r.uuid].get()})
