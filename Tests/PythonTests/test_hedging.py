"""Copies of a silent request. The nodes are played by a function, on a clock of the test's own."""

import json
import math
from pathlib import Path
from types import SimpleNamespace

import jobboard
import pytest
from Conformance.differences import differs
from jobboard import errors
from jobboard._core import calls, cluster, hedging, numbering, shortcut, silence
from jobboard._core.attempts import Attempt, NoReply, Reply, Wait
from jobboard._core.flights import SLOWEST, Flight
from test_shortcut import OURS

POSTED = b'{"outcomes":[{"posted":[{"uuid":"0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21","created_on":"2027-01-01T00:00:00Z"}]}]}'
REFUSED = b'{"outcomes":[{"error":{"code":"quota_exceeded","message":"full","outcome":"not_applied"}}]}'
NEVER = math.inf
TRANSCRIPTS = json.loads((Path(__file__).parents[1] / "Conformance/transcripts/copies.json").read_text())


def reply(body=b'{"count":7}', status=200, history=OURS, sick=None):
    return Reply(status, body, None, history, None, None, sick)


class World:
    """`play(step)` returns after how many seconds an attempt gets which reply; without a reply, it never connects."""

    def __init__(self, monkeypatch, letters):
        self.now, self.flights, self.play = 1000.0, [], lambda _: (0, reply())
        self.client = jobboard.Client([f"http://{each}" for each in letters], tls_ca="", token_file="")
        self.client._cluster.nodes.pin.meet("http://a", OURS)
        perform = self.client._transport._perform
        self.client._transport._perform = lambda step, _: self._perform(step, perform)
        monkeypatch.setattr(silence, "_times", memoryview(bytearray(silence._times.nbytes)).cast("d"))
        for module in calls, cluster, hedging, shortcut, silence:
            monkeypatch.setattr(module, "time", SimpleNamespace(monotonic=lambda: self.now))

    def script(self, *plays):
        """The last one is repeated."""
        self.flights = []
        self.play = lambda _: plays[min(len(self.flights), len(plays) - 1)]

    @property
    def asked(self):
        return "".join(flight.step.node[-1] for flight in self.flights)

    def _perform(self, step, perform):
        if isinstance(step, Attempt):
            (delay, answer), flight = self.play(step), Flight(step, self.now)
            flight.due, flight.answer = self.now + delay, answer
            self.flights.append(flight)
            if answer is not None:
                flight.connected(self.now)
            end = self.now + (step.prompt if step.prompt < step.connect_timeout else NEVER)
            self._pass(end, lambda: flight.result is not None)
            return flight.result or flight
        if isinstance(step, Wait | calls.Pause):
            end = self.now + max(step.seconds, 0.001)
            return self._pass(end, lambda: isinstance(step, Wait) and step.signal.is_set)
        return perform(step, None)

    def _pass(self, end, is_over):
        while True:
            for flight in self.flights:
                if flight.result is None and not flight.is_cancelled:
                    if self.now >= flight.due:
                        flight.end(flight.answer)
                    elif flight.is_expired(self.now):
                        flight.end(NoReply("timed out", flight.was_sent))
            if self.now >= end or is_over():
                return
            self.now = min(self.now + 0.01, end, *(flight.due for flight in self.flights if flight.due > self.now))


@pytest.fixture
def three(monkeypatch):
    return World(monkeypatch, "abc")


@pytest.fixture
def one(monkeypatch):
    return World(monkeypatch, "a")


def request_of(kind, wait_until):
    if kind == "claim":
        return calls.Request("POST", "/v1/claim", {}, wait_until=wait_until)
    return calls.Request("POST" if kind == "write" else "GET", "/x", {}, wait_until=wait_until)


@pytest.mark.parametrize("title", TRANSCRIPTS)
def test_the_shared_transcripts(one, title):
    """Tests/Conformance/README.md describes them."""
    for call in TRANSCRIPTS[title]:
        began, copies = one.now + call.get("after", 0) / 1000, []
        for _ in range(call.get("together", 1)):
            one.now = began
            one.script((call["takes"] / 1000, reply()), (NEVER, reply()))
            request = request_of(call["kind"], began + call.get("wait", 0) / 1000)
            one.client._transport.run(calls.send(one.client._cluster, request))
            copies += [1000 * (flight.began - began) for flight in one.flights[1:]]
        own = call["python"] if "python" in call and differs("python", "copies a waiting claim") else call["copies"]
        assert sorted(copies) == pytest.approx(sorted(own * call.get("together", 1)), abs=5), call


