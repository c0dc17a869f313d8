"""The Python tasks of Benchmarks/conversations."""

import time

import jobboard

app = jobboard.App("default")
TOPIC = "tokens"


@app.task(max_failures=1)
def stream(count: int, pause: float) -> None:
    """Like the Go load's."""
    run = jobboard.current()

    def think() -> None:
        for number in range(count):
            run.emit(TOPIC, {"n": number, "t": time.time_ns() // 1000})
            time.sleep(pause)

    run.step("think", think)


@app.task(max_failures=1)
def adder(number: int) -> None:
    run = jobboard.current()
    while request := run.next_request("add"):
        request.answer(number + request.value)
