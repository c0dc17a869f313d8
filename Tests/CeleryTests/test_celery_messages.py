"""Connecting, and what becomes of a message on its way to a job and back."""

import base64
import os
import zlib
from base64 import b64encode
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from uuid import uuid4

import kombu.transport
import pytest
from celery.app.task import Context
from jobboard import errors
from jobboard._nodes import wait_for
from kombu.exceptions import EncodeError, OperationalError
from PythonTests.support import HOUR, Proxy, refusing_url

LATER = datetime(2999, 1, 1, tzinfo=timezone.utc)
ODD_NAMES = ["a@b", "a_b", "a/b", "..", " ", "*", "é\n\0", "x" * 300, "x" * 301, "kombu.signals", "kombu.bindings.a"]


def nothing(*_, **__):
    pass


@pytest.mark.parametrize("url", ["{down},{up}", "{down};jobboard://{up}/", "{up}//", ""])
def test_kombu_does_not_choke_on_the_url(broker, url):
    with refusing_url() as down:
        url = "jobboard://" + url.format(up=broker.address, down=down.removeprefix("http://"))
        app = broker.app(broker_url=url)
        app.send_task("add")
        assert app.connection().as_uri().startswith(url.partition(";")[0])
    assert len(broker.jobs()) == 1


def test_the_transport_setting_needs_no_import(broker, monkeypatch):
    monkeypatch.delitem(kombu.transport.TRANSPORT_ALIASES, "jobboard")
    monkeypatch.setattr(kombu.transport, "_transport_cache", {})
    broker.app(broker_transport="jobboard.celery:Transport").send_task("add")
    assert len(broker.jobs()) == 1


@pytest.mark.parametrize(
    ("url", "options", "problem"),
    [
        ("jobboard://{}/0", {}, "no database number"),
        ("jobboard://{0},redis://{0}", {}, "must start with jobboard://"),
        ("jobboard://me:secret@{}", {}, "URL"),
        ("jobboard://{}", {"ttl": 0}, "ttl"),
        ("jobboard://{}", {"timeout": "soon"}, "timeout"),
        ("jobboard://{}", {"prefix": "a:"}, "prefix"),
        ("jobboard://{}", {"prefix": 1}, "prefix"),
        ("jobboard://{}", {"priority_order": "sqs"}, "priority_order"),
        ("jobboard://{}", {"token_file": "missing"}, "missing"),
    ],
)
def test_bad_settings_are_named_and_not_retried(broker, url, options, problem):
    connection = broker.connect(url.format(broker.address), **options)
    with pytest.raises(errors.InvalidArgument, match=problem) as raised:
        connection.ensure_connection()
    assert "secret" not in f"{raised.value} {connection.as_uri()} {connection!r}"


def test_an_unreachable_cluster_raises_kombus_error(broker):
    with refusing_url() as down:
        url = down.replace("http", "jobboard")
        app = broker.app(broker_url=url, options={"timeout": 0.05, "max_retries": 0}, task_publish_retry=False)
        with pytest.raises(OperationalError, match=down.removeprefix("http://")):
            app.send_task("add")


@pytest.mark.parametrize("key", ["tls_ca", "ca_certs", "ssl_ca_certs"])
def test_each_way_to_name_the_authority(secure_broker, secure_node, monkeypatch, key):
    monkeypatch.setenv("JOBBOARD_TLS_CA", "")
    given = {key: secure_node.tls_ca}
    secure_broker.app(**{"options" if key == "tls_ca" else "broker_use_ssl": given}).send_task("add")
    assert len(secure_broker.jobs()) == 1


def test_broker_use_ssl_never_falls_back_to_plain_text(broker):
    with pytest.raises((OperationalError, errors.JobboardError), match="https://"):
        broker.connect(ssl=True, timeout=0.1).ensure_connection(max_retries=0)


