import dataclasses
import math
import pickle
import select
import socket
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import datetime
from importlib.metadata import version
from itertools import islice
from types import SimpleNamespace
from uuid import UUID

import jobboard
import pytest
from jobboard import Abandon, Consume, NewJob, errors
from jobboard._core import calls, ledger, sessions, values
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR, refusing_url


def public(kind):
    return {name for name in dir(kind) if not name.startswith("_")}


def test_both_clients_have_the_same_methods():
    assert public(jobboard.Client) == public(jobboard.AsyncClient)
    assert public(jobboard.Session) == public(jobboard.AsyncSession)


def test_the_package_has_the_version_of_the_server_and_a_class_for_each_of_its_errors(direct):
    def read(path):
        with urllib.request.urlopen(direct.urls[0] + path) as reply:
            return jobboard._core.values.decode(reply.read())

    assert read("/v1/version")["version"] == jobboard.__version__ == version("jobboard") == version("taskflow-jobboard")
    problem = read("/openapi.json")["components"]["schemas"]["Problem"]
    assert set(problem["properties"]["error"]["properties"]["code"]["enum"]) == set(errors.JobboardError._classes)


@pytest.mark.parametrize(
    ("text", "urls"),
    [
        ("a", ["http://a:7301"]),
        (" a:1, https://b/board/ ,", ["http://a:1", "https://b/board"]),
        (["[::1]:7", "HTTP://c:8/"], ["http://[::1]:7", "http://c:8"]),
    ],
)
def test_urls_as_people_write_them(text, urls):
    assert list(jobboard.Client(text).urls) == urls


@pytest.mark.parametrize("text", ["", "redis://a", "a:port", "a b", "http://", "http://user:secret@a", "http://a?x=1"])
def test_bad_urls(text):
    with pytest.raises(errors.InvalidArgument) as raised:
        jobboard.Client(text)
    assert "secret" not in str(raised.value)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"details": {1, 2}}, "details can't be encoded as JSON"),
        ({"details": math.nan}, "details can't be encoded as JSON"),
        ({"details": "\ud800"}, "surrogates not allowed"),
        ({"details": "x" * 1_100_000}, "at most 1048576 bytes"),
        ({"delay": -1}, "delay must be a number of seconds"),
        ({"delay": "5M"}, "delay: '5M' is not a duration: M could mean months"),
        ({"not_before": datetime(2040, 1, 1)}, "with a time zone"),
        ({"not_before": "2040-01-01T09:00"}, "not_before.*time zone"),
        ({"uuid": "../x"}, "is not a UUID"),
        ({"priority": "urgent"}, "VERY_HIGH"),
        ({"book": "x"}, "must be a jobboard.Book"),
        ({"tags": 5}, "a list of strings"),
        ({"name": ""}, "name"),
    ],
)
def test_a_bad_post_is_a_value_error(client, arguments, message):
    with pytest.raises(ValueError, match=message) as raised:
        client.post(**{"name": "x", **arguments})
    assert raised.value.outcome == "not_applied" and client.count() == 0


def test_a_refusal_has_its_class_and_details_and_can_be_pickled(client):
    claim = client.claim(client.post("x"), who="first")
    with pytest.raises(errors.Unclaimable) as raised:
        client.claim(claim, who="second")
    copy = pickle.loads(pickle.dumps(raised.value))
    assert (copy.code, copy.details["owner"], copy.details["fence"]) == ("unclaimable", "first", claim.fence)
    with pytest.raises(errors.InvalidArgument, match="board"):
        client.using(board="a/../b").count()


def test_an_unreachable_cluster_names_each_node(connect, monkeypatch):
    # The pause after the first round uses up the timeout.
    monkeypatch.setattr(calls, "backoff", lambda _: 30)
    with refusing_url() as first, refusing_url() as second, pytest.raises(errors.Unavailable) as raised:
        connect([first, second], timeout=30).post("x")
    assert str(raised.value) == f"no node answered within 30 s ({first}: connection refused; {second}: connection refused)"
    assert raised.value.outcome == "not_applied"


def test_dead_and_silent_nodes_are_passed_over_once(connect, proxy, job_board):
    with refusing_url() as dead, socket.create_server(("127.0.0.1", 0)) as silent:
        client = connect([dead, f"127.0.0.1:{silent.getsockname()[1]}", proxy.url], job_board.name, timeout=TIMEOUT)
        client.post("x")
        silent.accept()[0].close()
        silent.setblocking(False)

        def skips_the_silent_node():
            with suppress(BlockingIOError):
                while True:
                    silent.accept()[0].close()
            assert client.count() == 1
            return not select.select([silent], [], [], 0)[0]

        # A call that is slow on this machine sends a copy there.
        assert any(skips_the_silent_node() for _ in range(20))


def test_another_kind_of_server_is_recognised(client, proxy):
    proxy.answers = lambda *_: (200, b"<html>")
    with pytest.raises(errors.JobboardError, match="without a jobboard answer"):
        client.count()


