"""`revoke` and delayed tasks."""

import celery
import kombu
import pytest
from celery.exceptions import TaskRevokedError
from celery.result import GroupResult
from celery_processes import Shop
from celery_worker_app import results_in
from jobboard import NewJob
from jobboard._core import calls
from jobboard._core.forking import PerProcess
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.celery import _delayed, _revoking
from jobboard.testing import LocalCluster

HOUR = 3600


def delayed(broker, queue="celery"):
    return [job for job in broker.jobs(queue) if job.not_before]


@pytest.mark.parametrize(
    "revoke",
    [
        lambda app, results: [each.revoke() for each in results],
        lambda app, results: app.control.revoke([each.id for each in results]),
        lambda app, results: app.control.terminate([each.id for each in results]),
        lambda app, results: app.control.broadcast("terminate", {"signal": "TERM", "task_id": [each.id for each in results]}),
        lambda app, results: GroupResult("all", results, app=app).revoke(),
    ],
)
def test_each_way_to_revoke_cancels_delayed_tasks(broker, revoke):
    app = broker.app()
    kept = app.send_task("add", countdown=HOUR)
    options = [{}, {"queue": "other"}, {"task_id": "not a tag"}, {"compression": "zlib"}]
    revoke(app, [app.send_task("add", countdown=HOUR, **each) for each in options])
    assert [job.tags for job in delayed(broker) + delayed(broker, "other")] == [(f"id:{kept.id}",)]
    assert len(broker.jobs(state="TRASHED") + broker.jobs("other", state="TRASHED")) == 4


@pytest.mark.parametrize("settings", [{"task_serializer": "pickle"}, {"task_protocol": 1}])
def test_other_formats(broker, settings):
    app = broker.app(**settings)
    app.send_task("add", countdown=HOUR).revoke()
    assert not delayed(broker)


def test_a_task_is_cancelled_in_each_queue_of_its_exchange(broker):
    queues = [kombu.Queue(name, kombu.Exchange("news", "topic"), "#") for name in ("one", "two")]
    app = broker.app(task_queues=queues, task_default_queue="one")
    queues[1].declare(channel=broker.connect().default_channel)
    app.send_task("add", countdown=HOUR, routing_key="today").revoke()
    assert [(len(delayed(broker, each.name)), len(broker.jobs(each.name))) for each in queues] == [(0, 1), (0, 1)]


def test_a_consumer_that_is_no_worker_gets_an_expired_copy_once(broker):
    result = broker.app().send_task("add", [1], countdown=HOUR)
    result.revoke()
    result.revoke()
    assert len(broker.jobs()) == 1
    message = broker.get()
    assert (message.headers["id"], message.headers["expires"][:4], message.payload[0]) == (result.id, "1970", [1])


def test_other_jobs_are_left_alone(broker):
    app, neighbour = broker.app(), broker.app(options={"prefix": f"{broker.prefix}next."})
    neighbour.send_task("add", task_id="7", countdown=HOUR)
    broker.board("native").post("add", "no message", tags=["id:7"], delay=HOUR)
    app.send_task("add", task_id="7")
    app.send_task("add", task_id="7", countdown=HOUR, queue="zebra")
    app.control.revoke("7", destination=["one@shop"])
    assert delayed(broker, "zebra")
    app.control.revoke("7")
    assert not delayed(broker, "zebra")
    assert [broker.board(queue).count("TRASHED") for queue in ("next.celery", "native", "celery")] == [0, 0, 0]


@pytest.mark.parametrize("queues", [(), ("celery", "kombu.signals", "kombu.bindings.celery", "kombu.bindings.celery.pidbox")])
@pytest.mark.parametrize("may_cancel", [True, False])
def test_a_token_that_cannot_cancel_warns(secure_broker, grant, caplog, queues, may_cancel):
    app = secure_broker.app(options=grant("post,read,cancel" if may_cancel else "post,read", *queues))
    app.send_task("add").revoke()
    assert "can't cancel" not in caplog.text
    app.send_task("add", countdown=HOUR).revoke()
    assert (not delayed(secure_broker), "can't cancel" not in caplog.text) == (may_cancel, may_cancel)


