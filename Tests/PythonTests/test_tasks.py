import asyncio
import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from Harness.idling import unchanged_log
from jobboard import errors
from jobboard._core import calls
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster
from support import HOUR, Proxy, refusing_url, working


@pytest.fixture
def app(job_board):
    return jobboard.App(board="production")


def test_a_job_is_its_name_and_arguments_and_its_result_the_return_value(app, job_board):
    @app.task
    def resize(file: str, width: int = 1, **rest):
        return {"file": file, "width": width, **rest}

    handle = resize.using(priority="high").post("cat.png", task=1, self=2)
    job = handle.job
    assert (job.name, job.details, job.max_failures) == ("resize", {"file": "cat.png", "task": 1, "self": 2}, 20)
    foreign = job_board.client.post("resize", {"file": "dog.png"})
    with pytest.raises(TimeoutError, match="is a worker running"):
        handle.result(timeout=0)
    job_board.run_until_idle(app)
    assert job_board.client.get(handle).result == handle.result() == resize("cat.png", task=1, self=2)
    assert job_board.client.get(foreign).result == {"file": "dog.png", "width": 1}


def test_mistakes_are_refused_before_anything_is_posted(app, direct):
    @app.task
    def add(a, b): ...

    with pytest.raises(TypeError, match=r"add\(\): missing a required argument: 'b'"):
        add.post(a=1)
    with pytest.raises(TypeError, match="unexpected keyword argument 'c'"):
        add.post(a=1, c=2)
    with pytest.raises(errors.InvalidArgument, match="a board's name must"):
        add.using(board="my board")
    with pytest.raises(TypeError, match="unknown job option 'retries'"):
        add.using(retries=3)
    with pytest.raises(errors.InvalidArgument, match="both named 'add'"):
        app.task(name="add")(lambda: None)
    with pytest.raises(TypeError, match="can't be passed by keyword"):
        app.task(lambda *args: None)
    with pytest.raises(RuntimeError, match="inside a task"):
        jobboard.current()
    assert direct.count() == 0


def broken_retry():
    retry = jobboard.Retry()
    retry.delay = "soon"
    raise retry


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize(
    ("body", "text"),
    [
        (lambda: 1 / 0, "ZeroDivisionError"),
        (lambda: exit(3), "SystemExit: 3"),
        (broken_retry, "Retry could not be handled"),
    ],
)
def test_a_failure_is_recorded(app, job_board, body, text, is_async):
    async def coroutine():
        return body()

    handle = app.task(name="t", max_failures=1)(coroutine if is_async else body).post()
    job_board.run_until_idle(app)
    with pytest.raises(jobboard.JobFailed, match=text):
        handle.result()


def test_retry_reject_and_unknown_names(app, job_board, direct, monkeypatch):
    monkeypatch.setattr("jobboard._worker.run.UNKNOWN_DELAY", HOUR)

    @app.task
    def later():
        raise jobboard.Retry(HOUR)

    @app.task
    def never():
        raise jobboard.Reject("no such file")

    jobs = [later.post().job, never.post().job, direct.post("os.system", {"command": "false"}), direct.post("never", [1])]
    job_board.run_until_idle(app)
    retried, rejected, unknown, malformed = map(direct.get, jobs)
    for job in retried, unknown:
        assert (job.state, job.claims, job.failures) == ("UNCLAIMED", 1, 0) and job.not_before
    assert (rejected.state, rejected.last_failure) == ("TRASHED", "no such file")
    assert malformed.state == "TRASHED" and "must be a JSON object" in malformed.last_failure


def test_context_middleware_and_follow_ups(app, job_board, direct):
    trace, seen = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", []

    @app.middleware
    @contextlib.contextmanager
    def record(context):
        seen.append((context.job.name, context.job.traceparent, context.job.last_progress))
        yield

    @app.task
    async def child():
        await jobboard.current().aprogress(1)

    @app.task
    def parent():
        context = jobboard.current()
        context.post(child)
        if context.job.claims == 1:
            context.progress(50)
            raise jobboard.Retry(0)

    parent.using(traceparent=trace).post()
    job_board.run_until_idle(app)
    assert seen == [("parent", trace, None), ("parent", trace, 50), ("child", trace, None)]
    assert direct.status().complete == 2


def test_coroutines_share_one_loop_and_can_post(app):
    loops = []

    @app.task
    async def meet(number: int):
        loops.append(asyncio.get_running_loop())
        while len(loops) < 50:
            await asyncio.sleep(0)
        return number

    async def main():
        handles = [await meet.apost(number) for number in range(50)]
        return [await handle.aresult(TIMEOUT) for handle in handles]

    with working(app, concurrency=50):
        assert asyncio.run(main()) == list(range(50))
    assert len(set(loops)) == 1


