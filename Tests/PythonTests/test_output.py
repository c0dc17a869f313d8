"""What tasks emit and log, and what a replay leaves out."""

import asyncio
import contextlib
import json
import logging
import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from jobboard import errors
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._rules import warn_once
from support import working
from workflow_support import STYLES, task, warnings


def entries(job, topic="tokens"):
    """Of a job that has ended."""
    return [entry.value if entry.kind == "value" else entry.kind for entry in job.follow(topic)]


def emits(proxy):
    return [json.loads(body) for _, path, _, body in proxy.requests if path.endswith("/emit")]


def refusal(status, code, message="no"):
    return status, json.dumps({"error": {"code": code, "message": message, "outcome": "not_applied"}}).encode()


@pytest.fixture
def run_through_proxy(app, proxy, direct, monkeypatch):
    def run():
        with monkeypatch.context() as patch, jobboard.Client(proxy.url, direct.board) as client:
            patch.setattr(jobboard.App, "_redirect", client)
            jobboard.Worker(app, until_idle=0).run()

    return run


@pytest.fixture
def logger():
    """It is no child of the root, where pytest's handler raises for a bad record."""
    logging.getLogger().addHandler(handler := jobboard.LogHandler())
    (found := logging.Logger("shop")).addHandler(handler)
    yield found
    logging.getLogger().removeHandler(handler)


@STYLES
def test_a_replay_emits_logs_and_reports_nothing_again(app, job_board, direct, logger, style):
    shown = []

    @task(app, style)
    async def flow(calls, rounds):
        run = calls.run
        for number in range(2):
            run.emit("tokens", f"before {rounds}{number}")
            logger.info("round %d%d", rounds, number)
            await calls.progress([rounds, number])
            shown.append((job := direct.get(run.job)).progress or job.last_progress)
            # No replay asks for the inner step.
            await calls.step(f"outer {number}", lambda: run.step(f"inner {len(shown)}", lambda: run.emit("tokens", "inside")))
            try:
                await calls.sleep("nap", 0)
            finally:
                run.emit("tokens", "after")
        logger.info("end")
        run.emit("tokens", "end")
        if rounds == 1:
            run.continue_with(rounds=2)

    job = flow.post(rounds=1)
    job_board.run_until_idle(app)
    each = ["before {}0", "inside", "after", "before {}1", "inside", "after", "end"]
    assert entries(job) == [text.format(rounds) for rounds in (1, 2) for text in each]
    assert [line.value["message"] for line in job.logs()] == ["round 10", "round 11", "end", "round 20", "round 21", "end"]
    assert shown == sorted(shown) and len(shown) == 10


def test_a_suspended_job_shows_its_last_progress_after_any_replay(app, job_board, direct):
    @app.task
    def flow():
        run = jobboard.current()
        run.progress("packed")
        run.wait_for("paid"), run.wait_for("shipped")

    (job := flow.post()).signal("other")
    for _ in range(2):
        job_board.run_until_idle(app)
        assert (found := direct.get(job)).suspended and found.last_progress == "packed"
        job.signal("paid")


def test_a_fast_coroutine_s_new_value_is_not_taken_for_a_slow_one_s_old_value(app, job_board):
    @task(app, "asyncio")
    async def flow(calls):
        async def branch(name):
            await calls.step(name, int)
            calls.run.emit("tokens", f"{name} 1")
            await calls.run.await_for(f"{name} goes on")
            calls.run.emit("tokens", f"{name} 2")

        await calls.together(branch("fast"), branch("slow"))

    job = flow.post()
    for name in "fast", "slow":
        job_board.run_until_idle(app)
        job.signal(f"{name} goes on")
    job_board.run_until_idle(app)
    assert sorted((found := entries(job))[:2]) == ["fast 1", "slow 1"] and found[2:] == ["fast 2", "slow 2"]


