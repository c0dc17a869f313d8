"""Finds out whether Django's startup has taken something that a worker process needs for itself, such as a port or a lock."""

from __future__ import annotations

import atexit
import logging.handlers
import os
import socket
import threading
from collections import Counter
from contextlib import suppress
from pathlib import Path
from typing import Any

from jobboard._worker import processes

#: Packages whose exit handlers free nothing that another process needs.
_HARMLESS = frozenset(("certifi", "colorama", "jobboard", "logging", "multiprocessing", "weakref"))


class _ExitHandlers(list[Any]):
    """`atexit` has no list of them, but `unregister` compares its argument with each."""

    def __init__(self) -> None:
        atexit.unregister(self)  # type: ignore[arg-type]

    def __eq__(self, handler: object) -> bool:
        self.append(handler)
        return False


# Django imports this after the settings and `LOGGING`, and before any app's `ready`. What the process has now doesn't count.
_GIVEN = processes.inherited()
_EARLY_THREADS = {thread for thread in threading.enumerate() if thread.daemon}
_EARLY_HANDLERS = _ExitHandlers()


def early_threads() -> list[str]:
    """The names of the threads that the settings or an import have started, and that may do the program's work."""
    return sorted(thread.name for thread in _EARLY_THREADS if thread.is_alive() and not _is_log_listener(thread))


def _is_log_listener(thread: threading.Thread) -> bool:
    return isinstance(getattr(getattr(thread, "_target", None), "__self__", None), logging.handlers.QueueListener)


def taken_resource() -> str | None:
    for thread in set(threading.enumerate()) - _EARLY_THREADS - {threading.current_thread()}:
        if not _is_log_listener(thread):
            return f"a thread ({thread.name})"
    for descriptor in processes.descriptors() - _GIVEN:
        if _is_listening(descriptor):
            return "a listening socket"
        with suppress(OSError):
            if "\nlock:" in Path(f"/proc/self/fdinfo/{descriptor}").read_text():
                return "a file lock"
    # It may free a lock that can't be seen from here, as in a cache.
    handlers = _ExitHandlers()
    # Python 3.14.0 goes through them newest first.
    added = Counter(map(id, handlers)) - Counter(map(id, _EARLY_HANDLERS))
    for handler in handlers:
        if id(handler) in added and str(getattr(handler, "__module__", "")).partition(".")[0] not in _HARMLESS:
            return f"an atexit handler ({getattr(handler, '__qualname__', handler)})"
    return None


def _is_listening(descriptor: int) -> bool:
    try:
        was_blocking, probe = os.get_blocking(descriptor), socket.socket(fileno=descriptor)
    except OSError:
        return False
    try:
        return bool(probe.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN))
    except OSError:
        return False
    finally:
        # A default timeout or gevent makes it non-blocking.
        os.set_blocking(probe.detach(), was_blocking)
