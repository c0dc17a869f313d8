"""Handles stop signals in the worker, but not in the processes that its tasks fork."""

from __future__ import annotations

import contextlib
import functools
import os
import signal
import threading
from collections.abc import Callable, Iterator
from typing import Any

from jobboard._worker.logs import log

_STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT)
_replaced: dict[int, Any] = {}
_handler: object = None
_forking = threading.local()


@contextlib.contextmanager
def handling_stops(handler: Callable[[int, object], None]) -> Iterator[None]:
    global _handler
    _handler = handler
    _replaced.update({number: signal.signal(number, handler) for number in _STOP_SIGNALS})
    try:
        yield
    finally:
        _restore()


def share_own_stops(supervisor: int) -> None:
    """A task that signals its own process means the whole worker. A handler can't see the sender, so this wraps the calls.

    One that signals its process group means the programs that it has started.
    """
    for module, name in ((os, "kill"), (signal, "raise_signal"), (signal, "pthread_kill")):
        setattr(module, name, functools.partial(_send, supervisor, module is signal, getattr(module, name)))


def _send(supervisor: int, is_own: bool, send: Callable[..., None], *arguments: int) -> None:
    # An isolated task may have a handler of its own.
    if arguments[-1] in _replaced and signal.getsignal(arguments[-1]) is _handler and (is_own or arguments[0] == os.getpid()):
        log.warning("a task has signalled its own process, which stops the worker; with --processes 2 or more, it would go on")
        os.kill(supervisor, signal.SIGTERM)
    send(*arguments)


def _restore() -> None:
    while _replaced:
        signal.signal(*_replaced.popitem())


def _block() -> None:
    # Python discards a signal that reaches the child before the fork hooks have run.
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, _replaced)


def _unblock() -> None:
    signal.pthread_sigmask(signal.SIG_SETMASK, _forking.mask)


if hasattr(os, "register_at_fork"):
    # A handler can't pass the signal on: in the child of a thread, Python 3.13.0 runs it only if a system call is interrupted.
    os.register_at_fork(after_in_child=_restore)
    os.register_at_fork(before=_block, after_in_parent=_unblock, after_in_child=_unblock)
