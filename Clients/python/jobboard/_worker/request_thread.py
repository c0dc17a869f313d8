from __future__ import annotations

import threading
from collections.abc import Callable


class RequestThread:
    """A thread for one kind of request. The caller holds the lock; a request replaces one that has not begun."""

    def __init__(self, lock: threading.Lock, fail: Callable[[BaseException], None]) -> None:
        self._changed, self._fail = threading.Condition(lock), fail
        self._next: tuple[Callable[[], None] | None, float] | None = None
        threading.Thread(target=self._run, name="jobboard-worker", daemon=True).start()

    def put(self, request: Callable[[], None] | None, delay: float = 0) -> None:
        """None ends the thread."""
        self._next = request, delay
        self._changed.notify()

    def _run(self) -> None:
        while True:
            with self._changed:
                while self._next is None:
                    self._changed.wait()
                if self._next[1]:
                    self._changed.wait(self._next[1])
                request, self._next = self._next[0], None
            if request is None:
                return
            try:
                request()
            except BaseException as error:
                self._fail(error)
