import jobboard

app = jobboard.App("default")


@app.task
def nothing(number: int) -> None:
    pass


if hasattr(jobboard, "Backoff"):
    # The worker of 0.2.0 runs this file too.
    alone = app.task(name="alone", isolated=True)(nothing.function)