@pytest.mark.parametrize("prefetch", [0, 3])
def test_only_free_slots_are_claimed_and_stopping_lets_running_jobs_finish(app, direct, no_copies, prefetch):
    release, started = threading.Event(), []

    @app.task
    def hold():
        started.append(1)
        release.wait(TIMEOUT)

    direct.post_many([hold.job()] * 10)
    with working(app, concurrency=2, prefetch=prefetch, who="w") as worker:
        wait_for(lambda: len(started) == 2)
        assert direct.count("claimed") == 2 + prefetch
        assert [(entity.kind, entity.name) for entity in direct.entities()] == [("worker", "w")]
        worker.stop()
        release.set()
    status = direct.status()
    assert (status.complete, status.ready, len(started)) == (2, 8, 2)


def test_a_lost_claim_cancels_a_coroutine_and_is_visible_to_a_thread(app, direct, heartbeats):
    started, noticed = [], []

    @app.task
    async def coroutine():
        started.append(1)
        try:
            await asyncio.Event().wait()
        finally:
            noticed.append("coroutine")

    @app.task
    def thread():
        started.append(1)
        wait_for(lambda: jobboard.current().lost)
        noticed.append("thread")

    jobs = [coroutine.post().job, thread.post().job]
    with working(app):
        wait_for(lambda: len(started) == 2)
        for job in jobs:
            direct.release(job, "stuck", trash=True)
        heartbeats.set()
        wait_for(lambda: len(noticed) == 2)
    assert direct.count("trashed") == 2


def test_jobs_that_outlast_the_grace_period_are_abandoned_without_a_failure(app, direct):
    started, cleaned = threading.Event(), threading.Event()

    @app.task
    async def endless():
        started.set()
        try:
            await asyncio.Event().wait()
        finally:
            cleaned.set()

    job = endless.post().job
    with working(app, grace=0):
        started.wait(TIMEOUT)
    wait_for(lambda: direct.get(job).state == "UNCLAIMED")
    job = direct.get(job)
    assert (job.failures, job.lost_claims, cleaned.wait(TIMEOUT)) == (0, 0, True)


def test_an_idle_worker_adds_nothing_to_the_log(heartbeats, monkeypatch):
    monkeypatch.setattr(calls, "WAIT_SLICE", 50)
    heartbeats.set()
    # Its own node, since the leases of earlier tests end on the shared one.
    with LocalCluster() as node, Proxy(node.urls[0]) as proxy, working(jobboard.App("idle", urls=proxy.url)):
        direct = jobboard.Client(node.urls, "idle", timeout=TIMEOUT)
        wait_for(lambda: direct.explain_claim().waiting_claims)
        with unchanged_log(direct):
            requests = len(proxy.requests)
            wait_for(lambda: len(proxy.requests) >= requests + 4)
        assert {method for method, *_ in proxy.requests[requests:]} == {"PUT"}


def test_a_worker_loses_no_job_when_answers_are_lost(proxy, direct, heartbeats):
    app, runs = jobboard.App(), []
    task = app.task(name="t")(lambda number: runs.append(number))
    direct.post_many(task.job(number) for number in range(100))
    jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)
    proxy.drops = lambda *_: len(proxy.requests) % 3 == 0
    heartbeats.set()
    with working(app):
        wait_for(lambda: direct.count() == 0)
    assert sorted(runs) == list(range(100))


def test_a_proxy_error_neither_fails_a_job_nor_ends_the_worker(proxy, direct):
    app, failed = jobboard.App(), set()
    job = direct.post_many([app.task(name="t", max_failures=1)(lambda: 7).job()])[0]
    jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)
    proxy.answers = lambda method, path: None if path in failed else failed.add(path) or (500, b"oops")
    with working(app):
        assert direct.wait(job, TIMEOUT).result == 7
    assert {"/v1/claim", "/v1/exchange"} <= failed


def test_run_until_idle_claims_a_job_only_when_it_can_start(app, job_board):
    order = []

    @app.task
    def note(number):
        order.append(number)
        if number == 20:
            note.using(priority="HIGH").post("urgent")

    job_board.client.post_many(note.job(number) for number in range(30))
    job_board.run_until_idle(app)
    assert order == [*range(21), "urgent", *range(21, 30)]


def test_until_idle_does_not_mistake_an_unreachable_cluster_for_an_idle_one():
    with refusing_url() as url, pytest.raises(errors.Unavailable):
        jobboard.Worker(jobboard.App(urls=url, timeout=0.2), until_idle=0).run()


@pytest.mark.long
def test_each_job_finishes_once_while_leaders_are_killed(replicated_job_board, heartbeats):
    heartbeats.set()
    app, board, runs = jobboard.App(), replicated_job_board, []
    task = app.task(name="t")(lambda number: runs.append(number))
    with working(app, prefetch=8), ThreadPoolExecutor(4) as posters:
        posts = posters.map(task.post, range(600))
        for count in (50, 200, 350):
            wait_for(lambda count=count: len(runs) >= count)
            board.kill_leader()
        assert len({handle.uuid for handle in posts}) == 600
        wait_for(lambda: board.client.count() == 0)
    assert board.client.status().complete == 600 and set(runs) == set(range(600))
