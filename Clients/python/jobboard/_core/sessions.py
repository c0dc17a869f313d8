"""A session that owns claims. When the server's session ends, the next call opens another."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterable
from contextlib import nullcontext, suppress
from typing import TYPE_CHECKING, Any

from jobboard._core import calls, claims, endings, jobs, values
from jobboard._core.calls import Background, Call, Pause, Request, T, log
from jobboard._core.cluster import Cluster, default_name
from jobboard._core.ledger import Ledger
from jobboard._core.values import Duration
from jobboard.errors import InvalidArgument, JobboardError, SessionExpired, Unclaimable
from jobboard.models import Claim, Job

if TYPE_CHECKING:
    from typing_extensions import Unpack

#: Seconds without a byte after which the download of claimed jobs no longer keeps them from being abandoned.
_STALLED = 3
#: Seconds that a search for strays waits for the answers to other claims.
_OTHER_CLAIMS = 1
#: Seconds until the second search after a claim with copies. A node may pass one on after the first, as when an election ends.
_LATE_COPIES = 0.5


def checked_ttl(ttl: Duration) -> float:
    if not 1 <= (value := values.seconds(ttl, "ttl")) <= 86_400:
        raise InvalidArgument(f"ttl must be between 1 s and 24 h; got {value:g} s")
    return value


class SessionState:
    def __init__(self, cluster: Cluster, who: str | None, ttl: float, on_lost: Callable[[Job], object] | None) -> None:
        self.cluster = cluster
        self.given_who = who
        #: Final once a session has been opened.
        self.who = default_name() if who is None else who
        self.ttl = ttl
        self.is_closed = False
        self.ledger: Ledger | None = None
        #: By path; registered again under each new session.
        self.entities: dict[str, dict[str, Any]] = {}
        self.unregistered: set[str] = set()
        #: Tokens of sessions that we gave up and that may still own claims.
        self.unclosed: list[str] = []
        self._on_lost = on_lost
        self._lock = threading.Lock()

    def adopt(self, ledger: Ledger) -> None:
        """Several calls may have opened a session at once; the first one stays."""
        self.cluster.ledgers.get()[id(ledger)] = ledger
        with self._lock:
            if self.ledger is None and not self.is_closed:
                self.ledger, self.unregistered = ledger, set(self.entities)
            else:
                self.unclosed.append(ledger.token)

    def confirm(self, ledger: Ledger) -> bool:
        """Returns whether the session is live, and ends it if not."""
        if not (is_live := ledger.is_live):
            self.end(ledger, "no heartbeat was answered in time")
        return is_live

    def end(self, ledger: Ledger, reason: str | None) -> None:
        with self._lock:
            if self.ledger is not ledger:
                return
            self.ledger = None
            self.unclosed.append(ledger.token)
        lost = ledger.end()
        if reason:
            log.warning("the session of %s has ended (%s); claims lost: %d", self.who, reason, len(lost))
        self.report(lost)

    def report(self, lost: Iterable[Job]) -> None:
        for job in lost:
            try:
                if self._on_lost:
                    self._on_lost(job)
            except Exception:
                log.exception("on_lost failed for %r", job)


def _opened(state: SessionState, timeout: float | None = None) -> Call[Ledger]:
    for _ in range(3):
        if state.is_closed:
            yield from _close_unclosed(state, 1)
            raise SessionExpired("the session is closed")
        if (ledger := state.ledger) is not None and state.confirm(ledger):
            return ledger
        state.who = yield from calls.worker_name(state.cluster.using(timeout=timeout), state.given_who)
        sent = time.monotonic()
        request = Request("POST", "/v1/sessions", {"who": state.who, "ttl_ms": round(state.ttl * 1000)})
        token = (yield from calls.send(state.cluster, request, timeout=timeout))["token"]
        state.adopt(Ledger(token, sent + state.ttl))
    raise SessionExpired(f"opening a session takes longer than its time to live of {state.ttl:g} s")


def _with_ledger(state: SessionState, make: Callable[[Ledger], Call[T]]) -> Call[tuple[Ledger, T]]:
    """Makes a call in the session, and once more under a new session if that one has ended."""
    may_repeat = True
    while True:
        ledger = yield from _opened(state)
        try:
            return ledger, (yield from make(ledger))
        except SessionExpired:
            state.end(ledger, "it expired or was closed")
            if not may_repeat:
                raise
            may_repeat = False


def _claim(state: SessionState, make: Callable[[dict[str, str]], Call[claims.Claimed]]) -> Call[list[Job]]:
    """Returns the jobs that may be worked on."""

    def call(ledger: Ledger) -> Call[claims.Claimed]:
        with ledger.claiming():
            found = yield from make({"session": ledger.token})
            return found._replace(jobs=ledger.add(found.jobs))

    ledger, (kept, is_in_doubt, was_overtaken) = yield from _with_ledger(state, call)
    if is_in_doubt and kept:
        yield Background(_recover(state, ledger))
    elif is_in_doubt:
        yield from _recover(state, ledger)
    if was_overtaken:
        yield Background(_recover_later(state, ledger))
    return kept


def _recover_later(state: SessionState, ledger: Ledger) -> Call[None]:
    yield Pause(_LATE_COPIES)
    if ledger.is_live:
        yield from _recover(state, ledger)


def _recover(state: SessionState, ledger: Ledger) -> Call[None]:
    """Abandons the jobs that a silent node has claimed for us, so that they needn't wait for two heartbeats.

    An idempotency key would fetch them, but one for each job of an idle worker would crowd out the users' keys.
    """
    with suppress(JobboardError):
        answer = yield from calls.send(state.cluster, Request("PUT", f"/v1/sessions/{ledger.token}"), timeout=state.ttl / 4)
        others, end = ledger.claimers.copy(), time.monotonic() + _OTHER_CLAIMS
        while ledger.unknown(answer) and not others.isdisjoint(ledger.claimers.copy()):
            if time.monotonic() >= end:
                return
            yield calls.Pause(0.02)
        yield from _abandon_strays(state, ledger.take_strays(answer, is_certain=True), ledger.last_doubted)


def _name(state: SessionState, who: str | None) -> Call[str]:
    return calls.worker_name(state.cluster, state.given_who if who is None else who)


def claim(state: SessionState, job: jobs.JobRef, *, who: str | None = None) -> Call[Job]:
    """Claims a specific job."""
    # An invalid job must not open a session.
    jobs.path(state.cluster, job)
    fields = {"who": (yield from _name(state, who))}

    def send(session: dict[str, str]) -> Call[claims.Claimed]:
        return claims.Claimed([(yield from claims.send_claim(state.cluster, job, fields | session))], is_in_doubt=False)

    if not (kept := (yield from _claim(state, send))):
        raise Unclaimable("the claim ended before its answer arrived")
    return kept[0]


def claim_next(
    state: SessionState, count: int = 1, *, wait: Duration | None = 0, who: str | None = None, **wanted: Unpack[claims.Wanted]
) -> Call[list[Job]]:
    """Claims up to `count` jobs. Returns none if there are none within `wait`; None waits forever.

    Closing the session ends the wait with `SessionExpired`.
    """
    fields = claims.wanted_fields(count, wanted) | {"who": (yield from _name(state, who))}
    end = calls.deadline(wait)
    while True:
        kept = yield from _claim(state, lambda session: claims.send_claim_next(state.cluster, fields | session, end))
        if kept or time.monotonic() >= end:
            return kept


def finish(
    state: SessionState, ended: Iterable[endings.Ending], claim: int = 0, **wanted: Unpack[claims.Wanted]
) -> Call[endings.Finished]:
    """Like the client's `finish`, and claims up to `claim` more jobs in the same request, without waiting."""
    ledger, fields = state.ledger, None
    if claim and ledger is not None:
        wanted["boards"] = wanted.get("boards") or [state.cluster.board]
        fields = claims.wanted_fields(claim, wanted) | {"session": ledger.token}
    with nullcontext() if ledger is None else ledger.claiming():
        result = yield from endings.finish_and_claim(state.cluster, ended, state.who, fields)
        if ledger is not None:
            result.jobs = ledger.add(result.jobs)
    return result


