"""Groups with a rate, on real workers with the default prefetch."""

import threading
import time
from importlib.util import find_spec
from itertools import pairwise
from types import SimpleNamespace

import pytest
from celery_processes import IS_OLD, Shop
from jobboard import Rate
from jobboard._nodes import wait_for
from jobboard.celery import _celery, _intake
from jobboard.celery._rates import Rates
from jobboard.testing import LocalCluster

pytestmark = pytest.mark.long
INTERVAL = 0.25


@pytest.fixture(scope="module")
def cluster():
    with LocalCluster() as cluster:
        yield cluster


@pytest.fixture
def shop(cluster, tmp_path):
    with Shop(cluster, tmp_path) as shop:
        shop.board.set_group("api:*", rates=Rate(1, per=INTERVAL), order="fifo")
        yield shop


def block(shop, slots, **options):
    return [shop.started(shop.send("hold", **options)) for _ in range(slots)]


def events(shop, task):
    return [each.event for each in shop.board.history(shop.job(task)).events]


def let_the_rate_pass(shop, tasks):
    """A worker that prefetched them would have them all afterwards."""
    wait_for(lambda: "CLAIMED" in events(shop, tasks[0]), "the first claim")
    time.sleep(INTERVAL * len(tasks))


@pytest.mark.parametrize(
    ("pools", "slots", "settings", "options"),
    [
        (["prefork"], 2, {}, {}),
        (["prefork"], 2, {"task_acks_late": True}, {"countdown": 0.01}),
        (["threads", "gevent"], 1, {}, {}),
        (["solo"], 1, {}, {}),
    ],
    ids=["prefork", "late-and-delayed", "two-workers", "solo"],
)
def test_tasks_that_fall_due_behind_busy_slots_start_at_their_rate(shop, pools, slots, settings, options):
    if "gevent" in pools and find_spec("gevent") is None:
        pytest.skip("gevent is not installed")
    gates = []
    # Each has a queue of its own for its gates, which another would prefetch.
    for pool in pools:
        shop.worker("-Q", f"celery,{pool}", pool=pool, concurrency=slots, name=f"{pool}@shop", **settings)
        gates += block(shop, slots, queue=pool)
    tasks = [shop.send("mark", jobboard_group="api:7", **options) for _ in range(5)]
    let_the_rate_pass(shop, tasks)
    opened = time.time()
    shop.let_go(*gates)
    runs = [shop.runs(shop.started(task))[0] for task in tasks]

    # A slow machine only makes them later.
    for earlier, start in enumerate(sorted(run["time"] for run in runs)):
        assert start - opened >= (earlier - 1) * INTERVAL
    shop.reach("COMPLETE", *tasks)
    assert {(job.claims, job.failures, job.lost_claims) for job in map(shop.job, tasks)} == {(1, 0, 0)}
    if len(pools) == 1:
        assert all(first["fence"] < second["fence"] for first, second in pairwise(runs))


def test_a_busy_worker_gives_a_task_back_once_and_then_lets_it_take_turns_with_a_backlog(shop):
    shop.worker().ready()
    gates = block(shop, 1)
    task = shop.send("mark", jobboard_group="api:7")
    wait_for(lambda: "ABANDONED" in events(shop, task), "its return")
    backlog = [shop.send("slow") for _ in range(8)]
    let_the_rate_pass(shop, [task])
    assert events(shop, task).count("CLAIMED") == 1
    shop.let_go(*gates)
    assert shop.runs(shop.started(task))[0]["time"] < shop.runs(shop.started(backlog[3]))[0]["time"]


def test_short_tasks_are_still_prefetched_after_a_task_has_gone_back(monkeypatch):
    worker = SimpleNamespace(now=0, started=5000)
    monkeypatch.setattr(_intake, "time", SimpleNamespace(monotonic=lambda: worker.now))
    monkeypatch.setattr(_celery, "started_tasks", lambda: worker.started)
    monkeypatch.setattr(_celery, "slots", lambda _: 4)
    monkeypatch.setattr(_celery, "taken_slots", lambda: 4)
    link = SimpleNamespace(lock=threading.RLock(), settings=SimpleNamespace(client=None))
    intake, rooms = _intake.Intake(link), []
    intake._rest = 1
    for per_second in (0, 410, 20, 0):
        worker.now, worker.started = worker.now + 1, worker.started + per_second
        rooms.append(intake._room_under_rates())
    assert rooms == [0, 10, 0, 0]


@pytest.mark.parametrize("pool", ["gevent", "eventlet", "threads", "prefork"])
def test_tasks_with_a_rate_start_beside_a_long_task_and_fill_the_pool(shop, pool):
    if pool in ("gevent", "eventlet"):
        pytest.importorskip(pool)
    shop.worker(pool=pool, concurrency=3).ready()
    block(shop, 1)
    tasks = [*block(shop, 2, jobboard_group="api:7"), shop.send("mark", jobboard_group="api:7")]
    # If a slow machine has made it return an earlier one, the full worker doesn't even claim the last.
    wait_for(lambda: any("ABANDONED" in events(shop, task) for task in tasks), "a return from the full pool")
    assert not shop.runs(tasks[-1])


@pytest.mark.parametrize(("pool", "limits"), [("prefork", "2,0"), ("gevent", "2,1")])
def test_an_autoscaler_grows_for_tasks_with_a_rate(shop, pool, limits):
    if pool == "gevent" and (IS_OLD or find_spec("gevent") is None):
        pytest.skip("before Celery 5.7, a green pool that grows doesn't start any task that is waiting for it")
    shop.worker("--autoscale", limits, pool=pool).ready()
    block(shop, 2, jobboard_group="api:7")


def test_tasks_without_a_rate_are_prefetched(shop):
    shop.board.set_group("api:free", running=5, order="ready")
    worker = shop.worker().ready()
    block(shop, 1, jobboard_group="api:7")
    for group in ("api:free", "other", None):
        worker.wait_for_log(f"[{shop.send('mark', jobboard_group=group)}] received")


def test_a_shared_rate_holds_besides_a_group_s_own_policy(shop):
    shop.board.set_group("mail:7", running=5)
    shop.board.set_group("mail:*", rates=Rate(1, per=1), together=True)
    assert Rates(shop.board).apply_to(SimpleNamespace(board=f"{shop.prefix}celery", group="mail:7"))


def test_a_group_follows_its_closest_policy(shop):
    shop.board.set_group("api:free:*", running=5, order="ready")
    shop.board.set_group("api:free:7", rates=Rate(1, per=1))
    rates = Rates(shop.board)
    expected = {"api:1": True, "api:free:1": False, "api:free:7": True, "api:free:77": False, "other": False, None: False}
    assert {each: rates.apply_to(SimpleNamespace(board=f"{shop.prefix}celery", group=each)) for each in expected} == expected
