"""The Django load: see load_python.py."""

import os
from typing import Any

import django
import jobboard
from breadth import load_python
from breadth.answering import answer, options
from jobboard.django import task


@task(queue_name=os.environ["JOBBOARD_BOARD"], max_failures=2)
def perform(name: str, **details: Any) -> Any:
    if name == "parents":
        return [parent.result["return_value"] for parent in jobboard.current().parents()]
    return load_python.perform(name, lambda value: perform.job("echo", value=value), **details)


def post(job: dict[str, Any]) -> dict[str, str]:
    return {"uuid": perform.using(**options(job)).enqueue(job["name"], **job["details"]).id}


def result(request: Any) -> object:
    perform.client.wait(request.uuid)
    return perform.get_result(request.uuid).return_value


def main() -> None:
    django.setup()
    answer({"post": lambda r: list(map(post, r.jobs)), "result": result, **load_python.OPERATIONS})
