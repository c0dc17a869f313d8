"""What `first` can wait for."""

from __future__ import annotations

from dataclasses import KW_ONLY, dataclass

from jobboard._core.posts import NewJob
from jobboard._core.values import Duration, Time


@dataclass(frozen=True)
class WaitFor:
    """For `Context.first`: the oldest signal with this name."""

    signal: str


@dataclass(frozen=True)
class Sleep:
    """For `Context.first`: the end of a duration, or a time."""

    duration: Duration | None = None
    _: KW_ONLY
    until: Time | None = None


@dataclass(frozen=True)
class Call:
    """For `Context.first`: the end of a child. If it loses, it is cancelled, unless `detach` is set."""

    job: NewJob
    _: KW_ONLY
    detach: bool = False


Member = WaitFor | Sleep | Call
