from __future__ import annotations

import copy
import math
import os
import socket
import time
from collections.abc import Container, Iterable, Iterator, Sequence
from contextlib import contextmanager
from urllib.parse import urlsplit
from weakref import WeakValueDictionary

from jobboard._core import silence, values
from jobboard._core.forking import PerProcess
from jobboard._core.history import Pin
from jobboard._core.ledger import Ledger
from jobboard._core.numbering import Numbering
from jobboard._core.pace import Downloads, Pace
from jobboard._core.proxies import proxy_for
from jobboard._core.running import running
from jobboard._core.security import Credentials, Security, load_tls, without_tokens
from jobboard._core.shortcut import Shortcut
from jobboard.errors import InvalidArgument
from jobboard.models import Claim, Job

DEFAULT_PORT = 7301
#: Seconds until a shortcut that owes an answer is no longer taken to be merely slow.
_OVERDUE = 3
#: Claims that go straight to waiting, at first and after one has found no job without a wait.
FIRST_WAITS = 8
#: Seconds for which a node is avoided after it has said that it is sick.
_SICK_LEAVE = 10


def default_name() -> str:
    return f"{socket.gethostname()}:{os.getpid()}"


def default_board() -> str:
    return os.environ.get("JOBBOARD_BOARD") or "default"


def _url(text: str, scheme: str) -> str:
    text = text.strip()
    try:
        parts = urlsplit(text if "://" in text else f"{scheme}://{text}")
        port = f":{DEFAULT_PORT}" if parts.port is None and "://" not in text else ""
        is_valid = parts.scheme in ("http", "https") and parts.hostname and text.isascii() and len(text.split()) == 1
    except ValueError:
        is_valid = False
    if "@" in text:
        raise InvalidArgument("a node's URL must not contain a user name or password")
    if not is_valid or parts.query or parts.fragment:
        raise InvalidArgument(f"{without_tokens(text)!r} is not a node's URL; write it like {scheme}://host:{DEFAULT_PORT}")
    return f"{parts.scheme}://{parts.netloc}{port}{parts.path.rstrip('/')}"


class Nodes:
    """Stays with one node until it fails. Requests that gain by it try the shortcut to the leader first."""

    def __init__(self, urls: str | Iterable[str] | None, security: Security) -> None:
        if urls is None:
            urls = os.environ.get("JOBBOARD_URL", "").strip() or f"127.0.0.1:{DEFAULT_PORT}"
        texts = [url for item in values.strings(urls) for url in item.split(",") if url.strip()]
        self.urls = tuple(dict.fromkeys(_url(text, "https" if security.needs_tls else "http") for text in texts))
        for url in self.urls:
            if security.needs_tls and not url.startswith("https://"):
                rule = "a token is sent only over TLS" if security.has_token else "a CA file is set"
                raise InvalidArgument(f"{rule}, so the URL must start with https://, unlike {url}")
        if not self.urls:
            raise InvalidArgument("at least one node's URL is required")
        if any(url.startswith("https://") for url in self.urls):
            load_tls()
        self.current = self.urls[0]
        #: Where calls begin while `current` is silent, for as long as it answers.
        self._detour: str | None = None
        self.pin = Pin()
        self.shortcut = Shortcut(self.urls, self.pin)
        #: A request was served without a history, as through a proxy that drops that header.
        self.lack_history = False
        #: By the monotonic clock: until when calls wait for another call's first survey.
        self.surveyed_until = 0.0
        #: Likewise: until when a proxy is taken to refuse exchanges; and whether one has ever been answered.
        self.lack_exchanges_until, self.has_exchanges = 0.0, False
        #: What the last claims have shown: that jobs are large, and how many more should wait without first trying an exchange.
        self.has_large_jobs, self.claims_to_wait = False, FIRST_WAITS
        #: Those of the workers that claim through them.
        self.steps_versions: frozenset[int] = frozenset()
        #: Slow disks delay only writes. The pace of waits is how late their answers come once the wait is over.
        self.write_pace, self.read_pace, self.wait_pace = Pace(), Pace(), Pace()
        self.downloads = Downloads()
        #: The last large request was answered quickly.
        self.is_link_fast = False
        #: The requests that have copies in flight.
        self.races: PerProcess[set[object]] = PerProcess(set)
        self._sick_until: dict[str, float] = {}

    @property
    def need_survey(self) -> bool:
        return self.pin.history is None and len(self.urls) > 1 and not self.lack_history

    def first(self, may_cut_short: bool, wait: float, now: float) -> str:
        """Where a call begins. It passes over addresses that owe an answer, since its caller may not outlast a timeout."""
        if self._sick_until and self._is_sick(self.current, now):
            self._leave(now)
        if may_cut_short and (url := self.shortcut.url) is not None:
            if not (overdue := silence.overdue(url, now)):
                return url
            if overdue > _OVERDUE:
                self.shortcut.failed(url)
        if not silence.last_miss(self.current, wait, now):
            self._detour = None
            return self.current
        if (url := self._detour) is not None and not silence.last_miss(url, wait, now):
            return url
        # One that has answered, or else the one that failed longest ago. A silent leader holds up its followers for a while.
        others = [url for url in self.urls if url not in self.pin.strangers] or [self.current]
        self._detour = min(others, key=lambda url: (*self._doubts(url, wait, now), not self.shortcut.is_follower(url)))
        return self._detour

    def alternatives(self, url: str, now: float) -> list[str]:
        """Where the copies of a request to this address go, in turn."""
        others = [each for each in self._from(self.current) if each != url and each not in self.pin.strangers]
        return [*sorted(others, key=lambda each: self._doubts(each, 0, now)), url]

    def avoid(self, url: str, now: float) -> None:
        """Its node has said that it is sick."""
        self._sick_until[url] = now + _SICK_LEAVE
        self.shortcut.failed(url)
        if url == self._detour:
            self._detour = None

    def _leave(self, now: float) -> None:
        """For an address that has neither said that it is sick, nor lately failed to answer."""
        for url in self._from(self.current):
            is_silent = 0 < silence.last_miss(url, 0, now) > now - _SICK_LEAVE
            if not (is_silent or self._is_sick(url, now) or url in self.pin.strangers):
                self.current = url
                return

    def _is_sick(self, url: str, now: float) -> bool:
        return now < self._sick_until.get(url, 0)

    def _doubts(self, url: str, wait: float, now: float) -> tuple[float, bool]:
        return silence.last_miss(url, wait, now), self._is_sick(url, now)

    def _from(self, url: str) -> tuple[str, ...]:
        index = self.urls.index(url)
        return self.urls[index:] + self.urls[:index]

    def failed(self, url: str, better: str | None = None, tried: Container[str] = ()) -> None:
        """`tried`: the addresses at which the call has failed. A sick node gets its turn after all others."""
        self.shortcut.failed(url)
        self._detour = None
        if better is not None:
            self.current = better
        # Calls that fail at the same node must not skip one node each.
        elif self.current == url:
            now, following = time.monotonic(), self._from(url)[1:] or self.urls
            healthy = [each for each in following if not self._is_sick(each, now) and each not in tried]
            self.current = healthy[0] if healthy and self._is_sick(following[0], now) else following[0]


