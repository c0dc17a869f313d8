"""Has a release's Python package leave unfinished work in two stored clusters, and records how that release finishes it.

`tasks` has jobs between their steps. `celery` has Celery's messages, bindings and schedules. Each archive also has its program
from Programs, and the `calls` that it had made. In each, a worker was running a job when the node stopped.
"""

import shutil
from datetime import UTC, datetime
from pathlib import Path

from Harness.cluster import Cluster
from record_stored import Writer, fail, put_clock_ahead
from releases import save
from stored_programs import CELERY, CELERY_WORKER, TASK_WORKER, TASKS, Programs

# In the past, so that whenever a cluster is opened, its backoffs and countdowns are over and its schedules are due.
CLOCK = datetime(2024, 6, 15, 10, tzinfo=UTC)


def begin_tasks(programs):
    cluster = programs.cluster
    for board in ("shop", "full"):
        cluster.succeed("board", "set", board, "--first-backoff", "1h", "--longest-backoff", "1h", "--yes")
    cluster.succeed("board", "set", "full", "--max-jobs", 1, "--yes")
    programs.run(f"{TASKS}.py")
    alone = ["--concurrency", 1, "--prefetch", 0]
    programs.run(*TASK_WORKER, *alone, "--board", "shop", "--board", "full", "--until-idle", "3s")
    cluster.succeed("board", "set", "full", "--max-jobs", 10, "--yes")
    # The next worker has to wait for the ttl.
    return [*TASK_WORKER, *alone, "--board", "running", "--ttl", "3s"], "interrupted second"


def begin_celery(programs):
    programs.run(f"{CELERY}.py", "publish")
    programs.run(f"{CELERY}.py", "beat")
    return [*CELERY_WORKER, "--queues", "begun", "--prefetch-multiplier", 1], "'held' False"


def record_one(program, package, archive, source, begin, resume):
    with Cluster(program) as cluster:
        put_clock_ahead(cluster, CLOCK)
        shutil.copy(Path(__file__).parent / f"Programs/{source}.py", cluster.folder)
        programs = Programs(cluster.start(), package)
        programs.run("-c", f"import jobboard; assert jobboard.__file__.startswith({str(package)!r})")
        worker, last_call = begin(programs)
        with programs.working(worker, until=lambda: last_call in programs.calls()):
            jobs = [programs.ask("show", job["uuid"], "--board", job["board"])[0] for job in programs.jobs("claimed")]
            if len(jobs) != 1:
                fail(f"one job should be running, not {jobs}")
            Writer(cluster).store(archive, [1], f"{source}.py", "calls")
    with Cluster.stored(program, archive) as cluster:
        expected = resume(Programs(cluster.start(), package))
    save(archive.with_name(archive.name.replace(".tar.xz", ".expected.json.xz")), expected)


def record(program, package, folder):
    folder.mkdir()
    record_one(program, package, folder / "tasks.tar.xz", TASKS, begin_tasks, Programs.resume_tasks)
    record_one(program, package, folder / "celery.tar.xz", CELERY, begin_celery, Programs.resume_celery)
