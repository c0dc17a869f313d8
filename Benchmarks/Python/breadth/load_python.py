"""The Python load, and the model for the others: as a program it answers requests, and a worker imports its tasks.

Requests and answers are lines of JSON, as for the drivers of Tests/Conformance. Those drivers' workflows carry their program
in their details and print what they replay, so that each wake costs them as much as the job is long.
"""

import asyncio
import itertools
import os
import time
from collections.abc import Callable
from functools import partial
from typing import Any

import jobboard
from breadth.answering import answer, options

app = jobboard.App(os.environ["JOBBOARD_BOARD"])
Child = Callable[[int], jobboard.NewJob]


def take_turn(name: str, turn: int, value: int, child: Child) -> Any:
    run = jobboard.current()
    match name:
        case "steps":
            return run.step(f"step {turn}", lambda: value + turn)
        case "sleeps":
            run.sleep(f"sleep {turn}", 0.001)
        case "signals":
            return run.wait_for(f"wait {turn}", signal="say")
        case "children":
            return run.call(f"call {turn}", child(value + turn))
        case "chat":
            return len(run.step(f"step {turn}", lambda: os.urandom(value // 2).hex())) + take_turn("signals", turn, 0, child)
        case "ask" if request := run.next_request("say"):
            request.answer(request.value)
    return 0


def perform(name: str, child: Child, value: int = 0, count: int = 0, **_: object) -> Any:
    """The tasks that Django has too."""
    run = jobboard.current()

    def emit() -> None:
        for turn in range(count):
            run.emit("values", value + turn)

    match name:
        case "echo":
            return value
        case "parents":
            return [parent.result for parent in run.parents()]
        case "fail" if run.job.claims == 1:
            raise RuntimeError("boom")
        case "fail":
            return "done"
        case "call_all":
            return run.call_all("all", [child(value + turn) for turn in range(count)])
        case "output":
            return run.step("emit", emit)
    return sum(take_turn(name, turn, value, child) for turn in range(count))


def define(name: str) -> None:
    task = partial(perform, name, lambda value: app.tasks["echo"].job(value=value))
    app.task(name=name)(lambda **details: task(**details))


for each in ("echo", "parents", "fail", "call_all", "output", "steps", "sleeps", "signals", "children", "chat", "ask"):
    define(each)


@app.task(batch=20, batch_wait=0.3)
def bulk(items: list[dict[str, int]]) -> list[int]:
    return [item["value"] for item in items]


@app.task
async def gather(value: int, count: int) -> list[int]:
    """The benchmark itself ends the children."""
    run = jobboard.current()

    async def branch(turn: int) -> int:
        text = await run.acall(f"call {turn}", jobboard.NewJob("gate", turn))
        return await run.astep(f"step {turn}", lambda: len(text))

    return await asyncio.gather(*map(branch, range(count)))


@app.task
def clock(waits: bool) -> float:
    if waits:
        jobboard.current().wait_for("say")
    return time.monotonic()


def new_job(job: dict[str, Any]) -> jobboard.NewJob:
    return jobboard.NewJob(job["name"], job["details"], **options(job))


def change_all(request: Any) -> int:
    operation = app.client.start_bulk(request.action, request.filter)
    while operation.state == "RUNNING":
        time.sleep(0.02)
        operation = app.client.bulk(operation.id)
    return operation.changed


def watch(request: Any) -> list[dict[str, Any]]:
    return [{"uuid": event.uuid} for event in itertools.islice(app.client.watch(vars(request)["from"]), request.count)]


#: What a Django project does with the client too. `app.handle` would read the job with all its steps each time.
OPERATIONS: dict[str, Callable[[Any], object]] = {
    "signal": lambda r: app.client.signal(r.uuid, r.name, r.value).uuid,
    "ask": lambda r: app.client.ask(r.uuid, r.name, r.value),
    "follow": lambda r: [entry.value for entry in app.client.follow(r.uuid, "values")],
}

if __name__ == "__main__":
    answer({
        "post": lambda r: [{"uuid": job.uuid} for job in app.client.post_many(map(new_job, r.jobs))],
        "result": lambda r: app.client.wait(r.uuid).result,
        "schedule": lambda r: app.client.set_schedule(r.name, new_job(r.job), every=r.every_ms / 1000) and None,
        "list": lambda r: [job.uuid for job in app.client.jobs(r.filter)],
        "history": lambda r: len(app.client.history(r.uuid).events),
        "bulk": change_all,
        "watch": watch,
        **OPERATIONS,
    })