@STYLES
def test_what_a_failed_attempt_has_emitted_is_void(app, job_board, direct, logger, style):
    tries = []

    @task(app, style)
    async def flow(calls):
        def think():
            tries.append(1)
            logger.warning("try %d", len(tries))
            # A helper thread without the step's context.
            with ThreadPoolExecutor(1) as pool:
                pool.submit(calls.run.emit, "tokens", len(tries)).result()
            return 1 / (len(tries) - 1)

        await calls.step("think", think)
        calls.run.emit("tokens", "last")
        return 1 / calls.run.job.failures

    job = flow.post()
    job_board.run_until_idle(app)
    assert entries(job) == [1, "void", 2, "last", "void", "last"]
    assert job_board.emitted(job, "tokens") == [2, "last"]
    first, void, second, *rest = job.follow("tokens", with_end=True)
    assert void.voids(first) and not void.voids(second) and (rest[-1].kind, rest[-1].state) == ("end", "COMPLETE")
    assert list(job.follow("tokens", after=second.position)) == rest[:-1]
    assert [(line.step, line.attempt, line.value["message"]) for line in job.logs()] == [("think", n, f"try {n}") for n in (1, 2)]
    assert direct.get(job).step_failures == 1


@pytest.mark.long
def test_a_killed_worker_s_values_are_void_and_an_isolated_task_emits(project, direct):
    tasks = """
        import os, pathlib, time
        import jobboard

        app = jobboard.App()

        @app.task(isolated=True)
        def flow():
            def think():
                run.emit("tokens", os.getpid())
                while not os.path.exists("killed"):
                    time.sleep(0.01)

            run = jobboard.current()
            run.emit("tokens", "start")
            run.step("first", int)
            run.step("think", think, backoff=0)
    """
    project.write("tasks.py", tasks)
    following = direct.follow(job := direct.post("flow"), "tokens")
    project.start("-m", "jobboard", "tasks")
    start, killed = next(following), next(following)
    os.kill(killed.value, signal.SIGKILL)
    void, again = next(following), next(following)
    project.write("killed", "")
    assert start.value == "start" and void.voids(killed) and again.value != killed.value and not list(following)
    assert direct.get(job).state == "COMPLETE"


def test_a_bad_value_is_an_error_that_loses_nothing_else(app, job_board):
    deep = []
    for _ in range(128):
        deep = [deep]

    @app.task(max_failures=1)
    def flow():
        run = jobboard.current()
        run.emit("tokens", "[" * 65_534)
        for topic, value, words in [
            ("tokens", "x" * 65_535, "at most 65536 bytes"),
            ("tokens", {1}, "can't be encoded as JSON"),
            ("tokens", deep, "nested deeper than 128"),
            ("$log", 1, "reserved"),
            ("", 1, "a topic must be"),
        ]:
            with pytest.raises(ValueError, match=words):
                run.emit(topic, value)
        with pytest.raises(errors.TooLarge, match="use fewer topics"):
            for number in range(100):
                run.emit(f"{number:255}", None)
        run.emit("tokens", deep[0])
        run.step("mark", int)

    job = flow.post()
    job_board.run_until_idle(app)
    assert job.result(0) is None and entries(job) == ["[" * 65_534, deep[0]]


def test_values_gather_behind_a_request_and_the_oldest_go_from_a_full_buffer(app, proxy, run_through_proxy):
    is_full, refusals = threading.Event(), [refusal(429, "overloaded")]
    proxy.answers = lambda _, path: refusals.pop() if path.endswith("/emit") and is_full.wait(TIMEOUT) and refusals else None

    @app.task
    def flow():
        jobboard.current().emit("tokens", "first")
        wait_for(lambda: emits(proxy))
        for number in range(80):
            jobboard.current().emit("tokens", f"{number:60000}")
        is_full.set()

    quiet, job = app.task(name="quiet")(lambda: jobboard.current().step("a", int)).post(), flow.post()
    run_through_proxy()
    *_, dropped = (found := entries(job))[:-60]
    assert "dropped" in found and [int(each) for each in (dropped, *found[-60:])] == list(range(19, 80))
    assert [(each["first"], len(each["values"])) for each in emits(proxy)[:3]] == [(0, 1), (0, 1), (12, 4)]
    assert not any(f"{quiet.uuid}/emit" in path for _, path, *_ in proxy.requests)


