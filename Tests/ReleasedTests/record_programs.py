"""Has a release's Python package leave unfinished work in stored clusters, and records how that release finishes it.

`tasks` has jobs between their steps, `workflows` suspended jobs, and `celery` Celery's messages, bindings and schedules.
Each archive also has the Programs, and the `calls` that they had made. Except in `workflows`, a worker was running a job when the
node stopped.
"""

import shutil
from contextlib import contextmanager, nullcontext
from datetime import UTC, datetime
from pathlib import Path

from Harness.cluster import Cluster
from jobboard._nodes import wait_for
from record_stored import Writer, put_clock_ahead
from releases import save
from stored_programs import CELERY, CELERY_WORKER, TASK_WORKER, TASKS, WORKFLOW_WORKER, WORKFLOWS, Programs

# In the past, so that whenever a cluster is opened, its backoffs and countdowns are over and its schedules are due.
CLOCK = datetime(2024, 6, 15, 10, tzinfo=UTC)


def runs_alone(programs, last_call):
    return last_call in programs.calls() and len(programs.jobs("claimed")) == 1


def begin_tasks(programs):
    def set_quotas(jobs: int) -> None:
        for board in ("full", "tight"):
            cluster.succeed("board", "set", board, "--max-jobs", jobs, "--yes")

    cluster = programs.cluster
    for board in ("shop", "full", "tight"):
        cluster.succeed("board", "set", board, "--first-backoff", "1h", "--longest-backoff", "1h", "--yes")
    set_quotas(1)
    programs.run(f"{TASKS}.py")
    alone = ["--concurrency", 1, "--prefetch", 0]
    programs.run(*TASK_WORKER, *alone, "--board", "shop", "--board", "full", "--board", "tight", "--until-idle", "3s")
    set_quotas(10)
    # The next worker has to wait for the ttl.
    worker = [*TASK_WORKER, *alone, "--board", "running", "--ttl", "3s"]
    return programs.working(worker, until=lambda: runs_alone(programs, "interrupted second"))


def begin_workflows(programs):
    programs.run(f"{WORKFLOWS}.py")
    programs.run(*WORKFLOW_WORKER, "--until-idle", "3s")
    return nullcontext()


@contextmanager
def begin_celery(programs):
    programs.run(f"{CELERY}.py", "publish")
    programs.run(f"{CELERY}.py", "beat")
    # The solo pool acknowledges tasks that it gets together only after the last one, and `held` never ends.
    worker = [*CELERY_WORKER, "--queues", "begun"]
    with programs.working(worker, until=lambda: any(job["name"] == "retried" for job in programs.jobs("complete"))):
        programs.run(f"{CELERY}.py", "publish_held")
        wait_for(lambda: runs_alone(programs, "'held' False"), "the task to begin")
        yield


def record_one(program, package, archive, begin, resume):
    """`begin` returns a context in which the node is stopped."""
    sources = sorted(Path(__file__).parent.glob("Programs/*.py"))
    with Cluster(program) as cluster:
        put_clock_ahead(cluster, CLOCK)
        for source in sources:
            shutil.copy(source, cluster.folder)
        programs = Programs(cluster.start(), package)
        programs.run("-c", f"import jobboard; assert jobboard.__file__.startswith({str(package)!r})")
        with begin(programs):
            Writer(cluster).store(archive, [1], *(source.name for source in sources), "calls")
    with Cluster.stored(program, archive) as cluster:
        expected = resume(Programs(cluster.start(), package))
    save(archive.with_name(archive.name.replace(".tar.xz", ".expected.json.xz")), expected)


def record(program, package, folder):
    folder.mkdir()
    record_one(program, package, folder / "tasks.tar.xz", begin_tasks, Programs.resume_tasks)
    record_one(program, package, folder / "workflows.tar.xz", begin_workflows, Programs.resume_workflows)
    record_one(program, package, folder / "celery.tar.xz", begin_celery, Programs.resume_celery)
