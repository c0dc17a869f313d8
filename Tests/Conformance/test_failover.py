"""Nodes that are silent, slow or sick, and proxies in the way. transcripts/copies.json has the timing."""

import itertools
import json
import time

import pytest
from Conformance.board import TIMEOUT, job, new_uuid, wait_for
from Conformance.differences import differs
from Conformance.relay import PIECE, Answer, Relay, skip_without_http, through
from Conformance.together import together


def after(seconds):
    """A condition, for a link whose slowness is the subject."""
    end = time.monotonic() + seconds
    return lambda: time.monotonic() >= end


def try_one_of_the_pooled_connections(start, node, size):
    pooled, tried = set(), set()

    def serve(request):
        if request.command == "GET":
            pooled.add(request.client_address)
            request.wait_for(lambda: len(pooled) >= 4)
        elif request.client_address in pooled:
            tried.add(request.client_address)
            if size < PIECE:
                request.ask_node()
            request.server.is_closed.wait()
            return
        request.pass_on()

    with through(start, node, serve) as client:
        first = client.board.post(job("echo"))
        for answer in [client.send("get", uuid=first) for _ in range(4)]:
            answer.result(TIMEOUT)
        posted = [client.post(job("echo", value="x" * size)) for _ in range(2)]
        assert len(tried) <= 1 and client.board.posts() == [first, *posted]


@together
def test_of_the_pooled_connections_that_fall_silent_one_is_tried(start, node):
    try_one_of_the_pooled_connections(start, node, 1)


@pytest.mark.long
@together
def test_that_also_holds_for_a_post_so_large_that_it_times_out_before_a_copy_is_due(start, node):
    try_one_of_the_pooled_connections(start, node, 600_000)


@together
def test_a_silent_exchange_stays_open_beside_its_copies_which_are_marked_as_retries(start, node):
    numbered, waiting = [], []

    def serve(request):
        if b'"sequence"' in request.body:
            numbered.append(json.loads(request.body))
            # Only the oldest open attempt is answered, once it has a copy. On a slow machine, the first may time out.
            waiting.append(request)
            try:
                request.wait_for(lambda: waiting[0] is request and len(waiting) > 1)
                return request.pass_on()
            finally:
                waiting.remove(request)
        return request.pass_on()

    with through(start, node, serve) as client:
        # Only a busy client numbers its exchanges.
        posted = []
        while not numbered:
            posted.append(client.post(job("echo")))
        first, copy, *_ = sorted(numbered, key=lambda body: body["sequence"]["retry"])
        assert not first["sequence"]["retry"] and copy == first | {"sequence": first["sequence"] | {"retry": True}}
        assert client.board.posts() == posted


@together
def test_a_client_leaves_a_silent_node_and_then_a_sick_one(start, node):
    def serve(request):
        if value := next((each for each in values if each.encode() in request.body), None):
            # On a slow machine, the survey may have chosen any.
            begun_at.setdefault(value, request.server)
            if request.server is begun_at["silent"]:
                request.stay_silent()
        answer = request.ask_node()
        if value == "sick":
            answer.headers["Jobboard-Sick"] = "slow_disk"
        request.answer(answer)

    def leaves_both():
        begun_at.clear()
        with Relay(node, serve) as a, Relay(node, serve) as b, Relay(node, serve) as c:
            client = start(node, JOBBOARD_URL=f"{a.url},{b.url},{c.url}")
            for value in values:
                client.post(job("echo", value=value))
        return len(set(begun_at.values())) == 3

    values, begun_at = ("silent", "sick", "healthy"), {}
    skip_without_http(start)
    # After a stall, a copy may meet the third node. Only a faulty library fails every time.
    assert any(leaves_both() for _ in range(10))


@together
def test_a_refusal_that_a_copy_could_overtake_is_asked_for_once_more(start, node):
    def refuse_late(text, meanwhile=lambda: None):
        """Answers the first request with the text once its copy has come, and those that come after that."""
        seen, answered = [], []

        def serve(request):
            if text.encode() not in request.path.encode() + request.body or answered:
                return request.pass_on()
            seen.append(own := object())
            if seen[0] is not own:
                request.stay_silent()
            try:
                refusal = request.ask_node()
                request.wait_for(lambda: len(seen) > 1)
                meanwhile()
            finally:
                answered.append(True)
            return request.answer(refusal)

        plays.append(serve)
        return text

    def refuse_without_keeping(request):
        # A copy that the step before has cancelled may still arrive.
        if b"missing" not in request.body or next(attempts) == 0:
            request.stay_silent()
        refusal = {"code": "not_found", "outcome": "not_applied", "message": "no"}
        request.answer(request.ask_node()._replace(headers={}, body=json.dumps({"outcomes": [{"error": refusal}]}).encode()))

    def outcome(op, **keys):
        error = client.refusal(op, **keys)
        assert error.code == "not_found"
        return error.outcome

    plays, attempts = [], itertools.count()
    with through(start, node, lambda request: plays[-1](request)) as client:
        assert outcome("signal", key=refuse_late("absent"), name="s") == "not_applied"
        # The cluster keeps no refusal of a request outside an exchange.
        assert outcome("cancel", uuid=refuse_late(new_uuid())) == "unknown"
        client.ask("signal", key=refuse_late("late", lambda: client.board.post({"name": "idle", "key": "late"})), name="s")
        plays.append(refuse_without_keeping)
        assert outcome("signal", key="missing", name="s") == "unknown"


