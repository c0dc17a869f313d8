"""A call is a generator. It yields HTTP attempts and pauses, and is sent the result of each."""

from __future__ import annotations

import logging
import math
import os
import time
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar

from jobboard._core import hedging, history, silence, values
from jobboard._core.attempts import Attempt, Reply, Signal, Wait, Where
from jobboard._core.cluster import Cluster, default_name
from jobboard._core.durations import backoff as backoff
from jobboard._core.requests import DENIED as DENIED
from jobboard._core.requests import LASTING, is_of_proxy, read_answer
from jobboard._core.requests import TRANSIENT as TRANSIENT
from jobboard._core.requests import Request as Request
from jobboard._core.running import check_write
from jobboard._core.visible import make_visible
from jobboard.errors import CertificateError, Internal, JobboardError, Overloaded, TooLarge, Unauthorized, Unavailable

T = TypeVar("T")
log = logging.getLogger("jobboard")
log.addFilter(make_visible)

#: Long waits are made in slices, so that a silent node is noticed and a proxy's read timeout of 5 s is enough.
WAIT_SLICE = 4.0
#: An idle worker's slices are this many times shorter.
_EAGER = 8
#: Seconds of a claim's wait that a single attempt may use up.
_LONGEST_CLAIM = 10
#: Seconds that the addresses get to say which cluster they belong to, and the least for the rest once that is settled.
SURVEY_TIME, _SURVEY_GRACE = 1.0, 0.05
#: Seconds until a silent leader is given up, by when the others have about replaced it.
_SHORTCUT_TIME = 1.0


@dataclass
class Pause:
    seconds: float


@dataclass
class Background:
    """A call that is started and not waited for. It may never run to its end, and its errors are ignored.

    The result says whether it could be started.
    """

    call: Call[None]


Step = Attempt | Pause | Background | Wait | Where
Call = Generator[Step, Any, T]
#: An iterator's result, with a call for each page. The next one is taken once that has ended.
Stream = Iterator[Call[list[T]]]


def deadline(wait: values.Duration | None, what: str = "wait") -> float:
    """When a wait that starts now ends. None waits forever."""
    return math.inf if wait is None else time.monotonic() + values.seconds(wait, what)


