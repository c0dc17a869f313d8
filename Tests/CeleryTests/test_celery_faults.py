"""Real workers on three nodes, while workers, claims and nodes fail."""

import json
import signal
from contextlib import suppress
from importlib.util import find_spec
from urllib.request import ProxyHandler, build_opener

import pytest
from celery_processes import IS_OLD, Shop
from jobboard._nodes import TIMEOUT, free_port, wait_for
from jobboard.testing import LocalCluster

pytestmark = pytest.mark.long
TTL = 4
RECONNECTING = "Connection to broker lost"


@pytest.fixture(scope="module")
def cluster():
    with LocalCluster(3) as cluster:
        yield cluster


def kill_all(cluster):
    for node in list(cluster.processes):
        cluster.kill(node)


class TestAShortTtl:
    @pytest.fixture(scope="class")
    @staticmethod
    def shop(cluster, tmp_path_factory):
        with Shop(cluster, tmp_path_factory.mktemp("shop"), ttl=TTL) as shop:
            yield shop

    def test_tasks_that_are_delayed_running_or_prefetched_beyond_it_run_once(self, shop):
        worker = shop.live_worker()
        running = shop.started(shop.send("hold"))
        tasks = [running, *shop.prefetch(worker, 1), shop.send("mark", countdown=TTL + 1)]
        shop.reach("CLAIMED", tasks[-1])
        shop.let_go(running)
        assert shop.counts(*tasks) == [1, 1, 1]
        assert [shop.job(task).claims for task in tasks] == [1, 1, 1]

    def test_a_frozen_worker_drops_what_it_has_prefetched(self, shop):
        worker = shop.live_worker()
        running = shop.started(shop.send("hold"))
        prefetched = shop.prefetch(worker, 3)
        worker.popen.send_signal(signal.SIGSTOP)
        # The child is free for the next task when its parent wakes.
        shop.let_go(running)
        shop.reach("UNCLAIMED", *prefetched)
        worker.popen.send_signal(signal.SIGCONT)
        assert shop.counts(running, *prefetched) == [2, 1, 1, 1]

    @pytest.mark.skipif(IS_OLD, reason="this Celery forgets the task")
    def test_a_running_task_keeps_its_claim_when_a_prefetched_one_is_taken_away(self, shop):
        worker = shop.live_worker()
        running = shop.active(shop.send("hold"))
        cancelled, released, other = shop.prefetch(worker, 3)
        shop.board.cancel(shop.job(cancelled))
        worker.wait_for_log(f"[{other}] received", times=2)
        shop.board.release(shop.job(released), "a test")
        worker.wait_for_log(f"[{other}] received", times=3)
        shop.let_go(running)
        assert shop.counts(running, released, other) == [1, 1, 1]
        assert shop.job(running).claims == 1 and not shop.runs(cancelled)

    def test_a_killed_workers_tasks_return(self, shop):
        worker = shop.live_worker()
        running = shop.started(shop.send("hold"))
        prefetched = shop.prefetch(worker, 2)
        worker.kill()
        shop.let_go(running)
        shop.live_worker()
        assert shop.counts(running, *prefetched) == [2, 1, 1]
        first, second = shop.runs(running)
        assert first["fence"] < second["fence"]

    def test_after_a_longer_outage_only_the_running_task_runs_again(self, cluster, shop):
        worker = shop.live_worker()
        running = shop.started(shop.send("hold"))
        prefetched = shop.prefetch(worker, 2)
        losses = worker.log.count("claims lost: 3")
        kill_all(cluster)
        worker.wait_for_log("claims lost: 3", times=losses + 1)
        shop.let_go(running)
        cluster.start()
        assert shop.counts(running, *prefetched) == [2, 1, 1]
        assert shop.app.control.ping(limit=1, timeout=TIMEOUT)


@pytest.mark.skipif(not IS_OLD, reason="this Celery forgets no task")
def test_a_task_that_celery_forgets_in_a_reconnection_runs_again(cluster, tmp_path):
    with Shop(cluster, tmp_path, ttl=4) as shop:
        worker = shop.worker().ready()
        running = shop.started(shop.send("hold"))
        shop.board.cancel(shop.job(*shop.prefetch(worker, 1)))
        worker.wait_for_log(RECONNECTING)
        shop.let_go(running)
        assert shop.counts(running) == [2]


