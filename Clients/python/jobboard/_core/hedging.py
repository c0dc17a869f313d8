"""While an attempt is silent, copies go to other addresses or over new connections, and the first usable answer counts.

The first attempt stays open, so a cluster that is merely slow answers as it would without copies.
"""

from __future__ import annotations

import copy
import math
import time
from collections.abc import Generator
from typing import Any

from jobboard._core import history, silence
from jobboard._core.attempts import Attempt, NoReply, Reply, Signal, Wait
from jobboard._core.cluster import Cluster, Nodes
from jobboard._core.flights import TICK, Flight
from jobboard._core.pace import Pace
from jobboard._core.requests import DENIED, NOT_PASSED_ON, TRANSIENT, Request, is_of_proxy, read_answer
from jobboard.errors import JobboardError

#: Open copies of one request, and requests of one client that have copies.
MAX_COPIES, MAX_RACES = 3, 32
#: The pause between the first attempts, as a share of the silence before them. After this many attempts, it doubles each time.
_GAP, _PROMPT_ATTEMPTS = 3 / 4, 4
#: Seconds that the first attempt of a claim gets after a copy's answer. If it has taken a job, it is answered at the same time.
_GRACE = 0.05
_LARGE = 256 << 10
#: Bytes per second. A tunnel may take a large request at once, and pass it on this slowly. Copies would only share its link.
_SLOW_LINK = 128 << 10

_Outcome = tuple[str, Reply | NoReply]


def exchange(cluster: Cluster, request: Request, step: Attempt, now: float) -> Generator[Attempt | Wait, Any, _Outcome]:
    """Returns the address whose reply counts, and that reply."""
    nodes, first = cluster.nodes, None
    pace = nodes.write_pace if step.method == "POST" else nodes.read_pace
    # A caller that allows an attempt much time is in no hurry to leave it.
    step.prompt = max(pace.threshold(now), nodes.wait_pace.threshold(now) if step.wait else 0, step.connect_timeout / 10)
    step.on_download = nodes.downloads.watch() if request.may_claim else None
    outcome: _Outcome | None = None
    was_repeated = request.was_repeated
    silence.expect(step.node, step.wait, now)
    try:
        if isinstance(first := (yield step), Flight):
            winner = yield from _Race(cluster, request, first).run()
            first, outcome = first.result, (winner.step.node, winner.result or NoReply("timed out", was_sent=True))
            _learn(nodes, pace, winner.step, winner.began, outcome[1])
        else:
            outcome = step.node, first
            _learn(nodes, pace, step, now, first)
    finally:
        silence.settle(step.node, step.wait, now, is_answered=isinstance(first, Reply))
        if outcome is not None and outcome[1] is not first:
            silence.settle(outcome[0], 0, now, is_answered=True)
    if request.was_repeated and not was_repeated and outcome[1] is first and _may_be_overtaken(request, first):
        # The answer to a request that is marked as a repeat also holds for the copies that are still on their way.
        return (yield from exchange(cluster, request, _again(cluster, request, step, step.node), time.monotonic()))
    return outcome


def hidden_transfer(cluster: Cluster, step: Attempt) -> float:
    """For how many seconds the request may still be on its way, although it seems to have been sent."""
    size = len(step.body or b"")
    return size / _SLOW_LINK if size >= _LARGE and not cluster.nodes.is_link_fast else 0


def _learn(nodes: Nodes, pace: Pace, step: Attempt, began: float, reply: Reply | NoReply) -> None:
    """From the attempt that counts. If that is a copy, the silence before it shows a sick node, and not a slow cluster."""
    if isinstance(reply, NoReply) or reply.status >= 300:
        return
    now, owed_since = time.monotonic(), began + step.wait
    if (size := len(step.body or b"")) >= _LARGE:
        nodes.is_link_fast = now - owed_since < size / (8 * _SLOW_LINK)
    # A wait that ends early says nothing, and a large answer only tells of the link.
    elif now >= owed_since and len(reply.body) < _LARGE:
        (nodes.wait_pace if step.wait else pace).sample(owed_since, now)


def _again(cluster: Cluster, request: Request, first: Attempt, node: str) -> Attempt:
    step = request.attempt(node, first.security, 0, first.connect_timeout)
    if (pinned := cluster.nodes.pin.history) is not None:
        step.headers[history.HEADER] = pinned.text
    return step


def _may_be_overtaken(request: Request, reply: Reply | NoReply | None) -> bool:
    """Whether it says that a write has had no effect. The cluster doesn't remember that, so a copy could still have one."""
    if request.method != "POST" or request.loses_jobs or not isinstance(reply, Reply):
        return False
    try:
        answer = read_answer("", copy.copy(request), reply) or {}
    except JobboardError as error:
        return not isinstance(error, TRANSIENT)
    outcomes = answer.get("outcomes", [answer])
    if any(outcome.get("jobs") for outcome in outcomes):
        return False
    # What succeeds beside a refusal may have had no effect either, such as the post of a job that exists.
    return any("error" in outcome for outcome in outcomes) or all(outcome.get("jobs") == [] for outcome in outcomes)


