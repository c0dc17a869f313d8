"""What a retry or a restore does with steps that were open, have raised, or could not be stored."""

import asyncio
import os
import shlex
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import jobboard
import pytest
from jobboard import current, errors
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._workflows import open_steps


class Slow:
    """Work that ends only once the run has failed."""

    def __init__(self):
        self.events, self.started = [], threading.Event()

    def work(self, run):
        self.events.append("start")
        self.started.set()
        wait_for(lambda: run._state.has_failed or run.lost or run.job.failures)
        self.events.append("end")

    def fail(self, run):
        self.events.append("retry") if run.job.failures else None
        assert self.started.wait(TIMEOUT)
        if not run.job.failures:
            raise OSError


@pytest.mark.parametrize("how", ["gather", "hidden coroutine", "threads"])
def test_a_failed_run_waits_for_its_open_steps_and_starts_no_others(app, job_board, how):
    slow, later = Slow(), []

    def nested(run):
        slow.work(run)
        run.step("inner", int)

    def branch(run):
        run.step("slow", lambda: nested(run))
        run.step("later", lambda: later.append(run.job.failures))

    async def abranch(run):
        await run.astep("slow", lambda: asyncio.to_thread(nested, run))
        await run.astep("later", lambda: later.append(run.job.failures))

    async def gather():
        await asyncio.gather(abranch(run := current()), asyncio.to_thread(slow.fail, run))

    def threads():
        other = pool.submit(branch, run := current())
        slow.fail(run)
        other.result()

    handle = app.task(name="t")({"gather": gather, "hidden coroutine": lambda: gather(), "threads": threads}[how]).post()
    with ThreadPoolExecutor() as pool:
        job_board.run_until_idle(app)
    handle.result(0)
    assert (slow.events, later, handle.job.failures) == (["start", "end", "retry"], [1], 1)


def test_the_thread_of_a_cancelled_step_ends_before_the_retry(app, job_board):
    events, started, retried = [], threading.Event(), threading.Event()

    def work():
        started.set()
        events.append("overlap" if retried.wait(0.5) else "end")

    @app.task
    async def impatient():
        if current().job.failures:
            return retried.set()
        step = asyncio.ensure_future(current().astep("slow", lambda: asyncio.to_thread(work)))
        await asyncio.to_thread(started.wait, TIMEOUT)
        await asyncio.wait_for(step, 0)

    impatient.post()
    job_board.run_until_idle(app)
    assert wait_for(lambda: events) == ["end"] and retried.is_set()


@pytest.mark.parametrize("limit", ["grace", "timeout"])
def test_a_step_that_never_ends_is_cancelled_and_can_clean_up(app, job_board, monkeypatch, limit):
    monkeypatch.setattr(open_steps, "_STEP_GRACE", 0 if limit == "grace" else TIMEOUT)
    events = []

    async def endless(started):
        try:
            started.set()
            await asyncio.Event().wait()
        finally:
            await asyncio.sleep(0.1)
            events.append("cleaned")

    @app.task(timeout=1 if limit == "timeout" else None)
    async def pipeline():
        if current().job.failures:
            return events.append("retry")
        started = asyncio.Event()
        events.append(asyncio.ensure_future(current().astep("consume", lambda: endless(started))))
        await started.wait()
        raise OSError

    pipeline.post()
    job_board.run_until_idle(app)
    assert events[1:] == ["cleaned", "retry"]


def test_a_step_in_an_event_loop_that_has_stopped_is_not_waited_for(app, job_board):
    loop = asyncio.new_event_loop()

    @app.task(max_failures=1)
    def own_loop():
        steps = current().astep("endless", asyncio.Event().wait), current().astep("fail", lambda: 1 / 0)
        loop.run_until_complete(asyncio.gather(*map(loop.create_task, steps)))

    handle = own_loop.post()
    job_board.run_until_idle(app)
    with pytest.raises(jobboard.JobFailed, match="ZeroDivisionError"):
        handle.result(0)
    (endless,) = asyncio.all_tasks(loop)
    endless.cancel()
    loop.run_until_complete(asyncio.wait([endless]))
    loop.close()


@pytest.mark.parametrize("is_async", [False, True])
def test_a_step_that_keeps_its_error_sends_each_run_the_same_way(app, job_board, is_async, caplog):
    raised, ways = [OSError(), KeyError("declined")], []

    def card():
        raise raised.pop(0)

    @app.task
    def pay(catches):
        run = current()
        try:
            step = (run.astep if is_async else run.step)("card", card, keep_on=LookupError)
            asyncio.run(step) if is_async else None
        except errors.StepFailed as error:
            if not catches:
                raise
            ways.append((error.details, type(error.__cause__)))
        if len(ways) == 1:
            raise OSError

    handle = pay.post(True)
    job_board.run_until_idle(app)
    details = {"type": "KeyError", "message": "'declined'"}
    assert (handle.result(0), handle.job.failures, ways) == (None, 1, [(details, type(None))] * 2)
    assert "would have trashed it" not in caplog.text
    raised.append(KeyError("again"))
    handle = pay.post(False)
    job_board.run_until_idle(app)
    with pytest.raises(jobboard.JobFailed, match="the step 'card' has raised KeyError: 'again'"):
        handle.result(0)
    assert handle.job.claims == 1


