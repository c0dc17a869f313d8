"""The threads that handlers run in. They are daemons, so that a stuck handler can't block the exit."""

from __future__ import annotations

import functools
import math
import threading
import time
from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING

from jobboard._core.endings import Abandon, Ending
from jobboard._worker.logs import log
from jobboard._worker.run import Run

if TYPE_CHECKING:
    from jobboard._worker.child import Supervision
    from jobboard._worker.loop import Loop

#: Seconds that a process for one run gets to start, before a supervisor holds the timeout against it.
_START = 10


class Runners:
    """Runs up to `concurrency` handlers at a time, in the order of their claims. `done` is called with the lock held."""

    def __init__(
        self, concurrency: int, lock: threading.Lock, done: Callable[[Run, Ending], None], supervision: Supervision | None
    ) -> None:
        self.concurrency, self._lock, self._done, self._supervision = concurrency, lock, done, supervision
        self.waiting: deque[Run] = deque()
        #: By the `id` of their job, since a cluster that was re-created hands out the same fences again.
        self.running: dict[int, Run] = {}
        #: Reported already, but their handlers have not returned.
        self.stuck: set[Run] = set()
        self._for_threads: deque[Run] = deque()
        self._has_work = threading.Condition(lock)
        #: Threads that run no handler.
        self._spare = 0
        self.loop: Loop | None = None
        self._loop_lock, self._suspect_lock = threading.Lock(), threading.Lock()
        self._is_closed = False

    def start_waiting(self, awake: int = 0) -> None:
        """The caller holds the lock. `awake`: threads that are about to look for work anyway."""
        while self.waiting and len(self.running) < self.concurrency and not self._is_closed:
            run = self.waiting.popleft()
            self.running[id(run.job)] = run
            if self._supervision is not None:
                limit = run.rules.timeout
                deadline = math.inf if limit is None else time.monotonic() + limit + (_START if run.is_alone else 0)
                self._supervision.status.enter(id(run), run.job.fence or 0, deadline, not run.is_alone)
            elif run.is_alone:
                run.is_alone = False
                if run.rules.isolated:
                    _warn_of_isolation(run.job.name)
            if run.is_async and not run.is_alone:
                self._event_loop().start(functools.partial(self._handle, run))
                continue
            self._for_threads.append(run)
            if len(self._for_threads) > self._spare:
                self._spare += 1
                threading.Thread(target=self._work, name="jobboard-task", daemon=True).start()
            elif len(self._for_threads) > awake:
                self._has_work.notify()

    def _work(self) -> None:
        while True:
            with self._lock:
                while not self._for_threads:
                    if self._is_closed:
                        return
                    self._has_work.wait()
                run = self._for_threads.popleft()
                self._spare -= 1
            ending = self._call_alone(run) if run.is_alone else run.call(self._event_loop)
            with self._lock:
                self._spare += 1
                self._finish(run, ending, awake=1)

    def _call_alone(self, run: Run) -> Ending:
        assert self._supervision is not None
        if (ending := self._supervision.isolation.call(run)) is not None:
            return ending
        # One suspect at a time, or the same jobs would crash together until all are trashed.
        while not self._suspect_lock.acquire(timeout=0.1):
            if run.context.lost or self.stuck or run.job.max_run:
                return Abandon(run.job, delay=1)
        try:
            with self._lock:
                run.is_alone = False
                self._supervision.status.move_here(id(run), time.monotonic() + (run.rules.timeout or math.inf))
            return run.call(self._event_loop)
        finally:
            self._suspect_lock.release()

    async def _handle(self, run: Run) -> None:
        ending = await run.acall(self._event_loop())
        with self._lock:
            self._finish(run, ending, awake=0)

    def _finish(self, run: Run, ending: Ending, awake: int) -> None:
        if self.running.pop(id(run.job), None) is None:
            self.stuck.discard(run)
            return
        if self._supervision is not None:
            self._supervision.status.remove(id(run))
        self._done(run, run.verdict or ending)
        self.start_waiting(awake)

    def give_up(self, run: Run, ending: Ending) -> None:
        """Reports a run whose handler is still running. The caller holds the lock."""
        self.stuck.add(run)
        self._finish(run, ending, awake=0)

    def _event_loop(self) -> Loop:
        if self.loop is None:
            from jobboard._worker.loop import Loop

            with self._loop_lock:
                self.loop = self.loop or Loop()
        return self.loop

    def close(self) -> None:
        with self._lock:
            self._is_closed = True
            self._has_work.notify_all()
            for run in self.running.values():
                run.context._is_over = True
        if self.loop is not None:
            self.loop.close()


@functools.lru_cache(maxsize=1024)
def _warn_of_isolation(name: str) -> None:
    log.warning("%s runs in a thread: isolated=True needs the worker's command, not a Worker in your process", name)