@pytest.mark.skipif(IS_OLD, reason="this Celery forgets the task")
def test_a_task_from_before_a_reconnection_is_acknowledged_in_a_warm_shutdown(cluster, tmp_path):
    # No heartbeat comes in time to tell the worker of the release.
    with Shop(cluster, tmp_path, ttl=86_400) as shop:
        worker = shop.worker(concurrency=2).ready()
        first, second = (shop.active(shop.send("hold")) for _ in range(2))
        third = shop.send("hold")
        worker.wait_for_log(f"[{third}] received")
        shop.board.release(shop.job(third), "a test")
        worker.wait_for_log(RECONNECTING).wait_for_log(f"[{third}] received", times=2)
        shop.let_go(second)
        shop.active(third)
        worker.popen.terminate()
        worker.wait_for_log("Warm shutdown")
        shop.let_go(first)
        # Celery holds back its acknowledgement until the last task has ended, which is a few seconds later.
        shop.send("mark", queue="clock", countdown=3)
        wait_for(lambda: shop.board.using(board=f"{shop.prefix}clock").status().ready)
        shop.let_go(third)
        worker.exits_cleanly()
        assert [(shop.job(task).state, len(shop.runs(task))) for task in (first, second, third)] == [("COMPLETE", 1)] * 3


class TestALongTtl:
    @pytest.fixture(scope="class")
    @staticmethod
    def shop(cluster, tmp_path_factory):
        with Shop(cluster, tmp_path_factory.mktemp("shop"), ttl=TIMEOUT, timeout=TIMEOUT) as shop:
            options = shop.settings["broker_transport_options"] | {"timeout": 1}
            # Celery's loop would wait out an outage in sending a heartbeat event.
            shop.worker("-E", "--without-heartbeat", broker_transport_options=options).ready()
            yield shop

    @pytest.mark.skipif(find_spec("flower") is None, reason="Flower is not installed")
    def test_flower_shows_workers_and_tasks(self, shop, monkeypatch):
        def get(path):
            with suppress(OSError), build_opener(ProxyHandler({})).open(f"http://127.0.0.1:{port}/{path}") as answer:
                return json.load(answer)
            return {}

        def shows_a_task():
            shop.started(shop.send("mark"))
            return [task for task in get("api/tasks").values() if (task["name"], task["state"]) == ("mark", "SUCCESS")]

        monkeypatch.setenv("FLOWER_UNAUTHENTICATED_API", "true")
        flower = shop.start("flower", "--address=127.0.0.1", f"--port={(port := free_port())}")
        wait_for(lambda: "stats" in get("api/workers?refresh=1").get("one@shop", {}), "Flower's workers")
        assert wait_for(shows_a_task)[0]["worker"] == "one@shop"
        flower.kill()
        assert "Traceback" not in flower.log

    def test_a_killed_leader_loses_and_repeats_nothing(self, cluster, shop):
        running = shop.started(shop.send("hold"))
        tasks = [running, *(shop.send("mark") for _ in range(10))]
        shop.let_go(running)
        cluster.kill_leader()
        tasks += [shop.send("mark") for _ in range(10)]
        assert shop.counts(*tasks) == [1] * 21

    def test_a_shorter_outage_repeats_nothing(self, cluster, shop):
        cluster.start()
        worker, running = shop.processes[0], shop.started(shop.send("hold"))
        prefetched = shop.prefetch(worker, 2)
        failures = worker.log.count("can't acknowledge messages yet")
        kill_all(cluster)
        shop.let_go(running)
        worker.wait_for_log("can't acknowledge messages yet", times=failures + 1)
        cluster.start()
        assert shop.counts(running, *prefetched) == [1, 1, 1]


@pytest.mark.skipif(find_spec("gevent") is None, reason="gevent is not installed")
def test_a_green_worker_takes_commands_after_an_outage_that_its_claims_survive(tmp_path):
    with LocalCluster() as cluster, Shop(cluster, tmp_path, ttl=TIMEOUT, timeout=TIMEOUT) as shop:
        options = shop.settings["broker_transport_options"] | {"timeout": 1}
        worker = shop.worker(pool="gevent", broker_transport_options=options).ready()
        running = shop.started(shop.send("hold"))
        wait_for(lambda: shop.app.control.ping(limit=1))
        kill_all(cluster)
        # Twice for each of its queues, so that none is about to fail for the first time.
        worker.wait_for_log("can't claim jobs", times=6)
        cluster.start()
        wait_for(lambda: shop.app.control.ping(limit=1), "an answer to a ping")
        shop.let_go(running)
        assert shop.counts(running) == [1]
