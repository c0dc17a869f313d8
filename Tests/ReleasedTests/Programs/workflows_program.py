"""Workflows that wait while the file `resumed` is missing. Run as a program, it posts them, or else sends their signals.

Each piece of work adds a line to the file `calls`.
"""

import asyncio
from datetime import date
from decimal import Decimal

import jobboard
from tasks_program import IS_RESUMED, Receipt, step, stop, work

app = jobboard.App(board="shop")


@app.task
def pack(item):
    if item == "late":
        stop(jobboard.Retry("1h"))
    if item == "broken":
        raise jobboard.Reject("broken")
    return work(item, item * 6000 if item == "large" else item)


@app.task(key="order")
def order():
    run = jobboard.current()
    charged = step("charge", 7)
    packed = run.call_all("pack", [pack.job(item) for item in ("small", "large", "late")])
    return [charged, list(map(len, packed)), run.wait_for("go"), run.call("label", pack.job("label"))]


@app.task(key="loop")
def loop():
    """The package numbers the names that repeat."""
    return [jobboard.current().wait_for("go") for _ in range(3)]


@app.task
def handled():
    """Each error is stored in another way."""
    run, errors = jobboard.current(), []
    for attempt in (
        lambda: run.step("card", lambda: {}[work("card", "declined")], keep_on=KeyError),
        lambda: run.call("child", pack.job("broken")),
        lambda: run.wait_for("never", timeout="1ms"),
    ):
        try:
            attempt()
        except Exception as error:
            errors.append(type(error).__name__)
    run.sleep("cool-off", "1h")
    return errors


class Declined(Exception):
    def __init__(self, code, status):
        super().__init__("declined")
        self.code = code
        self.status = status


@app.task
def declined():
    """Later runs get the cause's attributes from the step."""

    def charge():
        raise Declined(work("card", "expired"), 402)

    try:
        jobboard.current().step("card", charge, keep_on=Declined)
    except jobboard.errors.StepFailed as error:
        cause = error.__cause__
    jobboard.current().sleep("cool-off", "1h")
    return [isinstance(cause, Declined), cause.code, cause.status]


@app.task(key="race")
def race():
    run = jobboard.current()
    won = run.first("won", jobboard.Sleep("1h"), jobboard.Call(pack.job("winner")))
    return [won, run.first("open", jobboard.WaitFor("never"), jobboard.WaitFor("go"))]


@app.task(key="account")
def account(balance):
    run = jobboard.current()
    balance += step(f"round {balance}", 1)
    if balance < 3:
        run.continue_with(balance)
    return [balance, run.wait_for("go")]


@app.task
def deployed():
    """The code changes while the job sleeps."""
    run = jobboard.current()
    answers = [run.version("before"), IS_RESUMED and run.version("meanwhile")]
    step("old path")
    run.sleep("cool-off", "1h")
    return answers


@app.task
def odd_name():
    """Such a step is kept in the checkpoint."""
    results = [step("tab\there", 1), step("plain", 2)]
    jobboard.current().sleep("cool-off", "1h")
    return results


@app.task(convert=True)
def double(receipt: Receipt) -> Receipt:
    return work("all", Receipt(receipt.amount * 2, receipt.day))


@app.task(key="branches")
async def branches():
    run, bill = jobboard.current(), double.job(Receipt(Decimal("12.50"), date(2025, 6, 15)))
    receipt, value, _ = await asyncio.gather(run.acall("bill", bill), run.await_for("go"), run.asleep("cool-off", "1h"))
    return [str(receipt.amount), receipt.day.month, value]


@app.task
def refund(when):
    stop(jobboard.Retry("1h"))
    (trashed,) = jobboard.current().parents()
    return work(when, [when, *(each.name for each in trashed.steps)])


@app.task(on_trash=refund)
def undone(when):
    step(f"charge {when}")
    if when == "later":
        jobboard.current().wait_for("never", timeout="1h")
    raise jobboard.Reject("sold out")


if __name__ == "__main__" and IS_RESUMED:
    with jobboard.Client(board="shop") as client:
        for key in ("loop", "branches", "race", "account"):
            client.signal_by_key(key, "go", "resumed")
elif __name__ == "__main__":
    order.post().signal("go", {"by": "grüß"})
    looping = loop.post()
    for number in (1, 2):
        looping.signal("go", number)
    for task in (handled, declined, race, deployed, odd_name, branches):
        task.post()
    account.post(0)
    for when in ("at once", "later"):
        undone.post(when)
