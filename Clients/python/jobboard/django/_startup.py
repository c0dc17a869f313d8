"""What Django's startup has taken that a worker process may need for itself."""

from __future__ import annotations

import logging.handlers
import os
import socket
import threading
from contextlib import suppress
from pathlib import Path

from jobboard._worker import processes

# Django imports this after the settings and `LOGGING`, and before any app's `ready`.
_GIVEN = processes.inherited()
_EARLY_THREADS = {thread for thread in threading.enumerate() if thread.daemon}


def held_resource() -> str | None:
    for thread in set(threading.enumerate()) - _EARLY_THREADS - {threading.current_thread()}:
        if not isinstance(getattr(getattr(thread, "_target", None), "__self__", None), logging.handlers.QueueListener):
            return f"a thread ({thread.name})"
    for descriptor in processes.descriptors() - _GIVEN:
        if _is_listening(descriptor):
            return "a listening socket"
        with suppress(OSError):
            if "\nlock:" in Path(f"/proc/self/fdinfo/{descriptor}").read_text():
                return "a file lock"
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
