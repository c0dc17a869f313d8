"""Calls go to the leader if its address is known. The nodes are played by a function, on a clock of the test's own."""

from types import SimpleNamespace

import jobboard
import pytest
from jobboard._core import calls, shortcut
from jobboard._core.attempts import NoReply, Reply
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster

OURS, OTHER = "1.5.7.0.1.3", "2.5.8.0.1.1"


class World:
    """Addresses are letters. `nodes` has the id behind each one that answers."""

    def __init__(self, monkeypatch):
        self.now, self.leader, self.nodes = 1000, "3", {"a": "1", "b": "2", "c": "3"}
        self.histories, self.statuses, self.asked = {}, {}, []
        self.client = jobboard.Client("http://a,http://b,http://c", tls_ca="", token_file="")
        transport = self.client._transport
        perform = transport._perform
        transport._attempt = self._answer
        transport._perform = lambda step, _: transport.run(step.call) if isinstance(step, calls.Background) else perform(step, _)
        monkeypatch.setattr(shortcut, "time", SimpleNamespace(monotonic=lambda: self.now))

    def _answer(self, step):
        letter = step.node[-1]
        if step.target != "/v1/whoami":
            self.asked.append(letter)
        if letter not in self.nodes:
            return NoReply("connection refused", was_sent=False)
        body, history = b'{"count":0,"jobs":[{"gone":true}],"outcomes":[{"jobs":[]}]}', self.histories.get(letter, OURS)
        return Reply(self.statuses.get(letter, 200), body, None, history, self.nodes[letter], self.leader)

    def calls(self, count=3, later=0, call=jobboard.Client.count):
        """The addresses that some calls have tried."""
        self.now += later
        self.asked.clear()
        for _ in range(count):
            call(self.client)
        return "".join(self.asked)


@pytest.fixture
def world(monkeypatch):
    return World(monkeypatch)


def test_the_leader_is_followed_but_not_back_and_forth(world):
    assert world.calls() == "acc"
    world.leader = "2"
    assert [world.calls(), world.calls(later=3)] == ["caa", "abb"]
    world.leader = "1"
    assert world.calls(later=3) == "baa"


def test_waits_and_stale_reads_stay_with_the_first_node(world):
    world.calls()
    assert world.calls(1, call=lambda client: client.claim_next(wait=TIMEOUT)) == "a"
    assert world.calls(1, call=lambda client: client.count(fresh=False)) == "a"
    assert world.calls(1, call=lambda client: client.claim_next()) == "c"


def test_a_failed_leader_costs_one_attempt_and_must_answer_a_survey_before_the_next(world):
    world.calls()
    del world.nodes["c"]
    assert [world.calls(later=60), world.calls(later=60)] == ["caaa", "aaa"]
    world.nodes["c"] = "3"
    assert world.calls(later=60) == "aac"


@pytest.mark.parametrize("status", [401, 503])
def test_a_leader_that_keeps_refusing_is_tried_ever_more_rarely(world, status):
    world.calls()
    world.statuses["c"] = status
    assert 3 <= "".join(world.calls(later=10) for _ in range(60)).count("c") <= 6


def test_a_load_balancer_is_no_shortcut(world):
    world.calls()
    world.nodes["c"] = "2"
    assert world.calls() == "caa"
    world.nodes["c"] = "3"
    assert world.calls(later=600) == "aaa"


def test_a_node_of_another_cluster_is_no_shortcut(world):
    world.histories["c"] = OTHER
    assert [world.calls(), world.calls(later=600)] == ["aaa", "aaa"]


@pytest.mark.long
@pytest.mark.proof
def test_real_nodes_say_enough_and_a_survey_in_the_background_finds_the_leader(connect):
    def is_at_the_leader():
        nodes.shortcut._rests_until = nodes.shortcut._next_survey = 0
        client.count()
        return nodes.shortcut.url == cluster.urls[cluster.leader() - 1]

    with LocalCluster(3) as cluster:
        leader = cluster.urls[cluster.leader() - 1]
        client = connect(sorted(cluster.urls, key=lambda url: url == leader), timeout=TIMEOUT)
        client.count()
        (nodes := client._cluster.nodes).failed(leader)
        wait_for(is_at_the_leader)
