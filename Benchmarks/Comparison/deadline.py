"""Limits the time of a step, whatever it waits for."""

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from nodes import Failure


class _Expired(BaseException):
    """Not a Failure yet, since the step may catch those and try again."""


@contextmanager
def deadline(seconds: float, what: str) -> Iterator[None]:
    """Interrupts the block with a Failure. Only the main thread gets signals, so any other has no deadline."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return

    def expire(*_: object) -> None:
        raise _Expired

    handler = signal.signal(signal.SIGALRM, expire)
    timer = signal.setitimer(signal.ITIMER_REAL, seconds)
    try:
        yield
    except _Expired:
        raise Failure(f"it hangs: {what} took longer than {seconds:.0f} s") from None
    finally:
        signal.signal(signal.SIGALRM, handler)
        signal.setitimer(signal.ITIMER_REAL, *timer)
