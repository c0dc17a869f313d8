"""Both clients, through a proxy that drops answers: no job is doubled, and none stays claimed."""

import json
import random
import re
import threading
import urllib.request
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone

import pytest
from jobboard import Abandon, Book, Consume, NewJob, NewStep, Suspend, Trash, errors
from jobboard._core import calls
from jobboard._nodes import TIMEOUT, wait_for
from support import HOUR


def events(client):
    """Reads every page, since one looks only at a part of what earlier tests have left on the node."""
    found, start = [], None
    page = client.events(0)
    while page.cursor != start:
        found += [event.event for event in page.events]
        page = client.events(start := page.cursor)
    return found


@pytest.fixture(params=[False, True], ids=["exchanges", "own routes"])
def has_own_routes(request, proxy, client):
    if request.param:
        proxy.lack_exchanges()
        client.claim_next()
    return request.param


def test_every_route_has_a_method_and_acts_once(has_own_routes, client, proxy, direct, heartbeats):
    proxy.drop_every_first_answer()
    book = Book("0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21", "b")
    job = client.post("one", {"é": [1]}, priority="very-high", tags="a", book=book, expires_after=timedelta(hours=1))
    assert (job.details, job.priority, job.tags, job.book, job.duplicate) == ({"é": [1]}, "VERY_HIGH", ("a",), book, False)
    assert client.get(job.uuid.upper()) == client.get(job.uuid, any_board=True) == job
    assert client.explain(job).verdict == client.explain(job.uuid, any_board=True).verdict == "ready"
    assert client.explain_claim().job.uuid == job.uuid
    assert client.change(job, priority="low").priority == "LOW"
    claim = client.claim(job, who="w", lease=HOUR)
    assert client.owner(job) == "w" and HOUR * 5 / 6 < client.expires_in(job) <= HOUR
    client.abandon(claim, failure="no", delay=0)
    (claim,) = client.claim_next(wait=TIMEOUT)
    client.release(job, "stuck")
    with pytest.raises(errors.NotClaimed):
        client.consume(claim)
    client.trash(job.uuid)
    client.restore(job)
    client.trash(client.claim(job), "bad")
    assert client.preview_bulk("restore", "name=one").matched == 1
    operation = client.start_bulk("restore", "name=one")
    wait_for(lambda: client.bulk(operation.id).state == "DONE")
    assert [each.id for each in client.bulk_operations()] == [client.cancel_bulk(operation.id).id]
    (follow_up,) = client.consume(client.claim(job), {"ok": True}, post=[NewJob("two", delay=HOUR)]).follow_ups
    assert client.wait(job).result == {"ok": True}
    assert client.history(job).events == client.history(job.uuid, any_board=True).events
    wait_for(lambda: [each.uuid for each in client.all_stored(f"board={client.board}")] == [job.uuid])
    client.purge(job)
    assert [each.uuid for each in client.jobs()] == [follow_up] and client.count() == 1
    assert client.pause(reason="why").pauses[0].reason == "why" and client.resume().paused is None
    assert client.configure(first_backoff=2).settings.first_backoff == 2 and client.status().unclaimed == 1
    assert client.board in [board.board for board in client.boards()]
    with client.session("s", ttl=HOUR) as session:
        session.register("worker", "a/b c", {"cores": 2}, board=client.board)
        assert [entity.name for entity in client.entities()] == ["a/b c"]
        assert "s" in [each.who for each in client.sessions()]
        assert session.claim_next(boards={"a": 2, "b": 1}) == [] and session.finish([], 1).jobs == []
        heartbeats.set()
        wait_for(lambda: any(method == "PUT" and "/sessions/" in path for method, path, *_ in proxy.requests))
    assert next(client.watch(0, any_board=True, job=job.uuid)).event == "POSTED"
    assert events(direct) == events(client)
    assert Counter(events(direct)) == {
        **dict.fromkeys(["FAILED", "ABANDONED", "CONSUMED", "PURGED", "BULK_STARTED", "BULK_DONE", "PAUSED", "RESUMED"], 1),
        **dict.fromkeys(["POSTED", "CHANGED", "TRASHED", "RESTORED"], 2),
        "CLAIMED": 4,
    }
    client.extend(client.claim(client.change(follow_up, not_before=datetime.now(timezone.utc) - timedelta(1))), checkpoint=[1])
    assert client.get(follow_up).checkpoint == client.stored(follow_up).checkpoint == [1]
    last = client.post("last", after=follow_up)
    assert [each.uuid for each in (*client.parents(last), *client.dependants(follow_up))] == [follow_up, last.uuid]
    assert client.cancel(last).last_failure == "cancelled" and events(direct).count("TRASHED") == 3
    assert client.set_group("g", running=1) == client.group_policies() and client.delete_group("g") == []
    assert client.pause_group("g").limited_by == "group_paused" and client.resume_group("g").limited_by is None
    yearly = client.set_schedule("s", NewJob("three"), cron="@yearly")
    assert list(client.schedules()) == [yearly] and client.schedule_times(1, cron="@yearly").times == (yearly.next,)
    assert client.pause_schedule("s").paused and not client.resume_schedule("s").paused
    client.trash(run := client.run_schedule("s"))
    assert client.restore(run, with_dependants=True).state == "UNCLAIMED" and client.schedule("s").runs == 1
    client.delete_schedule("s")
    flow = client.claim(client.post("flow", key="flow"))
    client.record(flow, [NewStep("a", 1), NewStep.child("b", NewJob("child"))])
    assert client.finish([Suspend(flow, "c", [NewStep.wait("c")])]) == {}
    client.signal(flow, "c", 2), client.signal_by_key("flow", "c", 3)
    assert [each.value for each in (*client.steps(flow), *client.get(flow).signals)] == [1, None, 2, 3]
    assert client.restore(client.cancel(flow), afresh=True).state == "UNCLAIMED"
    chat = client.claim(client.post_with_signal(NewJob("chat", key="chat"), "say", 1))
    client.emit(chat, "tokens", ["a", "b"], first=0)
    assert [entry.value for entry in client.output(chat, "tokens").entries] == ["a", "b"]
    with pytest.raises(TimeoutError):
        client.ask(chat, "say", 2, idempotency_key=chat.uuid, timeout=0)
    assert client.answer(chat.uuid).state == "pending" and [each.value for each in client.get(chat).signals] == [1, 2]
    client.close()

    with urllib.request.urlopen(f"{direct.urls[0]}/openapi.json") as reply:
        paths = json.load(reply)["paths"]
    used = {f"{method} {path.partition('?')[0]}" for method, path, *_ in proxy.requests}
    about_jobs = re.compile(r"/v1/(?!cluster|metrics|version|whoami|login|logout)")
    routes = [f"{method.upper()} {path}" for path, methods in paths.items() if about_jobs.match(path) for method in methods]
    assert len(routes) > 35
    unused = [route for route in routes if not any(re.fullmatch(re.sub(r"{\w+}", "[^/]+", route), call) for call in used)]
    # Only a worker continues jobs and winds up runs, and only a board with many policies is asked for them.
    others = "/exchange/sessions|/continue|/wind-up|/groups/policies"
    others += "" if has_own_routes else r"|/(jobs|claim|extend|consume|abandon|finish|record|signal)$"
    assert [route for route in unused if not re.search(others, route)] == []


