"""Posts, claims and endings travel as the operations of an exchange, which the cluster applies once however often it is sent.

A proxy may pass on only the routes that it was told of. Each caller then uses its operation's own route.
"""

from __future__ import annotations

import copy
import itertools
import time
from collections.abc import Callable
from typing import Any

from jobboard._core import calls, late_copies, old_clusters, values
from jobboard._core.attempts import Attempt, Wait
from jobboard._core.calls import Background, Call, Pause, Request
from jobboard._core.cluster import Cluster
from jobboard._core.exchange_sessions import open_session
from jobboard._core.numbering import Sequence
from jobboard._core.requests import is_of_proxy
from jobboard._core.running import check_write
from jobboard._core.security import Security
from jobboard._core.sharing import MAX_ITEMS, Part
from jobboard.errors import (
    Internal,
    InvalidArgument,
    JobboardError,
    Moved,
    Overloaded,
    SessionExpired,
    TooLarge,
    Unavailable,
    Unsupported,
)

_PATH = "/v1/exchange"
#: Seconds until an address without exchanges is asked again.
RECHECK = 60
#: After a larger answer, claims are sent alone, so that their jobs hold up no other call.
_LARGE_ANSWER = 128 << 10
#: Errors of a whole exchange that each operation would get on its own route too.
_FOR_ALL = (Unavailable, Overloaded, Moved, *calls.DENIED)


def is_available(cluster: Cluster) -> bool:
    return time.monotonic() >= cluster.nodes.lack_exchanges_until


def time_left(cluster: Cluster, end: float) -> float:
    """The timeout for a further request of a call that should be over at `end`."""
    return max(end - time.monotonic(), min(cluster.timeout, 1))


class Operations(Part):
    """One call's operations, as JSON objects.

    `who`: for those that name none. `claim`: the index of the one that is a claim. `is_fenced`: fences or an owning session
    make up for a repetition.
    """

    #: They do harm if they are applied twice.
    needs_key = False
    #: They can succeed without an effect. The cluster keeps such an answer only under a key.
    prefers_key = False
    #: They may have taken effect in a way that the cluster wouldn't recognise.
    was_repeated = False
    _exchange: _Exchange | None = None
    #: Where its outcomes begin in the exchange.
    _first = 0
    steps_version = 0
    steps_cache: str | None = None
    _has_left = _was_refused = False
    #: They were refused as overloaded, which may have been for their key.
    _was_overloaded = False

    def __init__(self, items: list[bytes], who: str | None = None, *, claim: int | None, is_fenced: bool) -> None:
        super().__init__(items)
        self.who = None if who is None else values.encode(who)
        self._claim, self.claims, self.is_fenced = claim, claim is not None, is_fenced

    def perform(self, cluster: Cluster, end: float) -> Call[list[Any]]:
        """Returns each operation's outcome or error, or None if it has to take its own route. Retries until `end`."""
        # The header of a worker's claim holds for the whole exchange.
        items, nodes, self.steps_version = self.items, cluster.nodes, cluster.steps_version
        self.steps_cache = cluster.steps_cache
        is_alone = self.claims and (nodes.has_large_jobs or not nodes.steps_versions <= {self.steps_version})
        check_write()
        results = yield from self._round(cluster, is_alone)
        for rounds in itertools.count() if self._was_refused else ():
            if self._exchange is None or self._exchange.outcomes is None:
                break
            if not (again := [index for index, result in enumerate(results) if self._may_pass(result)]):
                break
            if not all(_is_left_over(results[index]) for index in again):
                # Its own route waits for what a claim needs, and the endings beside it mustn't.
                if self._claim in again and not _is_left_over(results[self._claim]):
                    results[again.pop(again.index(self._claim))] = None
                if not again or time.monotonic() + (pause := calls.backoff(rounds)) >= end:
                    break
                self._was_overloaded = True
                yield Pause(pause)
            self.items = [items[index] for index in again]
            later = yield from self._round(cluster.using(timeout=time_left(cluster, end)), is_alone=True)
            for index, result in zip(again, later, strict=True):
                results[index] = result
        return results

    def _may_pass(self, result: object) -> bool:
        return isinstance(result, calls.TRANSIENT) and not (self.needs_key and self.was_repeated)

    def _round(self, cluster: Cluster, is_alone: bool) -> Call[list[Any]]:
        try:
            if is_alone:
                yield from self._send_all(cluster, [self])
            elif not (yield from self.share(cluster)):
                self._exchange = None
                return self._unanswered(may_have_acted=True)
            if (exchange := self._exchange) is None:
                # Its sender was interrupted before it had begun.
                return self._unanswered(may_have_acted=False)
            if not exchange.is_done:
                yield from self._take_over(cluster, exchange)
        finally:
            self._has_left = True
            if (left := self._exchange) is not None and not left.is_done and all(part._has_left for part in left.parts):
                left.release()
        if (outcomes := exchange.outcomes) is not None:
            self.was_repeated |= exchange.was_repeated and exchange.key is None and not exchange.number
            own = outcomes[self._first : self._first + len(self.items)]
            return [self._refusal(outcome["error"]) if "error" in outcome else outcome for outcome in own]
        if exchange.error is None or not exchange.is_refused_for_all:
            return self._unanswered(may_have_acted=exchange.was_repeated or not exchange.is_done)
        # Each caller raises its own.
        error = copy.copy(exchange.error)
        error.outcome = "unknown" if self.was_repeated else error.outcome
        return [error] * len(self.items)

    def _send_all(self, cluster: Cluster, parts: list[Operations]) -> Call[None]:
        return _Exchange(cluster, parts).send(cluster, cluster.timeout)

    def _take_over(self, cluster: Cluster, exchange: _Exchange) -> Call[None]:
        """The sender was cancelled or interrupted. Only the same exchange can tell what has become of it, so one repeats it."""
        while True:
            self.is_set = False
            if exchange.is_done or (rest := exchange.began + 2 * cluster.timeout + 1 - time.monotonic()) <= 0:
                return
            try:
                exchange.vacancy.pop()
            except IndexError:
                yield Wait(self, rest)
                continue
            parts = exchange.parts
            try:
                yield from exchange.send(cluster, time_left(cluster, exchange.began + cluster.timeout))
            finally:
                for part in parts:
                    part.set()

    def _unanswered(self, *, may_have_acted: bool) -> list[Any]:
        self.was_repeated |= may_have_acted
        if self.was_repeated and self.needs_key:
            return [Unavailable("the answer was lost, and the cluster can no longer repeat it", "unknown")] * len(self.items)
        return [None] * len(self.items)

    def _refusal(self, data: Any) -> JobboardError:
        error, self._was_refused = old_clusters.explained(JobboardError.from_json(data)), True
        if isinstance(error, calls.TRANSIENT):
            self.was_repeated |= error.outcome != "not_applied" or isinstance(error, Internal)
        if self.was_repeated:
            error.outcome = "unknown"
        return error