def test_a_publish_that_kombu_repeats_after_a_lost_answer_posts_one_job(broker):
    with Proxy(broker.client.urls[0]) as proxy:
        producer = broker.connect(proxy.url.replace("http", "jobboard"), timeout=0.2).Producer()
        failures = []
        proxy.drops = lambda method, *_: method == "POST" and not failures
        policy = {"errback": lambda error, _: failures.append(error), "interval_start": 0, "interval_step": 0}
        producer.publish("once", routing_key="celery", expiration=HOUR, retry=True, retry_policy=policy)
        assert proxy.dropped and failures and len(broker.jobs()) == 1
        producer.publish("once", routing_key="celery")
    assert len(broker.jobs()) == 2


def test_a_paused_or_full_board_refuses_tasks_loudly(broker):
    app, board = broker.app(), broker.board()
    board.pause(posts=True, claims=False)
    with pytest.raises(OperationalError, match=r"the task add.*paused"):
        app.send_task("add")
    board.resume()
    board.configure(max_jobs=1)
    app.send_task("add")
    with pytest.raises(OperationalError, match="the task add"):
        app.send_task("add")
    assert len(broker.jobs()) == 1


def test_size_is_not_wasted_on_base64(broker):
    broker.app().send_task("add", [text := os.urandom(120_000).hex()])
    assert text in broker.jobs()[0].details["body"]


def test_a_large_task_is_compressed_or_refused_by_name(broker):
    app = broker.app()
    app.send_task("add", [text := "é" * 500_000])
    assert broker.get().payload[0] == [text]
    # Compression would make this one too large.
    app.send_task("add", [noise := base64.b85encode(os.urandom(800_000)).decode()])
    assert broker.get().payload[0] == [noise]
    with pytest.raises(errors.TooLarge, match=r"the task add has .* the limit is 1048576"):
        app.send_task("add", [os.urandom(1_000_000).hex()])


@pytest.mark.parametrize("options", [{"serializer": "pickle"}, {"compression": "gzip"}])
def test_binary_bodies(broker, options):
    broker.app().send_task("add", [b"\xff\0", "é"], eta=LATER, expires=0, **options)
    assert list(wait_for(broker.get).payload[0]) == [b"\xff\0", "é"]


def test_odd_headers_arrive_unchanged(broker):
    app, odd = broker.app(), [LATER, uuid4(), Decimal("1.10"), b"\xff", "\ud800", "\0", float("inf"), 10**40]
    for value in odd:
        app.send_task("add", headers={"odd": value})
    assert [message.headers["odd"] for message in broker.consume().wait(len(odd))] == odd


def test_what_cannot_be_encoded_is_refused(broker):
    with pytest.raises(EncodeError, match="the task add"):
        broker.app().send_task("add", headers={"odd": object()})
    with pytest.raises(EncodeError, match="text or bytes"):
        broker.publish({}, content_type="application/json")


def test_odd_queue_and_task_names_stay_apart(broker):
    app = broker.app()
    for name in ODD_NAMES:
        app.send_task(name, queue=name)
    channel = broker.connect().channel()
    for name in reversed(ODD_NAMES):
        assert channel.basic_get(name).headers["task"] == name
    assert "kombu.signals" not in broker.boards()


def test_a_reused_or_odd_task_id_loses_no_task(broker):
    app, ids = broker.app(), [same := str(uuid4()), same, "not a tag", "x" * 100]
    for task_id in ids:
        app.send_task("add", task_id=task_id)
    assert [job.tags for job in broker.jobs()] == [(f"id:{same}",), (f"id:{same}",), (), ()]
    assert [message.headers["id"] for message in broker.consume().wait(4)] == ids


@pytest.mark.parametrize("protocol", [1, 2])
def test_an_expiring_task_is_left_for_a_worker_to_revoke(broker, protocol):
    app, sooner = broker.app(task_protocol=protocol), LATER - timedelta(days=1)
    app.send_task("at eta", eta=LATER)
    app.send_task("at expiry", eta=LATER, expires=sooner)
    app.send_task("expired", expires=0)
    times = {job.name: (job.not_before, job.expires_on) for job in broker.jobs()}
    assert times == {"at eta": (LATER, None), "at expiry": (sooner, None), "expired": (None, None)}
    message = broker.get()
    assert (message.payload if protocol == 1 else message.headers)["task"] == "expired"


