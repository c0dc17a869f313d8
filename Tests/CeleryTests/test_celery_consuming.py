"""Deliveries and acknowledgements, through kombu's consumers."""

import os

import jobboard
import pytest
from jobboard._nodes import wait_for
from kombu import Queue
from PythonTests.support import HOUR, Proxy


def reach(broker, *states):
    wait_for(lambda: [job.state for job in broker.jobs(state=list(set(states)))] == list(states), states)


def test_rejecting_publishes_no_copy(broker):
    broker.publish("x")
    inbox, [job] = broker.consume(), broker.jobs()
    inbox.wait(1)[0].requeue()
    inbox.wait(2)[1].reject()
    reach(broker, "TRASHED")
    assert [message.delivery_info["redelivered"] for message in inbox] == [False, True]
    assert (broker.board().get(job).claims, broker.jobs()) == (2, [])


def test_closing_sends_the_acknowledgements_and_restores_no_copy(broker):
    broker.publish("done", "unfinished")
    jobs, inbox = broker.jobs(), broker.consume().wait(2)
    inbox[0].ack()
    inbox.connection.release()
    assert [broker.board().get(job).state for job in jobs] == ["COMPLETE", "UNCLAIMED"]
    assert broker.jobs() == [broker.board().get(jobs[1])]


def test_messages_without_acknowledgement_do_not_come_back(broker):
    broker.publish("got", "consumed")
    assert broker.get(no_ack=True).payload == "got"
    assert broker.consume(no_ack=True).wait(1).bodies == ["consumed"]
    wait_for(lambda: broker.board().status().complete == 2)


def test_acknowledging_several_and_recovering_the_rest(broker):
    broker.publish("a", "b", "c")
    inbox = broker.consume().wait(3)
    inbox[1].ack(multiple=True)
    inbox.consumer.recover(requeue=True)
    assert inbox.wait(4).bodies == ["a", "b", "c", "c"]
    wait_for(lambda: broker.board().status().complete == 2)


def test_a_cancelled_consumer_strands_no_job_and_can_still_acknowledge(broker):
    board, inbox = broker.board(), broker.consume()
    broker.publish("delivered")
    inbox.wait(1)
    broker.publish("undelivered")
    wait_for(lambda: board.status().claimed == 2 and board.explain_claim().waiting_claims)
    inbox.consumer.cancel()
    broker.publish("late")
    assert sorted(broker.consume().wait(2).bodies) == ["late", "undelivered"]
    inbox[0].ack()
    wait_for(lambda: board.status().complete == 1)


def test_a_forked_child_does_not_end_its_parents_claims(broker):
    broker.publish("x")
    inbox = broker.consume().wait(1)
    if not (child := os.fork()):
        try:
            inbox.consumer.cancel()
            link = inbox.channel.connection
            inbox.connection.release()
            os._exit(link.claims.is_closed)
        finally:
            os._exit(1)
    assert os.waitpid(child, 0)[1] == 0
    assert [(job.state, job.claims) for job in broker.jobs()] == [("CLAIMED", 1)]


def test_an_acknowledgement_outlasts_the_clients_timeout(broker, caplog, heartbeats):
    broker.publish("x")
    with Proxy(broker.client.urls[0]) as proxy:
        connection = broker.connect(proxy.url.replace("http", "jobboard"), timeout=0.2, ttl=HOUR)
        message = Queue("celery", channel=connection).get()
        proxy.answers = lambda _, path: (503, b"") if path == "/v1/exchange" else None
        message.ack()
        wait_for(lambda: "can't acknowledge messages yet" in caplog.text)
        heartbeats.set()
        wait_for(lambda: sum(method == "PUT" for method, *_ in proxy.requests) > 2)
        assert broker.jobs()[0].state == "CLAIMED"
        proxy.answers = lambda *_: None
        wait_for(lambda: broker.board().status().complete)
        connection.release()


def test_the_prefetch_count_leaves_the_rest_to_others(broker):
    broker.publish(*"abcd")
    inbox = broker.consume(prefetch_count=2).wait(2)
    assert broker.get().payload == "c"
    inbox[0].ack()
    assert inbox.wait(3).bodies == ["a", "b", "d"]


def test_queues_beyond_the_16_of_one_claim_are_served(broker):
    names, producer = [f"q{number}" for number in range(35)], broker.connect().Producer()
    inbox = broker.consume(*names)
    for name in names:
        producer.publish(name, routing_key=name)
    assert sorted(inbox.wait(35).bodies) == sorted(names)


def test_a_consumer_holds_more_than_the_1000_claims_of_one_session(broker):
    broker.board().post_many([jobboard.NewJob("add")] * 1050)
    broker.consume().wait(1050)[-1].ack(multiple=True)
    wait_for(lambda: broker.board().status().complete == 1050)


def test_a_group_limit_holds_back_only_its_group(broker):
    app = broker.app()
    broker.board().set_group("acme", running=1)
    for name, group in (("first", "acme"), ("second", "acme"), ("other", None)):
        app.send_task(name, jobboard_group=group)
    inbox = broker.consume().wait(2)
    assert [job.name for job in broker.jobs(state="UNCLAIMED")] == ["second"]
    next(message for message in inbox if message.headers["task"] == "first").ack()
    assert inbox.wait(3)[2].headers["task"] == "second"


def test_a_consumer_waits_out_a_pause(broker):
    broker.board().pause()
    broker.publish("x")
    inbox = broker.consume()
    assert broker.get() is None
    wait_for(lambda: inbox.drain() or broker.board().explain_claim().waiting_claims)
    broker.board().resume()
    assert inbox.wait(1).bodies == ["x"]


@pytest.mark.parametrize("waiting", [0, 2])
def test_purge_takes_waiting_and_delayed_tasks_but_not_running_ones(broker, waiting):
    app = broker.app()
    app.send_task("running")
    app.send_task("elsewhere", queue="other")
    broker.get()
    for countdown in (None, HOUR)[:waiting]:
        app.send_task("waiting", countdown=countdown)
    assert broker.app().control.purge() == waiting
    assert [job.name for job in broker.jobs() + broker.jobs("other")] == ["running", "elsewhere"]


def test_a_queues_size_counts_its_ready_messages(broker):
    queue = Queue("celery", channel=broker.connect())
    assert (queue.queue_declare().message_count, queue.purge()) == (0, 0)
    broker.publish("claimed", "ready")
    broker.app().send_task("delayed", countdown=HOUR)
    queue.get()
    assert queue.queue_declare(passive=True).message_count == 1
