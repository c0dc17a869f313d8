"""The branches of a run that ask for steps: its thread, coroutines, and the calls that it gives to other threads."""

from __future__ import annotations

import itertools
import sys
import threading
import time
from collections.abc import Sequence
from contextvars import ContextVar
from typing import Any

from jobboard._core.running import running
from jobboard._replay.branch import Branch

_OWN_THREADS = "jobboard-"
#: The thread that has asked for a step in this context, and what stands for its branch.
_thread_call: ContextVar[tuple[threading.Thread | None, object]] = ContextVar("jobboard_branch", default=(None, None))


def _call_in(thread: threading.Thread) -> object:
    """A pool's call that was given a copy of the run's context is a branch. Without one, only its thread is known."""
    if running.get() is None:
        return None
    if _thread_call.get()[0] is not thread:
        _thread_call.set((thread, object()))
    return _thread_call.get()[1]


def running_loop() -> Any:
    # A task in threads must not pay for importing asyncio.
    find = getattr(sys.modules.get("asyncio.events"), "_get_running_loop", None)
    return find and find()


class Branches:
    """`handler`: the thread that has called the task, unless that is a coroutine. `tasks`: those in the worker's event loop.

    `older`: the threads that were running when the run began.
    """

    def __init__(self, handler: threading.Thread | None, tasks: set[Any], older: Sequence[threading.Thread]) -> None:
        self._older = older
        self.handler = handler
        self._tasks = tasks
        self.threads = {handler} if handler else set()
        #: When a branch has last asked for a step or got one, by the monotonic clock.
        self.active = time.monotonic()
        self._known: dict[object, Branch] = {}
        #: Up to two tasks of each event loop. While both last, there is no need to list the others.
        self._witnesses: dict[object, tuple[Any, ...]] = {}

    def current(self) -> Branch:
        key: object
        if (loop := running_loop()) is not None:
            key = sys.modules["asyncio"].current_task(loop)
        elif (key := threading.current_thread()) is not self.handler:
            self.threads.add(threading.current_thread())
            key = _call_in(threading.current_thread()) or key
        self.active = time.monotonic()
        if (branch := self._known.get(key)) is None:
            is_handler = loop is None and key is self.handler
            is_one_branch = is_handler or not isinstance(key, threading.Thread)
            branch = self._known[key] = Branch(is_coroutine=loop is not None, is_handler=is_handler, is_one_branch=is_one_branch)
        return branch

    def tasks(self, loop: Any) -> set[Any]:
        """A task that has started its own event loop has that to itself. Call it in that loop."""
        if (some := next(iter(self._tasks), None)) and some.get_loop() is loop:
            return self._tasks
        found: set[Any] = sys.modules["asyncio"].all_tasks(loop)
        return found

    def has_company(self, branch: Branch) -> bool:
        """Whether other branches may ask at the same time as this one, which must be the caller."""
        if branch.is_coroutine:
            return self._has_several_tasks(running_loop())
        return not branch.is_handler or len(self.threads) > 1

    def _has_several_tasks(self, loop: Any) -> bool:
        pair = self._witnesses.get(loop, ())
        if len(pair) < 2 or pair[0].done() or pair[1].done():
            if len(tasks := self.tasks(loop)) < 2:
                return False
            self._witnesses[loop] = tuple(itertools.islice(tasks, 2))
        return True

    def lone(self) -> Branch | None:
        """The caller's branch, if that has asked before and has no company."""
        key: object
        if (loop := running_loop()) is None:
            if len(self.threads) > 1 or (key := threading.current_thread()) is not self.handler:
                return None
        elif (key := sys.modules["asyncio"].current_task(loop)) in self._tasks:
            if len(self._tasks) > 1:
                return None
        elif self._has_several_tasks(loop):
            return None
        self.active = time.monotonic()
        return self._known.get(key)

    def possible_threads(self) -> set[threading.Thread]:
        """A task doesn't tell the worker of its threads, so any that has started since the run did may be one."""
        alive = set(threading.enumerate())
        new = {each for each in alive.difference(self._older) if not each.name.startswith(_OWN_THREADS)}
        return (self.threads.copy() & alive) | new

    def has_threads_beside_loop(self) -> bool:
        """Call it in the event loop. If that is the worker's, a handler's thread only waits for it."""
        own = threading.current_thread()
        return not self.possible_threads() <= {own, self.handler if own.name.startswith(_OWN_THREADS) else None}

    def is_alone(self, branch: Branch) -> bool:
        """Whether no other branch can be running, not even one that has yet to ask. This one must be the caller."""
        if branch.is_coroutine:
            return not self.has_company(branch)
        return branch.is_handler and self.possible_threads() <= {self.handler}