def test_an_eta_without_a_zone_is_left_to_the_worker(broker):
    broker.publish([], headers={"task": "add", "id": "1", "eta": "2999-01-01T00:00:00"})
    assert broker.get().headers["eta"] == "2999-01-01T00:00:00"


def test_a_plain_message_expires(broker):
    broker.publish("stale", expiration=0)
    wait_for(lambda: broker.jobs(state="TRASHED"))


@pytest.mark.parametrize(("order", "expected"), [("amqp", [99, 9, 5, 2, None, 0]), ("redis", [None, 0, 2, 5, 99, 9])])
def test_priorities_are_not_upside_down(broker, order, expected):
    app = broker.app(options={"priority_order": order})
    for priority in (99, None, 5, 9, 0, 2):
        app.send_task("add", [priority], priority=priority)
    assert [body[0][0] for body in broker.consume().wait(6).bodies] == expected
    with pytest.raises(errors.InvalidArgument, match="priority must be"):
        app.send_task("add", priority="high")


def test_a_bare_job_is_a_call_of_the_task_of_its_name(broker):
    job = broker.board().post("add", {"args": [1], "kwargs": {"b": 2}, "headers": {"shadow": "sum"}, "expires": 5})
    broker.board().post("plain")
    full, plain = broker.consume().wait(2)
    assert (full.payload[:2], plain.payload[:2]) == ([[1], {"b": 2}], [[], {}])
    expires, fence = (job.created_on + timedelta(seconds=5)).isoformat(), broker.board().get(job).fence
    expected = {"task": "add", "id": job.uuid, "shadow": "sum", "expires": expires, "jobboard_fence": fence}
    assert full.headers.items() >= expected.items()


def test_bad_jobs_go_to_the_trash_with_a_reason_and_block_nothing(broker):
    envelope = {"body": "", "content-type": "text/plain", "content-encoding": "utf-8", "headers": {}}
    envelope["properties"] = {"delivery_info": {}}
    bad = [[1], "text", {"arg": [1]}, {"args": 1}, {"kwargs": []}, {"headers": 1}, {"expires": "soon"}, {"expires": 1e300}]
    bad += [{"headers": each} for each in ({"task": []}, {"id": {}}, {"timelimit": 60}, {"timelimit": ["1m", None]})]
    bad += [{"content-type": 1}, {"kombu_zlib": "AAAA"}, {"kombu_zlib": b64encode(zlib.compress(b"[]")).decode()}]
    bad += [envelope | {key: 1} for key in ("body", "content-type", "content-encoding", "headers", "properties")]
    for details in bad:
        broker.board().post("bad", details)
    broker.board().post("good")
    assert broker.consume(prefetch_count=1).wait(1)[0].headers.get("task") == "good"
    wait_for(lambda: broker.board().count("TRASHED") == len(bad))
    assert all("Celery" in job.last_failure for job in broker.jobs(state="TRASHED"))


def test_each_way_to_name_a_group(broker):
    def by_customer(name, args, *_, **__):
        return {"jobboard_group": args[0]} if name == "computed" else None

    app = broker.app(task_routes=[{"routed": {"jobboard_group": "route"}}, by_customer])
    declared = app.task(nothing, name="declared", jobboard_group="decorator", shared=False)
    declared.delay()
    declared.apply_async(jobboard_group="option")
    app.send_task("add", headers={"jobboard_group": "header"})
    app.send_task("routed")
    app.send_task("computed", [42])
    app.send_task("add")
    assert [job.group for job in broker.jobs()] == ["decorator", "option", "header", "route", "42", None]
    for group, problem in ((nothing, "task_routes"), ("\n", "group")):
        with pytest.raises(errors.InvalidArgument, match=problem):
            app.send_task("add", jobboard_group=group)


def test_a_retry_keeps_its_group(broker):
    task = broker.app().task(nothing, name="add", shared=False)
    task.apply_async(jobboard_group="acme")
    message = broker.get()
    task.signature_from_request(Context(message.headers, args=(), kwargs={}, delivery_info=message.delivery_info)).apply_async()
    assert [job.group for job in broker.jobs()] == ["acme", "acme"]
