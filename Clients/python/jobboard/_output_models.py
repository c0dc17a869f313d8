"""What the cluster answers about a job's output, and about requests."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Literal

from jobboard._model import _TIME, Model, _many, _read


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class Entry(Model):
    """One entry of a job's output.

    `kind`: "value"; "void" if an attempt has failed, so that some earlier values don't count; "dropped" if values up to here may
      be missing; or "end".
    `position`: a rising number. Pass it as `after` to go on from here.
    `time`: when the cluster got it.
    `topic`: the topic of a value, or of the values that are void.
    `step`: the step that has emitted them, or None outside steps.
    `attempt`: the number of the attempt that has emitted a value.
    `value`: the value. In a log, that is a dict with `level` and `message`, and perhaps `logger`, `fields` and `stack`.
    `void_from`: the position of the first value that is void.
    `state`: how the job has ended.
    `successor`: the job that has taken over its key and its unread signals.
    """

    kind: Literal["value", "void", "dropped", "end"]
    position: int
    time: datetime | None = field(metadata=_TIME)
    topic: str | None
    step: str | None
    attempt: int | None
    value: Any = field(repr=False)
    void_from: int | None = field(metadata=_read(int, "from"))
    state: Literal["COMPLETE", "TRASHED"] | None
    successor: str | None

    def voids(self, other: Entry) -> bool:
        """Whether this entry says that an earlier one is void."""
        is_related = (self.kind, other.kind) == ("void", "value") and (self.topic, self.step) == (other.topic, other.step)
        return is_related and (self.void_from or 0) <= other.position < self.position


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class OutputPage(Model):
    """Pass `cursor` as `after` to continue."""

    entries: tuple[Entry, ...] = field(default=(), metadata=_many(Entry))
    cursor: int


@dataclass(frozen=True, kw_only=True, eq=False, repr=False)
class Answer(Model):
    """What has become of a request. `value` is the answer, or the reason for a refusal."""

    state: Literal["pending", "answered", "refused", "unanswered", "trashed"]
    #: The job that has the request.
    job: str
    value: Any = field(repr=False)