class Cluster:
    """What a client's calls share."""

    #: What its claims promise, if they are a worker's.
    steps_version = 0
    #: The id of that worker's cache of steps.
    steps_cache: str | None = None

    def __init__(
        self, urls: str | Iterable[str] | None, board: str | None, timeout: values.Duration, credentials: Credentials
    ) -> None:
        self.security = Security(credentials)
        self.nodes = Nodes(urls, self.security)
        self.security.proxies = {url: proxy_for(url) for url in self.nodes.urls}
        self.ledgers: PerProcess[WeakValueDictionary[int, Ledger]] = PerProcess(WeakValueDictionary)
        self.numbering = PerProcess(Numbering)
        self._set(default_board() if board is None else board, timeout)

    def _set(self, board: str, timeout: values.Duration) -> None:
        self.board = board
        self.path = f"/v1/boards/{values.board_name(board)}"
        self.timeout = values.seconds(timeout, "timeout")
        if not 0 < self.timeout < math.inf:
            raise InvalidArgument("timeout must be above 0 and finite")

    def using(self, board: str | None = None, timeout: values.Duration | None = None) -> Cluster:
        other = copy.copy(self)
        other._set(self.board if board is None else board, self.timeout if timeout is None else timeout)
        return other

    def promise(self, steps_version: int) -> None:
        self.nodes.steps_versions |= {steps_version}
        self.steps_version = steps_version

    def _ledgers(self) -> list[Ledger]:
        # Unlike an iterator, `valuerefs` needs no lock while other threads open sessions.
        return [ledger for reference in self.ledgers.get().valuerefs() if (ledger := reference())]

    def doubt(self, claims: Sequence[Claim | Job]) -> None:
        """Inside `ending`, for claims whose ending has failed."""
        for ledger in self._ledgers():
            ledger.doubt(claims)

    @contextmanager
    def ending(self, claims: Sequence[Claim | Job]) -> Iterator[list[Claim | Job]]:
        """Forgets the claims after the block, except those that it adds to the list. Heartbeats abandon any that survive."""
        context = running.get()
        if context is not None and (context.job.uuid, context.job.fence) in ((claim.uuid, claim.fence) for claim in claims):
            context._state.has_ended_job = True
            context._state.tell_of_ending(context.fence)
        ledgers = self._ledgers()
        kept: list[Claim | Job] = []
        for ledger in ledgers:
            ledger.start_ending(claims)
        try:
            yield kept
        except BaseException:
            self.doubt(claims)
            raise
        finally:
            for ledger in ledgers:
                ledger.stop_ending(claims, {claim.fence for claim in kept})