def _is_left_over(error: JobboardError) -> bool:
    """The exchange was full before this operation."""
    return error.details.get("reason") == "exchange_full"


class _Exchange(Request):
    """The operations of some calls, and what identifies them when they are repeated: a session's number, or a key."""

    is_done = False
    outcomes: list[Any] | None = None
    error: JobboardError | None = None
    number = 0

    def __init__(self, cluster: Cluster, parts: list[Operations]) -> None:
        super().__init__("POST", _PATH)
        # Claims come last: they may get what the others post, and their jobs may fill the answer.
        self.parts = parts if len(parts) == 1 else sorted(parts, key=lambda part: part.claims)
        self.began, self._numbering, self.steps_version = time.monotonic(), cluster.numbering.get(), self.parts[-1].steps_version
        self._has_claim = self.parts[-1].claims
        # It holds for all claims, and only its own worker can complete their jobs.
        if self._has_claim and len(caches := {part.steps_cache for part in parts if part.claims}) == 1:
            self.steps_cache = caches.pop()
        #: Lists of at most one item, which only one caller can take: the turn to send, and the session.
        self.vacancy: list[None] = []
        self._sequence: list[Sequence] = []
        items: list[bytes] = []
        who = None
        for part in self.parts:
            part._first, who = len(items), who or part.who
            items += part.items if part.who in (None, who) else [b'{"who":%s,%s' % (part.who, item[1:]) for item in part.items]
        self._members = b'%s"operations":[%s]}' % (b'"who":%s,' % who if who else b"", b",".join(items))

    @property
    def may_claim(self) -> bool:
        return self._has_claim

    def attempt(self, node: str, security: Security, wait: float, limit: float) -> Attempt:
        if self._sequence:
            sequence = self._sequence[0]
            # A number whose copy was refused for certain may stay refused.
            if not (is_retry := self.was_repeated and self.number > 0):
                self.number = sequence.number = sequence.number + 1
            numbers = sequence.token.encode(), self.number, self.number - 1, b"true" if is_retry else b"false", self._members
            self.body = b'{"sequence":{"session":"%s","number":%d,"acknowledged":%d,"retry":%s},%s' % numbers
        else:
            self.body = b"{" + self._members
        return super().attempt(node, security, wait, limit)

    def send(self, cluster: Cluster, timeout: float) -> Call[None]:
        try:
            if self.body is None and not self._sequence:
                for part in self.parts:
                    part._exchange = self
                yield from self._identify(cluster)
            yield from self._send(cluster, timeout)
            self.is_done = True
        finally:
            if self.is_done:
                self.release()
                # They refer to it, and the circle would keep its memory until the next collection.
                self.parts = []
            else:
                self.was_repeated |= self.body is not None
                self.vacancy.append(None)

    def release(self) -> None:
        try:
            self._numbering.give_back(self._sequence.pop())
        except IndexError:
            return

    def _identify(self, cluster: Cluster) -> Call[None]:
        numbering, now, shuns_key = self._numbering, time.monotonic(), self.parts[0]._was_overloaded
        if shuns_key or not any(part.prefers_key for part in self.parts):
            if (sequence := numbering.take(now)) is None and numbering.should_open(now):
                sequence = yield from open_session(cluster, numbering)
            if sequence is not None:
                self._sequence = [sequence]
                return
        self.key_is_optional = not any(part.needs_key for part in self.parts)
        # Many busy clients could use up the cluster's keys.
        is_frugal = now < numbering.refused_until and all(part.is_fenced for part in self.parts)
        if not self.key_is_optional or not (is_frugal or shuns_key):
            self.key = calls.new_key()

    def _send(self, cluster: Cluster, timeout: float) -> Call[None]:
        nodes, end, turns = cluster.nodes, time.monotonic() + timeout, 0
        while True:
            try:
                if (outcomes := (yield from late_copies.send(cluster, self, timeout))) is None:
                    raise JobboardError(f"{self.node} has answered without outcomes", "unknown")
                break
            except JobboardError as error:
                self.error = error.with_traceback(None)
            if isinstance(self.error, SessionExpired) and self._sequence:
                self._sequence = []
                if self.was_repeated:
                    return
                self.number, self.body = 0, None
                yield from self._identify(cluster)
            elif self._lacks_route() and self.was_repeated and (turns := turns + 1) < len(nodes.urls):
                # Another address may lead to a node, which knows what has become of the first copy.
                self.first_node = nodes.urls[(nodes.urls.index(self.node) + 1) % len(nodes.urls)]
                nodes.failed(self.node, self.first_node)
            else:
                return self._refused(cluster)
            timeout = time_left(cluster, end)
        nodes.has_exchanges = True
        if self._has_claim:
            nodes.has_large_jobs = self.answer_bytes > _LARGE_ANSWER
            # A sender of a later round has left the first one, but is alone.
            left = [part for part in self.parts if part._has_left and len(self.parts) > 1]
            unread = [outcome for part in left for outcome in outcomes[part._first : part._first + len(part.items)]]
            if jobs := [job for outcome in unread for job in outcome.get("jobs", ())]:
                yield Background(_give_back(cluster, jobs))
        for outcome in outcomes:
            if "error" not in outcome and outcome.get("jobs", True):
                self._numbering.had_effect(self._sequence[0] if self._sequence else None, self.began)
                break
        self.outcomes = outcomes
        return None

    @property
    def is_refused_for_all(self) -> bool:
        """A node without this route is too old. Any other `Unsupported` may be due to a single operation."""
        return isinstance(self.error, _FOR_ALL) or (isinstance(self.error, Unsupported) and self.status == 404)

    def _lacks_route(self) -> bool:
        return self.status in (403, 404, 405) and not self.is_refused_for_all

    def _refused(self, cluster: Cluster) -> None:
        nodes = cluster.nodes
        if self._lacks_route():
            nodes.lack_exchanges_until = time.monotonic() + RECHECK
            self.was_repeated &= nodes.has_exchanges
        elif isinstance(self.error, InvalidArgument | TooLarge | Unsupported) and not is_of_proxy(self.error):
            # Every copy was refused, perhaps for a single operation. But a session that has dropped an answer says the same.
            self.was_repeated &= self.number > 0 and isinstance(self.error, InvalidArgument)
        else:
            self.was_repeated |= not 400 <= self.status < 500


