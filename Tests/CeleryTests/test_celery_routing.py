"""Exchanges, bindings, replies, and the roles that they need."""

from base64 import b64decode
from uuid import uuid4

import kombu
import pytest
from celery.app.task import Context
from jobboard import errors
from jobboard._nodes import wait_for
from jobboard.celery import Unroutable
from jobboard.testing import LocalCluster
from kombu import Exchange, Queue, binding
from kombu.common import Broadcast
from kombu.pidbox import Mailbox

NEWS = Exchange("news", "topic")


def bodies(broker, queue):
    return [b64decode(job.details["body"]).decode() for job in broker.jobs(queue)]


@pytest.mark.parametrize(("kind", "expected"), [("direct", [1, 0]), ("topic", [1, 0]), ("fanout", [1, 1])])
def test_a_producer_knows_the_bindings_of_other_connections(broker, kind, expected):
    for name in "aba":
        Queue(name, Exchange("shop", kind), name).declare(channel=broker.connect().channel())
    broker.publish("x", exchange="shop", routing_key="a")
    assert [len(broker.jobs(name)) for name in "ab"] == expected
    assert len(broker.jobs("kombu.bindings.shop")) == 2


def test_topic_patterns(broker):
    keys = ["", "a", "ab", "a.b", "a.b.c", "a.c", "b.c", "a..c", "a+"]
    expected = {
        "#": keys,
        "": [""],
        "*": ["a", "ab", "a+"],
        "a+": ["a+"],
        "a.*": ["a.b", "a.c"],
        "a.#": ["a", "a.b", "a.b.c", "a.c", "a..c"],
        "a.*.c": ["a.b.c", "a..c"],
        "#.b.#": ["a.b", "a.b.c", "b.c"],
        "#.#.*.c": ["a.b.c", "a.c", "b.c", "a..c"],
    }
    producer = broker.connect().Producer(exchange=NEWS)
    for number, pattern in enumerate(expected):
        Queue(str(number), NEWS, pattern).declare(channel=producer.channel)
    for key in keys:
        producer.publish(key, routing_key=key)
    assert {pattern: bodies(broker, str(number)) for number, pattern in enumerate(expected)} == expected


def test_a_queue_with_two_matching_bindings_gets_one_copy(broker):
    queue = Queue("both", bindings=[binding(NEWS, "a.*"), binding(NEWS, "*.b")])
    broker.publish("x", exchange=NEWS, routing_key="a.b", declare=[queue])
    assert bodies(broker, "both") == ["x"]


def test_unbind_and_rebind(broker):
    queue = Queue("sport", bindings=[binding(NEWS, "golf"), binding(NEWS, "polo")], channel=broker.connect())
    queue.declare()
    Queue("sport", channel=broker.connect()).unbind_from(NEWS, "golf")
    with pytest.raises(Unroutable):
        broker.publish("unbound", exchange=NEWS, routing_key="golf", mandatory=True)
    broker.publish("kept", exchange=NEWS, routing_key="polo")
    queue.bind_to(NEWS, "golf")
    broker.publish("rebound", exchange=NEWS, routing_key="golf")
    assert bodies(broker, "sport") == ["kept", "rebound"]


def test_deleting_a_queue_or_an_exchange_removes_its_bindings(broker):
    channel = broker.connect().channel()
    for name in "ab":
        Queue(name, NEWS, "#").declare(channel=channel)
    broker.publish("first", exchange=NEWS)
    Queue("a", channel=broker.connect()).delete()
    broker.publish("second", exchange=NEWS)
    NEWS(channel).delete()
    broker.publish("third", exchange=NEWS)
    assert (bodies(broker, "a"), bodies(broker, "b")) == ([], ["first", "second"])


def test_an_unroutable_task_is_not_dropped_silently(broker):
    app = broker.app(task_queues=[Queue("celery", NEWS, "sport.#")])
    with pytest.raises(Unroutable, match=r"the task add.*'news'.*'weather'"):
        app.send_task("add", routing_key="weather")
    Queue("late", NEWS, "weather").declare(channel=broker.connect().channel())
    app.send_task("add", routing_key="weather")
    assert (len(broker.jobs()), len(broker.jobs("late"))) == (0, 1)


def test_unsupported_exchanges_are_refused(broker):
    channel = broker.connect().channel()
    with pytest.raises(errors.InvalidArgument, match="direct, topic or fanout"):
        Exchange("odd", "headers", channel).declare()
    with pytest.raises(errors.InvalidArgument, match="another exchange"):
        NEWS(channel).bind_to("other")


def test_a_broadcast_reaches_each_listener_until_it_leaves(broker, caplog):
    app = broker.app(task_queues=[Broadcast("all")])
    inboxes = [broker.consume(Broadcast("all")) for _ in range(2)]
    app.send_task("flush", queue="all")
    for inbox in inboxes:
        assert [message.headers["task"] for message in inbox.wait(1)] == ["flush"]
        inbox.connection.release()
    wait_for(lambda: app.send_task("flush", queue="all") and "no queue is bound to the exchange 'all'" in caplog.text)
    assert broker.boards() <= {"kombu.signals", "kombu.bindings.all"}