def register(state: SessionState, kind: str, name: str, details: Any = None, *, board: str | None = None) -> Call[None]:
    """Lists a worker as an entity for as long as the session is open; at most 16 per session."""
    path = f"/v1/entities/{values.segment(kind, 'kind')}/{values.segment(name, 'name')}"
    fields = {"board": board, "details": details}

    def send(ledger: Ledger) -> Call[Any]:
        return calls.send(state.cluster, Request("PUT", path, fields | {"session": ledger.token}))

    yield from _with_ledger(state, send)
    state.entities[path] = fields


def close(state: SessionState) -> Call[None]:
    """Abandons all claims, which doesn't count as a failure. If no node answers, the session expires instead."""
    state.is_closed = True
    if (ledger := state.ledger) is not None:
        state.end(ledger, None)
    yield from _close_unclosed(state, min(state.cluster.timeout, 2))


def _close_unclosed(state: SessionState, timeout: float) -> Call[None]:
    for token in list(state.unclosed):
        try:
            yield from calls.send(state.cluster, Request("DELETE", f"/v1/sessions/{token}"), timeout=timeout)
        except JobboardError as error:
            log.debug("can't close a session: %s", error)
            return
        state.unclosed = [other for other in state.unclosed if other != token]


def keep(state: SessionState) -> Call[None]:
    """Sends heartbeats until the session is closed."""
    quarter = state.ttl / 4
    while not state.is_closed:
        ledger = state.ledger
        due = quarter if ledger is None else ledger.expires - 3 * quarter - time.monotonic()
        yield Pause(max(due, quarter / 10))
        try:
            if (ledger := state.ledger) is not None:
                yield from _beat(state, ledger)
            yield from _tidy(state, quarter)
        except JobboardError as error:
            log.debug("can't maintain the session of %s: %s", state.who, error)
        except Exception:
            log.exception("can't maintain the session of %s", state.who)


