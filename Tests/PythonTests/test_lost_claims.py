"""Tasks that go on after their claim has ended, jobs that keep losing claims, and outcomes that are refused for now."""

import threading
from uuid import uuid4

import jobboard
import pytest
from jobboard._nodes import TIMEOUT, wait_for
from support import working

TASKS = """
    import asyncio, os, pathlib, time
    import jobboard

    app = jobboard.App()

    def wait_for_gate():
        pathlib.Path(f"{jobboard.current().job.uuid}.began").touch()
        while not os.path.exists("gate"):
            time.sleep(0.02)
        pathlib.Path(f"{jobboard.current().job.uuid}.done").touch()

    @app.task(name="gated")
    def gated():
        wait_for_gate()

    @app.task(name="agated")
    async def agated():
        try:
            await asyncio.Event().wait()
        finally:
            await asyncio.to_thread(wait_for_gate)

    @app.task(name="own")
    def own(how):
        getattr(app.client, how)(jobboard.current().job)
        wait_for_gate()

    @app.task(name="aown")
    async def aown():
        await jobboard.AsyncClient().consume(jobboard.current().job)
        while not os.path.exists("gate"):
            await asyncio.sleep(0.02)
        wait_for_gate()
"""


def let_pass(client, seconds):
    """By the cluster's clock."""
    client = client.using(board=f"{client.board}-clock")
    client.post("tick", delay=seconds)
    client.consume(*client.claim_next(wait=TIMEOUT))


def finish_later(project, direct, jobs, seconds):
    let_pass(direct, seconds)
    project.write("gate", "")
    wait_for(lambda: all((project.folder / f"{job.uuid}.done").exists() for job in jobs))
    assert project.output.count("is serving") == 1, project.output


@pytest.mark.long
def test_a_task_that_has_ended_its_own_job_runs_to_its_end(project, direct):
    project.write("tasks.py", TASKS)
    jobs = [direct.post("own", {"how": "consume"}), direct.post("own", {"how": "trash"}), direct.post("aown")]
    project.start("-m", "jobboard", "tasks", "--grace", "0")
    wait_for(lambda: direct.count() == 0)
    finish_later(project, direct, jobs, 3)


@pytest.mark.long
def test_a_cancelled_task_without_a_time_limit_has_the_grace_period_to_clean_up(project, direct):
    project.write("tasks.py", TASKS)
    jobs = [direct.post("gated"), direct.post("agated")]
    project.start("-m", "jobboard", "tasks", "--grace", "1h")
    wait_for(lambda: (project.folder / f"{jobs[0].uuid}.began").exists())
    for job in jobs:
        direct.cancel(job)
    wait_for(lambda: project.output.count("has lost its claim") == 2)
    wait_for(lambda: project.output.count("keeps its slot for up to") >= 2)
    finish_later(project, direct, jobs, 1)
    assert project.output.count("keeps its slot for up to") == 2


def test_a_job_does_not_run_beside_its_run_that_has_lost_the_claim(direct):
    app, release, fences = jobboard.App(), threading.Event(), []
    handle = app.task(name="t")(lambda: fences.append(jobboard.current().fence) or release.wait(TIMEOUT)).post()
    with working(app, grace=TIMEOUT):
        try:
            wait_for(lambda: fences)
            direct.release(handle, "stuck")
            wait_for(lambda: sum(event.failure == "unstarted" for event in direct.history(handle).events) > 1)
            assert len(fences) == 1
        finally:
            release.set()
        handle.result(TIMEOUT)
    assert len(fences) == 2


def lose_claims(direct, job, count):
    for lost in range(1, count + 1):
        direct.claim(job, who="gone", lease=0.1)
        wait_for(lambda lost=lost: direct.get(job).lost_claims == lost)


@pytest.mark.parametrize("options", [{}, {"timeout": TIMEOUT}])
def test_a_job_that_keeps_losing_claims_is_the_worker_s_only_job(direct, options):
    app = jobboard.App()
    claimed = app.task(name="claimed", **options)(lambda: direct.count("claimed"))
    direct.configure(first_backoff=0)
    before, *suspects, after = [claimed.post() for _ in range(4)]
    for suspect in suspects:
        lose_claims(direct, suspect, 2)
    with working(app):
        assert [suspect.result(TIMEOUT) for suspect in suspects] == [1, 1]
        before.result(TIMEOUT), after.result(TIMEOUT)


def test_a_suspect_may_wait_for_another_job(direct):
    app = jobboard.App()
    child = app.task(name="child")(lambda: 1)
    direct.configure(first_backoff=0)
    lose_claims(direct, parent := app.task(name="parent")(lambda: child.post().result(30)).post(), 2)
    with working(app):
        assert parent.result(TIMEOUT) == 1
    assert parent.job.failures == 0


@pytest.mark.parametrize("size", [10, 100_000])
@pytest.mark.parametrize("obstacle", ["extend_delay", "replace", "refuse", "dependency", "quota"])
def test_a_follow_up_that_is_refused_for_now_is_posted_later(job_board, direct, caplog, obstacle, size):
    app, runs, uuid = jobboard.App(), [], uuid4()
    child = app.task(name="child")(lambda: None)
    holder = direct.claim(direct.post("child", key="k", group="g"), who="other")
    direct.configure(first_backoff=0.05)
    direct.set_group("g", max_jobs=1)
    options = {"dependency": {"after": uuid}, "quota": {"group": "g"}}.get(obstacle, {"key": "k", "on_conflict": obstacle})

    @app.task(max_failures=1000)
    def parent():
        runs.append(jobboard.current().post(child.using(delay=0, **options)))
        return "x" * size

    handle = parent.post()
    with working(app):
        # The checkpoint has no room for a large outcome.
        wait_for(lambda: direct.get(handle).failures if size == 10 else "stays claimed" in caplog.text)
        direct.consume(holder)
        direct.post("child", uuid=uuid)
        assert len(handle.result(TIMEOUT)) == size
    assert len(runs) == 1 and len(handle.job.follow_ups) == 1
