"""Runs Celery's own commands against a local cluster."""

import json
import os
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from uuid import uuid4

import celery
from celery.result import AsyncResult
from celery_worker_app import make_app
from jobboard._nodes import TIMEOUT, inherited_environment, wait_for

#: Before 5.7, the prefork pool forgets its tasks when it reconnects, and other pools run prefetched ones at shutdown.
IS_OLD = celery.VERSION < (5, 7)


class Process:
    def __init__(self, folder, arguments, settings, **variables):
        """Without settings, it has no app."""
        self._log = folder / f"{uuid4().hex}.log"
        path = os.pathsep.join(filter(None, [str(Path(__file__).parent), os.environ.get("PYTHONPATH")]))
        variables |= {"PYTHONPATH": path, "SHOP_SETTINGS": json.dumps(settings), "C_FORCE_ROOT": "1"}
        if sys.dont_write_bytecode:
            # Compiling Celery again would be most of each start.
            variables |= {"PYTHONDONTWRITEBYTECODE": "", "PYTHONPYCACHEPREFIX": str(folder.parent / "bytecode")}
        command = [sys.executable, "-m", "celery", *(["-A", "celery_worker_app"] if settings else []), *arguments]
        with open(self._log, "w") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            environment = inherited_environment() | variables
            self.popen = subprocess.Popen(command, cwd=folder, env=environment, start_new_session=True, **streams)

    @property
    def log(self):
        return self._log.read_text()

    def wait_for_log(self, text, times=1):
        def is_there():
            has_exited = self.popen.poll() is not None
            is_found = self.log.count(text) >= times
            assert is_found or not has_exited, self.log
            return is_found

        wait_for(is_there, text)
        return self

    def ready(self):
        return self.wait_for_log(" ready.")

    def exits_cleanly(self):
        assert self.popen.wait(TIMEOUT) == 0
        assert "Traceback" not in self.log

    def kill(self):
        """With the children of its pool."""
        if self.popen.returncode is None:
            with suppress(ProcessLookupError):
                os.killpg(self.popen.pid, signal.SIGKILL)
            self.popen.wait()


class Shop:
    """An app on boards of its own, with its processes. The keywords are transport options."""

    def __init__(self, cluster, folder, settings=None, **options):
        self.folder, self.prefix, self.processes = folder, f"{uuid4().hex[:8]}.", []
        url = "jobboard://" + ",".join(url.partition("://")[2] for url in cluster.urls)
        self.settings = {"broker_url": url, "broker_transport_options": {"prefix": self.prefix, **options}, **(settings or {})}
        self.app = make_app(self.settings)
        self.board = cluster._client(cluster.urls, TIMEOUT, f"{self.prefix}celery")
        (folder / "runs").touch()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            # pytest shows it after a failure.
            print(process.log)
        # Nothing else closes the connection on which `rpc://` results arrive.
        with suppress(AttributeError):
            self.app.backend.result_consumer.stop()
        self.app.close()
        self.board.close()

    def start(self, *arguments, **settings):
        self.processes.append(Process(self.folder, arguments, self.settings | settings))
        return self.processes[-1]

    def worker(self, *options, pool="prefork", concurrency=1, name="one@shop", mingle=False, **settings):
        options += ("-P", pool, "-c", str(concurrency), "-n", name, "-l", "info", *([] if mingle else ["--without-mingle"]))
        return self.start("worker", *options, **settings)

    def live_worker(self):
        """For tests that share one, since it takes long to start."""
        return next((each for each in self.processes if each.popen.poll() is None), None) or self.worker().ready()

    def send(self, task, key=None, **options):
        """The task's id is also its key, unless one is given."""
        task_id = str(uuid4())
        return self.app.tasks[task].apply_async([key or task_id], task_id=task_id, **options)

    def runs(self, task):
        lines = (self.folder / "runs").read_text().split("\n")[:-1]
        return [run for run in map(json.loads, lines) if run["key"] == str(task)]

    def started(self, task, times=1):
        wait_for(lambda: len(self.runs(task)) >= times, f"start {times} of {task}")
        return task

    def active(self, task: AsyncResult) -> AsyncResult:
        """Waits until the only worker's main process knows that the task has started.

        The prefork pool learns that after the start. If it stops or reconnects in between, it never acknowledges the task.
        """
        self.started(task)
        inspect = self.app.control.inspect(limit=1, timeout=TIMEOUT)
        wait_for(lambda: any(each["id"] == task.id for tasks in inspect.active().values() for each in tasks), f"{task} is active")
        return task

    def let_go(self, *tasks):
        for task in tasks:
            (self.folder / f"{task}.go").touch()

    def jobs(self, task):
        return list(self.board.jobs(tag=f"id:{task}", state=["UNCLAIMED", "CLAIMED", "COMPLETE", "TRASHED"]))

    def job(self, task):
        (job,) = self.jobs(task)
        return job

    def reach(self, state, *tasks):
        for task in tasks:
            wait_for(lambda task=task: self.job(task).state == state, f"{task} is {state}")

    def prefetch(self, worker, count):
        tasks = [self.send("mark") for _ in range(count)]
        worker.wait_for_log(f"[{tasks[-1]}] received")
        return tasks

    def counts(self, *tasks):
        """How often each has run, once they are acknowledged and a worker with one process has nothing left."""
        self.reach("COMPLETE", *tasks)
        self.started(self.send("mark"))
        return [len(self.runs(task)) for task in tasks]
