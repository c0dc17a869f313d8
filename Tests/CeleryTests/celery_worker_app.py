"""The app of the tests with real processes. Its tasks note each start in the file `runs` of the current folder."""

import base64
import json
import os
import time
from uuid import uuid4

from celery import Celery
from celery.backends.filesystem import FilesystemBackend
from kombu import Queue
from kombu.common import Broadcast


class AtomicFiles(FilesystemBackend):
    """Celery's own backend writes in place, so a reader can see half a result."""

    def set(self, key, value):
        temporary = f".{uuid4()}".encode()
        super().set(temporary, value)
        os.replace(os.path.join(self.path, temporary), os.path.join(self.path, key))


def results_in(folder):
    """Returns the settings that keep results in a new folder."""
    folder.mkdir()
    return {"result_backend": f"{__name__}:AtomicFiles+file://{folder}"}


def note(task, key):
    request = task.request
    run = {"key": key, "pid": os.getpid(), "fence": request.jobboard_fence, "time": time.time(), "id": request.id}
    with open("runs", "a") as runs:
        runs.write(json.dumps(run) + "\n")
    return run


def make_app(settings):
    app = Celery("shop", set_as_current=False)
    app.conf.update(broker_transport="jobboard.celery:Transport", task_queues=[Queue("celery"), Broadcast("everyone")])
    app.conf.update(settings)

    @app.task(name="mark", bind=True, shared=False)
    def mark(self, key):
        return note(self, key)

    @app.task(name="hold", bind=True, shared=False, acks_late=True)
    def hold(self, key):
        note(self, key)
        while not os.path.exists(f"{key}.go"):
            time.sleep(0.05)

    @app.task(name="slow", bind=True, shared=False)
    def slow(self, key):
        note(self, key)
        time.sleep(0.2)

    @app.task(name="second_try", bind=True, shared=False)
    def second_try(self, key):
        run = note(self, key)
        if not self.request.retries:
            raise self.retry(countdown=0.1)
        return run

    @app.task(name="later", bind=True, shared=False)
    def later(self, key):
        note(self, key)
        raise self.retry(countdown=3600)

    @app.task(name="noise", shared=False)
    def noise(size):
        return base64.b64encode(os.urandom(size))[:size].decode()

    @app.task(name="measure", shared=False)
    def measure(texts):
        return len("".join(texts))

    return app


if "SHOP_SETTINGS" in os.environ:
    app = make_app(json.loads(os.environ["SHOP_SETTINGS"]))
