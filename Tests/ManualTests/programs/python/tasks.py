"""The manual's Python tabs. test_tabs.py explains the markers."""

# tab worker
# tasks.py; run it with: jobboard-worker tasks:app
import jobboard

app = jobboard.App()


@app.task
def resize(file: str) -> str:
    return f"small-{file}"
    # end


def charge(id: int) -> str:
    return f"receipt-{id}"


def insert_all(texts: list[str]) -> list[int]:
    return list(range(len(texts)))


# tab batch
@app.task(batch=500)
def index(texts: list[str]) -> list[int]:
    return insert_all(texts)
    # end


# tab steps
@app.task
def order(id: int) -> str:
    run = jobboard.current()
    run.step("charge", lambda: charge(id))
    approver: str = run.wait_for("approval", timeout="3d")
    run.sleep("cool-off", "1s")
    return approver
    # end


# tab children
@app.task
def album(files: list[str]) -> list[str]:
    return jobboard.current().call_all("resize", [resize.job(file) for file in files])
    # end


# tab follow-up
@app.task
def upload(file: str) -> None:
    jobboard.current().post(resize, file)
    # end


if __name__ == "__main__":
    # tab delay
    job = resize.using(delay="1h", priority="high").post("cat.png")
    # tab cancel
    job.cancel()
    # tab retries
    resize.using(max_failures=5, max_run="10m").post("cat.png")
    # end
    for _ in range(2):
        # tab key
        resize.using(key="cat").post("cat.png")
        # end
    # tab group
    resize.using(group="customer:7").post("cat.png")
    # tab policy
    app.client.set_group("customer:*", running=2, rates=jobboard.Rate(30, per=60))
    # tab schedule
    resize.schedule("nightly", cron="0 2 * * *", tz="Europe/Berlin").set("cat.png")
    # tab signal
    app.client.signal_by_key("order:7", "approval", "ann")
    # tab post
    job = resize.post("cat.png")
    print(job.result(timeout=60))
    # tab after
    resize.using(after=job).post("cat.png")
    # end