def test_final_errors_that_a_task_swallows_are_logged(app, job_board, caplog):
    elsewhere = app.task(name="elsewhere", board="other")(lambda: None)

    @app.task
    def careless():
        run = current()
        for attempt in [lambda: run.step("item", int)] * 2 + [lambda: run.step("set", set), lambda: run.post(elsewhere)]:
            with ThreadPoolExecutor() as pool:
                pool.submit(attempt)

    handle = careless.post()
    job_board.run_until_idle(app)
    handle.result(0)
    warnings = [record.message for record in caplog.records if record.levelname == "WARNING"]
    for warning, text in zip(warnings, ["must be on the board", "'item' is used twice", "'set' has run, but"], strict=True):
        assert f"careless {handle.uuid} has caught an error" in warning and text in warning


@pytest.mark.parametrize("then", ["returns", "retries", "fails", "lets another pass"])
@pytest.mark.parametrize("is_async", [False, True])
def test_a_final_error_is_logged_once_whether_it_is_swallowed_or_not(app, job_board, caplog, then, is_async):
    def loop():
        for _ in range(5):
            with suppress(Exception):
                current().step("item", int)
        if then == "lets another pass":
            current().step("opaque", object, returns=int)
        if then != "returns":
            raise jobboard.Retry(3600) if then == "retries" else OSError

    async def aloop():
        await asyncio.to_thread(loop)

    app.task(name="loop", max_failures=1)(aloop if is_async else loop).post()
    job_board.run_until_idle(app)
    (warning,) = [record.message for record in caplog.records if record.levelname == "WARNING"]
    assert "'item' is used twice" in warning
    assert caplog.text.count("InvalidArgument: the step 'opaque' has run") == (then == "lets another pass")


@pytest.mark.parametrize(
    ("place", "room", "result"),
    [
        pytest.param("few steps", 1000, {1}, id="not JSON"),
        pytest.param("steps", 0, 1, id="full", marks=pytest.mark.long),
    ],
)
def test_a_restore_does_not_repeat_a_step_whose_result_could_not_be_stored(app, job_board, direct, room, result, place):
    calls, names = [], ["last"]
    # They leave only `room` for the last step's result.
    rest = (3 << 20) - 3_000_000 - 4 * (96 + len('0""')) - 96 - len("last") - room
    sizes = [1_000_000] * 3 + [rest] if place == "steps" else []

    @app.task
    def fill():
        for index, size in enumerate(sizes):
            current().step(str(index), lambda size=size: "x" * size)
        current().step(names[-1], lambda: calls.append(1) or (result if len(names) == 1 else None))

    handle = fill.post()
    for text in "has run, but", "was not started", "was not started":
        job_board.run_until_idle(app)
        with pytest.raises(jobboard.JobFailed, match=f"'last' {text}"):
            handle.result(0)
        direct.restore(handle.uuid)
    assert calls == [1]
    if room:
        names.append("renamed")
        job_board.run_until_idle(app)
        assert (handle.result(0), calls) == (None, [1, 1])


@pytest.mark.parametrize("name", ["charge", "-Ann's card"])
def test_the_failure_names_the_command_that_repeats_a_corrected_step(app, job_board, direct, name):
    results = [1, {1}]
    handle = app.task(name="t")(lambda: current().step(name, results.pop)).post()
    commands = set()
    for is_retried in True, False:
        job_board.run_until_idle(app)
        commands.add(direct.get(handle).last_failure.strip().rpartition("run: jobboard ")[2])
        direct.restore(handle.uuid) if is_retried else None
    (command,) = commands
    nodes = job_board._nodes._nodes.folder / "cluster.json"
    subprocess.run([os.environ["JOBBOARD"], *shlex.split(command), "--config", nodes], check=True, capture_output=True)
    job_board.run_until_idle(app)
    assert handle.result(0) == 1


@pytest.mark.parametrize(("count", "size"), [(4096, 0), (4, 1_000_000)])
def test_the_first_follow_up_too_many_is_warned_of_at_once(app, job_board, caplog, count, size):
    child, warnings = app.task(name="child")(lambda text: None), []

    @app.task
    def parent():
        for _ in range(count + 2):
            current().post(child, "x" * size)
            warnings.append(len(caplog.records))

    handle = parent.post()
    job_board.run_until_idle(app)
    assert warnings == [0] * count + [1, 1] and "will be trashed when it returns" in caplog.text
    assert job_board.client.get(handle).state == "TRASHED"


def test_progress_that_a_rollback_would_outlive_is_refused(project, job_board):
    pytest.importorskip("django")
    project.write(
        "script.py",
        """
        import jobboard
        from django.conf import settings
        from django.db import transaction

        app = jobboard.App()
        step = lambda function=int: jobboard.current().step("a", function)
        unconfigured = app.task(name="unconfigured")(lambda: step()).post()
        jobboard.Worker(app, until_idle=0).run()
        databases = {name: {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"} for name in ("default", "other")}
        settings.configure(DATABASES=databases | {"unused": {"ENGINE": "a_missing_driver"}})
        tasks = {
            "around": transaction.atomic("other")(lambda: step(lambda: print("has run"))),
            "checkpoint": transaction.atomic(lambda: jobboard.current().save_checkpoint(1)),
            "within": lambda: step(transaction.atomic(lambda: 1)),
        }
        *refused, within = [app.task(name=name)(function).post() for name, function in tasks.items()]
        jobboard.Worker(app, until_idle=0).run()
        assert (unconfigured.result(0), within.result(0)) == (0, 1)
        for job in map(app.client.get, refused):
            assert (job.state, job.steps, job.checkpoint) == ("TRASHED", (), None) and "inside a transaction" in job.last_failure
        """,
    )
    status, output = project.run("script.py")
    assert status == 0 and "has run\n" not in output, output