class _Race(Signal):
    def __init__(self, cluster: Cluster, request: Request, first: Flight) -> None:
        self._cluster, self._request, self._first = cluster, request, first
        self._flights = [first]
        #: Those that haven't ended with a useless reply, or been cancelled.
        self._open = [first]
        self._urls = cluster.nodes.alternatives(first.step.node, time.monotonic())
        self._races = cluster.nodes.races.get()
        self._threshold = first.step.prompt or 0
        self._next_copy = 0.0
        first.on_end = self.set

    def run(self) -> Generator[Attempt | Wait, Any, Flight]:
        first, request, winner = self._first, self._request, None
        was_repeated = request.was_repeated
        try:
            winner = yield from self._find_winner()
            if winner is not first and request.loses_jobs:
                yield from self._await_claimed_jobs()
            if first.result is not None and self._is_usable(first):
                winner = first
            if winner is not first and winner.step.node != first.step.node:
                self._cluster.nodes.failed(first.step.node, winner.step.node)
            return winner
        finally:
            self._races.discard(self)
            request.was_overtaken |= any(each.was_sent and each.result is None for each in self._flights)
            for flight in self._flights:
                flight.cancel()
            request.was_repeated = was_repeated or any(_may_have_acted(each) for each in self._flights if each is not winner)
            request.flowed = first.flowed

    def _await_claimed_jobs(self) -> Generator[Wait, Any, None]:
        """Only the first attempt can bring the jobs that it has claimed, so it is kept for as long as its answer arrives."""
        first, end = self._first, time.monotonic() + _GRACE
        while True:
            self.is_set, now = False, time.monotonic()
            is_arriving = first.downloaded and not first.is_silent(now)
            if first.result is not None or (now >= end and not is_arriving):
                return
            yield Wait(self, _GRACE)

    def _find_winner(self) -> Generator[Attempt | Wait, Any, Flight]:
        """The first attempt, if none gets a usable answer."""
        first = self._first
        while True:
            self.is_set, now = False, time.monotonic()
            for flight in [each for each in self._open if each.result is not None]:
                if self._is_usable(flight):
                    return flight
                self._open.remove(flight)
            # The call fails when it would without copies, unless one of them is in the middle of a transfer.
            is_over = first not in self._open and (first.is_expired(now) or not self._open)
            if is_over and not any(each.flowed and now < each.owed_since + self._threshold for each in self._open):
                return first
            if now < (due := self._due()):
                yield Wait(self, min(due - now, 2 * TICK))
            elif self in self._races or len(self._races) < MAX_RACES:
                self._races.add(self)
                yield from self._send_copy(now)
            else:
                yield Wait(self, TICK / 2)

    def _due(self) -> float:
        if self._first not in self._open or not self._request.may_be_copied:
            return math.inf
        # Nothing is sent again while it flows.
        quiet = max(each.owed_since + (1 if each is self._first else _GAP) * self._threshold for each in self._open)
        if self._first.was_sent:
            quiet = max(quiet, self._first.began + self._request.copy_delay)
        return max(quiet, self._next_copy)

    def _send_copy(self, now: float) -> Generator[Attempt, Any, None]:
        first, request, count = self._first.step, self._request, len(self._flights)
        if len(self._open) > MAX_COPIES:
            self._open.pop(1).cancel()
        node = self._urls[(count - 1) % len(self._urls)]
        request.was_repeated = True
        step = _again(self._cluster, request, first, node)
        step.prompt, step.is_fresh = 0, any(each.step.node == node for each in self._flights)
        step.on_download = first.on_download
        self._next_copy = now + _GAP * self._threshold * 2 ** min(max(count + 1 - _PROMPT_ATTEMPTS, 0), 10)
        if isinstance(started := (yield step), Flight):
            flight = started
        else:
            (flight := Flight(step, now)).end(started)
        flight.on_end = self.set
        self._flights.append(flight)
        self._open.append(flight)

    def _is_usable(self, flight: Flight) -> bool:
        """Whether the call would end with its reply."""
        reply, node = flight.result, flight.step.node
        if not isinstance(reply, Reply) or self._cluster.nodes.pin.meet(node, reply.history) is not None:
            return False
        if reply.status < 300:
            return True
        try:
            read_answer(node, copy.copy(self._request), reply)
        except TRANSIENT:
            return False
        except JobboardError as error:
            # What stands at another address may not know the token, or may be no node at all.
            return flight is self._first or not (isinstance(error, DENIED) or is_of_proxy(error) or type(error) is JobboardError)
        return True


def _may_have_acted(flight: Flight) -> bool:
    if isinstance(flight.result, Reply):
        return flight.result.status not in NOT_PASSED_ON
    return flight.was_sent if flight.result is None else flight.result.was_sent