def send(cluster: Cluster, request: Request, *, timeout: float | None = None, attempt: float | None = None) -> Call[Any]:
    """Returns the answer's JSON. Tries all nodes in turn until the timeout, which counts neither waits nor transfers."""
    if request.method != "GET":
        check_write()
    timeout = cluster.timeout if timeout is None else timeout
    # A silent node must not use up the call.
    limit = attempt or min(timeout / 3, 3)
    nodes, failures = cluster.nodes, 0
    if nodes.need_survey:
        yield from _choose_cluster(cluster)
    end = time.monotonic() + timeout
    errors: dict[str, JobboardError] = {}
    request.steps_version = request.steps_version or cluster.steps_version
    # Any node serves a stale read locally, and a follower notices a silent leader long before a wait is over.
    is_stale_read = request.method == "GET" and request.fields and request.fields.get("fresh") is False
    may_cut_short, is_first = request.is_repeatable and not is_stale_read, True
    longest_wait = WAIT_SLICE / _EAGER if request.is_eager else WAIT_SLICE
    while True:
        began, request.flowed = time.monotonic(), 0
        rest = 0 if request.wait_until is None else max(request.wait_until - began, 0)
        wait = min(rest, longest_wait)
        # On slow disks a claim may need far more than its slice. Copies deal with a silent node meanwhile.
        extra = max(min(rest, _LONGEST_CLAIM), wait) if request.may_claim else wait
        may_cut_short = may_cut_short and is_first and not wait
        node, is_first = (request.first_node or nodes.first(may_cut_short, wait, began)) if is_first else nodes.current, False
        is_shortcut = may_cut_short and node == nodes.shortcut.url != nodes.current
        replacements = cluster.security.reload()
        allowed = min(limit / 2, _SHORTCUT_TIME) if is_shortcut else limit
        step = request.attempt(node, cluster.security, wait, max(min(allowed, end - began), 0.01))
        step.timeout += extra - wait
        # A frozen node looks like a slow tunnel, so half of the time is kept for the other nodes.
        request.copy_delay = min(hedging.hidden_transfer(cluster, step), (end - began) / 2)
        step.timeout += max(request.copy_delay - step.connect_timeout, 0)
        if (pinned := nodes.pin.history) is not None:
            step.headers[history.HEADER] = pinned.text
        node, reply = yield from hedging.exchange(cluster, request, step, began)
        is_shortcut = is_shortcut and node == step.node
        better = None
        try:
            if isinstance(reply, Reply):
                if (other := nodes.pin.meet(node, reply.history)) is not None:
                    better = yield from _consider(cluster, history.Sighting(node, other, reply.leader is not None), pinned)
                    raise _from_another_cluster(node, request, reply)
                if reply.status == 401:
                    if reply.history is None and nodes.pin.history is not None and node not in nodes.pin.members:
                        # Only our own cluster can say that the token is wrong.
                        raise Unavailable("it doesn't accept the token, and may belong to another cluster")
                    if is_shortcut:
                        raise Unavailable("it doesn't accept the token")
                elif reply.status < 300 and reply.history is None:
                    nodes.lack_history = True
                elif reply.status < 300 and not reply.sick and (unknown := nodes.shortcut.follow(node, reply)):
                    yield Background(_identify(cluster, unknown))
                if reply.sick:
                    nodes.avoid(node, time.monotonic())
            return read_answer(node, request, reply)
        except TRANSIENT as error:
            if request.is_optional or (request.is_paced and isinstance(error, Overloaded)):
                raise
            # The last attempt may end before the node has heard from its peers.
            if not (isinstance(error, Unavailable) and is_of_archive(errors.get(node))):
                errors[node] = error
            request.was_repeated |= error.outcome != "not_applied" or isinstance(error, Internal)
            if request.key_is_optional and isinstance(error, Overloaded) and not request.was_repeated:
                request.key = None
            log.debug("a request to %s failed: %s", node, error)
        except JobboardError as error:
            if isinstance(error, Unauthorized) and cluster.security.reload() != replacements:
                # The token was replaced and revoked while the request was waiting, so the new one gets its turn.
                request.was_repeated |= error.outcome != "not_applied"
                end += min(time.monotonic() - began, extra)
                continue
            if is_of_proxy(error) and not isinstance(error, TooLarge):
                # The next call begins at another address.
                nodes.failed(node)
            # A key shows that no copy has had an effect so far, but a refusal doesn't use it up.
            is_lasting = isinstance(error, LASTING) and not is_of_proxy(error)
            is_certain = request.key is not None and (is_lasting or error.outcome == "applied")
            if request.was_repeated and request.method != "GET" and not is_certain:
                error.outcome = "unknown"
            raise
        now = time.monotonic()
        nodes.failed(node, better, errors)
        if failures < len(nodes.urls):
            end += request.flowed
        if is_shortcut:
            # It doesn't count as a node's turn.
            del errors[node]
            continue
        failures += 1
        if now - began >= wait + limit and failures >= len(nodes.urls):
            # Every node has had its turn, so the cluster may be slow rather than silent.
            limit *= 2
        if failures <= len(nodes.urls):
            end += min(now - began, extra)
        pause = 0 if failures < len(nodes.urls) else backoff(failures - len(nodes.urls))
        if now + pause >= end or (len(errors) == len(nodes.urls) and _are_all_untrusted(errors)):
            raise _given_up(errors, request, timeout, nodes.pin)
        if pause:
            yield Pause(pause)
            if nodes.need_survey:
                yield from _choose_cluster(cluster)


class _Survey(Signal):
    """Asks several addresses at the same time which cluster they belong to."""

    def __init__(self, cluster: Cluster, urls: Sequence[str]) -> None:
        self._cluster, self._urls, self._end = cluster, urls, time.monotonic() + SURVEY_TIME
        self.pending = set(urls)
        self._silent = {url for url in urls if silence.overdue(url, time.monotonic())}
        self.replies: dict[str, Reply] = {}
        self.on_reply: Callable[[], object] = lambda: None

    @property
    def sightings(self) -> list[history.Sighting]:
        found = [(url, history.parse(reply.history), reply.leader) for url in self._urls if (reply := self.replies.get(url))]
        return [history.Sighting(url, each, leader is not None) for url, each, leader in found if each]

    def run(self, *, may_end_early: bool = False) -> Call[list[history.Sighting]]:
        self._cluster.security.reload()
        for call in map(self._ask, self._urls):
            if not (yield Background(call)):
                yield from call
        while True:
            self.is_set, now = False, time.monotonic()
            if may_end_early and self._is_settled():
                # The others get as long again, so that a silent node doesn't use up a short deadline.
                taken = now - (self._end - SURVEY_TIME)
                self._end, may_end_early = min(self._end, now + max(taken, _SURVEY_GRACE)), False
            if not self.pending or now >= self._end:
                return self.sightings
            yield Wait(self, self._end - now)

    def _is_settled(self) -> bool:
        missing = len(self.pending - self._silent)
        if sightings := self.sightings:
            return history.is_settled(sightings, missing)
        # A proxy may drop the header, or lack the route.
        return missing < sum(reply.status in (200, 404) for reply in self.replies.copy().values())

    def _ask(self, url: str) -> Call[None]:
        # A secure node names its history only to a caller that it knows, and every token may use this route.
        step = Request("GET", "/v1/whoami").attempt(url, self._cluster.security, 0, SURVEY_TIME)
        try:
            if isinstance(reply := (yield from silence.exchange(step, time.monotonic())), Reply):
                self._cluster.nodes.shortcut.identify(url, reply)
                if reply.sick:
                    self._cluster.nodes.avoid(url, time.monotonic())
                self.replies[url] = reply
                self.on_reply()
        finally:
            self.pending.discard(url)
            self.set()


