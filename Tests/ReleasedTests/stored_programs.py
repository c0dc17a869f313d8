"""Runs the Python programs of a stored cluster in its folder, for record_programs.py and test_programs.py."""

import json
import sys
from contextlib import contextmanager

from jobboard._nodes import TIMEOUT, Failure, ending, wait_for

TASKS, WORKFLOWS, CELERY = "tasks_program", "workflows_program", "celery_program"
TASK_WORKER = ["-m", "jobboard", f"{TASKS}:app"]
WORKFLOW_WORKER = ["-m", "jobboard", f"{WORKFLOWS}:app"]
CELERY_WORKER = ["-m", "celery", "-A", CELERY, "worker", "--pool", "solo", "--without-mingle", "--loglevel", "info"]


class Programs:
    """`package`: a folder with the package `jobboard`, in place of the installed one."""

    def __init__(self, cluster, package=None):
        self.cluster, self._log = cluster, cluster.folder / "programs.log"
        self._variables = {"JOBBOARD_URL": cluster.url(), "C_FORCE_ROOT": "1", "PYTHONPATH": str(package or "")}

    def _spawn(self, arguments):
        with open(self._log, "a") as log:
            return self.cluster.spawn(arguments, sys.executable, self._variables, stdout=log, stderr=log)

    def _failure(self, what):
        return Failure(f"{what}:\n{ending(self._log.read_text())}")

    def run(self, *arguments):
        if self._spawn(arguments).wait(TIMEOUT) != 0:
            raise self._failure(f"{arguments} failed")

    @contextmanager
    def working(self, arguments, until):
        """Starts a worker, enters the block once `until` is true, and then kills the worker."""
        worker = self._spawn(arguments)
        try:
            wait_for(lambda: until() or worker.poll() is not None, "the worker")
        except Failure as failure:
            raise self._failure(failure) from None
        if worker.poll() is not None:
            raise self._failure("the worker has exited")
        yield
        worker.kill()
        worker.wait()

    def ask(self, *arguments):
        return list(map(json.loads, self.cluster.succeed(*arguments, "-o", "jsonl").stdout.splitlines()))

    def jobs(self, states="unclaimed,claimed,complete,trashed"):
        return self.ask("list", "--all-boards", "--state", states)

    def calls(self):
        path = self.cluster.folder / "calls"
        return path.read_text().split("\n")[:-1] if path.exists() else []

    def _resume(self, worker, is_left):
        """Returns the calls that the worker makes until all other jobs have ended."""
        before = len(self.calls())
        with self.working(worker, until=lambda: all(map(is_left, self.jobs("unclaimed,claimed")))):
            return self.calls()[before:]

    def resume_tasks(self):
        (self.cluster.folder / "resumed").touch()
        self.cluster.succeed("restore", "--where", "name=rejected", "--board", "shop", "--yes", "--wait")
        return self._finish(TASK_WORKER)

    def resume_workflows(self):
        (self.cluster.folder / "resumed").touch()
        self.run(f"{WORKFLOWS}.py")
        return self._finish(WORKFLOW_WORKER)

    def _finish(self, worker):
        calls = self._resume(worker, is_left=lambda _: False)
        ends = [[job["name"], job["state"], job["result"]] for job in self.jobs()]
        return {"calls": sorted(calls), "ends": sorted(ends, key=str)}

    def resume_celery(self):
        def is_left(job):
            """Bindings, signals, and the task with a far `eta`."""
            return job["board"].startswith("kombu.") or (job["not_before"] or "") >= "2099"

        (self.cluster.folder / "resumed").touch()
        self.run(f"{CELERY}.py", "publish_to_binding")
        wait_for(lambda: all(each["runs"] for each in self.schedules()), "the schedules to catch up")
        # A set, since a schedule may be due again meanwhile.
        calls = set(self._resume(CELERY_WORKER, is_left))
        left = [job for job in self.jobs("unclaimed,claimed,trashed") if not job["board"].startswith("kombu.")]
        return {"calls": sorted(calls), "left": [[job["name"], job["state"], job["not_before"]] for job in left]}

    def schedules(self):
        return self.ask("schedule", "list", "--board", "celery")
