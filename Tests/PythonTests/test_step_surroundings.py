"""Steps that don't return, what steps may return, and the code around them."""

import asyncio
import threading

import jobboard
import pytest
from jobboard import JobHandle, NewJob, current
from jobboard._nodes import TIMEOUT
from jobboard.errors import StepFailed
from workflow_support import STYLES, states, task


@pytest.mark.parametrize("is_inner", [False, True])
def test_each_start_of_a_step_that_hangs_counts(app, direct, monkeypatch, is_inner):
    monkeypatch.setattr("jobboard._tasks.deadlines.STEP_CLEANUP", 0.05)
    monkeypatch.setattr("jobboard._worker.watch._THREAD_CLEANUP", 0)
    released = threading.Event()
    starts = []

    def hang():
        starts.append(1)
        released.wait()

    @app.task
    def order():
        try:
            if is_inner:
                current().step("ship", lambda: current().step("call", hang, timeout=0.05), attempts=2)
            current().step("ship", hang, timeout=0.05, attempts=2)
        except StepFailed as error:
            return error.details

    handle = order.post()
    try:
        jobboard.Worker(app, until_idle=0.2).run()
    finally:
        released.set()
    assert (handle.result(0)["type"], len(starts), handle.job.failures) == ("Timeout", 2, 0)
    assert handle.result(0)["message"].startswith("outcome unknown: ")
    assert list(states(direct, handle)) == ["$attempt:ship:1", "ship"]


@pytest.mark.long
def test_each_start_of_a_step_that_crashes_its_process_counts(project, direct):
    project.write("tasks.py", """
        import os, jobboard
        app = jobboard.App()

        def crash():
            print("started", flush=True)
            os._exit(3)

        @app.task(isolated=True, backoff="1h")
        def order():
            jobboard.current().step("charge", int)
            try:
                jobboard.current().step("ship", crash, attempts=2, backoff=0)
            except jobboard.errors.StepFailed as error:
                return error.details
    """)
    job = direct.post("order")
    project.start("-m", "jobboard", "tasks:app")
    job = direct.wait(job, TIMEOUT)
    assert job.result == {"type": "Crashed", "message": "outcome unknown: the process exited with code 3"}
    assert (job.failures, project.output.count("started\n")) == (0, 2)


def test_a_step_times_out_in_a_task_that_counts_an_earlier_cancel(app, job_board):
    starts = []

    async def hang():
        starts.append(1)
        await asyncio.Event().wait()

    @app.task
    async def order():
        # As a TaskGroup that has failed does before Python 3.13.
        asyncio.current_task().cancel()
        with pytest.raises(asyncio.CancelledError):
            await asyncio.sleep(0)
        with pytest.raises(StepFailed, match="exceeded its timeout"):
            await current().astep("ship", hang, timeout=0.01, attempts=1)

    handle = order.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), len(starts)) == (None, 1)


@STYLES
@pytest.mark.parametrize("convert", [False, True])
def test_a_step_can_return_what_a_post_does(app, job_board, direct, style, convert):
    mail = app.task(name="mail")(lambda: "sent")
    seen = []

    @task(app, style, convert=convert)
    async def order(calls):
        handles = [await calls.step("one", lambda: mail.post()), await calls.step("two", mail.post)]
        handles += (await calls.step("more", lambda: {"all": (mail.post(), direct.post("mail"))}))["all"]
        seen.append(handles)
        await calls.sleep("nap", 0)

    handle = order.post()
    job_board.run_until_idle(app)
    first, second = ([(type(each), each.uuid, each.result(0)) for each in handles] for handles in seen)
    assert handle.result(0) is None and first == second
    assert len({*first}) == 4 and {(kind, result) for kind, _, result in first} == {(JobHandle, "sent")}


@pytest.mark.parametrize("store", ["aprogress", "asave_checkpoint"])
def test_a_suspending_run_stores_nothing_more(app, job_board, direct, store):
    @app.task
    async def batch():
        run = current()
        children = (run.acall(f"part {n}", NewJob("part", delay="1h")) for n in range(3))
        results = await asyncio.gather(*children, return_exceptions=True)
        await getattr(run, store)({"failed": sum(isinstance(each, BaseException) for each in results)})

    handle = batch.post()
    job_board.run_until_idle(app)
    job = direct.get(handle)
    assert job.suspended and (job.progress, job.last_progress) == (None, None) and "failed" not in str(job.checkpoint)
