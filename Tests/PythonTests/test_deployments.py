"""Code that doesn't fit its jobs: the check finds it, and if it is deployed anyway, it only holds them."""

import asyncio
import contextlib
import contextvars
import dataclasses
import json
import subprocess

import jobboard
import pytest
from jobboard import Sleep, WaitFor, current
from jobboard._tasks import run_state
from jobboard.errors import Forbidden, InvalidArgument, StepFailed
from jobboard.testing import find_program
from workflow_support import STYLES, task


def shop(effects, change=None, style="threads"):
    app = jobboard.App()
    label = app.task(name="label")(lambda: "label")
    refund = app.task(name="refund")(lambda **_: effects.append("refund"))

    @task(app, style, on_trash=refund)
    async def order(calls, number):
        try:
            calls.run.progress("begun")
            if change == "kind":
                await calls.call("charge", label.job())
            else:
                await calls.step("charge", lambda: effects.append("charge") or "paid", returns=int if change == "type" else None)
            members = [WaitFor("approve"), Sleep("3d"), *([WaitFor("cancel")] if change == "race" else [])]
            await calls.first("decision" if change == "name" else "reply", *members)
        except Exception:
            await calls.step("undo", lambda: effects.append("undo"))
        await calls.step("ship", lambda: effects.append("ship"))

    return app


@STYLES
@pytest.mark.parametrize("change", ["kind", "type", "race", "name"])
def test_a_misfit_is_found_by_the_check_and_holds_its_jobs_until_it_is_rolled_back(job_board, direct, change, style):
    direct.configure(first_backoff="1h", longest_backoff="1h")
    effects = []
    old, new = shop(effects, None, style), shop(effects, change, style)
    woken, waiting = handles = [old.tasks["order"].post(number=number) for number in range(2)]
    job_board.run_until_idle(old)
    woken.signal("approve")
    position = direct.page().position
    assert jobboard.Worker(old).check() == []
    misfits = {each.uuid: each.reason for each in jobboard.Worker(new).check()}
    assert (misfits.keys(), direct.page().position) == ({woken.uuid, waiting.uuid}, position)

    job_board.run_until_idle(new)
    job = direct.get(woken)
    assert (job.state, job.failures, job.held.reason, effects) == ("UNCLAIMED", 0, misfits[woken.uuid], ["charge"] * 2)

    direct.change(woken, not_before="2020-01-01T00:00:00Z")
    waiting.signal("approve")
    job_board.run_until_idle(old)
    assert ([each.result(0) for each in handles], effects) == ([None] * 2, ["charge"] * 2 + ["ship"] * 2)


@pytest.mark.parametrize("change", ["signal", "type", "kind"])
def test_no_sibling_starts_after_a_mismatch(app, job_board, direct, change):
    direct.configure(first_backoff="1h", longest_backoff="1h")
    handle = app.task(name="order")(lambda: (current().step("charge", lambda: "paid"), current().wait_for("go"))).post()
    job_board.run_until_idle(app)
    handle.signal("go")
    new = jobboard.App()

    @new.task
    async def order():
        run = current()
        if change == "signal":
            misfit = run.await_for("go", signal="other")
        else:
            misfit = run.astep("charge", lambda: 1, returns=int) if change == "type" else run.asleep("charge", 1)
        await asyncio.gather(misfit, run.astep("ship", lambda: 1), run.acall("label", jobboard.NewJob("label", delay="1h")))

    job_board.run_until_idle(new)
    job = direct.get(handle)
    assert (job.held is not None, [step.name for step in job.steps]) == (True, ["charge", "go"])


@pytest.mark.parametrize("convert", [False, True])
def test_details_that_no_longer_fit_hold_a_job_that_has_steps(app, job_board, direct, convert):
    handle = app.task(name="order")(lambda number: current().wait_for("go")).post(1)
    job_board.run_until_idle(app)
    handle.signal("go")
    new = jobboard.App(convert=convert)
    new.task(name="order")(lambda id: None)
    job_board.run_until_idle(new)
    assert "the details don't fit order" in direct.get(handle).held.reason


