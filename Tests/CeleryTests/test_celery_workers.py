"""Real workers and beats on a healthy cluster."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from importlib.util import find_spec

import celery
import pytest
from celery.exceptions import TaskRevokedError
from celery_processes import IS_OLD, Shop
from celery_worker_app import make_app, results_in
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster

pytestmark = pytest.mark.long
RPC = {"result_backend": "rpc://"}


@pytest.fixture(scope="module")
def cluster():
    with LocalCluster() as cluster:
        yield cluster


@pytest.fixture
def shop(cluster, tmp_path):
    with Shop(cluster, tmp_path, RPC) as shop:
        yield shop


def ask(shop, command, replies=1, **arguments):
    return shop.app.control.broadcast(command, arguments, reply=True, limit=replies, timeout=TIMEOUT)


@pytest.mark.parametrize("pool", ["prefork", "threads", "solo", "gevent", pytest.param("eventlet", marks=pytest.mark.proof)])
def test_a_pool_from_start_to_warm_shutdown(shop, pool):
    if pool in ("gevent", "eventlet") and find_spec(pool) is None:
        pytest.skip(f"{pool} is not installed")
    events = []

    def has_event(kind):
        with suppress(TimeoutError):
            connection.drain_events(timeout=0.05)
        return any(event["type"] == kind for event in events)

    def on_events(body, _):
        events.extend(body if isinstance(body, list) else [body])

    with shop.app.connection_for_read() as connection:
        queue = shop.app.events.Receiver(connection).queue
        with connection.Consumer([queue], callbacks=[on_events], no_ack=True, accept=["json"]):
            worker = shop.worker("-E", pool=pool).ready()
            wait_for(lambda: has_event("worker-online"))
            task = shop.send("mark")
            assert task.get(TIMEOUT)["fence"] > 0
            # An old Celery drops the events that a thread adds while it sends others.
            wait_for(lambda: has_event("task-received" if IS_OLD and pool == "threads" else "task-succeeded"))
    wait_for(lambda: shop.app.control.ping(limit=1) == [{"one@shop": {"ok": "pong"}}])

    due = time.time() + 0.3
    assert shop.send("mark", countdown=0.3).get(TIMEOUT)["time"] >= due
    retried = shop.send("second_try", jobboard_group="tenant")
    retried.get(TIMEOUT)
    assert [job.group for job in shop.jobs(retried)] == ["tenant", "tenant"]
    assert len({run["fence"] for run in shop.runs(retried)}) == 2

    # The solo pool answers no command while it runs a task.
    running = (shop.active if pool == "prefork" else shop.started)(shop.send("hold"))
    assert shop.runs(running)[0]["fence"] == shop.job(running).fence
    prefetched = [shop.send("slow") for _ in range(3)]
    shop.reach("CLAIMED", *prefetched)
    worker.popen.terminate()
    worker.wait_for_log("Warm shutdown")
    shop.let_go(running)
    worker.exits_cleanly()
    is_unsafe = celery.VERSION < (5, 5) and pool in ("gevent", "eventlet")
    assert ("before Celery 5.5" in worker.log) == is_unsafe
    if is_unsafe:
        assert shop.job(running).state == "UNCLAIMED"
        return
    assert shop.job(running).state == "COMPLETE"
    # A green pool has already been given the next task.
    outcomes = [(shop.job(task).state, len(shop.runs(task))) for task in prefetched]
    assert set(outcomes) <= {("UNCLAIMED", 0), ("COMPLETE", 1)}
    assert outcomes[-1] == ("UNCLAIMED", 0) or (IS_OLD and pool in ("threads", "gevent", "eventlet"))
    if pool in ("prefork", "threads") and outcomes[-1] == ("UNCLAIMED", 0):
        # The pool "threads" gets every task at once, so it may have started any.
        assert shop.job(prefetched[-1]).claims == (pool == "threads")
    assert not list(shop.board.using(board=f"{shop.prefix}kombu.bindings.celery.pidbox").entities())


class TestTwoWorkersWithOneName:
    @pytest.fixture(scope="class")
    @staticmethod
    def shop(cluster, tmp_path_factory):
        with Shop(cluster, tmp_path_factory.mktemp("shop"), RPC) as shop:
            for worker in [shop.worker("--prefetch-multiplier=1", "--max-tasks-per-child=6") for _ in range(2)]:
                worker.ready()
            yield shop

    def test_both_answer_while_their_prefetch_is_full(self, shop):
        running = [shop.started(shop.send("hold")) for _ in range(2)]
        waiting = shop.send("mark")
        # A main process learns of a task's start a little later.
        wait_for(lambda: {task["id"] for reply in ask(shop, "active", 2) for task in reply["one@shop"]} == set(map(str, running)))
        assert shop.job(waiting).state == "UNCLAIMED"
        shop.let_go(*running)
        waiting.get(TIMEOUT)

    def test_a_broadcast_task_runs_on_each(self, shop):
        task = shop.started(shop.send("mark", queue="everyone", ignore_result=True), times=2)
        assert len({run["pid"] for run in shop.runs(task)}) == 2

    def test_an_expired_task_is_revoked_without_waiting_for_its_countdown(self, shop):
        task = shop.send("mark", countdown=3600, expires=0.1)
        with pytest.raises(TaskRevokedError):
            task.get(TIMEOUT)
        assert not shop.runs(task)

    def test_threads_that_follow_each_other_get_their_results(self, shop):
        for _ in range(3):
            with ThreadPoolExecutor(1) as thread:
                assert thread.submit(lambda: shop.send("mark").get(TIMEOUT)).result()["fence"] > 0

    def test_a_task_that_celery_cannot_read_ends_no_worker(self, shop):
        job = shop.board.post("mark", {"args": ["x"], "expires": 600, "headers": {"stamped_headers": 1, "stamps": 1}})
        assert shop.board.wait(job, TIMEOUT).state == "TRASHED"
        assert len(ask(shop, "ping", 2)) == 2

    def test_a_queue_is_added_and_cancelled(self, shop):
        task = shop.send("mark", queue="extra")
        ask(shop, "add_consumer", 2, queue="extra")
        task.get(TIMEOUT)
        ask(shop, "cancel_consumer", 2, queue="extra")
        left = shop.send("mark", queue="extra")
        shop.send("mark").get(TIMEOUT)
        wait_for(lambda: shop.board.using(board=f"{shop.prefix}extra").count("UNCLAIMED") == 1)
        assert not shop.runs(left)

    def test_a_replaced_child_leaves_its_parents_claims_alone(self, shop):
        tasks = [shop.send("mark") for _ in range(13)]
        assert len({task.get(TIMEOUT)["pid"] for task in tasks}) > 2
        shop.reach("COMPLETE", *tasks)
        assert {shop.job(task).claims for task in tasks} == {1}


def test_a_task_stays_revoked_after_a_rolling_deployment(cluster, tmp_path):
    with Shop(cluster, tmp_path) as shop:
        old = shop.worker(pool="solo", name="old@shop").ready()
        task = shop.send("mark", countdown=3600)
        # With a destination, the job is not cancelled.
        assert shop.app.control.revoke(task.id, destination=["old@shop"], reply=True, timeout=TIMEOUT)
        # A starting worker waits only a second for the others' answers.
        while "mingle: all alone" in (new := shop.worker(pool="solo", name="new@shop", mingle=True).ready()).log:
            new.kill()
            assert len(shop.processes) < 20
        old.popen.terminate()
        old.exits_cleanly()
        shop.board.change(shop.job(task), not_before="2020-01-01T00:00:00Z")
        new.wait_for_log(f"Discarding revoked task: mark[{task}]")


def test_tls_with_the_least_roles(tmp_path):
    with LocalCluster(secure=True) as cluster:
        producer, worker = cluster.add_token("producer", "post"), cluster.add_token("worker", "post,work,read")
        with Shop(cluster, tmp_path, {"broker_use_ssl": True}, tls_ca=cluster.tls_ca, token_file=producer) as shop:
            options = shop.settings["broker_transport_options"] | {"token_file": worker}
            process = shop.worker("-E", mingle=True, broker_transport_options=options).ready()
            shop.started(shop.send("second_try"), times=2)
            with make_app(shop.settings | {"broker_transport_options": options}) as operator:
                assert operator.control.ping(limit=1, timeout=TIMEOUT)
            process.popen.terminate()
            process.exits_cleanly()
            assert shop.board.count("COMPLETE") == 2


def test_an_entry_fires_once_with_two_beats_and_with_none(shop):
    entries = {"tick": {"task": "mark", "schedule": 1, "args": ["tick"]}}
    settings = {"beat_scheduler": "jobboard.celery:Scheduler", "beat_schedule": entries, "result_expires": None}
    shop.worker(pool="solo")
    beats = [shop.start("beat", "-l", "info", **settings) for _ in range(2)]
    for beat in beats:
        beat.wait_for_log("the cluster runs 1 of 1 entries")
    shop.started("tick", times=len(shop.runs("tick")) + 2)
    for beat in beats:
        beat.kill()
    shop.started("tick", times=len(shop.runs("tick")) + 2)
    (schedule,) = shop.board.schedules()
    shop.board.delete_schedule(schedule.schedule)
    # Each run is a job of the one schedule, whose uuid is the task's id.
    jobs = [shop.board.get(run["id"]) for run in shop.runs("tick")]
    assert len({(job.schedule, job.scheduled_for) for job in jobs}) == len(jobs)
    assert not any("Sending due task" in beat.log for beat in beats)


def test_chords_and_chains_pass_on_results_of_400_kb(cluster, tmp_path):
    with Shop(cluster, tmp_path, results_in(tmp_path / "results")) as shop:
        noise, measure = shop.app.tasks["noise"], shop.app.tasks["measure"]
        chord = celery.chord([noise.s(20_000) for _ in range(20)], measure.s(), app=shop.app).delay()
        chain = (noise.s(400_000) | measure.s()).delay()
        shop.worker(pool="solo")
        assert [each.get(TIMEOUT, interval=0.05) for each in (chord, chain)] == [400_000, 400_000]
