"""Tasks that stop between their steps while the file `resumed` is missing. Run as a program, it posts them.

Each piece of work adds a line to the file `calls`.
"""

import asyncio
import os
import time
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from pathlib import Path

import jobboard

app = jobboard.App(board="shop")
IS_RESUMED = Path("resumed").exists()


def work(name, result=None):
    with open("calls", "a") as calls:
        calls.write(f"{jobboard.current().job.name} {name}\n")
    return result


def step(name, result=None, **options):
    return jobboard.current().step(name, lambda: work(name, result), **options)


def stop(error):
    if not IS_RESUMED:
        raise error


@app.task
def failed(order, note):
    results = [step("charge", {"order": order, "note": note}), step("nothing"), step("zero", 0), step("grüß 😀", [1.5, False])]
    stop(ConnectionError())
    return [*results, step("label", "printed")]


@app.task
def postponed():
    first = step("first", 1)
    stop(jobboard.Retry("1h"))
    return [first, step("second", 2)]


@app.task
def rejected():
    first = step("first", 1)
    stop(jobboard.Reject("not yet"))
    return [first, step("second", 2)]


@app.task
def crashed():
    first = step("first", 1)
    if not IS_RESUMED:
        jobboard.current().progress({"at": 1})
        os._exit(1)
    return [first, jobboard.current().job.last_progress, step("second", 2)]


@app.task(board="running")
def interrupted():
    def second():
        work("second")
        while not IS_RESUMED:
            time.sleep(1)
        return 2

    return [step("first", 1), jobboard.current().step("second", second)]


@dataclass
class Receipt:
    amount: Decimal
    day: date


@app.task(convert=True)
def typed(receipt: Receipt) -> Receipt:
    charged = step("charge", Receipt(receipt.amount * 2, receipt.day), returns=Receipt)
    stop(ConnectionError())
    return Receipt(charged.amount + Decimal("0.01"), charged.day.replace(day=1))


@app.task
async def gathered():
    def part(name):
        return jobboard.current().astep(name, lambda: asyncio.sleep(0, work(name, name.upper())))

    results = await asyncio.gather(part("left"), part("right"))
    stop(ConnectionError())
    return [*results, await part("both")]


def count_rows():
    run = jobboard.current()
    for row in range((run.checkpoint or {"next": 0})["next"], 4):
        if row == 2:
            stop(ConnectionError())
        work(f"row {row}")
        run.save_checkpoint({"next": row + 1})
    return run.checkpoint


@app.task
def checkpointed():
    return count_rows()


@app.task
def mixed():
    return [step("open", "file"), count_rows()]


@app.task(board="full")
def refused():
    """The board's quota refuses the follow-ups, so the worker saves the outcome."""
    for number in (1, 2):
        jobboard.current().post(follows, number)
    return work("all", "done")


@app.task(board="tight", max_failures=2)
def refused_large():
    """The checkpoint can't hold this outcome, so the worker saves it as a step."""
    jobboard.current().post(follows.using(board="tight"), 3, padding="a" * 100_000)
    jobboard.current().post(follows.using(board="tight"), 4)
    return work("all", "done")


@app.task(convert=True)
def misfit(count: str if IS_RESUMED else int):
    """The details fit only the later code, so the checkpoint counts the job's delays."""
    return work(count, count)


@app.task(board="full")
def follows(number, padding=""):
    return work(number, number)


if __name__ == "__main__":
    failed.post(7, note="grüß")
    typed.post(Receipt(Decimal("12.50"), date(2025, 6, 15)))
    for task in (postponed, rejected, crashed, interrupted, gathered, checkpointed, mixed, refused, refused_large):
        task.post()
    app.client.post("misfit", {"count": "many"}, max_failures=5, uuid="0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21")