@pytest.mark.parametrize("write", ["cancel", "post", "caught", "last"])
def test_a_check_blocks_a_write_and_reports_the_job_if_that_cuts_its_replay_short(app, job_board, direct, write):
    handle = app.task(name="order")(lambda: current().wait_for("go")).post()
    job_board.run_until_idle(app)
    new = jobboard.App()

    @new.task
    def order():
        try:
            if write == "last":
                current().wait_for("go")
        finally:
            try:
                direct.post("mail") if write == "post" else direct.cancel(handle)
            except jobboard.JobboardError:
                if write != "caught":
                    raise

    reasons = [each.reason for each in jobboard.Worker(new).check()]
    expected = "it writes outside a step, so the check has not come to the step 'go'"
    if write == "post":
        expected = f"every run of a workflow would repeat a post outside a step; {run_state._POST_ADVICE}"
    assert (reasons, [job.state for job in direct.jobs()]) == ([] if write == "last" else [expected], ["UNCLAIMED"])


def test_what_a_task_leaves_running_cannot_write_after_its_check(app, job_board, direct):
    handle = app.task(name="order")(lambda: current().wait_for("go")).post()
    job_board.run_until_idle(app)
    new, left = jobboard.App(), []
    new.task(name="order")(lambda: left.append(contextvars.copy_context()))
    jobboard.Worker(new).check()
    with pytest.raises(Forbidden, match="writes nothing"):
        left[0].run(direct.cancel, handle)


def test_the_command_checks_a_board_or_a_file(jobboard_node, job_board, project):
    handle = (old := shop([])).tasks["order"].post(number=1)
    job_board.run_until_idle(old)
    project.write("tasks.py", """
        import jobboard
        app = jobboard.App()
        app.task(name="order")(lambda number: jobboard.current().sleep("charge", 1))
    """)
    finding = f"{handle.uuid} order: the step 'charge' was recorded as a result, but is now a sleep\nchecked 1 job\n"
    assert project.run("-m", "jobboard", "tasks:app", "--check") == (1, finding)

    def printed(*words):
        options = ["-o", "json", "--board", job_board.name, "--nodes", jobboard_node._nodes.addresses]
        return subprocess.check_output([find_program(), *words, *options], text=True)

    project.write("jobs.json", printed("list", "--with-steps"))
    assert project.run("-m", "jobboard", "tasks:app", "--check-file", "jobs.json") == (1, finding)
    assert jobboard.Worker(old).check([json.loads(printed("show", handle.uuid))]) == []
    project.write("jobs.json", printed("list"))
    with pytest.raises(InvalidArgument, match="lacks its steps"):
        jobboard.Worker(old).check(project.folder / "jobs.json")


@pytest.mark.parametrize(("place", "step"), [("start", "inner"), ("middle", "go"), ("end", None)])
def test_an_error_is_a_finding_only_before_the_end_of_the_record(job_board, place, step):
    def deployed(crash):
        def order():
            run = current()
            assert crash != "start"
            run.step("charge", lambda: run.step("inner", lambda: "paid"))
            assert crash != "middle"
            run.wait_for("go")
            assert crash != "end"

        (app := jobboard.App()).task(order)
        return app

    handle = (old := deployed(None)).tasks["order"].post()
    job_board.run_until_idle(old)
    handle.signal("go")
    reasons = [each.reason.split(": ")[:2] for each in jobboard.Worker(deployed(place)).check()]
    assert reasons == ([[f"it fails before the step {step!r}", "AssertionError"]] if step else [])


@pytest.mark.parametrize("handled", [False, True])
def test_a_recorded_error_is_a_finding_only_if_the_job_had_handled_it(app, job_board, direct, handled):
    def order():
        with contextlib.suppress(StepFailed):
            current().step("charge", decline)
        current().wait_for("go")

    def decline():
        raise jobboard.Reject("declined")

    handle = app.task(order).post()
    job_board.run_until_idle(app)
    job = direct.get(handle)
    if not handled:
        # As if the wait were another branch's.
        job = dataclasses.replace(job, steps=tuple(dataclasses.replace(step, handled=False) for step in job.steps))
    (new := jobboard.App()).task(name="order")(lambda: current().step("charge", decline))
    assert len(jobboard.Worker(new).check([job])) == handled