@together
def test_transfers_that_flow_outlast_the_timeout_and_are_not_sent_again(start, node):
    def serve(request):
        requests.append(request.command)
        if request.command == "GET":
            request.answer_slowly(request.ask_node(), until=after(1.2))
        else:
            request.read(slowly=True)
            request.pass_on()

    def are_made_once():
        requests.clear()
        answers = client.send("get", uuid=small), client.send("post", jobs=[job("echo", value="x" * 900_000)])
        return [answer.exception(TIMEOUT) for answer in answers] == [None, None] and sorted(requests) == ["GET", "POST"]

    requests = []
    with through(start, node, serve, timeout_ms=1000) as client:
        small = client.board.post(job("echo"))
        # A slow machine may stall for an attempt's limit, but only a faulty library fails every time.
        wait_for(are_made_once, "two requests")


@together
def test_a_large_post_passes_a_proxy_that_refuses_expect(start, node):
    def serve(request):
        if "Expect" not in request.headers:
            return request.pass_on()
        request.close_connection = True
        return request.answer(Answer(417, {"Connection": "close"}, b"")) if posted else None

    # First it only hangs up, since a client remembers an answer.
    posted = []
    with through(start, node, serve) as client:
        for _ in range(2):
            posted.append(client.post(job("echo", value="x" * 100_000)))
        assert client.board.posts() == posted


@together
def test_a_proxys_answer_is_named_and_no_redirect_is_followed(start, node):
    def serve(request):
        paths.add(request.path)
        _ = request.body
        request.answer(Answer(status, {"Location": "/elsewhere"}, b"<html>"))

    def named_refusal():
        # The last attempt may run out of time.
        return "HTTP status" in (error := client.refusal("post", jobs=[job("echo")])).message and error

    paths, is_repeated = set(), differs(start.language, "repeats a request that a proxy refuses")
    with through(start, node, serve, timeout_ms=200 if is_repeated else TIMEOUT * 1000) as client:
        for status, cause in {301: "/elsewhere", 308: "redirects to", 401: "proxy", 404: "proxy"}.items():
            error = wait_for(named_refusal, "the proxy's answer")
            assert str(status) in error.message and cause in error.message
            assert (error.code == "unavailable", error.outcome) == (is_repeated, "unknown")
    assert "/elsewhere" not in paths


@together
def test_many_waits_for_results_share_a_watch_and_end_also_without_one(start, node):
    def serve(request):
        path, _, query = request.path.lower().partition("?")
        if path.endswith("/events"):
            watches.append(path)
            if not has_events:
                return request.answer(Answer(403, {}, b'{"error":{"code":"forbidden","outcome":"not_applied","message":"no"}}'))
        elif "/jobs/" in path:
            read.add(uuid := path.rpartition("/")[2])
            if "wait_ms" in query:
                waiting.add(uuid)
        return request.pass_on()

    def exchange(operations):
        return board.ask("/v1/exchange", {"who": "judge", "board": board.name, "operations": operations})

    read, waiting, watches = set(), set(), []
    with through(start, node, serve) as client:
        board, run = client.board, ({"action": "claim"}, {"action": "consume", "result": 7})
        for has_events in True, False:
            watches.clear()
            uuids = {new_uuid() for _ in range(40)}
            exchange([{"action": "post", "job": job("echo", {"uuid": uuid})} for uuid in uuids])
            answers = [client.send("result", uuid=uuid.upper(), timeout_ms=TIMEOUT * 1000) for uuid in sorted(uuids)[:32]]
            wait_for(lambda: len(uuids & waiting) == 32, "the waits with a request of their own")  # noqa: B023
            answers += [client.send("result", uuid=uuid.upper(), timeout_ms=TIMEOUT * 1000) for uuid in sorted(uuids)[32:]]
            wait_for(lambda: uuids <= read and watches, "all waits")  # noqa: B023
            assert len(waiting) == 32 or not has_events
            exchange([each | {"uuid": uuid} for uuid in uuids for each in run])
            assert {answer.result(TIMEOUT) for answer in answers} == {7}