def _beat(state: SessionState, ledger: Ledger) -> Call[None]:
    if not state.confirm(ledger):
        return
    known, sent = ledger.fences(), time.monotonic()
    request = Request("PUT", f"/v1/sessions/{ledger.token}")
    try:
        # Short, so that `sent` stays close to the attempt that is answered.
        timeout = min(ledger.expires - sent, state.ttl / 2)
        answer = yield from calls.send(state.cluster, request, timeout=timeout, attempt=min(state.ttl / 4, 3))
    except JobboardError as error:
        if isinstance(error, (SessionExpired, *calls.DENIED)) or not ledger.is_live:
            state.end(ledger, str(error))
        return
    # `holds` may have said meanwhile that it has ended, and must not take it back.
    if state.confirm(ledger):
        ledger.expires = sent + state.ttl
        state.report(ledger.take_lost(known, answer))
        if not ledger.claimers or time.monotonic() > state.cluster.nodes.downloads.moved_at + _STALLED:
            yield from _abandon_strays(state, ledger.take_strays(answer), ledger.last_doubted)


def check_claims(state: SessionState) -> Call[None]:
    """An extra heartbeat that only reports lost claims. At its pace, a slow answer to a claim would look like a lost one."""
    if (ledger := state.ledger) is None:
        return
    known = ledger.fences()
    try:
        answer = yield from calls.send(state.cluster, Request("PUT", f"/v1/sessions/{ledger.token}"))
    except SessionExpired as error:
        state.end(ledger, str(error))
    except JobboardError as error:
        log.debug("can't check the claims of %s: %s", state.who, error)
    else:
        state.report(ledger.take_lost(known, answer))


def _abandon_strays(state: SessionState, strays: Iterable[Any], last_doubted: int) -> Call[None]:
    """What there is no time for is named by the next heartbeat again."""

    def abandon(claim: Claim) -> endings.Abandon:
        return endings.Abandon(claim, unstarted=claim.fence > last_doubted)

    cluster = state.cluster.using(timeout=state.ttl / 4)
    stray_claims = [Claim(stray["board"], stray["uuid"], state.who, stray["fence"]) for stray in strays]
    errors = yield from endings.finish(cluster, map(abandon, stray_claims))
    # A claim may have been made under another name, which the refusal tells us.
    renamed = [
        Claim(ending.claim.board, ending.claim.uuid, error.details["owner"], ending.claim.fence or 0)
        for ending, error in errors.items()
        if error.code == "not_owner" and error.details.get("fence") == ending.claim.fence
    ]
    yield from endings.finish(cluster, map(abandon, renamed))


def _tidy(state: SessionState, timeout: float) -> Call[None]:
    yield from _close_unclosed(state, timeout)
    if state.entities and not state.is_closed:
        ledger = yield from _opened(state, timeout)
        for path in list(state.unregistered):
            request = Request("PUT", path, state.entities[path] | {"session": ledger.token})
            yield from calls.send(state.cluster, request, timeout=timeout)
            state.unregistered.discard(path)
