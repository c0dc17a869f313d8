"""What a task runs in: middleware, context variables, the event loop, slots and logging."""

import asyncio
import contextvars
import functools
import threading
from pathlib import Path

import jobboard
import pytest
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR, working

tenant = contextvars.ContextVar("tenant", default=None)


def plainly_decorated(function):
    return functools.wraps(function)(lambda *args, **kwargs: function(*args, **kwargs))


def three_kinds(app, body):
    """A thread, a coroutine, and a coroutine that looks like a plain function."""

    async def coroutine(**details):
        return body(**details)

    functions = {"thread": body, "coroutine": coroutine, "decorated": plainly_decorated(coroutine)}
    return [app.task(name=name, max_failures=1)(function) for name, function in functions.items()]


def test_async_middleware_surrounds_threads_and_coroutines(job_board):
    app, events = jobboard.App(), []

    @app.middleware
    def outer(_):
        events.append("outer")
        yield

    @app.middleware
    async def inner(context):
        token = tenant.set(context.job.name)
        try:
            yield
        except ZeroDivisionError:
            events.append("saw it")
            raise
        finally:
            tenant.reset(token)

    def body(divisor):
        events.append(tenant.get())
        return 1 / divisor

    tasks = three_kinds(app, body)
    handles = [(task.post(divisor=1), task.post(divisor=0)) for task in tasks]
    job_board.run_until_idle(app)
    assert events == [event for task in tasks for event in ("outer", task.name, "outer", task.name, "saw it")]
    for good, bad in handles:
        assert good.result(0) == 1
        with pytest.raises(jobboard.JobFailed, match="ZeroDivisionError"):
            bad.result(0)


def test_a_middleware_that_is_no_context_manager_is_reported(job_board):
    app = jobboard.App()
    with pytest.raises(TypeError, match="must return a context manager"):
        app.middleware(asyncio.sleep)
    app.middleware(lambda context: None)
    handles = [task.post() for task in three_kinds(app, lambda: None)]
    job_board.run_until_idle(app)
    for handle in handles:
        with pytest.raises(jobboard.JobFailed, match="must return a context manager, not NoneType"):
            handle.result(0)


def test_each_run_has_fresh_context_variables_and_coroutines_have_one_loop(job_board):
    app, inherited, loops = jobboard.App(), [], []

    def body():
        inherited.append(tenant.get())
        tenant.set("a")
        if jobboard.current().job.name != "thread":
            loops.append(asyncio.get_running_loop())

    for task in three_kinds(app, body) * 2:
        task.post()
    job_board.run_until_idle(app)
    assert inherited == [None] * 6 and loops == [loops[0]] * 4


def test_slots_that_all_wait_for_results_are_reported(direct, caplog, monkeypatch):
    monkeypatch.setattr("jobboard._worker.watch._DEADLOCK", 0)
    app = jobboard.App()
    child = app.task(name="child")(lambda: None)
    app.task(name="parent")(lambda: child.post().result(TIMEOUT)).post()
    with working(app, concurrency=1):
        wait_for(lambda: "all 1 slots wait for other jobs (in parent)" in caplog.text)
        direct.consume(*direct.claim_next(name="child", wait=TIMEOUT))


def test_a_job_with_a_rate_does_not_wait_in_a_prefetching_worker(direct):
    """It would start together with others, long after the claims that the rate has spaced."""
    app, release = jobboard.App(), threading.Event()
    busy = app.task(name="busy")(lambda: release.wait(TIMEOUT)).post()
    direct.set_group("api", rates=jobboard.Rate(1000, 1))
    with working(app, concurrency=1, prefetch=4):
        wait_for(lambda: direct.get(busy).state == "CLAIMED")
        call = app.task(name="call", group="api")(lambda: None).post()
        wait_for(lambda: any(event.failure == "unstarted" for event in direct.history(call).events))
        release.set()
        call.result(TIMEOUT)
    assert (call.job.claims, call.job.failures) == (1, 0)


@pytest.mark.long
@pytest.mark.parametrize(("level", "is_shown"), [([], True), (["--log-level", "warning"], False)])
def test_what_a_task_says_is_seen_at_once(project, direct, level, is_shown):
    project.write(
        "tasks.py",
        f"""\
        import logging, time, jobboard
        app = jobboard.App()
        @app.task
        def talk():
            logging.getLogger("shop").info("logged")
            print("printed")
            time.sleep({HOUR})
        """,
    )
    job = direct.post("talk")
    worker = project.start("-m", "jobboard", "tasks", "--grace", "0s", *level, PYTHONUNBUFFERED="")
    wait_for(lambda: "printed" in project.output)
    assert (f"INFO shop [talk {job.uuid}]: logged" in project.output) == is_shown
    worker.terminate()
    worker.wait(TIMEOUT)


def test_the_core_needs_only_the_standard_library(project, direct):
    (project.folder / "jobboard").symlink_to(Path(jobboard.__file__).parent)
    project.write(
        "user.py",
        """\
        import sys, jobboard, jobboard.testing, jobboard._cli
        app = jobboard.App()
        handle = app.task(name="t", timeout=3600)(lambda: jobboard.current().step("s", lambda: 7)).post()
        jobboard.Worker(app, until_idle=0).run()
        print(handle.result(0), "asyncio" in sys.modules)
        app.task(name="u", convert=True)(lambda: None)
        """,
    )
    _, output = project.run("-S", "-E", "user.py")
    assert "7 False\n" in output and "install jobboard with the extra 'pydantic'" in output, output
