"""A Celery app. Run as a program, it calls the function that its argument names.

Each task adds a line with its arguments to the file `calls`.
"""

import os
import sys
import time
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from pathlib import Path

from celery import Celery, chord, group
from celery.schedules import crontab
from jobboard.celery import Scheduler
from kombu import Exchange, Queue

IS_RESUMED = Path("resumed").exists()
TIME = datetime(2024, 6, 15, tzinfo=timezone.utc)
REPORTS = Queue("reports", Exchange("news", "topic"), routing_key="report.#")

Path("results").mkdir(exist_ok=True)
app = Celery("shop")
app.conf.update(
    broker_transport="jobboard.celery:Transport",
    broker_url=os.environ["JOBBOARD_URL"].replace("http", "jobboard"),
    # The next worker has to wait this long for the task that the last one was running.
    broker_transport_options={} if IS_RESUMED else {"ttl": 5},
    result_backend=f"file://{Path('results').resolve()}",
    result_expires=None,
    accept_content=["json", "pickle"],
    task_acks_late=True,
    task_queues=[Queue("celery"), Queue("begun"), REPORTS],
    beat_schedule={
        "new year": {"task": "note", "schedule": crontab(0, 0, "*", 1, 1), "args": ["crontab"], "kwargs": {"time": TIME}},
        "interval": {"task": "note", "schedule": timedelta(days=100), "args": ["interval"], "options": {"priority": 9}},
    },
)


def write(*values):
    with open("calls", "a") as calls:
        calls.write(" ".join(map(ascii, values)) + "\n")


@app.task(name="note", bind=True)
def note(self, name, *args, **kwargs):
    request = self.request
    more = [getattr(request, key, None) for key in ("jobboard_group", "sent")]
    write(name, args, {key: str(value) for key, value in kwargs.items()}, *(str(each) for each in more if each))


@app.task(name="measure")
def measure(name, text):
    write(name, len(text), text[-8:])


@app.task(name="add")
def add(first, second):
    write("add", first, second)
    return first + second


@app.task(name="total")
def total(numbers):
    write("total", sorted(numbers))


@app.task(name="retried", bind=True)
def retried(self):
    write("retried", self.request.retries)
    if not self.request.retries:
        raise self.retry(countdown=3600)


@app.task(name="held", bind=True)
def held(self):
    write("held", self.request.delivery_info["redelivered"])
    while not IS_RESUMED:
        time.sleep(1)


def publish():
    note.delay("plain", "grüß 😀", [1.5, None], amount=Decimal("12.50"), time=TIME)
    note.apply_async(["countdown"], countdown=3600)
    app.control.revoke(note.apply_async(["revoked"], countdown=3600).id)
    note.apply_async(["eta"], eta=TIME + timedelta(days=2))
    note.apply_async(["far eta"], eta=TIME.replace(year=2099))
    note.apply_async(["expired"], expires=60)
    note.apply_async(["group"], priority=9, jobboard_group="customer:7")
    note.apply_async(["pickle", b"\x00\xff", {7}], serializer="pickle")
    note.apply_async(["compressed"], compression="zlib")
    note.apply_async(["header"], headers={"sent": TIME})
    note.apply_async(["topic"], exchange="news", routing_key="report.daily", declare=[REPORTS])
    measure.delay("large", "abc" * 100_000)
    (add.s(1, 2) | add.s(10) | add.s(100)).delay()
    group(add.s(number, 20) for number in range(2)).delay()
    chord(add.s(number, 30) for number in range(2))(total.s())
    retried.apply_async(queue="begun")


def publish_held():
    held.apply_async(queue="begun")


def publish_to_binding():
    """It declares no queue, so only a stored binding can route it."""
    note.apply_async(["binding"], exchange="news", routing_key="report.weekly", declare=[])


def beat():
    Scheduler(app, schedule_filename="beat").close()


if __name__ == "__main__":
    globals()[sys.argv[1]]()
