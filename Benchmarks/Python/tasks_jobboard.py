import jobboard

app = jobboard.App("default")


@app.task
def nothing(number: int) -> None:
    pass
