"""Celery's command line and Flower without an app, other brokers, and what an import costs."""

import json
import os
import pickle
import subprocess
import sys
from contextlib import suppress
from urllib.request import ProxyHandler, build_opener

import kombu
import pytest
from celery_processes import Process, Shop
from celery_worker_app import make_app
from jobboard._nodes import TIMEOUT, free_port, wait_for
from jobboard.testing import LocalCluster

OURS = "jobboard.celery:Transport"


def python(*arguments, **variables):
    done = subprocess.run([sys.executable, *arguments], env=os.environ | variables, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_the_import_loads_only_the_client():
    """Airflow allows a publish one second, and the first includes this import."""
    code = "import sys, kombu.messaging; old = set(sys.modules); import jobboard.celery; print(*sys.modules.keys() - old)"
    loaded = python("-c", code).split()
    ours = [f"jobboard.{name}" for name in ("_worker", "_app", "_task", "_async", "_http.async", "_convert", "testing")]
    others = ["asyncio", "aiohttp", "celery", "click", "django", "flower", "multiprocessing", "opentelemetry", "pydantic"]
    assert "jobboard._client" in loaded
    assert [name for name in loaded if name.startswith((*ours, *others))] == []


def test_the_packages_other_names_are_loaded_on_demand():
    python("-c", "import jobboard; assert set(jobboard.__all__) <= set(dir(jobboard)); from jobboard import *; Worker, App")


@pytest.mark.parametrize("url", ["memory://", "memory://;memory://"])
def test_another_brokers_url_is_enough_to_go_back(broker, url):
    app = broker.app(broker_url=url, broker_transport=OURS)
    result = app.send_task("add", queue=broker.prefix)
    with app.connection_for_read() as connection:
        assert connection.default_channel.basic_get(broker.prefix, no_ack=True).headers["id"] == result.id
    assert not broker.boards()


@pytest.mark.parametrize("use", [lambda it: it, kombu.Connection.clone, lambda it: pickle.loads(pickle.dumps(it))])
@pytest.mark.parametrize("url", ["amqp://me:secret@127.0.0.1:1/shop", "redis://:secret@127.0.0.1:1/2"])
def test_another_brokers_url_means_what_it_means_without_the_setting(url, use):
    if url.startswith("redis"):
        pytest.importorskip("redis")
    ours, plain = use(kombu.Connection(url, transport=OURS)), use(kombu.Connection(url))
    assert (ours.as_uri(), ours.info(), type(ours.transport)) == (plain.as_uri(), plain.info(), type(plain.transport))


@pytest.mark.long
class TestWithoutAnApp:
    @pytest.fixture(scope="class")
    def shop(self, tmp_path_factory):
        with LocalCluster() as cluster, Shop(cluster, tmp_path_factory.mktemp("shop"), prefix="") as shop:
            shop.board = shop.board.using(board="celery")
            shop.worker(pool="threads", worker_prefetch_multiplier=1).ready()
            yield shop

    def test_inspect(self, shop):
        command = ["inspect", "ping", "-d", "one@shop", "-t", str(TIMEOUT)]
        assert "pong" in python("-m", "celery", "-b", shop.settings["broker_url"], *command)

    @pytest.mark.proof
    def test_migrate_and_going_back_to_redis(self, shop):
        pytest.importorskip("redis")
        from outside_suites import redis_server

        with redis_server() as (_, port):
            theirs, ours = f"redis://127.0.0.1:{port}/1", shop.settings["broker_url"]
            with make_app(shop.settings | {"broker_url": theirs}) as old:
                now, later = (old.send_task("mark", [key], queue="moved", countdown=wait) for key, wait in [(1, None), (2, 3600)])
            python("-m", "celery", "migrate", theirs, ours, "--queues", "moved", "--ack-messages", "--timeout", "2")
            jobs = shop.board.using(board="moved").jobs()
            assert {job.tags[0]: bool(job.not_before) for job in jobs} == {f"id:{now}": False, f"id:{later}": True}
            python("-m", "celery", "migrate", ours, theirs, "--queues", "moved", "--ack-messages", "--timeout", "2")
            assert shop.board.using(board="moved").count() == 1
            worker = shop.worker("-Q", "moved", pool="solo", name="back@shop", broker_url=theirs)
            worker.wait_for_log(f"mark[{now}] received").kill()
            assert "Connected to redis://" in worker.log

    def test_flower_shows_queue_lengths_and_revokes(self, shop):
        pytest.importorskip("flower")

        def ask(path, data=None):
            with suppress(OSError), build_opener(ProxyHandler({})).open(f"http://127.0.0.1:{port}/{path}", data) as answer:
                return answer.read().decode()

        port, task = free_port(), shop.send("mark", countdown=3600)
        held = shop.started(shop.send("hold"))
        for _ in range(3):
            shop.send("mark")
        arguments = ["-b", shop.settings["broker_url"], "flower", "--address=127.0.0.1", f"--port={port}"]
        shop.processes.append(Process(shop.folder, arguments, None, FLOWER_UNAUTHENTICATED_API="1"))
        wait_for(lambda: "active_queues" in (ask("api/workers?refresh=1") or ""), "Flower knows the worker")
        assert {"name": "celery", "messages": 3} in json.loads(ask("api/queues/length"))["active_queues"]
        assert '<tr id="celery">' in ask("broker")
        assert ask(f"api/task/revoke/{task.id}", b"")
        assert shop.jobs(task)[0].state == "TRASHED"
        shop.let_go(held)
