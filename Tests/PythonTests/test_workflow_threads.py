"""Threads whose branches wait side by side, and long sequences of calls."""

import threading
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from jobboard import Suspended, current
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._workflows import polling, suspender, waiting_threads
from support import HOUR, working
from workflow_support import STYLES, states, task


@pytest.fixture
def without_timeouts(monkeypatch):
    monkeypatch.setattr(suspender, "_QUIET", HOUR)


def in_pool(side, own):
    with ThreadPoolExecutor(2) as pool:
        future = pool.submit(side)
        own()
        future.result()


def in_thread(side, own):
    def unwinding():
        try:
            side()
        except Suspended:
            return

    (thread := threading.Thread(target=unwinding)).start()
    own()
    thread.join()


@pytest.mark.parametrize("start", [in_pool, in_thread])
@pytest.mark.usefixtures("without_timeouts")
def test_a_thread_goes_as_far_as_it_can_while_the_task_s_own_waits(app, job_board, direct, start):
    @app.task
    def asking():
        def side():
            wait_for(lambda: "answer" in states(direct, run.job))
            run.step("ask", int)
            run.step("remind", int)
            run.sleep("rest", HOUR)

        run = current()
        start(side, lambda: run.wait_for("answer"))

    handle = asking.post()
    job_board.run_until_idle(app)
    assert states(direct, handle) == {"answer": "pending", "ask": "done", "remind": "done", "rest": "pending"}
    assert direct.get(handle).suspended.count == 2


@pytest.mark.usefixtures("without_timeouts")
def test_a_sequential_task_is_suspended_without_a_pause(app, job_board, direct, monkeypatch):
    monkeypatch.setattr(waiting_threads, "_CALM", HOUR)
    handle = app.task(name="t")(lambda: current().wait_for("go")).post()
    job_board.run_until_idle(app)
    assert direct.get(handle).suspended.step.name == "go"


def test_a_pool_with_fewer_threads_than_calls_gets_through_them(app, job_board):
    double = app.task(name="double")(lambda number: 2 * number)

    @app.task
    def pooled():
        run = current()
        with ThreadPoolExecutor(2) as pool:
            return list(pool.map(lambda number: run.call(f"call {number}", double.job(number)), range(5)))

    handle = pooled.post()
    job_board.run_until_idle(app)
    assert (handle.result(0), handle.job.failures) == ([0, 2, 4, 6, 8], 0)


def test_a_background_thread_does_not_keep_the_job_from_being_suspended(app, job_board, direct):
    @app.task
    def noisy():
        stop = threading.Event()
        (background := threading.Thread(target=stop.wait)).start()
        try:
            current().wait_for("go")
        finally:
            stop.set()
            background.join()

    handle = noisy.post()
    job_board.run_until_idle(app)
    assert direct.get(handle).suspended.step.name == "go"


@pytest.mark.usefixtures("without_timeouts")
def test_a_task_that_returns_while_its_thread_waits_is_suspended(app, job_board, direct):
    @app.task
    def hasty():
        ThreadPoolExecutor(1).submit(current().wait_for, "go")
        wait_for(lambda: states(direct, current().job))

    handle = hasty.post()
    job_board.run_until_idle(app)
    assert direct.get(handle).suspended.step.name == "go"


@STYLES
@pytest.mark.parametrize(("concurrency", "timeout", "runs"), [(2, None, 3), (1, None, 6), (2, HOUR, 6)])
def test_a_run_with_many_steps_waits_for_its_child_if_that_harms_no_one(app, monkeypatch, style, concurrency, timeout, runs):
    monkeypatch.setattr(polling, "_MANY_STEPS", 4)
    for name in "_FOR_EACH_STEP", "_LONGEST_LINGER":
        monkeypatch.setattr(polling, name, HOUR)
    child, begun = app.task(name="child")(lambda number: number), []

    @task(app, style, timeout=timeout)
    async def chain(calls):
        begun.append(1)
        return [await calls.call(f"call {number}", child.job(number)) for number in range(5)]

    with working(app, concurrency=concurrency):
        assert (chain.post().result(TIMEOUT), len(begun)) == (list(range(5)), runs)


def test_a_run_with_many_steps_is_suspended_for_a_slow_child(app, job_board, direct, monkeypatch):
    monkeypatch.setattr(polling, "_MANY_STEPS", 1)
    monkeypatch.setattr(polling, "_MAX_LINGERS", 1e9)
    slow = jobboard.NewJob("later", delay=HOUR)
    handle = app.task(name="t")(lambda: [current().sleep("resume", 0), current().call("slow", slow)]).post()
    job_board.run_until_idle(app, concurrency=2)
    assert (direct.get(handle).suspended.step.name, direct.count()) == ("slow", 2)