@pytest.mark.long
def test_lists_and_watches_cross_pages_and_finish_splits_its_requests(client):
    posted = [job.uuid for job in client.post_many(NewJob("x", number) for number in range(2100))]
    assert [job.uuid for job in client.jobs("name=x", state=iter(["unclaimed"]))] == posted
    assert [event.uuid for event in islice(client.watch(0, kinds="posted"), 2100)] == posted
    jobs = [job for who in "aab" for job in client.claim_next(1024, who=who, lease=HOUR)]
    assert client.finish(Consume(job, "x" * 3000) for job in jobs) == {}
    assert client.status().complete == 2100


def test_one_invalid_ending_does_not_stop_the_others(client):
    client.post_many([NewJob("x")] * 2)
    with client.session() as session:
        good, bad = session.claim_next(2)
        failed = client.finish([Consume(good), Consume(bad, post=[NewJob("")])])
        assert [(ending.claim, error.code) for ending, error in failed.items()] == [(bad, "invalid_argument")]
        assert client.get(good).state == "COMPLETE" and session.holds(bad)


def test_any_text_is_accepted_as_a_failure(client):
    job = client.post("x")
    assert client.finish([Abandon(client.claim(job), failure="\udc80\0" + "é" * 20_000 + "the end")]) == {}
    failure = client.get(job).last_failure
    assert failure.startswith("\\udc80") and failure.endswith("the end")


def test_answers_are_frozen_and_may_hold_anything(direct):
    body = b'{"name":"x","details":%s}' % (b"9" * 5000)
    url = f"{direct.urls[0]}/v1/boards/{direct.board}/jobs"
    urllib.request.urlopen(urllib.request.Request(url, body, {"Content-Type": "application/json"})).close()
    (job,) = direct.jobs()
    assert str(job.details) == "9" * 5000
    with pytest.raises(dataclasses.FrozenInstanceError):
        job.name = "y"
    assert vars(jobboard.Book.from_json({"uuid": "u", "name": "n", "new": 1})) == vars(jobboard.Book("u", "n"))


def test_closing_a_session_ends_its_waiting_claim(client, direct):
    session = client.session()
    with ThreadPoolExecutor(1) as thread:
        waiting = thread.submit(session.claim_next, wait=None)
        wait_for(lambda: direct.explain_claim().waiting_claims)
        session.close()
        assert isinstance(waiting.exception(TIMEOUT), errors.SessionExpired)


def test_a_heartbeat_is_due_a_quarter_of_the_ttl_after_the_last_answered_one(monkeypatch):
    monkeypatch.setattr(sessions, "time", SimpleNamespace(monotonic=lambda: 1010))
    state = sessions.SessionState(jobboard.Client("a")._cluster, "w", 100, None)
    state.adopt(ledger.Ledger("token", expires=1000 + 100))
    assert next(sessions.keep(state)) == calls.Pause(15)


def test_a_released_claim_is_reported_and_a_finished_one_is_not(client, direct, heartbeats):
    lost = []
    direct.post_many([NewJob("x")] * 2)
    with client.session(ttl=HOUR, on_lost=lost.append) as session:
        finished, released = session.claim_next(2)
        client.consume(finished)
        direct.release(released, "stuck")
        heartbeats.set()
        assert wait_for(lambda: lost) == [released] and not session.holds(released)


def test_unanswered_heartbeats_end_the_claims_and_a_new_session_is_opened(client, proxy, direct, heartbeats, monkeypatch):
    lost, clock = [], SimpleNamespace(monotonic=time.monotonic)
    for module in (calls, ledger, sessions):
        monkeypatch.setattr(module, "time", clock)
    job = direct.post("x")
    with client.session(ttl=HOUR, on_lost=lost.append) as session:
        session.register("worker", "w", board=client.board)
        (claim,) = session.claim_next()
        # The node still hears them, so only the client's own clock can tell.
        proxy.drops = lambda method, path, *_: method == "PUT" and "/sessions/" in path
        heartbeats.set()
        wait_for(lambda: proxy.dropped)
        assert session.holds(claim)
        clock.monotonic = lambda: time.monotonic() + HOUR
        assert wait_for(lambda: lost) == [claim]
        proxy.drops = lambda *_: False
        wait_for(lambda: [entity for entity in direct.entities() if entity.session != claim.session])
        (again,) = session.claim_next(wait=TIMEOUT)
        assert again.uuid == job.uuid and again.fence > claim.fence


def test_a_new_uuid_is_a_random_one_in_its_usual_spelling():
    texts = {values.new_uuid() for _ in range(100)}
    assert len(texts) == 100 and all(str(uuid := UUID(text)) == text and uuid.version == 4 for text in texts)


def test_options_that_python_takes_for_equal_keep_their_own_json():
    for limit, text in (1, b"1"), (True, b"true"), (1.0, b"1.0"), (1, b"1"):
        job = NewJob("x", [limit], max_failures=limit)
        assert job.encode("id") == b'{"uuid":"id","name":"x","max_failures":%s,"details":[%s]}' % (text, text)