def test_a_post_is_not_doubled_if_its_job_finishes_before_the_retry(has_own_routes, client, proxy, direct):
    def work_and_drop(*_):
        proxy.drops = lambda *_: False
        direct.consume(direct.claim_next()[0])
        return True

    for options in ({}, {"key": "k"}, *({"key": "k", "on_conflict": each} for each in ("refuse", "replace", "extend_delay"))):
        proxy.drops = work_and_drop
        assert not client.post("x", {"n": 1}, delay=0, **options).duplicate
        assert direct.count() == 0
    for on_conflict in ("same", "replace", "extend_delay"):
        direct.post("x", key="held")
        proxy.drops = work_and_drop
        assert client.post("x", key="held", on_conflict=on_conflict, delay=0).duplicate and direct.count() == 0


def test_only_the_keys_that_the_library_makes_up_are_marked_as_automatic(has_own_routes, client, proxy):
    job = client.post("x", key="k", on_conflict="replace")
    client.abandon(client.claim(job))
    client.cancel(job)
    client.restore(job)
    client.post_many([NewJob("x")], idempotency_key=client.board)
    *made_up, given = [headers["Idempotency-Key"] for _, _, headers, _ in proxy.requests if "Idempotency-Key" in headers]
    assert given == client.board and len(made_up) >= 3 and all(key.startswith("auto-") for key in made_up)


def test_without_exchanges_the_common_calls_use_no_idempotency_key(client, proxy):
    proxy.lack_exchanges()
    client.post_many([NewJob("x"), NewJob("x"), NewJob("x", key="k", on_conflict="refuse")])
    with client.session() as session:
        first, second, third = session.claim_next(3)
        client.consume(client.extend(first))
        client.abandon(second)
        client.trash(third)
    assert [path for _, path, headers, _ in proxy.requests if "Idempotency-Key" in headers] == ["/v1/exchange"]