def _identify(cluster: Cluster, urls: Sequence[str]) -> Call[None]:
    for each in (yield from _Survey(cluster, urls).run()):
        cluster.nodes.pin.meet(each.url, each.history.text)


def _choose_cluster(cluster: Cluster) -> Call[None]:
    """At first contact. Calls that begin together share one survey."""

    def decide() -> None:
        if (chosen := nodes.pin.decide(survey.sightings, None)) is not None:
            nodes.current = chosen
        elif survey.replies and nodes.current not in survey.replies:
            nodes.current = min(survey.replies.copy(), key=nodes.urls.index)

    nodes = cluster.nodes
    until = nodes.surveyed_until
    while nodes.surveyed_until == until > time.monotonic():
        yield Pause(0.005)
    if not nodes.need_survey:
        return
    # Not a lock: a forked child would wait for it forever.
    nodes.surveyed_until = time.monotonic() + 1.5 * SURVEY_TIME
    try:
        yield from (survey := _Survey(cluster, nodes.urls)).run(may_end_early=True)
        if survey.pending:
            # A late answer can't change the cluster, but it shows which one its address belongs to.
            survey.on_reply = decide
            nodes.shortcut.expect(SURVEY_TIME)
        decide()
    finally:
        nodes.surveyed_until = 0


def _consider(cluster: Cluster, met: history.Sighting, pinned: history.History | None) -> Call[str | None]:
    """Follows or reports another cluster. Returns the address to try next, if one is known to be better than the others."""
    nodes = cluster.nodes
    if not nodes.pin.may_follow(met.url, met.history):
        nodes.pin.report(met.url, met.history)
        return None
    others = yield from _Survey(cluster, [url for url in nodes.urls if url != met.url]).run()
    return nodes.pin.decide(sorted([met, *others], key=lambda each: nodes.urls.index(each.url)), pinned)


def _from_another_cluster(node: str, request: Request, reply: Reply) -> Unavailable:
    """The node has refused the request, unless that came without the pin. Its answer is of no use either way."""
    try:
        read_answer(node, request, reply)
    except JobboardError as error:
        return Unavailable("another cluster", error.outcome)
    return Unavailable("another cluster", "unknown")


def _are_all_untrusted(errors: Mapping[str, JobboardError]) -> bool:
    return all(isinstance(error, CertificateError) for error in errors.values())


def is_of_archive(error: JobboardError | None) -> bool:
    """Whether the cluster works, but can't reach a part of its archive."""
    return isinstance(error, Unavailable) and error.details.get("reason") == "archive"


def _given_up(errors: Mapping[str, JobboardError], request: Request, timeout: float, pin: history.Pin) -> JobboardError:
    reasons = "; ".join(f"{node}: {error}" for node, error in errors.items())
    result = next((error for error in errors.values() if not isinstance(error, Unavailable)), None)
    if _are_all_untrusted(errors):
        result = CertificateError(reasons)
    # Such a node has answered, and knows more than the silent ones.
    result = result or next((error for error in errors.values() if is_of_archive(error)), None)
    result = result or Unavailable(f"no node answered within {timeout:.3g} s ({reasons}){pin.describe_strangers()}")
    result.outcome = "unknown" if request.was_repeated and request.method != "GET" else "not_applied"
    return result


def get(cluster: Cluster, path: str, **query: Any) -> Call[Any]:
    return send(cluster, Request("GET", path, query))


def caller(cluster: Cluster) -> Call[Mapping[str, Any]]:
    """The limits of the client's token: `boards` and `who_prefix`, if it has them."""
    return (yield from get(cluster, "/v1/whoami")) if cluster.security.has_token else {}


def worker_name(cluster: Cluster, who: str | None) -> Call[str]:
    """By default, host name and process id, after the prefix that the token requires."""
    if who is not None:
        return who
    if (prefix := cluster.security.who_prefix) is None:
        prefix = cluster.security.who_prefix = (yield from caller(cluster)).get("who_prefix") or ""
    return prefix + default_name().removeprefix(prefix)


def new_key() -> str:
    """The prefix tells the cluster to keep it apart from the keys of users, whose time it would shorten."""
    return f"auto-{os.urandom(16).hex()}"


def post_once(cluster: Cluster, path: str, fields: Mapping[str, Any] | None = None) -> Call[Any]:
    """For rare requests: the cluster keeps only a million idempotency keys, for at least 15 minutes each."""
    return send(cluster, Request("POST", path, fields, key=new_key()))
