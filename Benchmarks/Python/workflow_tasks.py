"""jobboard's workflows. The worker of 0.3.0 runs this file too."""

from functools import partial

import jobboard
from workflow_steps import STEPS, work

app = jobboard.App("default")


@app.task(max_failures=1)
def chain(number: int) -> int:
    run = jobboard.current()
    for index in range(STEPS):
        number = run.step(f"step{index}", partial(work, number))
    return number


@app.task(max_failures=1)
def waiter(number: int) -> int:
    run = jobboard.current()
    run.step("before", partial(work, number))
    return run.step("after", partial(work, number + run.wait_for("go")))


@app.task(max_failures=1)
def long(steps: int) -> int:
    run = jobboard.current()
    return sum(run.step(f"step{index}", partial(work, index)) for index in range(steps))


@app.task(max_failures=1)
def link(number: int) -> int:
    return work(number)


@app.task(max_failures=1)
def caller(calls: int) -> int:
    run = jobboard.current()
    return sum(run.call(f"call{index}", link.job(index)) for index in range(calls))