def test_a_copy_that_wins_moves_the_client_and_ends_the_first_attempt(three):
    three.script((NEVER, reply()), (0, reply()))
    assert [three.client.count(), three.client.count()] == [7, 7]
    assert three.asked == "abb" and three.flights[0].is_cancelled and three.now == pytest.approx(1000.3, abs=0.03)


def test_behind_one_address_copies_take_new_connections_until_one_is_answered(one):
    one.script(*[(NEVER, reply())] * 4, (0, reply()))
    assert one.client.count() == 7 and one.now < 1001.1
    assert [flight.step.is_fresh for flight in one.flights] == [False, True, True, True, True]


@pytest.mark.parametrize(
    "useless",
    [*(reply(b"", each) for each in (503, 404, 413)), reply(b'{"count":0}', history="2.5.8.0.1.1"), NoReply("refused", False)],
)
def test_a_useless_answer_to_a_copy_does_not_end_the_first_attempt(three, useless):
    three.script((2, reply()), (0, useless))
    assert three.client.count() == 7 and three.client._cluster.nodes.current == "http://a"


@pytest.mark.parametrize(("answer", "outcome"), [(reply(), "unknown"), (None, "not_applied")])
def test_a_call_without_any_answer_fails_at_its_timeout_and_knows_whether_it_was_sent(one, answer, outcome):
    def play(_):
        counts.append(sum(each.result is None and not each.is_cancelled for each in one.flights))
        return NEVER, answer

    one.play, counts = play, []
    with pytest.raises(errors.Unavailable) as raised:
        one.client.post("x")
    assert (raised.value.outcome, max(counts)) == (outcome, hedging.MAX_COPIES) and 1009.5 < one.now < 1010.1


def test_a_cluster_that_is_slower_than_the_limit_of_an_attempt_soon_gets_no_copies(one):
    one.script((4, reply(POSTED)))
    for _ in range(3):
        one.client.post("x")
    one.flights.clear()
    for _ in range(5):
        one.client.post("x")
    assert not any(flight.step.is_fresh for flight in one.flights)


def test_on_a_link_with_a_long_delay_waits_soon_get_no_copies(one):
    for _ in range(4):
        one.script((4.4, reply()), (0.4, reply()))
        one.client._transport.run(calls.send(one.client._cluster, calls.Request("GET", "/x", {}, wait_until=NEVER)))
    assert one.asked == "a"


@pytest.mark.parametrize(("pause", "jobs"), [(0.1, [7]), (5, [])])
def test_the_answer_to_a_copy_does_not_end_a_claim_whose_own_answer_is_arriving(one, pause, jobs):
    def perform(step, sleep, usual=one.client._transport._perform):
        if len(one.flights) > 1 and (not (first := one.flights[0]).downloaded or one.now >= first.moved_at + pause):
            first.received(SLOWEST, one.now)
        return usual(step, sleep)

    one.client._transport._perform = perform
    one.script((3, reply(b'{"jobs":[7]}')), (0.1, reply(b'{"jobs":[]}')))
    request = calls.Request("POST", "/v1/claim", {}, wait_until=NEVER, is_eager=True)
    assert one.client._transport.run(calls.send(one.client._cluster, request)) == {"jobs": jobs}


def test_a_waiting_claim_on_slow_disks_is_not_cut_off_after_its_short_slice(one):
    one.script((6, reply(b'{"jobs":[7]}')), (NEVER, reply()))
    request = calls.Request("POST", "/v1/claim", {}, wait_until=NEVER, is_eager=True)
    assert one.client._transport.run(calls.send(one.client._cluster, request)) == {"jobs": [7]}


