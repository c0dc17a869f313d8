"""`revoke` and delayed tasks."""

import celery
import kombu
import pytest
from celery.exceptions import TaskRevokedError
from celery.result import GroupResult
from celery_processes import Shop
from jobboard._nodes import TIMEOUT, wait_for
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


def test_a_worker_of_an_earlier_release_gets_an_expired_copy_once(broker):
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
    (tmp_path / "results").mkdir()
    with LocalCluster() as cluster, Shop(cluster, tmp_path, {"result_backend": f"file://{tmp_path}/results"}) as shop:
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