@STYLES
def test_values_arrive_before_the_step_and_the_end_that_follow(app, proxy, run_through_proxy, style):
    @task(app, style)
    async def flow(calls):
        def emit():
            for _ in range(9):
                calls.run.emit("tokens", "x" * 60_000)

        await calls.step("think", emit)
        emit()

    job = flow.post()
    run_through_proxy()
    marks = {b'"topic":"tokens"': "v", b'"action":"record"': "R", b'"action":"consume"': "C"}
    order = "".join(letter * body.count(text) for *_, body in proxy.requests for text, letter in marks.items())
    assert order == f"{'v' * 9}R{'v' * 9}C" and len(entries(job)) == 18


def test_an_old_cluster_drops_output_with_one_warning_and_refuses_the_rest(app, proxy, direct, run_through_proxy, caplog):
    routes = ("/emit", "/output", "/post-with-signal", "/answer")

    def answers(_, target):
        path = target.partition("?")[0]
        return refusal(404, "not_found", f'no such route: "{path}"') if path.endswith(routes) else None

    proxy.answers = answers
    warn_once.cache_clear()
    jobs = [app.task(name=name)(lambda: jobboard.current().emit("tokens", 1)).post() for name in "ab"]
    run_through_proxy()
    assert [job.result(0) for job in jobs] == [None, None] and len(warnings(caplog, "older than format 7")) == 1
    with jobboard.Client(proxy.url, direct.board) as client:
        for call in lambda: next(client.follow(jobs[0])), lambda: client.post_and_ask(jobboard.NewJob("a"), "say"):
            with pytest.raises(errors.Unsupported, match="older than format 7"):
                call()


def test_what_was_emitted_before_a_refused_outcome_stays(app, job_board, direct):
    @app.task
    def flow():
        jobboard.current().emit("tokens", "once")
        jobboard.current().post(flow.using(key="held", on_conflict="refuse", delay="1h"))

    holder, job = direct.post("holder", key="held", delay="1h"), flow.post()
    with working(app):
        wait_for(lambda: direct.get(job).failures > 1)
        direct.cancel(holder)
        assert entries(job) == ["once"]


def test_a_step_that_has_ended_emits_nothing_and_coroutines_follow_live(app):
    @app.task
    async def flow():
        async def leftover():
            await has_ended.wait()
            run.emit("tokens", "late")

        async def think():
            run.emit("tokens", "live")
            left.append(asyncio.create_task(leftover()))
            await asyncio.to_thread(is_read.wait, TIMEOUT)

        run, has_ended, left = jobboard.current(), asyncio.Event(), []
        await run.astep("think", think)
        has_ended.set()
        await left[0]

    async def read():
        return [entry.value async for entry in (await flow.apost()).afollow() if is_read.set() is None]

    is_read = threading.Event()
    with working(app):
        assert asyncio.run(read()) == ["live"]


def test_any_record_becomes_a_log_line(app, job_board, logger, capsys):
    class Broken:
        def __str__(self):
            raise RuntimeError

    @app.task(max_failures=1)
    def flow():
        logger.debug("<b>%s</b>", "\udc80", extra={"order": [7], "set": {1}, "broken": Broken()})
        logger.critical("\0" * 100_000, extra={"large": "é" * 100_000})
        logger.info("%d", "no number")
        with contextlib.suppress(ZeroDivisionError):
            try:
                return 1 / 0
            finally:
                logger.exception("failed")
        raise KeyError("the worker's own record of this stays here")

    logger.error("outside a run")
    job = flow.post()
    job_board.run_until_idle(app)
    first, long, unformatted, failed = (line.value for line in job.logs(follow=True))
    fields = {"order": [7], "set": "{1}", "broken": "<Broken>"}
    assert first == {"level": "debug", "message": "<b>\\udc80</b>", "logger": "shop", "fields": fields}
    assert long["level"] == "error" and long["message"].endswith("\0[...]") and long["fields"]["large"].endswith("é[...]")
    assert unformatted["message"] == "%d" and failed["stack"].endswith("ZeroDivisionError: division by zero")
    assert "Logging error" not in capsys.readouterr().err