def test_a_copy_has_the_number_of_the_first_and_a_refusal_counts_only_once_it_is_marked_as_a_repeat(one):
    sessions = one.client._cluster.numbering.get()
    sessions.give_back(numbering.Sequence("s", 600, NEVER))
    one.script((0.4, reply(REFUSED)), (NEVER, reply()), (0, reply(POSTED)))
    assert one.client.post("x").name == "x"
    sequences = [json.loads(flight.step.body)["sequence"] for flight in one.flights]
    assert [(each["number"], each["retry"]) for each in sequences] == [(1, False), (1, True), (1, True)]


def test_a_refusal_beside_a_success_without_an_effect_is_asked_for_once_more():
    both = reply(POSTED[:-2] + b"," + REFUSED.partition(b"[")[2])
    request = calls.Request("POST", "/v1/exchange")
    assert hedging._may_be_overtaken(request, both) and not hedging._may_be_overtaken(request, reply(POSTED))


@pytest.mark.parametrize(("headers", "outcome"), [({"idempotency-replayed": "true"}, "not_applied"), ({}, "unknown")])
def test_the_refusal_of_a_copy_is_certain_only_if_the_cluster_has_kept_it(three, headers, outcome):
    three.script((NEVER, reply()), (0, reply(REFUSED)), (0, Reply.of(200, REFUSED, {"jobboard-cluster": OURS} | headers)))
    with pytest.raises(errors.QuotaExceeded) as raised:
        three.client.post("x")
    assert (raised.value.outcome, three.asked) == (outcome, "abb")
    assert len({flight.step.headers["Idempotency-Key"] for flight in three.flights}) == 1
    assert ["Jobboard-Keep-Refusals" in flight.step.headers for flight in three.flights] == [False, False, True]


@pytest.mark.parametrize(
    ("code", "is_copied", "outcome"),
    [("quota_exceeded", True, "unknown"), ("quota_exceeded", False, "not_applied"), ("too_large", True, "not_applied")],
)
def test_a_refusal_under_the_callers_key_is_certain_unless_a_copy_could_still_succeed(three, code, is_copied, outcome):
    refusal = reply(json.dumps({"error": {"code": code, "message": "no", "outcome": "not_applied"}}).encode(), 409)
    three.script((NEVER if is_copied else 0, refusal), (0, refusal))
    with pytest.raises(errors.JobboardError) as raised:
        three.client.post_many([jobboard.NewJob("x")], idempotency_key="order-1")
    assert (raised.value.code, raised.value.outcome) == (code, outcome)


def test_what_is_not_safe_to_repeat_gets_no_copy(three):
    three.client._cluster.nodes.lack_exchanges_until = NEVER
    three.script((2, reply(b'{"jobs":[]}')))
    assert three.client.claim_next(boards=["x", "y"]) == [] and three.asked == "a"


def test_a_copy_of_a_wait_is_sent_after_the_slice_and_does_not_wait(three):
    three.script((NEVER, reply()), (0, reply()))
    three.client._transport.run(calls.send(three.client._cluster, calls.Request("GET", "/x", {}, wait_until=NEVER)))
    assert [flight.step.target for flight in three.flights] == ["/x?wait_ms=4000", "/x"] and 1004.2 < three.now < 1004.4


def test_a_sick_node_is_left_for_ten_seconds_unless_the_others_fail(three):
    def count(down=""):
        three.flights.clear()
        three.play = lambda step: (0, NoReply("refused", False) if step.node[-1] in down else answers[step.node[-1]])
        assert three.client.count() == 7
        return three.asked

    answers = {"a": reply(sick="slow_disk"), "b": reply(), "c": reply()}
    assert [count(), count(), count("b"), count("c"), count("bc"), count()] == ["a", "b", "bc", "cb", "bca", "b"]
    three.now += 11
    assert [count("b"), count("c")] == ["bc", "ca"]


