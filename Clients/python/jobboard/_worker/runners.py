"""The threads and the event loop that handlers run in. They are daemons, so that a stuck handler can't block the exit."""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING

from jobboard._core.endings import Ending
from jobboard._worker.run import Run

if TYPE_CHECKING:
    import asyncio


class Runners:
    """Runs up to `concurrency` handlers at a time, in the order of their claims. `done` is called with the lock held."""

    def __init__(self, concurrency: int, lock: threading.Lock, done: Callable[[Run, Ending], None]) -> None:
        self._concurrency, self._lock, self._done = concurrency, lock, done
        self.waiting: deque[Run] = deque()
        #: By the `id` of their job, since a cluster that was re-created hands out the same fences again.
        self.running: dict[int, Run] = {}
        self._for_threads: deque[Run] = deque()
        self._has_work = threading.Condition(lock)
        #: Threads that run no handler.
        self._spare = 0
        self._loop: asyncio.AbstractEventLoop | None = None
        self._loop_thread: threading.Thread | None = None
        self._tasks: set[asyncio.Task[None]] = set()
        self._is_closed = False

    def start_waiting(self, awake: int = 0) -> None:
        """The caller holds the lock. `awake`: threads that are about to look for work anyway."""
        while self.waiting and len(self.running) < self._concurrency and not self._is_closed:
            run = self.waiting.popleft()
            self.running[id(run.job)] = run
            if run.is_async:
                self._event_loop().call_soon_threadsafe(self._start_coroutine, run)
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
            ending = run.call()
            with self._lock:
                self._spare += 1
                self._finish(run, ending, awake=1)

    def _finish(self, run: Run, ending: Ending, awake: int) -> None:
        del self.running[id(run.job)]
        self._done(run, ending)
        self.start_waiting(awake)

    def _event_loop(self) -> asyncio.AbstractEventLoop:
        if self._loop is None:
            import asyncio

            self._loop = asyncio.new_event_loop()
            self._loop_thread = threading.Thread(target=self._run_loop, args=(self._loop,), name="jobboard-loop", daemon=True)
            self._loop_thread.start()
        return self._loop

    def _run_loop(self, loop: asyncio.AbstractEventLoop) -> None:
        import asyncio

        while not self._is_closed:
            try:
                loop.run_forever()
            except (SystemExit, KeyboardInterrupt):
                # From a task that a handler has started. The other handlers must continue.
                continue
        for task in (tasks := asyncio.all_tasks(loop)):
            task.cancel()
        if tasks:
            loop.run_until_complete(asyncio.wait(tasks))
        loop.run_until_complete(loop.shutdown_asyncgens())
        loop.close()

    def _start_coroutine(self, run: Run) -> None:
        async def handle() -> None:
            run.cancel = lambda: loop.call_soon_threadsafe(task.cancel)
            ending = await run.acall()
            with self._lock:
                self._finish(run, ending, awake=0)

        loop = self._event_loop()
        task = loop.create_task(handle())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def close(self) -> None:
        """Cancels coroutines and gives them a moment to clean up."""
        with self._lock:
            self._is_closed = True
            self._has_work.notify_all()
        if self._loop is not None and self._loop_thread is not None:
            with suppress(RuntimeError):
                self._loop.call_soon_threadsafe(self._loop.stop)
            self._loop_thread.join(2)
