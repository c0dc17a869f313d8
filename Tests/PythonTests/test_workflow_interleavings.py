"""A run's waits and signals when its end, a cancel or another branch comes at a bad moment."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from jobboard import NewJob, current
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._workflows import waiting_threads
from jobboard._workflows.journal import Journal
from jobboard._workflows.workflow import Workflow
from support import HOUR, working
from workflow_support import STYLES, states, task


def before_recording_waits(monkeypatch, action):
    record = Journal.record_waits
    monkeypatch.setattr(Journal, "record_waits", lambda *args, **kwargs: (action(), record(*args, **kwargs)))


@STYLES
def test_a_run_does_not_see_the_end_of_a_child_that_its_own_cancel_has_caused(app, direct, style, monkeypatch):
    caught, looks, refresh = [], [], Journal.refresh
    # No heartbeat tells it of the cancel.
    monkeypatch.setattr(jobboard.Session, "holds", lambda *_: True)
    monkeypatch.setattr("jobboard._worker.run.Run.cancel", lambda _: None)

    def looking(journal):
        is_late = states(direct, journal.job).get("ship") == "failed"
        is_read = refresh(journal)
        looks.append(is_late)
        return is_read

    monkeypatch.setattr(Journal, "refresh", looking)
    monkeypatch.setattr("jobboard._worker.run.Run.end", lambda *_: None)

    @task(app, style)
    async def order(calls):
        async def ship():
            try:
                await calls.call("ship", NewJob("later", delay=HOUR))
            except jobboard.errors.JobFailed as error:
                caught.append(error)

        def cancel():
            wait_for(lambda: "ship" in states(direct, calls.run.job))
            direct.cancel(calls.run.job)
            wait_for(lambda: caught or looks.count(True) > 1)

        await calls.together(ship(), calls.blocking("cancel", cancel))

    order.post()
    jobboard.Worker(app, until_idle=0).run()
    assert (caught, True in looks) == ([], True)


@STYLES
def test_a_run_sees_the_cancel_of_its_child_alone_while_it_works(app, job_board, direct, style):
    caught = []

    @task(app, style)
    async def order(calls):
        async def ship():
            with pytest.raises(jobboard.errors.JobCancelled):
                await calls.call("ship", NewJob("later", delay=HOUR))
            caught.append(1)

        def cancel():
            step, *_ = wait_for(lambda: list(direct.steps(calls.run.job)))
            direct.cancel(step.child.uuid)
            wait_for(lambda: caught)

        await calls.together(ship(), calls.blocking("cancel", cancel))

    handle = order.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), handle.job.failures, caught) == (None, 0, [1])


def test_a_signal_that_a_thread_takes_after_continue_with_goes_to_the_next_round(app, job_board, monkeypatch):
    is_taking = threading.Event()

    @app.task
    def looping(is_last):
        if is_last:
            return current().wait_for("note", 0)
        run = current()
        with monkeypatch.context() as patch, ThreadPoolExecutor(1) as pool:
            before_recording_waits(patch, lambda: (is_taking.set(), wait_for(lambda: run._state.is_suspending)))
            pool.submit(run.wait_for, "note")
            assert is_taking.wait(TIMEOUT)
            run.continue_with(True)

    (handle := looping.post(False)).signal("note", "kept")
    job_board.run_until_idle(app)
    assert handle.result(0) == "kept"


def test_a_signal_that_is_taken_while_the_ending_is_on_its_way_goes_to_the_next_round(app, job_board, direct, monkeypatch):
    has_ending, interruption = threading.Event(), Workflow.interruption

    def ending(run):
        made = interruption(run)
        has_ending.set()
        wait_for(lambda: "note" in states(direct, run.job))
        return made

    monkeypatch.setattr(Workflow, "interruption", ending)
    before_recording_waits(monkeypatch, lambda: has_ending.wait(TIMEOUT))

    @app.task
    async def looping(is_last):
        if is_last:
            return await current().await_for("note", 0)
        left = asyncio.create_task(current().await_for("note"))
        await asyncio.wait([left], timeout=0)
        current().continue_with(True)

    (handle := looping.post(False)).signal("note", "kept")
    job_board.run_until_idle(app)
    assert handle.result(0) == "kept"


def test_a_thread_that_waits_long_for_the_cluster_is_not_left_behind(app, direct, monkeypatch):
    is_taking = threading.Event()

    @app.task
    def asking():
        def side():
            run.wait_for("ready")
            run.step("ask", lambda: bool(direct.signal(run.job, "answer", 7)))

        def slowly():
            if not is_taking.is_set():
                is_taking.set()
                wait_for(lambda: run._state.is_suspending or "answer" in run._workflow.journal.history.sent)

        run = current()
        before_recording_waits(monkeypatch, slowly)
        with ThreadPoolExecutor(1) as pool:
            pool.submit(side)
            assert is_taking.wait(TIMEOUT)
            run._workflow.waiting.threads._is_any_busy = lambda *_: "ready" in run._workflow.journal.history.steps
            return run.wait_for("answer")

    monkeypatch.setattr(waiting_threads, "_CALM", 0)
    (handle := asking.post()).signal("ready")
    with working(app):
        wait_for(lambda: (job := direct.get(handle)).suspended or job.state == "COMPLETE")
    assert handle.result(0) == 7


class Forwarding(Exception):
    """As `urllib.error.HTTPError` does."""

    def __init__(self):
        self.file = object()

    def __getattr__(self, name):
        return getattr(self.__dict__["file"], name)


class Lenient(Exception):
    def __getattr__(self, name):
        return None


@STYLES
@pytest.mark.parametrize("kind", [Forwarding, Lenient])
def test_an_error_that_answers_for_unknown_attributes_is_recorded_like_any(app, job_board, direct, style, kind):
    causes = []

    def fetch():
        raise kind

    @task(app, style, max_failures=3)
    async def fetching(calls):
        try:
            await calls.step("fetch", fetch, keep_on=kind)
        except jobboard.errors.StepFailed as error:
            causes.append(error.details)
            await calls.sleep("resume", 0)
            raise

    handle = fetching.post()
    job_board.run_until_idle(app)
    assert (direct.get(handle).state, causes) == ("TRASHED", [{"type": kind.__name__, "message": ""}] * 2)
    assert next(iter(direct.steps(handle))).unhandled