@pytest.mark.parametrize(("rate", "expires"), [(2 * SLOWEST, False), (SLOWEST // 2, True)])
@pytest.mark.parametrize("is_upload", [False, True])
def test_a_transfer_outlasts_its_timeout_unless_it_trickles(rate, expires, is_upload):
    flight = Flight(Attempt("", "POST", "/", bytes(4 << 20), {}, 3, 3, None), 0)
    flight.connected(0)
    for second in range(1, 60):
        flight.delivered(second * rate, second) if is_upload else flight.received(rate, second)
    assert (flight.is_expired(59), flight.is_expired(62), flight.is_silent(59.2)) == (expires, True, False)


@pytest.mark.parametrize(
    ("status", "text"),
    [(308, r"redirects to 'https://x/v1/sessions/<token>'"), (403, "a proxy .* has refused"), (400, "HTTP port")],
)
def test_an_answer_of_a_proxy_is_named(one, status, text):
    one.script((0, Reply.of(status, b"<html>", {"location": "https://x/v1/sessions/secret?next=secret"})))
    with pytest.raises(errors.JobboardError, match=text) as raised:
        one.client.count()
    assert (type(raised.value), raised.value.outcome, one.asked) == (errors.JobboardError, "unknown", "a")


@pytest.mark.parametrize(("copy", "outcome"), [((0, reply(b"", 413)), "not_applied"), ((NEVER, reply()), "unknown")])
def test_a_post_that_a_proxy_refuses_late_has_had_no_effect_unless_a_copy_is_unanswered(one, copy, outcome):
    one.script((0.4, reply(b"", 413)), copy, (0, reply(b"", 413)))
    with pytest.raises(errors.TooLarge) as raised:
        one.client.post("x")
    assert raised.value.outcome == outcome


@pytest.mark.parametrize(("status", "asked"), [(302, "ab"), (404, "ab"), (413, "aa")])
def test_the_next_call_leaves_a_proxy_that_has_no_node_for_it(three, status, asked):
    three.script((0, reply(b"<html>", status)), (0, reply()))
    with pytest.raises(errors.JobboardError):
        three.client.count()
    assert three.client.count() == 7 and three.asked == asked


def test_a_proxy_that_cuts_waits_short_is_named(one):
    one.script((2, reply(b"", 504)))
    with pytest.raises(errors.Unavailable, match="read timeout"):
        one.client._transport.run(calls.send(one.client._cluster, calls.Request("GET", "/x", {}, wait_until=NEVER)))


@pytest.mark.parametrize("size", [600_000, 900_000, 1_040_000])
@pytest.mark.parametrize(("urls", "frozen", "timeout"), [("a", "", 10), ("abc", "", 10), ("abc", "a", 20), ("abcde", "ab", 30)])
def test_a_large_post_gets_through_a_slow_tunnel(monkeypatch, size, urls, frozen, timeout):
    def play(step):
        # The tunnel takes each request at once, and its link passes them on in turn, also those whose senders have left.
        free_at[0] = max(free_at[0], world.now) + len(step.body) / 250_000
        return NEVER if step.node[-1] in frozen else free_at[0] - world.now, reply(POSTED)

    free_at = [0]
    world = World(monkeypatch, urls)
    world.play = play
    world.client._cluster.timeout = timeout
    world.client.post("x", "x" * size)
    assert world.asked == urls[: len(frozen) + 1]


@pytest.mark.parametrize(("size", "seconds"), [(500_000, 3.8), (900_000, 5), (8_000_000, 5)])
def test_a_large_post_leaves_a_frozen_node_on_an_unproven_link(three, size, seconds):
    three.script((NEVER, reply()), (0, reply(POSTED)))
    three.client._transport.run(calls.send(three.client._cluster, calls.Request("POST", "/x", {"text": "x" * size})))
    assert three.asked == "ab" and three.now == pytest.approx(1000 + seconds, abs=0.1)


@pytest.mark.parametrize("timeout", [1, 10, 30])
@pytest.mark.parametrize("urls", ["a", "abc"])
def test_a_large_post_to_frozen_nodes_tries_each_and_fails_at_its_timeout(monkeypatch, urls, timeout):
    world = World(monkeypatch, urls)
    world.script((NEVER, reply()))
    request = calls.Request("POST", "/x", {"text": "x" * 900_000})
    with pytest.raises(errors.Unavailable):
        world.client._transport.run(calls.send(world.client._cluster, request, timeout=timeout))
    assert set(world.asked) == set(urls) and world.now <= 1000.1 + timeout


def test_a_large_post_soon_leaves_a_silent_node_once_the_link_has_proved_fast(three):
    three.script((0, reply(POSTED)), (NEVER, reply()), (0, reply(POSTED)))
    for _ in range(2):
        three.client.post("x", "x" * 900_000)
    assert three.asked == "aab" and three.now < 1001.5