def test_a_control_reply_that_precedes_its_consumer_is_kept(broker):
    asking, answering = (Mailbox("celery", type="fanout")(broker.connect()) for _ in range(2))
    answering._publish_reply({"ok": "pong"}, asking.reply_exchange.name, asking.oid, "ticket")
    assert asking._collect("ticket", limit=1, timeout=None) == [{"ok": "pong"}]


def test_commands_do_not_wait_for_the_prefetch_count(broker):
    broker.publish("running", "waiting")
    tasks = broker.consume(prefetch_count=1).wait(1)
    mailbox = Mailbox("celery", type="fanout")
    commands = broker.consume(mailbox.get_queue("me@host"), connection=tasks.connection, no_ack=True)
    mailbox(broker.connect()).cast(["me@host"], "ping")
    assert (commands.wait(1)[0].payload["method"], tasks.bodies) == ("ping", ["running"])


def test_unread_results_leave_neither_boards_nor_trash(broker):
    client, worker = (broker.app(result_backend="rpc://") for _ in range(2))
    read, unread = client.send_task("add"), client.send_task("add")
    for message, reply_to in zip(broker.consume().wait(2), [client.backend.oid, str(uuid4())], strict=True):
        request = Context(message.properties, reply_to=reply_to)
        worker.backend.store_result(message.headers["id"], 3, "SUCCESS", request=request)
    assert (read.get(), unread.state) == (3, "PENDING")
    assert broker.boards() == {"celery", "kombu.bindings.celery", "kombu.signals"}
    assert [job.expires_on is not None for job in broker.jobs("kombu.signals", state="UNCLAIMED")] == [True]
    assert broker.board("kombu.signals").status().settings.keep_trashed_for == 60
    client.backend.result_consumer.stop()


def test_an_operators_limit_on_the_trash_is_kept(broker):
    broker.board("kombu.signals").configure(keep_trashed_for=7)
    broker.publish("result", routing_key=str(uuid4()), correlation_id="1")
    assert broker.board("kombu.signals").status().settings.keep_trashed_for == 7


@pytest.mark.parametrize("queues", [(), ("celery",)])
def test_a_plain_producer_needs_only_the_role_post(secure_broker, grant, queues):
    app = secure_broker.app(options=grant("post", *queues))
    app.send_task("add", countdown=1)
    assert len(secure_broker.jobs()) == 1


def test_a_missing_role_is_an_error_and_loses_nothing(secure_broker, grant):
    app = secure_broker.app(options=grant("post"), task_queues=[Queue("celery"), Queue("sport", NEWS, "#")])
    with pytest.raises(errors.Forbidden, match="read"):
        app.send_task("add", queue="sport")
    app.send_task("add")
    with pytest.raises(errors.Forbidden, match="work"):
        secure_broker.consume(connection=app.connection()).wait(1)


def test_a_worker_needs_no_admin_and_says_what_an_admin_should_do(secure_broker, grant, caplog):
    connection, mailbox = secure_broker.connect(**grant("post,work,read")), Mailbox("celery", type="fanout")
    inbox = secure_broker.consume(Queue("celery", NEWS, "#"), mailbox.get_queue("me@host"), connection=connection)
    assert f"jobboard board set --board {secure_broker.prefix}kombu.signals --keep-trashed-for" in caplog.text
    connection.Producer().publish("task", exchange=NEWS)
    mailbox(connection).cast(["me@host"], "ping")
    inbox.wait(2)
    secure_broker.publish("waiting", routing_key="other")
    with pytest.raises(errors.Forbidden, match="admin"):
        inbox.channel.queue_purge("other")


def test_a_lasting_queue_with_a_uuid_in_its_name_has_its_own_board(broker):
    queue = kombu.Queue(f"tenant.{uuid4()}", expires=86_400, message_ttl=3600)
    broker.app().send_task("add", queue=queue, countdown=600)
    (job,) = broker.jobs(queue.name)
    assert job.not_before is not None and job.expires_on is None


def test_the_key_prefix_of_redis_keeps_apps_apart_and_a_typo_is_refused(broker):
    connection = broker.connect(prefix=None, global_keyprefix=f"{broker.prefix}shop:")
    connection.Producer().publish("x", routing_key="celery")
    assert broker.boards() == {"shop.celery"}
    with pytest.raises(errors.InvalidArgument, match="no transport option 'prefx'; write 'prefix'"):
        broker.connect(prefx="a").ensure_connection()


@pytest.mark.long
def test_connecting_needs_a_quorum():
    with LocalCluster(3) as cluster:
        for node in (1, 2):
            cluster.kill(node)
        with pytest.raises(kombu.exceptions.OperationalError):
            kombu.Connection(cluster.urls[2].replace("http", "jobboard"), connect_timeout=1).ensure_connection(max_retries=0)
