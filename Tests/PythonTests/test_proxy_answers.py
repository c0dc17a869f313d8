"""What calls make of the answers that a proxy gives in place of a node."""

import socket
import threading
from contextlib import suppress

import jobboard
import pytest
from jobboard import errors
from jobboard._nodes import TIMEOUT, wait_for
from support import working

LARGE = "x" * 5000
#: As the gateways of some clouds answer.
AS_JSON = b'{"error":{"code":%d,"message":"refused"}}'


def limit_bodies(proxy, status=413, answer=b"<html>"):
    proxy.refuses = lambda body: (status, answer) if LARGE.encode() in body else None


def calls(client, job):
    return {
        "post": lambda: client.post("large", LARGE),
        "keyed post": lambda: client.post("large", LARGE, key="k"),
        "idempotent post": lambda: client.post_many([jobboard.NewJob("large", LARGE)], idempotency_key=job.uuid),
        "consume": lambda: client.consume(job, LARGE),
    }


@pytest.fixture
def claimed(direct):
    return direct.claim(direct.post("small"), lease="1h")


@pytest.mark.parametrize("answer", [b"<html>", b"", AS_JSON % 413])
def test_413_is_too_large_and_has_had_no_effect(client, proxy, claimed, direct, answer, no_copies):
    limit_bodies(proxy, answer=answer)
    for call in calls(client, claimed).values():
        with pytest.raises(errors.TooLarge, match="too large for the proxy") as raised:
            call()
        assert (raised.value.code, raised.value.outcome) == ("too_large", "not_applied")
    assert [(job.name, job.state) for job in direct.jobs()] == [("small", "CLAIMED")]


@pytest.mark.parametrize("status", [407, 413])
@pytest.mark.parametrize("name", ["post", "keyed post", "idempotent post", "consume"])
def test_a_refusal_after_a_lost_answer_leaves_the_outcome_unknown(client, proxy, claimed, direct, name, status):
    def drops(_, __, body, ___):
        if is_lost := LARGE.encode() in body and not proxy.dropped:
            limit_bodies(proxy, status)
        return is_lost

    proxy.drops = drops
    with pytest.raises(errors.JobboardError) as raised:
        calls(client, claimed)[name]()
    assert (raised.value.outcome, isinstance(raised.value, errors.TooLarge)) == ("unknown", status == 413)
    assert direct.count() == (0 if name == "consume" else 2)


def test_a_signal_whose_answer_is_lost_is_not_sent_again_on_its_own_route(client, proxy, claimed, direct):
    def drops(*_):
        proxy.answers = lambda _, path: (413, b"") if path == "/v1/exchange" else None
        return not proxy.dropped

    proxy.drops = drops
    with pytest.raises(errors.JobboardError) as raised:
        client.signal(claimed, "go")
    assert raised.value.outcome == "unknown" and len(direct.get(claimed).signals) == 1


def test_one_large_ending_does_not_fail_the_others(client, proxy, claimed, direct):
    small, large = jobboard.Consume(claimed, 1), jobboard.Consume(direct.claim(direct.post("large"), lease="1h"), LARGE)
    limit_bodies(proxy)
    assert {ending: type(error) for ending, error in client.finish([small, large]).items()} == {large: errors.TooLarge}
    assert direct.get(claimed).result == 1


@pytest.mark.parametrize("what", ["result", "step", "checkpoint", "child"])
def test_a_job_that_the_proxy_refuses_finishes_once_the_limit_is_lifted(proxy, direct, monkeypatch, what):
    monkeypatch.setattr(jobboard.App, "_redirect", None)
    app, runs = jobboard.App(direct.board, urls=proxy.url, timeout=TIMEOUT), []
    echo = app.task(name="echo")(lambda text: text)

    @app.task(name="report", backoff=0, reject_on=ValueError)
    def report():
        run = jobboard.current()
        runs.append(run)
        if len(runs) == 1:
            limit_bodies(proxy)
        else:
            proxy.refuses = lambda _: None
        if what == "step":
            return run.step("large", lambda: LARGE)
        if what == "child":
            return run.call("large", echo.job(LARGE))
        if what == "checkpoint":
            run.save_checkpoint(LARGE)
        return LARGE

    handle = report.post()
    # The heartbeats would abandon a claim whose ending was refused, but the end of the session is sooner.
    with working(app):
        wait_for(lambda: any(LARGE.encode() in body for *_, body in list(proxy.requests)))
    with working(app):
        job = direct.wait(handle.uuid, TIMEOUT)
    assert (job.state, job.result) == ("COMPLETE", LARGE) and len(runs) > 1


def test_a_running_worker_outlasts_a_proxy_that_refuses_its_claims(proxy, direct, monkeypatch):
    monkeypatch.setattr(jobboard.App, "_redirect", None)
    app = jobboard.App(direct.board, urls=proxy.url, timeout=TIMEOUT)
    task, refused = app.task(name="report")(lambda: 1), threading.Event()

    def answers(_, path):
        if path.partition("?")[0].endswith("/claim"):
            proxy.answers = lambda *_: None
            refused.set()
        return (413, b"") if refused.is_set() or path == "/v1/exchange" else None

    with working(app):
        direct.wait(direct.post("report"), TIMEOUT)
        proxy.answers = answers
        assert refused.wait(TIMEOUT)
        assert task.post().result(TIMEOUT) == 1


def test_413_is_read_although_the_proxy_closes_during_the_upload(connect, no_copies):
    def serve():
        with suppress(OSError):
            while True:
                with listener.accept()[0] as connection:
                    connection.recv(4096)
                    connection.sendall(b"HTTP/1.1 413 Large\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        client = connect(f"http://127.0.0.1:{listener.getsockname()[1]}", timeout=TIMEOUT)
        with pytest.raises(errors.TooLarge):
            client.post_many([jobboard.NewJob("large", "x" * 1_000_000)] * 4)
        listener.shutdown(socket.SHUT_RDWR)


@pytest.mark.parametrize("status", [408, 429, 502, 503, 504])
def test_a_passing_failure_is_retried_also_if_it_is_json(client, proxy, status):
    answers = iter([(status, AS_JSON % status), (status, b"<html>")])
    proxy.answers = lambda *_: next(answers, None)
    assert client.post("small").name == "small"