@pytest.mark.parametrize("who", [None, "another name"])
def test_a_claim_whose_answer_is_lost_is_abandoned_while_the_others_stay(client, proxy, direct, heartbeats, who):
    kept, stray = direct.post_many([NewJob("kept"), NewJob("stray")])
    with client.session(ttl=HOUR) as session:
        (claim,) = session.claim_next()
        proxy.drops = lambda method, path, body, answer: b'"stray"' in answer
        # Only a claim that waits is not repeated exactly.
        assert session.claim_next(who=who, wait=0.2) == []
        heartbeats.set()
        wait_for(lambda: direct.get(stray).state == "UNCLAIMED")
        assert direct.get(stray).lost_claims == direct.get(stray).failures == direct.get(stray).claims == 0
        assert session.holds(claim) and direct.get(kept).state == "CLAIMED"


def test_a_job_that_was_abandoned_is_not_returned_when_its_answer_arrives_late(client, proxy, direct, heartbeats):
    job = direct.post("late")

    def delay(method, path, body, answer):
        if b'"late"' in answer:
            heartbeats.set()
            wait_for(lambda: direct.get(job).state == "UNCLAIMED")

    proxy.drops = delay
    with client.session(ttl=HOUR) as session:
        assert session.claim_next() == []
    assert events(direct) == ["POSTED", "CLAIMED", "ABANDONED"]


def test_a_heartbeat_that_has_own_routes_than_a_claim_does_not_end_it(client, proxy, direct, heartbeats):
    answered, claimed, lost = threading.Event(), threading.Event(), []

    def delay(method, *_):
        if method == "PUT":
            answered.set()
            claimed.wait(TIMEOUT)

    direct.post("x")
    proxy.drops = delay
    with client.session(ttl=HOUR, on_lost=lost.append) as session:
        session.claim_next(name="other")
        heartbeats.set()
        assert answered.wait(TIMEOUT)
        (claim,) = session.claim_next()
        claimed.set()
        wait_for(lambda: sum(method == "PUT" for method, *_ in proxy.requests) >= 2)
        assert session.holds(claim) and lost == []


def test_a_heartbeat_that_overtakes_the_answer_to_a_consume_shows_no_loss(client, proxy, direct, heartbeats):
    def sent():
        return sum(method == "PUT" for method, *_ in proxy.requests)

    def delay(method, path, body, _):
        if b'"consume"' in body:
            before = sent()
            heartbeats.set()
            wait_for(lambda: sent() >= before + 2)

    lost = []
    direct.post("x")
    proxy.drops = delay
    with client.session(ttl=HOUR, on_lost=lost.append) as session:
        client.consume(session.claim_next()[0])
    assert lost == []


def test_finish_reports_each_outcome(has_own_routes, client, proxy, direct):
    direct.post_many([NewJob("x")] * 5)
    with client.session() as session:
        jobs = session.claim_next(5)
        direct.release(jobs[3], "taken")
        proxy.drop_every_first_answer()
        endings = [Consume(jobs[0], 1, post=[NewJob("next")]), Abandon(jobs[1], failure="no"), Trash(jobs[2]), Consume(jobs[3])]
        assert {ending: error.code for ending, error in client.finish(endings).items()} == {endings[3]: "not_claimed"}
        assert [session.holds(job) for job in jobs] == [False] * 4 + [True]
    assert Counter(events(direct)) == {"POSTED": 6, "CLAIMED": 5, "ABANDONED": 2, "CONSUMED": 1, "FAILED": 1, "TRASHED": 1}


def test_a_claim_whose_ending_never_arrives_is_abandoned(client, proxy, direct, heartbeats, monkeypatch):
    job = direct.post("x")
    with client.session(ttl=HOUR) as session:
        (claim,) = session.claim_next()
        proxy.answers = lambda method, path: (502, b"") if b'"consume"' in proxy.requests[-1][3] else None
        with monkeypatch.context() as patch, pytest.raises(errors.Unavailable) as raised:
            # The pause after the first attempt uses up the timeout.
            patch.setattr(calls, "backoff", lambda _: 30)
            client.using(timeout=30).consume(claim)
        assert raised.value.outcome == "unknown"
        heartbeats.set()
        wait_for(lambda: direct.get(job).state == "UNCLAIMED")
        assert direct.get(job).claims == 1


@pytest.mark.long
def test_a_random_third_of_the_answers_is_lost(has_own_routes, client, proxy, direct, heartbeats):
    dice = random.Random(1)
    proxy.drops = lambda *_: dice.random() < 1 / 3
    heartbeats.set()

    def work(session):
        while direct.count():
            jobs = session.claim_next(3, wait=0.1)
            while jobs:
                finished = session.finish([Consume(job, post=[NewJob("child")] * (job.name == "parent")) for job in jobs], 2)
                assert finished.errors == {}
                jobs = finished.jobs

    with ThreadPoolExecutor(4) as threads, client.session(ttl=HOUR) as session:
        list(threads.map(lambda number: client.post("parent", number), range(40)))
        list(threads.map(work, [session] * 4))
    counts = Counter(events(direct))
    assert (counts["POSTED"], counts["CONSUMED"]) == (80, 80)
    assert proxy.dropped > 20
