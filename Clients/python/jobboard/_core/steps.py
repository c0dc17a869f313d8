"""Steps on their way to the cluster."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal
from numbers import Real
from typing import Any

from jobboard._core import constant_keys, values
from jobboard._core.posts import NewJob, with_traces
from jobboard._core.values import Duration
from jobboard.errors import InvalidArgument

#: The steps of one request, and the names that a job can wait for.
MAX_AT_ONCE = 1000
#: A request takes no further step beyond this, which is what proxies accept.
_MAX_BYTES = 1 << 20
_UNFIT = re.compile("[\x00-\x1f\x7f-\x9f\ud800-\udfff]")


def is_name(name: object) -> bool:
    """Whether the cluster accepts it for a step or a signal."""
    return isinstance(name, str) and not _UNFIT.search(name) and 0 < len(name.encode()) <= 255


def checked_name(name: str, what: str = "a step's name") -> str:
    if not is_name(name):
        raise InvalidArgument(f"{what} must be a string of 1 to 255 bytes without control characters; got {name!r:.80}")
    return name


@dataclass
class Answering:
    """The result of a step that answers a request."""

    request: str
    #: The answer or the reason, as JSON.
    text: bytes
    refuses: bool


class NewStep:
    """A step for `Client.record` or `Suspend`. The constructor makes one with a result of up to 1 MiB of JSON."""

    #: Of a child. Without a board, it is posted to its parent's.
    _is_child = False
    _board: str | None = None
    #: Of a worker's wait: the steps whose errors the task had got before it asked for this one.
    _handled: Sequence[str] = ()

    def __init__(self, name: str, value: Any = None) -> None:
        self.name, self._value = checked_name(name), values.encode(value, "the result", values.JSON_BYTES)
        self._item = b'{"name":%s,"value":%s}' % (values.encode(name), self._value)

    @classmethod
    def _of(cls, name: str, kind: str | None, fields: dict[str, Any], **encoded: bytes) -> NewStep:
        step = cls.__new__(cls)
        step.name, step._value = checked_name(name), encoded.get("value", b"")
        step._item = values.encode_object({"name": name, "kind": kind, **fields}, encoded)
        return step

    @classmethod
    def _result(cls, name: str, value: Any) -> NewStep:
        if not isinstance(value, Answering):
            return cls(name, value)
        return cls._of(name, None, {"answers": value.request, "refuses": value.refuses or None}, value=value.text)

    @classmethod
    def error(cls, name: str, kind: str, message: str) -> NewStep:
        """An error that later runs get too. `kind` is the name of its class."""
        return cls._of(name, "error", {}, value=values.encode({"type": kind, "message": values.failure_text(message)}))

    @classmethod
    def unstored(cls, name: str) -> NewStep:
        """Says that the work was done although its result can't be stored, so that later runs don't repeat it."""
        return cls._of(name, "unstored", {})

    @classmethod
    def sleep(cls, name: str, duration: Duration | None = None, *, until: values.Time | None = None) -> NewStep:
        """Is settled after the duration, or at the time. A negative duration counts as 0."""
        if duration is None and until is None:
            raise InvalidArgument(f"the sleep {name!r} needs a duration or until")
        return cls._of(name, "sleep", _deadline("delay_ms", duration, "duration", until))

    @classmethod
    def wait(
        cls, name: str, *, signal: str | None = None, timeout: Duration | None = None, until: values.Time | None = None
    ) -> NewStep:
        """Takes the oldest signal with the name `signal`, by default the step's, or waits for one."""
        fields = {"signal": None if signal is None else checked_name(signal, "a signal's name")}
        return cls._of(name, "signal", fields | _deadline("timeout_ms", timeout, "timeout", until))

    @classmethod
    def child(cls, name: str, job: NewJob, *, board: str | None = None, detach: bool = False) -> NewStep:
        """Posts a job, and is settled when that ends. Trashing the parent cancels it, unless `detach` is set."""
        if not isinstance(job, NewJob):
            raise InvalidArgument(f"the child {name!r} must be a NewJob; for a task, use task.job(...)")
        constant_keys.refuse_unchecked(job, "child")
        encoded = with_traces([job])[0].encode(values.new_uuid())
        step = cls._of(name, "child", {"detach": bool(detach) or None}, job=encoded)
        step._is_child, step._board = True, job._board if board is None else values.board_name(board)
        return step

    def _with_digest(self, digest: str | None) -> NewStep:
        if digest is not None:
            self._item = b'%s,"digest":"%s"}' % (self._item[:-1], digest.encode())
        return self

    def _with_duration(self, seconds: float | None) -> NewStep:
        if seconds is not None:
            self._item = b'%s,"duration_ms":%d}' % (self._item[:-1], max(round(seconds * 1000), 1))
        return self

    def __repr__(self) -> str:
        return f"<NewStep {self.name}>"


def wait_ms(duration: Duration | None, what: str) -> int | None:
    """One that is computed from a time may have become negative, and is over."""
    number: Any = duration.total_seconds() if isinstance(duration, timedelta) else duration
    return 0 if isinstance(number, Real | Decimal) and float(number) < 0 else values.milliseconds(duration, what)


def _deadline(key: str, duration: Duration | None, what: str, until: values.Time | None) -> dict[str, Any]:
    if duration is not None and until is not None:
        raise InvalidArgument(f"pass either {what} or until")
    return {key: wait_ms(duration, what), "until": values.timestamp(until, "until")}


def new_steps(steps: Iterable[NewStep]) -> list[NewStep]:
    checked = values.one_or_many(steps)
    if not all(isinstance(step, NewStep) for step in checked):
        raise InvalidArgument("steps must be a list of NewStep")
    return checked


def child_board(steps: list[NewStep], own: str) -> str | None:
    """None for the parent's own board."""
    boards = {step._board or own for step in steps if step._is_child}
    if len(boards) > 1:
        raise InvalidArgument(f"the children of one request must be on one board, not on {' and '.join(sorted(boards))}")
    return next(iter(boards - {own}), None)


def batches(steps: list[NewStep], own: str) -> Iterator[list[NewStep]]:
    """Splits steps into requests, of which there is at least one. The children come first, board by board."""
    batch: list[NewStep] = []
    size, board = 0, own
    for step in sorted(steps, key=lambda step: (not step._is_child, step._board or own)):
        its = (step._board or own) if step._is_child else board
        if batch and (its != board or len(batch) == MAX_AT_ONCE or size + len(step._item) > _MAX_BYTES):
            yield batch
            batch, size = [], 0
        batch.append(step)
        size, board = size + len(step._item), its
    yield batch
