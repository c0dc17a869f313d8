"""The branches of a run that ask for steps: its thread, coroutines, and the calls that it gives to other threads."""

from __future__ import annotations

import sys
import threading
import time
from typing import Any

from jobboard._core import digests
from jobboard._guesses import threads as guess


def digest_after(step: str) -> str:
    """For a wait that follows the step with this name."""
    return digests.of_text(step.encode(errors="replace"))


class Asker:
    __slots__ = ("failed", "is_handler", "is_one_branch", "loop", "previous")

    def __init__(self, loop: Any, is_handler: bool, is_one_branch: bool) -> None:
        #: The event loop of a coroutine; and whether it is the thread that has called the task.
        self.loop, self.is_handler = loop, is_handler
        #: Any other thread may belong to an unknown pool, and run one branch after another.
        self.is_one_branch = is_one_branch
        #: The last step that it has asked for.
        self.previous: str | None = None
        #: Its last step with a function, if that has raised an error which was not recorded.
        self.failed: str | None = None

    @property
    def is_after_failure(self) -> bool:
        return self.failed is not None and self.failed == self.previous

    @property
    def digest(self) -> str | None:
        """Tells its next wait from those of other branches, since each step belongs to one."""
        return None if self.previous is None else digest_after(self.previous)


def _running_loop() -> Any:
    # A task in threads must not pay for importing asyncio.
    find = getattr(sys.modules.get("asyncio.events"), "_get_running_loop", None)
    return find and find()


class Askers:
    """`handler`: the thread that has called the task, unless that is a coroutine. `tasks`: those in the worker's event loop."""

    def __init__(self, handler: threading.Thread | None, tasks: set[Any]) -> None:
        self.handler, self._tasks = handler, tasks
        self.threads = {handler} if handler else set()
        #: By a step's name.
        self.asked: dict[str, Asker] = {}
        #: The steps of the versions that the run has asked for, whose names the task can't use.
        self.versions: set[str] = set()
        #: When a branch has last asked for a step or got one, by the monotonic clock.
        self.active = time.monotonic()
        self._known: dict[object, Asker] = {}

    def current(self) -> Asker:
        key: object
        if (loop := _running_loop()) is not None:
            key = sys.modules["asyncio"].current_task(loop)
        elif (key := threading.current_thread()) is not self.handler:
            self.threads.add(threading.current_thread())
            key = guess.pool_call() or key
        self.active = time.monotonic()
        if (asker := self._known.get(key)) is None:
            is_handler = loop is None and key is self.handler
            asker = self._known[key] = Asker(loop, is_handler, is_handler or not isinstance(key, threading.Thread))
        return asker

    def tasks(self, loop: Any) -> set[Any]:
        """A task that has started its own event loop has that to itself. Call it in that loop."""
        if (some := next(iter(self._tasks), None)) and some.get_loop() is loop:
            return self._tasks
        found: set[Any] = sys.modules["asyncio"].all_tasks(loop)
        return found

    def has_company(self, asker: Asker) -> bool:
        """Whether other branches may ask at the same time."""
        if asker.loop is not None:
            return len(self.tasks(asker.loop)) > 1
        return not asker.is_handler or len(self.threads) > 1