@pytest.mark.long
def test_a_worker_that_never_heard_the_command_reports_the_task_as_revoked(tmp_path):
    with LocalCluster() as cluster, Shop(cluster, tmp_path, results_in(tmp_path / "results")) as shop:
        mark = shop.app.tasks["mark"]
        whole = celery.chord([mark.si("part").set(countdown=HOUR), mark.si("other")], mark.si("body"), app=shop.app)()
        task = shop.send("mark", countdown=HOUR)
        shop.app.control.revoke([task.id, whole.parent.results[0].id])
        shop.worker(pool="solo")
        with pytest.raises(TaskRevokedError, match="revoked"):
            task.get(TIMEOUT, interval=0.05)
        wait_for(whole.failed, "the chord's end")

        retried = shop.send("later")
        wait_for(lambda: any(job.not_before for job in shop.jobs(retried)), "the retry")
        shop.start("control", "revoke", retried.id).popen.wait(TIMEOUT)
        wait_for(lambda: not shop.board.count(), "an empty board")
        assert [len(shop.runs(each)) for each in (task, "part", "body", retried)] == [0, 0, 0, 1]


@pytest.fixture
def listings(monkeypatch):
    """The answers to the requests that list jobs."""
    answers, send = [], calls.send

    def watched(cluster, request, **options):
        answer = yield from send(cluster, request, **options)
        if request.method == "GET" and request.path.endswith("/jobs") and "kombu." not in request.path:
            answers.append(answer["jobs"])
        return answer

    monkeypatch.setattr(calls, "send", watched)
    monkeypatch.setattr(_revoking, "_delayed_tasks", PerProcess(_delayed.DelayedTasks))
    monkeypatch.setattr(_delayed, "_LOOP_GAP", HOUR)
    monkeypatch.setattr(_delayed, "_INDEX_LIFETIME", HOUR)
    return answers


def add_backlog(broker, count):
    for first in range(0, count, 1000):
        broker.board().post_many([NewJob("add", tags=[f"id:other-{first + index}"], delay=HOUR) for index in range(1000)])


@pytest.mark.parametrize(("ids", "backlog"), [(20, 3000), pytest.param(500, 20_000, marks=pytest.mark.long)])
def test_many_ids_take_one_pass_over_the_delayed_tasks(broker, listings, ids, backlog):
    app = broker.app()
    add_backlog(broker, backlog)
    app.control.revoke([app.send_task("add", countdown=HOUR).id for _ in range(ids)])
    assert broker.board().count("TRASHED") == ids
    assert sum(map(len, listings)) == backlog + ids and len(listings) <= backlog // 500


def test_a_loop_of_revokes_reads_the_backlog_once_and_still_finds_new_tasks(broker, listings):
    app = broker.app()
    add_backlog(broker, 5000)
    earlier = [app.send_task("add", countdown=HOUR) for _ in range(20)]
    earlier[0].revoke()
    # A single one is not worth a download.
    assert sum(map(len, listings)) == 1
    for result in earlier[1:10]:
        result.revoke()
    listings.clear()
    for result in earlier[10:]:
        result.revoke()
        app.send_task("add", countdown=HOUR).revoke()
    assert len(listings) == 20 and sum(map(len, listings)) < 1000
    behind = app.send_task("add", countdown=HOUR)
    add_backlog(broker, 2000)
    app.control.revoke([behind.id, earlier[-1].id])
    assert broker.board().count("TRASHED") == 31


def test_a_few_ids_are_not_worth_downloading_large_messages(broker, listings, monkeypatch):
    monkeypatch.setattr(_delayed, "_PAGE", 15)
    app = broker.app()
    broker.board().post_many([NewJob("add", "x" * 50_000) for _ in range(60)])
    app.control.revoke([app.send_task("add", countdown=HOUR).id for _ in range(12)])
    assert (broker.board().count("TRASHED"), sum(map(len, listings))) == (12, 15 + 12)