def _give_back(cluster: Cluster, jobs: list[Any]) -> Call[None]:
    """For jobs whose caller was cancelled while another sent its claim."""
    claims = [{"board": job["board"], "uuid": job["uuid"], "who": job["owner"], "fence": job["fence"]} for job in jobs]
    items = [values.encode({"action": "abandon", **claim, "unstarted": True}) for claim in claims]
    for first in range(0, len(items), MAX_ITEMS):
        operations = Operations(items[first : first + MAX_ITEMS], claim=None, is_fenced=True)
        yield from operations.perform(cluster, time.monotonic() + cluster.timeout)


def send(
    cluster: Cluster,
    request: Request,
    operation: bytes,
    *,
    claims: bool = False,
    is_fenced: bool = False,
    prefers_key: bool = False,
    otherwise: Callable[[], Call[Any]] | None = None,
) -> Call[Any]:
    """Returns one operation's outcome, or else the answer to `request`, which is the same on its own route.

    `otherwise`: what to call instead of that while the cluster is known to have no exchanges.
    """
    if (now := time.monotonic()) < cluster.nodes.lack_exchanges_until:
        return (yield from (otherwise() if otherwise else calls.send(cluster, request)))
    operations = Operations([operation], claim=0 if claims else None, is_fenced=is_fenced)
    operations.needs_key, operations.prefers_key = request.key is not None and not request.key_is_optional, prefers_key
    operations.was_repeated = request.was_repeated
    (result,) = yield from operations.perform(cluster, now + cluster.timeout)
    request.was_repeated = operations.was_repeated
    if isinstance(result, JobboardError):
        raise result
    return result or (yield from calls.send(cluster, request, timeout=time_left(cluster, now + cluster.timeout)))
